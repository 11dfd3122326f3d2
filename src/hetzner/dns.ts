import type { DesiredRecord } from '../modules/contract/cloud.ts';
import { refuse, catchTransient, unapproved, type Preconditions } from './apply.ts';
import type { ApiSession } from './client.ts';
import type { CloudChange } from './describe-changes.ts';
import { HetznerError } from './errors.ts';
import { RrsetResponse, ZoneResponse } from './schemas.ts';

export type RecordAction =
  | { do: 'create-rrset' | 'set-records'; record: DesiredRecord; from: string[] }
  | { do: 'change-ttl'; record: DesiredRecord; fromSeconds: number | null };

/** False if the project does not have the zone, or only as a secondary. */
async function hasZone(api: ApiSession, zone: string): Promise<boolean> {
  try {
    const { mode } = await api.read(`/zones/${encodeURIComponent(zone)}`, 'zone', ZoneResponse);
    return mode === 'primary';
  } catch (error) {
    if (error instanceof HetznerError && error.status === 404) return false;
    throw error;
  }
}

const formatPath = ({ zone, name }: DesiredRecord) =>
  `/zones/${encodeURIComponent(zone)}/rrsets/${encodeURIComponent(name)}/A`;

function reconcileRecord(record: DesiredRecord, current: RrsetResponse | undefined): RecordAction[] {
  if (current === undefined) return [{ do: 'create-rrset', record, from: [] }];
  const from = current.records.map(({ value }) => value).sort();
  const isCurrent = from.join() === [...record.addresses].sort().join();
  const actions: RecordAction[] = isCurrent ? [] : [{ do: 'set-records', record, from }];
  if (current.ttl !== record.ttlSeconds) actions.push({ do: 'change-ttl', record, fromSeconds: current.ttl });
  return actions;
}

/** The action as a change that people approve. */
export function describeRecord(action: RecordAction): CloudChange {
  const { record } = action;
  const target = `${record.name} A`;
  if (action.do === 'change-ttl') {
    return { kind: 'dns', target, detail: `TTL ${action.fromSeconds ?? 'of the zone'} -> ${record.ttlSeconds}` };
  }
  const from = action.do === 'create-rrset' ? 'new' : `was ${action.from.join(', ')}`;
  return { kind: 'dns', target, detail: `${record.addresses.join(', ')} (${from})` };
}

async function requestRecord(api: ApiSession, action: RecordAction): Promise<void> {
  const { record } = action;
  const records = record.addresses.map((value) => ({ value }));
  const request: [path: string, body: object] =
    action.do === 'create-rrset'
      ? [
          `/zones/${encodeURIComponent(record.zone)}/rrsets`,
          { name: record.name, type: 'A', ttl: record.ttlSeconds, records },
        ]
      : action.do === 'set-records'
        ? [`${formatPath(record)}/actions/set_records`, { records }]
        : [`${formatPath(record)}/actions/change_ttl`, { ttl: record.ttlSeconds }];
  await api.act(async (client) => (await client.axios.post<{ action: unknown }>(...request)).data.action);
}

/** The actions that these records still need; undefined if the zone is hosted elsewhere. */
export async function recordActions(
  api: ApiSession,
  zone: string,
  records: readonly DesiredRecord[],
): Promise<RecordAction[] | undefined> {
  if (!(await hasZone(api, zone))) return undefined;
  const found = await api.list(`/zones/${encodeURIComponent(zone)}/rrsets`, 'rrsets', RrsetResponse, { type: 'A' });
  const findRrset = ({ name }: DesiredRecord) => found.find((rrset) => rrset.type === 'A' && rrset.name === name);
  return records.flatMap((record) => reconcileRecord(record, findRrset(record)));
}

/** Makes one change at a time and reads the current state after each, like `applyToBalancer`. */
export async function applyRecords(
  api: ApiSession,
  work: { zone: string; records: readonly DesiredRecord[] },
  { isApproved, timeoutMs }: Preconditions,
  retryMs: number,
): Promise<CloudChange[]> {
  const done = new Map<string, CloudChange>();
  let last = { text: '', sinceMs: performance.now() };
  let problem: HetznerError | undefined;
  let isLast = false;
  for (;;) {
    const [action] = (await recordActions(api, work.zone, work.records)) ?? [];
    if (action === undefined) return [...done.values()];
    const change = describeRecord(action);
    const text = JSON.stringify(change);
    const isRepeated = text === last.text;
    if (!isRepeated) last = { text, sinceMs: performance.now() };
    else if (isLast) {
      throw problem ?? refuse(`Hetzner did not change ${change.target}.`, 'Type `status lb` to find the cause.');
    }
    isLast = performance.now() - last.sinceMs > timeoutMs;
    if (!(await isApproved(change))) throw unapproved(work.zone, change);
    done.set(text, change);
    problem = await catchTransient(() => requestRecord(api, action), isRepeated);
    if (problem !== undefined || isRepeated) await api.pause(retryMs);
  }
}
