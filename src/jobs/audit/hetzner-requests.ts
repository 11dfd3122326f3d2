import type { ActionRequest } from '../../hetzner/schemas.ts';
import type { LogStore } from '../store/append.ts';

/** The monitor removes the requests that it has matched. This limit applies when no worker monitors Hetzner. */
const REQUESTS_KEPT = 1000;

/** Records that a run is about to request an action, because Hetzner does not report who requested one. */
export async function saveActionRequest({ redis, keys, clock }: LogStore, request: ActionRequest): Promise<void> {
  const key = keys.hetznerRequests;
  await redis.zadd(key, clock.nowMs(), JSON.stringify(request));
  await redis.zremrangebyrank(key, 0, -REQUESTS_KEPT - 1);
}
