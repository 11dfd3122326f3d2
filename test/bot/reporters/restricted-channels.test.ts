import { describe, expect, it } from '@jest/globals';
import type { Fault, Message, SlackSandbox } from '../../../sandbox/slack/index.ts';
import { isCollapsed, readable } from '../../helpers/slack/messages.ts';
import { openBot } from '../bench.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;
const THREAD_ONLY = { error: 'restricted_action_thread_only_channel' };
const NO_THREADS = { error: 'restricted_action_non_threadable_channel', method: '*', isReply: true } as const;

const restrict = (slack: SlackSandbox, channel: string, how: Partial<Fault>) =>
  slack.fault({ method: 'chat.postMessage', kind: 'error', times: Infinity, channel, ...how });
const requestsIn = (messages: Message[]) => messages.filter((one) => readable(one).includes('keybuzz_approve'));
const directMessages = (slack: SlackSandbox) =>
  slack.channels().flatMap(({ id, is_im }) => (is_im ? slack.messages(id) : []));

/** A run that was requested in #ops and waits for approval. The ops channel is #ops-alerts. */
async function openWaiting(hasOpsChannel = true) {
  const bench = await openBench({ hasOpsChannel, users: [{ id: 'UOPERATOR', name: 'olga' }] });
  bench.engine.append(RUN, ...runs.WAITING);
  const finish = () => {
    bench.engine.append(RUN, ...runs.SUCCEEDED.slice(runs.WAITING.length));
    return bench.report(RUN);
  };
  return { ...bench, finish };
}

describe.each([THREAD_ONLY, NO_THREADS, { error: 'a_future_restriction' }])(
  'a run whose channel answers $error',
  (how) => {
    it('asks for approval in the ops channel, and says why', async () => {
      const { slack, report } = await openWaiting();
      restrict(slack, 'C0OPS', how);
      await report(RUN);
      expect(requestsIn(slack.messages('#ops-alerts'))).toHaveLength(1);
      expect(readable(slack.messages('#ops-alerts')[0])).toContain(how.error);
    });

    it('is reported to its end in a direct message when there is no ops channel', async () => {
      const { slack, report, finish } = await openWaiting(false);
      restrict(slack, 'C0OPS', how);
      await report(RUN);
      expect(requestsIn(directMessages(slack))).toHaveLength(1);
      expect(readable(directMessages(slack)[0])).toContain('Ask an approver');
      await finish();
      expect(isCollapsed(directMessages(slack)[1])).toBe(true);
      expect(slack.files().at(-1)?.channel).toBe(directMessages(slack)[0]?.channel);
    });
  },
);

describe('a run in a restricted channel', () => {
  it('leaves no outdated message behind', async () => {
    const { slack, report, root } = await openWaiting();
    restrict(slack, 'C0OPS', NO_THREADS);
    await report(RUN);
    expect(readable(root())).toContain(`/keybuzz runs ${RUN}`);
  });

  it('goes on to a direct message when the ops channel refuses, too', async () => {
    const { slack, report } = await openWaiting();
    for (const channel of ['C0OPS', 'C0OPSALERTS']) restrict(slack, channel, THREAD_ONLY);
    await report(RUN);
    expect(requestsIn(directMessages(slack))).toHaveLength(1);
  });

  it('stays in an ops channel without threads, with each message once even if an answer is lost', async () => {
    const { slack, settle, finish } = await openWaiting();
    restrict(slack, 'C0OPS', THREAD_ONLY);
    restrict(slack, 'C0OPSALERTS', NO_THREADS);
    slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store', times: Infinity });
    await settle();
    expect(requestsIn(slack.messages('#ops-alerts'))).toHaveLength(1);
    await finish();
    expect(slack.messages('#ops-alerts')).toHaveLength(4);
    expect(slack.messages('#ops-alerts').at(-1)?.files).toHaveLength(1);
  });

  it('tries its own channel again after every place has refused', async () => {
    const { slack, report } = await openWaiting();
    const lift = restrict(slack, 'C0OPS', THREAD_ONLY);
    restrict(slack, 'C0OPSALERTS', THREAD_ONLY);
    restrict(slack, 'UOPERATOR', { error: 'messages_tab_disabled' });
    await expect(report(RUN)).rejects.toMatchObject({ code: 'KEYBUZZ_REPORT_REFUSED' });
    lift();
    await report(RUN);
    expect(requestsIn(slack.messages('#ops'))).toHaveLength(1);
  });

  it.each(['token_revoked', 'invalid_blocks'])(
    'does not move after %s, which no other channel would fix',
    async (error) => {
      const { slack, report } = await openWaiting();
      restrict(slack, 'C0OPS', { error });
      await expect(report(RUN)).rejects.toMatchObject({ code: 'KEYBUZZ_REPORT_REFUSED' });
      expect(slack.messages('#ops-alerts')).toEqual([]);
    },
  );
});

describe('an export of the audit log in a restricted channel', () => {
  it('comes as a direct message', async () => {
    const exported = { title: 'Audit log', since: '2026-03-01T13:00:00.000Z', lines: ['{}'], isCut: false };
    const execute = () => Promise.resolve({ kind: 'audit-export' as const, ...exported });
    const { slack, operator, waitForReply } = await openBot({ execute });
    restrict(slack, 'C0OPS', THREAD_ONLY);
    await operator.command('#ops', '/keybuzz', 'audit export');
    await waitForReply('operator', 'Exported 1 event');
    expect(slack.files()).toMatchObject([{ channel: directMessages(slack)[0]?.channel }]);
  });
});
