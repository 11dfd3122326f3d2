import { explainError } from '../../core/errors.ts';
import { parseJson } from '../../core/json.ts';
import { ActivityCursor, describeActivity, findRequested, type Activity } from '../../hetzner/activity.ts';
import { ActionRequest } from '../../hetzner/schemas.ts';
import { requireProject, type WorkerContext } from '../../jobs/steps/worker-context.ts';
import { CHECK_RULE, REPORTED_RULE } from '../alerts/alarm-rules.ts';
import { failure, success } from '../alerts/source.ts';
import { HETZNER_API_CHECK, HETZNER_SUBJECT } from '../alerts/state.ts';
import type { MonitorSource, Round } from './round.ts';

type Context = Pick<WorkerContext, 'store' | 'hetzner' | 'inventory'>;

interface Input extends Pick<Round, 'alerts' | 'module'> {
  context: Context;
  signal: AbortSignal;
}

/** A request that has caused no action within this time never arrived. */
const REQUEST_MS = 5 * 60_000;

/** KEYS: cursor, requests. ARGV: the new cursor, the time (epoch ms) up to which requests have lapsed, the used requests. */
const ADVANCE = `
redis.call('SET', KEYS[1], ARGV[1])
redis.call('ZREMRANGEBYSCORE', KEYS[2], '-inf', ARGV[2])
for i = 3, #ARGV do redis.call('ZREM', KEYS[2], ARGV[i]) end`;

/** Describes the actions that no run has requested, and lists the requests that account for the other actions. */
async function findForeign(
  { store, inventory }: Context,
  before: ActivityCursor | undefined,
  { cursor, actions }: Activity,
) {
  const requests = await store.redis.zrange(store.keys.hetznerRequests, 0, '-1');
  const own = requests.map((text) => {
    const request = ActionRequest.safeParse(parseJson(text)).data;
    return request && findRequested(request, actions);
  });
  const expected = {
    otherServers: (inventory.otherHosts ?? []).map(({ name }) => name),
    kubernetesNodes: inventory.hosts.filter(({ role }) => role === 'k3s').map(({ name }) => name),
  };
  const foreign = { cursor, actions: actions.filter((action) => !own.includes(action)) };
  return {
    texts: describeActivity(before ?? cursor, foreign, expected),
    usedRequests: requests.filter((_, index) => own[index] !== undefined),
  };
}

/**
 * Alerts about actions on servers and firewalls that no run has requested, and while the actions can't be read. The source
 * moves a cursor in Redis, so it must be fed under the monitor's lease on the module.
 */
export const hetznerSource: MonitorSource<Input> = {
  subject: HETZNER_SUBJECT,
  pages: 'on-request',
  noun: 'Hetzner',
  follows: (module, { hetzner }) => module.cloud !== undefined && hetzner !== undefined,
  // No check can tell that an action was harmless.
  endsOnAck: (key) => key !== HETZNER_API_CHECK,
  async *observe({ context, alerts, module, signal }, { at }) {
    const { redis, keys } = context.store;
    const { hetznerCursor, hetznerRequests } = keys;
    const before = ActivityCursor.safeParse(parseJson((await redis.get(hetznerCursor)) ?? '')).data;
    let activity: Activity;
    try {
      activity = await requireProject(context).readActivity(before, signal);
    } catch (error) {
      signal.throwIfAborted();
      // The module has a check of the API too, and one cause must not raise two alerts.
      if ((await alerts.subject(module.name)).watches[HETZNER_API_CHECK]?.isAlarming === true) return;
      const problem = failure(HETZNER_API_CHECK, explainError(error), 'warning');
      yield { observations: [{ ...problem, answer: 'unknown' }], rule: CHECK_RULE, covers: 'listed' };
      return;
    }
    const { texts, usedRequests } = await findForeign(context, before, activity);
    yield { observations: texts.map((text) => failure(text, text)), rule: REPORTED_RULE, covers: 'listed' };
    yield { observations: [success(HETZNER_API_CHECK)], rule: CHECK_RULE, covers: 'listed' };
    // The cursor moves last, so that a crash loses no alert.
    const args = [JSON.stringify(activity.cursor), Date.parse(at) - REQUEST_MS, ...usedRequests];
    await redis.eval(ADVANCE, 2, hetznerCursor, hetznerRequests, ...args);
  },
};
