import { describe, expect, it } from '@jest/globals';
import type { RunEvent } from '../../../src/jobs/index.ts';
import { findRootMessages } from '../../helpers/slack/messages.ts';
import { openBot } from '../bench.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

/** The run's own message, its plan, the answered request for an approval, and its result. */
const MESSAGES = 4;

/** The same events for a run that was requested in a thread of #ops. */
function requestedIn(thread: string, [, ...rest]: readonly RunEvent['body'][]): RunEvent['body'][] {
  return [
    { ...runs.deployRequested(), origin: { via: 'slack', channel: 'C0OPS', thread } } as RunEvent['body'],
    ...rest,
  ];
}

describe('a run requested in a thread', () => {
  it('is reported in that thread', async () => {
    const { slack, engine, operator } = await openBot();
    const talk = operator.say('#ops', 'Redis is slow again');
    engine.append(RUN, ...requestedIn(talk.ts, runs.SUCCEEDED));
    await slack.waitFor(() => slack.thread('#ops', talk.ts).length === 1 + MESSAGES);
    expect(slack.messages('#ops')).toEqual([talk]);
  });

  it('gets its own thread when that one is gone', async () => {
    const { slack, engine, operator } = await openBot();
    const talk = operator.say('#ops', 'Redis is slow again');
    slack.admin.deleteMessage(talk);
    engine.append(RUN, ...requestedIn(talk.ts, runs.SUCCEEDED));
    const root = await slack.waitFor(() => findRootMessages(slack, RUN)[0]);
    await slack.waitFor(() => slack.thread('#ops', root.ts).length === MESSAGES);
    expect(slack.messages('#ops')).toHaveLength(1);
  });

  it('leaves the thread when nothing can be posted in its channel', async () => {
    const { slack, engine, operator } = await openBot();
    const talk = operator.say('#ops', 'Redis is slow again');
    slack.fault({ method: 'chat.postMessage', kind: 'error', error: 'not_in_channel', channel: 'C0OPS' });
    engine.append(RUN, ...requestedIn(talk.ts, runs.SUCCEEDED));
    const root = await slack.waitFor(() => slack.messages('#ops-alerts')[0]);
    await slack.waitFor(() => slack.thread('#ops-alerts', root.ts).length === MESSAGES);
  });
});

describe('a read that is answered in a thread', () => {
  it.each(['thread_not_found', 'not_in_channel'])('never moves to the ops channel after %s', async (error) => {
    const { slack, engine, report } = await openBench();
    const origin = { via: 'slack', channel: 'C0OPS', thread: '1.000001' } as const;
    engine.append(RUN, ...runs.STATUS.map((body) => (body.type === 'run.requested' ? { ...body, origin } : body)));
    slack.fault({ method: 'chat.postMessage', kind: 'error', times: Infinity, channel: 'C0OPS', error });
    // The requester of this run has no direct message, which would be the next place.
    await expect(report(RUN)).rejects.toThrow('Slack refuses to post in C0OPS, UOPERATOR');
    expect(slack.messages('#ops-alerts')).toEqual([]);
  });
});
