/** From the headers of the latest response. Applies to the whole project. */
export interface RateLimit {
  /** Requests per hour; `remaining` refills at this rate. */
  limit: number;
  remaining: number;
  /** Time of the response, by `performance.now()`. */
  atMs: number;
}

/** Requests left for other clients of the project, whose deployments would fail without them. */
const RESERVE = 20;

const HOUR_MS = 3_600_000;

/** Undefined for a response without valid headers, such as that of a proxy. */
export function readRateLimit(headers: Readonly<Record<string, unknown>>, atMs: number): RateLimit | undefined {
  const [limit, remaining] = ['ratelimit-limit', 'ratelimit-remaining'].map((name) => Number(headers[name]));
  if (limit === undefined || remaining === undefined || !(limit > 0) || !(remaining >= 0)) return undefined;
  return { limit, remaining, atMs };
}

/** Estimated number of requests left now. */
export function estimateRequestsLeft(rateLimit: RateLimit, nowMs: number): number {
  const refilled = ((nowMs - rateLimit.atMs) / HOUR_MS) * rateLimit.limit;
  return Math.floor(Math.min(rateLimit.limit, rateLimit.remaining + refilled));
}

/** How long to wait before the next request, so that the reserve stays untouched. */
export function computeWaitMs(rateLimit: RateLimit | undefined, nowMs: number): number {
  if (rateLimit === undefined) return 0;
  const reserve = Math.min(RESERVE, rateLimit.limit / 10);
  const lacking = reserve - (rateLimit.remaining + ((nowMs - rateLimit.atMs) / HOUR_MS) * rateLimit.limit);
  return lacking <= 0 ? 0 : Math.ceil((lacking / rateLimit.limit) * HOUR_MS);
}
