import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { createExecute, type Execute, type Identity } from '../../../src/commands/index.ts';
import { openConfiguredPolicy } from '../../../src/commands/open.ts';
import { watchPolicyVersions } from '../../../src/commands/policy/watch.ts';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../../src/monitoring/index.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { createPolicy } from '../../../src/setup/policy.ts';
import { until } from '../../bot/alert-bench.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { hashScript, inventory as wholeInventory } from '../fakes.ts';

const OLGA = { login: 'olga', name: 'Olga', slackId: 'U0OLGA' };
const ANNE = { login: 'anne', name: 'Anne', slackId: 'U0ANNE' };

/** No plan for Redis can be made from it, and the error names the inventory's file. */
const inventory = { ...wholeInventory, hosts: wholeInventory.hosts.filter(({ name }) => !name.startsWith('redis')) };

const directory = mkdtempSync(join(tmpdir(), 'keybuzz-leaving-'));
const policyFile = join(directory, 'policy.yaml');
let server: PrivateRedis;
let engine: MonitoredEngine;
let execute: Execute;

const savePolicy = (...people: (typeof OLGA)[]) => writeFileSync(policyFile, createPolicy(people, true));
const type = (identity: Identity, text: string) => execute(text, { identity, channel: '', interaction: randomUUID() });
const terminal = (login: string): Identity => ({ via: 'terminal', login });

/** Oldest first. */
async function listAudit(what: string) {
  const { entries } = await engine.audit.entries({ sinceMs: 0, untilMs: Number.MAX_SAFE_INTEGER }, 50);
  return entries.filter((entry) => entry.what === what).toReversed();
}

beforeAll(async () => {
  server = await startRedis();
});
beforeEach(() => {
  savePolicy(OLGA, ANNE);
  const endpoint = parseRedisUrl(server.url);
  engine = openMonitoredEngine({ endpoint, prefix: freshPrefix(), sweepMs: 1000, warn: () => undefined });
  const policy = openConfiguredPolicy({ policyFile, inventory }).current;
  execute = createExecute({ engine, inventory, policy, modules: MODULES, hashScript });
});
afterEach(() => engine.close());
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await server.stop();
});

describe.each<[string, Identity]>([
  ['in Slack', { via: 'slack', userId: ANNE.slackId, teamId: 'T0' }],
  ['in the terminal', terminal('anne')],
  ['through an assistant', { via: 'assistant', login: 'anne' }],
])('a person who has left, %s', (_way, anne) => {
  it('can read nothing any more', async () => {
    await type(anne, 'runs');
    savePolicy(OLGA);
    for (const command of ['runs', 'alerts', 'status', 'inventory', 'services', 'plan base', 'disk']) {
      await expect(type(anne, command)).rejects.toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED' });
    }
  });

  it('learns no name or address of a host or person from an error', async () => {
    savePolicy(OLGA);
    const probes = ['reboot zzz', 'reboot vaul-01', 'status 10.0.0.170', 'status 10.0.9.9', 'what is wrong'];
    for (const command of [...probes, 'access zzz status', 'access me reboot zzz']) {
      await expect(type(anne, command)).rejects.toMatchObject({
        message: expect.stringMatching(/^(You can't (use|check)|An assistant can't use) [^0-9]*$/),
      });
    }
    expect(await listAudit('command.refused')).toHaveLength(probes.length + 2);
  });

  it('is refused before anything is planned, and the refusal is in the audit log', async () => {
    await expect(type(anne, 'deploy redis')).rejects.toMatchObject({ fix: expect.stringContaining(inventory.file) });
    savePolicy(OLGA);
    await expect(type(anne, 'deploy redis')).rejects.toThrow("You can't use `deploy`.");
    expect(await listAudit('command.refused')).toMatchObject([{ about: 'deploy redis' }]);
  });
});

describe('root without an entry in the policy', () => {
  it('may look in the terminal, but not through an assistant', async () => {
    await expect(type(terminal('root'), 'runs')).resolves.toMatchObject({ kind: 'runs' });
    await expect(type({ via: 'assistant', login: 'root' }, 'runs')).rejects.toThrow("You can't use `runs`.");
  });
});

describe('the audit log', () => {
  const hashFile = () => execFileSync('sha256sum', [policyFile], { encoding: 'utf8' }).slice(0, 12);

  it('has one entry for each policy, with its hash and the accounts that came and went', async () => {
    const first = hashFile();
    await Promise.all([type(terminal('olga'), 'runs'), type(terminal('anne'), 'runs')]);
    writeFileSync(policyFile, createPolicy([OLGA], true).replace('[ olga ]', '[ olga, mallory ]'));
    const second = hashFile();
    await type(terminal('mallory'), 'runs');
    writeFileSync(policyFile, 'an invalid policy');
    await type(terminal('olga'), 'runs');

    expect(await listAudit('policy.accepted')).toMatchObject([
      { about: `policy.yaml ${first}`, text: expect.stringContaining('Added login anne as anne.') },
      {
        about: `policy.yaml ${second}`,
        text: 'Added login mallory as olga. Removed login anne as anne. Removed Slack ID U0ANNE as anne.',
      },
    ]);
  });

  it('gets a policy from a worker even if no command is given', async () => {
    const policy = openConfiguredPolicy({ policyFile, inventory }).current;
    const stop = watchPolicyVersions(engine, policy, { warn: () => undefined, everyMs: 10 });
    try {
      await until(async () => (await listAudit('policy.accepted')).length === 1, 'the first entry');
      savePolicy(OLGA);
      await until(async () => (await listAudit('policy.accepted')).length === 2, 'the second entry');
    } finally {
      await stop();
    }
    expect((await listAudit('policy.accepted'))[1]?.text).toContain('Removed login anne as anne.');
  });

  it('lets people look under a new policy while Redis is full, but not change anything', async () => {
    const redis = openRedis(parseRedisUrl(server.url));
    await redis.config('SET', 'maxmemory', '1');
    try {
      await expect(type(terminal('olga'), 'runs')).resolves.toMatchObject({ kind: 'runs' });
      await expect(type(terminal('olga'), 'freeze why')).rejects.toMatchObject({ code: 'KEYBUZZ_REDIS_FULL' });
    } finally {
      await redis.config('SET', 'maxmemory', '0');
      redis.disconnect();
    }
  });
});
