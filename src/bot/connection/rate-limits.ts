import type { Engine } from '../../jobs/index.ts';

/** Slack's limits: 50 chat.update a minute for the whole app (tier 3), one chat.postMessage a second per channel. */
export interface RateLimitSettings {
  /** Below Slack's 50, since clocks may differ. */
  editsPerMinute: number;
  /** Reserved for approvals and endings: all runs that a channel got in one minute may end in the next. */
  editsReserved: number;
  /** Between the edits of one message. One urgent edit may come sooner, so that a result doesn't wait behind progress. */
  editSpacingMs: number;
  /** The most edits that may reach Slack within a minute, however long each one takes to get there. */
  burstEdits: number;
  /** A little more than Slack's second, on average. */
  postSpacingMs: number;
  /** The most posts to one channel that may reach Slack within `burstMs`, however long each one takes to get there. */
  burstPosts: number;
  burstMs: number;
}

export const SLACK_LIMITS: RateLimitSettings = {
  editsPerMinute: 45,
  editsReserved: 20,
  editSpacingMs: 2000,
  burstEdits: 50,
  postSpacingMs: 1050,
  burstPosts: 3,
  burstMs: 3000,
};

const MINUTE_MS = 60_000;

/** An urgent caller that was told to wait may come back this much late; until then no less urgent one goes first. */
const GRACE_MS = 200;

/** A call to Slack. `message` identifies the channel and the ts of the edited message. */
export type Call = { kind: 'edit'; message: string } | { kind: 'post'; channel: string };

/**
 * What a delivery uses before each call to Slack. `edit` and `post` return 0 and count the call, or return how many
 * milliseconds to wait. `urgent`: people wait for it, so it may use the reserve and goes first.
 */
export interface RateLimits {
  /** `message` identifies channel and ts. */
  edit(message: string, urgent: boolean): Promise<number>;
  post(channel: string, urgent: boolean): Promise<number>;
  /** An allowed call was answered or given up: it reached Slack before this moment, if at all. */
  answered(call: Call): void;
  /** After a 429: allows no calls of this kind for so long. */
  pause(kind: 'edit' | 'post', ms: number): void;
}

export interface RateLimitOptions {
  /** Must be monotonic. */
  nowMs: () => number;
  /** Counts the calls of all bots: Slack's limits apply to the app, not to a process. */
  engine: Pick<Engine, 'throttle'>;
  limits?: RateLimitSettings;
}

/** A sliding window of this process's calls by key. */
function createWindow(nowMs: () => number) {
  const calls = new Map<string, number[]>();
  return {
    /** 0, or the milliseconds until one more call of this key is allowed. */
    waitMs(key: string, max: number, spanMs: number): number {
      const now = nowMs();
      for (const [each, times] of calls) if ((times.at(-1) ?? 0) + MINUTE_MS <= now) calls.delete(each);
      const recent = (calls.get(key) ?? []).filter((at) => at + spanMs > now);
      if (recent.length < max) return 0;
      return (recent[recent.length - Math.max(1, max)] ?? now) + spanMs - now;
    },
    /** Calls of this key in the last minute. */
    count(key: string): number {
      const now = nowMs();
      return (calls.get(key) ?? []).filter((at) => at + MINUTE_MS > now).length;
    },
    /** Counts a call; the returned function undoes that. */
    take(key: string): () => void {
      const now = nowMs();
      const times = (calls.get(key) ?? []).filter((at) => at + MINUTE_MS > now);
      calls.set(key, [...times, now]);
      return () => {
        const left = [...(calls.get(key) ?? [])];
        left.splice(left.indexOf(now), 1);
        calls.set(key, left);
      };
    },
  };
}

/** At most `max` calls of this key reach Slack within `spanMs`. */
interface Burst {
  key: string;
  max: number;
  spanMs: number;
}

/**
 * Calls that may have reached Slack within their span. Two calls sent one after the other may arrive together, so each
 * counts from its start until `spanMs` after its answer.
 */
function createBursts(nowMs: () => number) {
  const calls = new Map<string, { underWay: number; answeredAt: number[] }>();
  const countRecentCalls = ({ key, spanMs }: Burst) => {
    const { underWay = 0, answeredAt = [] } = calls.get(key) ?? {};
    return { underWay, answeredAt: answeredAt.filter((at) => at + spanMs > nowMs()) };
  };
  return {
    /** 0, or the milliseconds until one more call may be allowed. */
    waitMs(burst: Burst): number {
      const { underWay, answeredAt } = countRecentCalls(burst);
      const excess = underWay + answeredAt.length - burst.max;
      if (excess < 0) return 0;
      const frees = answeredAt[excess];
      return frees === undefined ? GRACE_MS : frees + burst.spanMs - nowMs();
    },
    /** Counts a call; the returned function undoes that, for a call that was not made. */
    take(burst: Burst): () => void {
      const { underWay, answeredAt } = countRecentCalls(burst);
      calls.set(burst.key, { underWay: underWay + 1, answeredAt });
      return () => {
        const now = countRecentCalls(burst);
        calls.set(burst.key, { ...now, underWay: now.underWay - 1 });
      };
    },
    answered(burst: Burst): void {
      const { underWay, answeredAt } = countRecentCalls(burst);
      calls.set(burst.key, { underWay: Math.max(0, underWay - 1), answeredAt: [...answeredAt, nowMs()] });
    },
  };
}

/**
 * The rate limits of our Slack app. This process's own calls are checked first, without Redis; only what they allow is
 * checked against the calls of all bots. Throws ExternalError when Redis is unreachable.
 */
export function createRateLimits({ nowMs, engine, limits = SLACK_LIMITS }: RateLimitOptions): RateLimits {
  const window = createWindow(nowMs);
  const bursts = createBursts(nowMs);
  const pausedUntil = { edit: 0, post: 0 };
  /** Until when less urgent calls must wait for an urgent one, by key. */
  const urgentUntil = new Map<string, number>();

  interface Limit {
    key: string;
    max: number;
    spanMs: number;
    burst: Burst;
  }

  const editBurst = { key: 'edits', max: limits.burstEdits, spanMs: MINUTE_MS };
  const postBurst = (channel: string) => ({ key: channel, max: limits.burstPosts, spanMs: limits.burstMs });

  /** 0, or the milliseconds until `shared` allows the call; less urgent ones wait for urgent ones. */
  function sharedWaitMs(shared: Limit, urgent: boolean): number {
    const now = nowMs();
    const waitMs = Math.max(bursts.waitMs(shared.burst), window.waitMs(shared.key, shared.max, shared.spanMs));
    if (!urgent) return Math.max(waitMs, (urgentUntil.get(shared.key) ?? 0) - now);
    if (waitMs > 0) urgentUntil.set(shared.key, Math.max(urgentUntil.get(shared.key) ?? 0, now + waitMs + GRACE_MS));
    return waitMs;
  }

  /** Counts the call against all limits, or against none. */
  async function throttle(
    kind: 'edit' | 'post',
    urgent: boolean,
    shared: Limit,
    own: Omit<Limit, 'burst'>[],
  ): Promise<number> {
    const waits = own.map(({ key, max, spanMs }) => window.waitMs(key, max, spanMs));
    const waitMs = Math.max(0, pausedUntil[kind] - nowMs(), sharedWaitMs(shared, urgent), ...waits);
    if (waitMs > 0) return waitMs;
    const counted = [shared.key, ...own.map(({ key }) => key), ...(urgent ? [`urgent ${kind}`] : [])];
    const undo = counted.map((key) => window.take(key));
    undo.push(bursts.take(shared.burst));
    const othersWaitMs = await engine
      .throttle(shared.key, { max: shared.max, perMs: shared.spanMs })
      .catch((error: unknown): never => {
        undo.forEach((undoOne) => undoOne());
        throw error;
      });
    if (othersWaitMs > 0) undo.forEach((undoOne) => undoOne());
    return othersWaitMs;
  }

  /** Leaves room for as many urgent edits as in the last minute, since the next one may have as many. */
  function progressEditsMax(): number {
    return limits.editsPerMinute - Math.max(limits.editsReserved, window.count('urgent edit'));
  }

  return {
    edit(message, urgent) {
      const max = urgent ? limits.editsPerMinute : progressEditsMax();
      const spacing = { key: `edit ${message}`, max: urgent ? 2 : 1, spanMs: limits.editSpacingMs };
      return throttle('edit', urgent, { key: 'edits', max, spanMs: MINUTE_MS, burst: editBurst }, [spacing]);
    },
    post(channel, urgent) {
      const burst = postBurst(channel);
      return throttle('post', urgent, { key: `post ${channel}`, max: 1, spanMs: limits.postSpacingMs, burst }, []);
    },
    answered: (call) => bursts.answered(call.kind === 'edit' ? editBurst : postBurst(call.channel)),
    pause(kind, ms) {
      pausedUntil[kind] = Math.max(pausedUntil[kind], nowMs() + ms);
    },
  };
}
