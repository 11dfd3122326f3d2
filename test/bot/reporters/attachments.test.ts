import { describe, expect, it } from '@jest/globals';
import { sha256 } from '../../../src/core/hash.ts';
import type { RunEvent } from '../../../src/jobs/index.ts';
import { changeDelivery } from '../../helpers/slack/delivery.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;
type Body = RunEvent['body'];

/** As in attachments.ts. */
const FILE_BYTES_MAX = 2 * 1024 * 1024;

const OUTPUT = Array.from({ length: 60 }, (_, index) => `Setting up package ${index} …`).join('\n');

/** The host ends with this output; the log has only its last lines. */
function finished(host: string, output: string): Body {
  const tail = output
    .split('\n')
    .filter((line) => line !== '')
    .slice(-40);
  return runs.hostFinished(host, { tail, outputBytes: Buffer.byteLength(output), outputHash: sha256(output) });
}

/** A run in which redis-01 printed `output`, up to its end. */
function well(output: string): Body[] {
  const isFinished = (body: Body) => body.type === 'host.finished' && body.host === 'redis-01';
  return runs.SUCCEEDED.map((body) => (isFinished(body) ? finished('redis-01', output) : body));
}

async function open(...parameters: Parameters<typeof openBench>) {
  const bench = await openBench(...parameters);
  const files = () => bench.slack.files().map(({ name, content }) => ({ name, text: content.toString('utf8') }));
  return { ...bench, files };
}

describe('the log of a run', () => {
  it('is a file of its last message', async () => {
    const { engine, outputs, settle, files, thread } = await open();
    outputs.set('install redis-01', OUTPUT);
    engine.append(RUN, ...well(OUTPUT));
    await settle();
    expect(files()).toEqual([{ name: `deploy-redis-${RUN}.log`, text: expect.stringContaining(OUTPUT) }]);
    expect(thread().map(({ files: shown }) => shown?.length ?? 0)).toEqual([0, 0, 1]);
    expect(readable(thread().at(-1))).toContain('Deployed redis');
  });

  it('is not uploaded while the run is paused', async () => {
    const { engine, settle, files } = await open();
    engine.append(RUN, ...runs.PAUSED);
    await settle();
    expect(files()).toEqual([]);
    engine.append(RUN, { type: 'abandon.requested', person: runs.OLGA, interaction: 'i' });
    engine.append(RUN, { type: 'run.ended', ending: 'abandoned', reason: '', fix: '' });
    await settle();
    expect(files()).toEqual([{ name: `deploy-redis-${RUN}.log`, text: expect.stringContaining('redis-02: failed') }]);
  });

  it('contains no tokens or control characters, and says where its middle was cut out', async () => {
    const { engine, outputs, settle, files } = await open();
    const token = `xoxb-${'1234567890'.repeat(2)}`;
    const long = `first\u001b[2J ${token}\r\n${'é'.repeat(99)}\n${'middle of it\n'.repeat(300_000)}last`;
    outputs.set('install redis-01', long);
    engine.append(RUN, ...well(long));
    await settle();
    const text = files()[0]?.text ?? '';
    expect(Buffer.byteLength(text)).toBeLessThan(FILE_BYTES_MAX + 1000);
    expect(text).not.toMatch(/[\u0000-\u0008\u000b-\u001f\ufffd]/); // oxlint-disable-line no-control-regex -- it is what is looked for
    expect(text).not.toContain(token);
    expect(text).toMatch(/first\[2J \[REDACTED\]\né+\nmiddle/);
    expect(text).toMatch(/\n\[\d+ bytes omitted\]\nmiddle/);
    expect(text).toContain('\nlast\n');
  });

  it('shares the size limit between hosts, so that short outputs stay complete', async () => {
    const { engine, outputs, settle, files } = await open();
    const long = 'a line of a hundred\n'.repeat(FILE_BYTES_MAX / 20);
    for (const host of ['redis-01', 'redis-03']) outputs.set(`install ${host}`, long);
    outputs.set('install redis-02', OUTPUT);
    const events = runs.SUCCEEDED.map((body) =>
      body.type === 'host.finished' ? finished(body.host, outputs.get(`install ${body.host}`) ?? '') : body,
    );
    engine.append(RUN, ...events);
    await settle();
    const text = files()[0]?.text ?? '';
    expect(text).toContain(OUTPUT);
    expect(text.match(/bytes omitted/g)).toHaveLength(2);
    expect(Buffer.byteLength(text)).toBeLessThan(FILE_BYTES_MAX);
  });
});

describe('an upload', () => {
  const uploaded = async (slackIs: (slack: Awaited<ReturnType<typeof open>>['slack']) => void) => {
    const bench = await open();
    bench.engine.append(RUN, ...runs.WAITING);
    await bench.settle();
    slackIs(bench.slack);
    bench.engine.append(RUN, ...runs.SUCCEEDED.slice(runs.WAITING.length));
    await bench.settle();
    return bench;
  };
  const shared = (bench: Awaited<ReturnType<typeof open>>) => bench.thread().filter(({ files }) => files !== undefined);

  it('happens once when the answer to it was lost', async () => {
    const bench = await uploaded((slack) => {
      slack.fault({ method: 'files.completeUploadExternal', kind: 'reset-after-store', times: 3 });
    });
    expect(shared(bench)).toHaveLength(1);
    expect(bench.slack.calls('files.completeUploadExternal')).toHaveLength(1);
  });

  it('happens once when the bot was killed before it could store that', async () => {
    const bench = await uploaded(() => undefined);
    const { messageRefs } = bench.engine;
    const { posts } = await messageRefs.load(RUN);
    const result = { status: 'pending', sinceMs: bench.clock.nowMs(), isCallOver: false, attempts: 1 } as const;
    await changeDelivery(messageRefs, RUN, { posts: { ...posts, result }, version: 0 });
    await bench.settle();
    expect(shared(bench)).toHaveLength(1);
  });

  it.each(['files.getUploadURLExternal', 'upload', 'files.completeUploadExternal'])(
    'is repeated when %s failed',
    async (method) => {
      const bench = await uploaded((slack) => slack.fault({ method, kind: 'reset' }));
      expect(shared(bench)).toHaveLength(1);
    },
  );

  it('waits when it is rate limited', async () => {
    const bench = await uploaded((slack) => {
      slack.fault({ method: 'files.getUploadURLExternal', kind: '429', retryAfterS: 30 });
    });
    expect(shared(bench)).toHaveLength(1);
    expect(bench.clock.sleptMs.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThanOrEqual(30_000);
  });

  it.each([
    ['is refused', { method: 'files.completeUploadExternal', kind: 'error', error: 'not_in_channel' }],
    ['never gets through', { method: 'upload', kind: 'reset', times: Infinity }],
  ] as const)('that %s is left out of its message', async (_, fault) => {
    const bench = await uploaded((slack) => slack.fault(fault));
    expect(shared(bench)).toEqual([]);
    expect(readable(bench.thread().at(-1))).toContain('Deployed redis');
    const { length } = bench.thread();
    await bench.settle();
    expect(bench.thread()).toHaveLength(length);
  });
});

describe('a diff', () => {
  it('is a file of the plan when it is long', async () => {
    const { engine, settle, files, thread } = await open();
    const long = Array.from({ length: 200 }, (_, index) => `+maxmemory ${index}gb`).join('\n');
    const diffs = [{ host: 'redis-01', target: '/etc/redis/redis.conf', text: long }];
    engine.append(RUN, runs.deployRequested(), { ...runs.previewed, diffs } as Body, runs.approvalRequested);
    await settle();
    expect(files()).toEqual([{ name: `deploy-redis-${RUN}.diff`, text: expect.stringContaining(long) }]);
    expect(readable(thread()[0])).toContain('6 changes on 3 hosts');
  });

  it.each([
    ['when it appears', 3, 3000],
    ['after 10 s', Infinity, 10_000],
  ])('is in the thread before people are asked to approve, who are asked %s', async (_, times, waitedMs) => {
    const { engine, settle, slack } = await open();
    const diffs = [{ host: 'redis-01', target: '/etc/redis/redis.conf', text: '+line\n'.repeat(30) }];
    slack.fault({ method: 'conversations.replies', kind: 'error', error: 'thread_not_found', times });
    engine.append(RUN, runs.deployRequested(), { ...runs.previewed, diffs } as Body, runs.approvalRequested);
    await settle();
    const [uploaded] = slack.calls('files.completeUploadExternal');
    const question = slack.calls('chat.postMessage').at(-1);
    expect((question?.atMs ?? 0) - (uploaded?.atMs ?? 0)).toBeGreaterThanOrEqual(waitedMs);
    expect((question?.atMs ?? 0) - (uploaded?.atMs ?? 0)).toBeLessThan(waitedMs + 2000);
  });

  it('is part of the plan when it is short', async () => {
    const { engine, settle, files, thread } = await open();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    expect(files()).toEqual([]);
    expect(readable(thread()[0])).toContain('+maxmemory 1gb');
  });
});
