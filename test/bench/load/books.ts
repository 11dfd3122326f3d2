import type { Message, SlackSandbox } from '../../../sandbox/slack/index.ts';
import { isCollapsed, keyIn } from '../../helpers/slack/messages.ts';

/** What the workspace saw of one run. */
export interface Seen {
  /** When its own message first showed its outcome, epoch ms; undefined if it never did. */
  endAtMs: number | undefined;
  /** Messages in its thread. */
  notes: number;
}

/** The calls to Slack, and those that were rate-limited. */
export interface Books {
  runs: Record<string, Seen>;
  /** Calls by method. */
  calls: Record<string, number>;
  /** 429 by method. */
  refused: Record<string, number>;
  /** The most edits in any 60 s. */
  editsPerMinuteMax: number;
}

/** Files have no metadata, but a log's name ends with its run: `deploy-load-gomaz-zihos.log`. */
const LOG_FILE = /([a-z]{5}-[a-z]{5})\.log$/;

function mostIn(timesMs: readonly number[], spanMs: number): number {
  let first = 0;
  return timesMs.reduce((most, atMs, last) => {
    while (atMs - (timesMs[first] ?? 0) >= spanMs) first += 1;
    return Math.max(most, last - first + 1);
  }, 0);
}

/** Starts to watch a workspace. The returned function gives the totals so far. */
export function keepBooks(slack: SlackSandbox, nowMs: () => number): () => Books {
  const runs = new Map<string, Seen>();
  const of = (run: string): Seen => {
    const seen = runs.get(run) ?? { endAtMs: undefined, notes: 0 };
    runs.set(run, seen);
    return seen;
  };
  const look = (message: Message): void => {
    const { run, key } = keyIn(message);
    if (key.startsWith('root') && isCollapsed(message)) of(run).endAtMs ??= nowMs();
  };
  slack.on('message', (message) => {
    const { run, key } = keyIn(message);
    const ofNote = key.startsWith('note') ? run : LOG_FILE.exec(message.files?.[0]?.name ?? '')?.[1];
    if (ofNote !== undefined) of(ofNote).notes += 1;
    look(message);
  });
  slack.on('update', look);
  return () => {
    const api = slack.calls().filter(({ kind }) => kind === 'api');
    const count = (all: typeof api) => {
      const counts: Record<string, number> = {};
      for (const { name } of all) counts[name] = (counts[name] ?? 0) + 1;
      return counts;
    };
    const taken = api.filter(({ name, status }) => name === 'chat.update' && status === 200);
    return {
      runs: Object.fromEntries(runs),
      calls: count(api),
      refused: count(api.filter(({ status }) => status === 429)),
      editsPerMinuteMax: mostIn(
        taken.map(({ atMs }) => atMs),
        60_000,
      ),
    };
  };
}
