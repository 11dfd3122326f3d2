import { explainError } from '../../core/errors.ts';
import { parseJson } from '../../core/json.ts';
import { describeActivity, findIntended, Intent, Snapshot, type Activity } from '../../hetzner/index.ts';
import { CHECK_RULE, REPORTED_RULE, type AlarmRule, type Observation } from '../alerts/alarm-rules.ts';
import { HETZNER_API_CHECK, HETZNER_SUBJECT } from '../alerts/state.ts';
import type { AlertStore } from '../alerts/store.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { createKeys } from '../../jobs/store/keys.ts';
import { withRedisErrors } from '../../jobs/store/redis.ts';

type Context = Pick<WorkerContext, 'store' | 'hetzner' | 'inventory'>;

/** A request that has caused no action within this time never arrived. */
const INTENT_MS = 5 * 60_000;

/** KEYS: snapshot, intents. ARGV: new snapshot, time (epoch ms) up to which intents have lapsed, then the used ones. */
const ADVANCE = `
redis.call('SET', KEYS[1], ARGV[1])
redis.call('ZREMRANGEBYSCORE', KEYS[2], '-inf', ARGV[2])
for i = 3, #ARGV do redis.call('ZREM', KEYS[2], ARGV[i]) end`;

/** Describes what no run did, and lists the intents that account for the rest. */
async function findForeign(
  { store, inventory }: Context,
  before: Snapshot | undefined,
  { snapshot, actions }: Activity,
) {
  const intents = await withRedisErrors(store.redis.zrange(createKeys(store.prefix).hetznerRequests, 0, '-1'));
  const own = intents.map((text) => {
    const intent = Intent.safeParse(parseJson(text)).data;
    return intent && findIntended(intent, actions);
  });
  const expected = {
    otherServers: (inventory.otherHosts ?? []).map(({ name }) => name),
    kubernetesNodes: inventory.hosts.filter(({ role }) => role === 'k3s').map(({ name }) => name),
  };
  const foreign = { snapshot, actions: actions.filter((action) => !own.includes(action)) };
  return {
    texts: describeActivity(before ?? snapshot, foreign, expected),
    usedIntents: intents.filter((_, index) => own[index] !== undefined),
  };
}

/** No check can tell that an action was harmless, so it alerts until a person has acknowledged it. */
async function resolveAcknowledged(alerts: AlertStore, at: string): Promise<void> {
  const { alert, watches } = await alerts.subject(HETZNER_SUBJECT);
  const keys = Object.keys(watches).filter((key) => key !== HETZNER_API_CHECK);
  if (alert?.acknowledged !== undefined) await alerts.apply(HETZNER_SUBJECT, { type: 'forget', at, keys, why: '' });
}

/**
 * Alerts about what was done to servers and firewalls outside of runs, and when that can't be read. Call it under the
 * monitor's lease on `module`, the one with resources at Hetzner.
 */
export async function observeHetzner(
  context: Context,
  alerts: AlertStore,
  module: string,
  signal: AbortSignal,
): Promise<void> {
  const { store, hetzner } = context;
  if (hetzner === undefined) return;
  const keys = createKeys(store.prefix);
  await store.clock.sync();
  const startMs = store.clock.nowMs();
  const at = new Date(startMs).toISOString();
  const observe = (rule: AlarmRule, observations: Observation[]) =>
    alerts.apply(HETZNER_SUBJECT, {
      type: 'observed',
      at,
      rule,
      observations,
      isWhole: false,
      unreachable: [],
      suppressedBy: '',
    });
  const observeApi = (answer: Observation['answer'], text: string) =>
    observe(CHECK_RULE, [{ key: HETZNER_API_CHECK, answer, value: '', text, severity: 'warning' }]);

  const before = Snapshot.safeParse(
    parseJson((await withRedisErrors(store.redis.get(keys.hetznerSnapshot))) ?? ''),
  ).data;
  let activity: Activity;
  try {
    activity = await hetzner.readActivity(before, signal);
  } catch (error) {
    signal.throwIfAborted();
    const isCovered = (await alerts.subject(module)).watches[HETZNER_API_CHECK]?.isAlarming === true;
    if (!isCovered) await observeApi('unknown', explainError(error));
    return;
  }
  const { texts, usedIntents } = await findForeign(context, before, activity);
  await resolveAcknowledged(alerts, at);
  await observe(
    REPORTED_RULE,
    texts.map((text) => ({ key: text, answer: 'fail', value: '', text, severity: 'critical' })),
  );
  await observeApi('pass', '');
  // Last, so that a crash loses no alert.
  const args = [JSON.stringify(activity.snapshot), startMs - INTENT_MS, ...usedIntents];
  await withRedisErrors(store.redis.eval(ADVANCE, 2, keys.hetznerSnapshot, keys.hetznerRequests, ...args));
}
