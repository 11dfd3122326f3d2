import type { Engine, RunEvent } from '../../../src/jobs/index.ts';
import type { LiveDeployment } from '../deployment.ts';
import { findRedisPrimary, PROBE_HOST, PROXIES, SERVERS } from './moves.ts';

/** A cluster with its own bot, workspace and Redis. It only has a worker while a point is tested. */
export interface Shard {
  real: LiveDeployment;
  engine: Engine;
  close(): Promise<void>;
}

/** The numbered events: all from `locks.taken` on. */
export function numbered(events: readonly RunEvent[]): RunEvent[] {
  const first = events.findIndex(({ body }) => body.type === 'locks.taken');
  return first < 0 ? [] : events.slice(first);
}

/** An event in a few words. */
export function describeEvent({ body }: RunEvent): string {
  const step = 'step' in body ? ` of ${body.step}` : '';
  return `${body.type}${step}`;
}

/** Shell that prints the state of a node's units, and what a drill or a worker left there. */
export const UNITS = `
  for unit in redis-server redis-sentinel; do echo "$unit $(systemctl is-active $unit)"; done
  echo "Restart=$(systemctl show -p Restart --value redis-server)"
  find /run/systemd/system -name '*keybuzz*' -printf 'left over: %p\\n'
  if [ -d /run/keybuzz ]; then find /run/keybuzz -type f -printf 'left over: %p\\n'; fi`;

const HEALTHY_UNITS = 'redis-server active\nredis-sentinel active\nRestart=always';

/** When each Redis was started: a number that only grows. */
export async function readStarts({ real }: Shard): Promise<Map<string, string>> {
  const show = 'systemctl show -p ExecMainStartTimestampMonotonic --value redis-server';
  const starts = Object.keys(SERVERS).map(
    async (host) => [host, (await real.fleet.exec(host, show)).stdout.trim()] as const,
  );
  return new Map(await Promise.all(starts));
}

/** The problems on one node; only `primary` may be the primary. */
async function faultsOfServer({ real }: Shard, host: string, primary: string): Promise<string[]> {
  const units = (await real.fleet.exec(host, UNITS)).stdout.trim();
  const faults = units === HEALTHY_UNITS ? [] : [`${host}: ${units}`];
  const info = await real.askRedis(host, '127.0.0.1', 'info replication').catch(String);
  const isGood = host === primary ? info.includes('role:master') : /role:slave[^]*master_link_status:up/.test(info);
  return isGood ? faults : [...faults, `${host}, where ${primary} is primary: ${info}`];
}

/** The problems on the hosts after a failover away from `before`. */
export async function faultsOfHosts(shard: Shard, before: string): Promise<string[]> {
  const { real } = shard;
  const primary = await findRedisPrimary(real);
  const servers = Object.keys(SERVERS).map((host) => faultsOfServer(shard, host, primary));
  const faults = (await Promise.all(servers)).flat();
  if (primary === before) faults.push(`${before} is still primary`);
  const probe = 'ls -d /run/keybuzz-probe-redis 2>/dev/null; systemctl is-active keybuzz-probe-redis';
  const left = (await real.fleet.exec(PROBE_HOST, probe)).stdout.trim();
  if (left !== 'inactive') faults.push(`the write probe on ${PROBE_HOST}: ${left}`);
  const [from = ''] = Object.keys(SERVERS);
  for (const address of Object.values(PROXIES)) {
    const keys = await real.askRedis(from, address, 'keys keybuzz:probe:*').catch(String);
    if (keys !== '') faults.push(`test writes left behind ${address}: ${keys}`);
  }
  return faults;
}

/** The killed node was started once, and no other; a failover starts none. */
export function faultsOfStarts(
  was: Map<string, string>,
  is: Map<string, string>,
  killed: string | undefined,
): string[] {
  return [...was]
    .filter(([host, start]) => (is.get(host) !== start) !== (host === killed))
    .map(([host]) => (host === killed ? `${host} was not killed` : `Redis on ${host} was restarted`));
}

/** Sorted, as hosts respond in any order. A worker that takes over repeats checks whose step had not ended. */
const onceEach = (events: readonly RunEvent[]) => [
  ...numbered(events)
    .map(describeEvent)
    .filter((label) => !label.startsWith('checks.answered'))
    .sort(),
];

/** How a run's log differs from that of an undisturbed run of the same verb. */
export async function faultsOfLog(
  { engine }: Shard,
  runId: string,
  undisturbed: readonly RunEvent[],
): Promise<string[]> {
  const faults: string[] = [];
  const events = await engine.events(runId);
  const broken = await engine.firstBrokenEvent(runId);
  if (broken !== undefined) faults.push(`the chain breaks at event ${broken}`);
  const last = events.at(-1)?.body;
  if (last?.type !== 'run.ended' || last.ending !== 'ok') faults.push(`it ended with ${JSON.stringify(last)}`);
  const isResumed = events.some(({ body }) => body.type === 'resume.requested');
  const [were, wanted] = [onceEach(events).join(', '), onceEach(undisturbed).join(', ')];
  if (!isResumed && were !== wanted) faults.push(`its events are ${were}, undisturbed ${wanted}`);
  const begun = events.flatMap(({ body }) =>
    body.type === 'host.started' ? [`${body.step} on ${body.host}, attempt ${body.attempt}`] : [],
  );
  const twice = begun.filter((key, index) => begun.indexOf(key) !== index);
  return [...faults, ...twice.map((key) => `${key} began twice`)];
}

/** What the write probe reported: nothing lost that all replicas had, never two primaries. */
export function readCost(events: readonly RunEvent[]): { faults: string[]; outageSeconds: number } {
  const finished = events.flatMap(({ body }) => (body.type === 'host.finished' ? [body] : []));
  const facts = Object.assign({}, ...finished.map((body) => body.facts ?? {})) as Record<string, string>;
  const checks = finished.flatMap((body) => body.checks ?? []);
  const failing = checks.filter(({ answer }) => answer !== 'pass' && answer !== 'warn');
  const faults = failing.map(({ check, answer, text }) => `${check} is ${answer}: ${text}`);
  if (facts['lost-by-all'] !== '0') faults.push(`lost although all replicas had it: ${facts['lost-by-all'] ?? '?'}`);
  return { faults, outageSeconds: Number(facts['outage-seconds']) };
}
