import { Redis } from 'ioredis';
import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import type { AuditEntry, RunState } from '../../src/jobs/index.ts';
import { hasTouched } from '../../src/jobs/run/next-action.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { runCli } from '../helpers/cli.ts';
import { readable } from '../helpers/slack/messages.ts';
import { isOver } from '../helpers/slack/runs.ts';
import { asSlackUser, openSite, POLICY, type Site } from './site.ts';

const refusal = (code: string): unknown => expect.objectContaining({ code });
let site: Site;

const approve = (login: string, { runId }: RunState, rest = '') => site.type(login, `approve ${runId} ${rest}`);
const request = (text: string) => site.follow(site.send(asSlackUser('U0OPERATOR'), text));
const readAudit = async (flags: string) =>
  (await site.type('olga', `audit ${flags}`)) as { entries: AuditEntry[]; more: number };
const hasNewRequest = (run: RunState) => (now: RunState) => now.approval?.id !== run.approval?.id || isOver(now);

beforeAll(async () => {
  site = await openSite(POLICY);
  await site.real.start('bot');
  for (const module of ['redis', 'minio']) await request(`deploy ${module} --break-glass to begin with`);
});
beforeEach(() => site.writePolicy(POLICY));
afterAll(() => site.close());

describe('before a run starts', () => {
  it.each([
    ['deploy rabbitmq', 'slack', ['[U0APPROVER]', '[]'], 'Anne may no longer approve this run'],
    ['restart redis', 'terminal', ['logins: [anne]', 'logins: [anne2]'], 'Anne may no longer approve this run'],
    [
      'reboot redis-02',
      'slack',
      ['rules:', 'totp: { risks: [disruptive] }\nrules:'],
      'policy.yaml now requires a one-time code',
    ],
  ])('%s loses an approval from %s after the edit %j', async (text, via, [before = '', after = ''], reason) => {
    const run = await request(text);
    for (const lock of ['redis', 'rabbitmq']) await site.type('olga', `lock ${lock} maintenance`);
    await (via === 'slack' ? site.send(asSlackUser('U0APPROVER'), `approve ${run.runId}`) : approve('anne', run));
    const approved = approve('aldo', run);
    await approved;
    site.writePolicy(POLICY.replace(before, after));
    for (const lock of ['redis', 'rabbitmq']) await site.type('olga', `unlock ${lock}`);
    const now = await site.follow(approved, hasNewRequest(run));
    expect([now.status, hasTouched(now)]).toEqual(['waiting-approval', false]);
    expect(await site.real.events(run)).toContainEqual(expect.objectContaining({ type: 'approval.voided', reason }));
  });

  it.each([
    ['who: [olga, anne,', 'who: [anne,', '', 'Olga may no longer deploy rabbitmq.'],
    ['approvals: 2', 'approvals: 3', '', 'policy.yaml now requires more approvals.'],
    ['by: [olga],', 'by: [],', '--break-glass now', 'Olga may no longer use --break-glass for it.'],
  ])('it is refused if "%s" became "%s" while it waited for a lock', async (before, after, flag, reason) => {
    await site.type('anne', 'lock rabbitmq maintenance');
    const started = site.type('olga', `deploy rabbitmq ${flag}`);
    const run = await site.follow(started, ({ status }) => status.startsWith('waiting'));
    if (flag === '') for (const login of ['anne', 'aldo']) await approve(login, run);
    site.writePolicy(POLICY.replace(before, after));
    await site.type('anne', 'unlock rabbitmq');
    expect((await site.follow(started, isOver)).ending).toMatchObject({ ending: 'refused', reason });
  });
});

it("a run that has ended doesn't keep its place in the queue of a lock", async () => {
  const { runId } = await request('status redis');
  const redis = new Redis(site.real.redis.url);
  await redis.zadd(createKeys('keybuzz').lockQueue('rabbitmq'), 1, runId).finally(() => redis.disconnect());
  expect((await request('deploy rabbitmq --break-glass now')).ending?.ending).toBe('ok');
});

it('a refused command starts no run when it is delivered again', async () => {
  const caller = asSlackUser('U0OPERATOR');
  await site.type('olga', 'freeze');
  await expect(site.send(caller, 'deploy base')).rejects.toEqual(refusal('KEYBUZZ_FROZEN'));
  await site.type('olga', 'unfreeze');
  await expect(site.send(caller, 'deploy base')).rejects.toEqual(refusal('KEYBUZZ_OVERTAKEN'));
});

describe('a typed approval', () => {
  it('must name the new request after the plan has changed', async () => {
    const reinstall = (name: string) =>
      Object.assign(site.fleet.world.get(name) ?? {}, { deployed: new Set(BASE_DEPLOYED) });
    reinstall('haproxy-01');
    const run = await request('deploy redis');
    reinstall('haproxy-02');
    await approve('anne', run);
    const { approval } = await site.follow(approve('aldo', run), hasNewRequest(run));
    await expect(approve('aldo', run)).rejects.toMatchObject({
      message: 'The plan has changed.',
      fix: `Review the new one, then type \`approve ${run.runId} ${approval?.id}\`.`,
    });
    await approve('aldo', run, approval?.id);
    expect((await site.follow(approve('anne', run, approval?.id))).ending?.ending).toBe('ok');
  });

  it('of a destructive run needs its name, and a code if lesser risks do; a late click learns who was first', async () => {
    site.writePolicy(`${POLICY}totp: { risks: [disruptive] }`);
    const nextCode = await site.enroll('aldo');
    const run = await request('remove minio');
    const message = await site.real.withButton(run, 'confirm');
    for (const rest of ['', '--confirm redis']) {
      await expect(approve('aldo', run, rest)).rejects.toEqual(refusal('KEYBUZZ_CONFIRMATION_REQUIRED'));
    }
    await expect(approve('aldo', run, '--confirm minio')).rejects.toEqual(refusal('KEYBUZZ_TOTP_REQUIRED'));
    await approve('aldo', run, `--confirm minio --code ${nextCode()}`);
    const { slack } = site.real;
    await slack.person('approver').click(message, 'keybuzz_confirm', { stale: true });
    const reply = await slack.waitFor(() => slack.ephemerals('approver')[0]);
    expect(readable(reply)).toContain('Aldo has already approved this run');
  });
});

describe('the audit log', () => {
  it('has each refused command once, from Slack and the terminal', async () => {
    const caller = asSlackUser('U0VIEWER');
    for (const text of ['freeze', 'freeze', 'totp confirm 123456'])
      await expect(site.send(caller, text)).rejects.toThrow();
    await expect(site.type('victor', 'logs redis-01 redis')).rejects.toEqual(refusal('KEYBUZZ_NOT_ALLOWED'));
    const { entries } = await readAudit('--person victor');
    expect(entries.map(({ about }) => about)).toEqual(['logs redis-01 redis', 'totp confirm ******', 'freeze']);
    expect(entries[2]).toMatchObject({ what: 'command.refused', text: "You can't start a change freeze." });
  });

  it("takes 100 refusals a day from strangers, and the worker's log the rest", async () => {
    for (let user = 0; user < 105; user += 1)
      await expect(site.send(asSlackUser(`U9${user}`), 'drill redis')).rejects.toThrow();
    const { entries, more } = await readAudit('--verb drill');
    expect([entries.length + more, entries[0]?.text]).toEqual([
      100,
      expect.stringContaining("only in the worker's log"),
    ]);
    expect(site.worker.output()).toContain('"user":"U9101"');
  });

  it('has decisions about alerts, and who opened the session in the terminal', async () => {
    await site.type('anne', 'silence k3s 1h maintenance');
    await site.type('anne', 'unsilence k3s');
    await site.type('anne', 'alerts --test');
    expect((await readAudit('--verb alerts')).entries).toMatchObject([{ about: 'alerts --test' }]);
    const { entries } = await readAudit('--module k3s');
    expect(entries.map(({ about }) => about)).toEqual(['unsilence k3s', 'silence k3s 1h maintenance']);

    await runCli(['remove', 'mariadb'], { ...site.environment, SUDO_USER: 'victor' });
    const file = '/proc/self/loginuid';
    const [entry] = (await readAudit('--module mariadb')).entries;
    expect([entry?.about, entry?.person?.loginUid]).toEqual([
      'remove mariadb',
      existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined,
    ]);
  });
});

describe('the worker', () => {
  it('logs each script before it plans or runs it: run, person, host and hash', () => {
    const lines = site.worker
      .output()
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as object);
    const fields = { run: expect.any(String), person: 'olga', scriptHash: expect.stringMatching(/^\w{64}$/) };
    for (const msg of ['planning step', 'step started']) {
      expect(lines).toContainEqual(
        expect.objectContaining({ msg, host: expect.stringContaining('minio-02'), ...fields }),
      );
    }
  });

  it('executes no command that was withdrawn while it hung', async () => {
    const late = JSON.stringify({ text: 'freeze', caller: asSlackUser('U0OPERATOR') });
    process.kill(site.worker.pid, 'SIGSTOP');
    await site.client.send(late);
    await site.client.withdraw(late);
    process.kill(site.worker.pid, 'SIGCONT');
    expect(await site.send(asSlackUser('U0OPERATOR'), 'lock')).not.toHaveProperty('changeFreeze');
  });

  it('is missed within 5 s when it hangs, and the next one executes the commands that waited', async () => {
    const { slack } = site.real;
    const listReplies = (text: string) =>
      slack.ephemerals('approver2').filter((reply) => readable(reply).includes(text));
    process.kill(site.worker.pid, 'SIGSTOP');
    for (let sent = 0; sent < 8; sent += 1) await slack.person('approver2').command('#ops', '/keybuzz', 'review');
    await slack.waitFor(() => listReplies('No worker is responding')[7], 5000);
    await site.worker.end('SIGKILL');
    await site.real.start('worker');
    await slack.waitFor(() => listReplies('to review')[7]);
    expect(slack.ephemerals('approver2')).toHaveLength(16);
  });
});
