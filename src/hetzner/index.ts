import type { DesiredCloud, PowerOffWork, PowerWork, ProjectWork } from '../modules/contract/cloud.ts';
import { readActivity, type Activity, type ActivityCursor } from './activity.ts';
import {
  describeTargetChange,
  resolveOrThrow,
  whyNotDrain,
  applyToBalancer,
  type BalancerPreconditions,
} from './apply.ts';
import { assess } from './checks.ts';
import { openApiSession, type HetznerSettings, type SharedState, type ApiSession } from './client.ts';
import { listHealthyPorts, readProject, readServers, type Project } from './current-state.ts';
import {
  describe,
  describeService,
  describeWithheld,
  type CloudChange,
  type CloudPreview,
} from './describe-changes.ts';
import { describeRecord, recordActions, applyRecords, type RecordAction } from './dns.ts';
import { previewPowerOff, applyPowerOff, type PowerOffPreconditions } from './power-off.ts';
import type { CloudCheck } from './findings.ts';
import {
  findServer,
  previewPower,
  applyPower,
  type Boot,
  type PowerPreconditions,
  type PowerCheckpoint,
} from './power.ts';
import { estimateRequestsLeft } from './rate-limit.ts';
import { findObstacles, reconcile } from './reconcile.ts';
import { resolve } from './resolve-ids.ts';
import type { ServerResponse } from './schemas.ts';

/** One Hetzner project. Every method throws HetznerError, or the signal's reason when that aborts. */
export interface Hetzner {
  listServers(): Promise<ServerResponse[]>;
  runChecks(desired: DesiredCloud, signal: AbortSignal): Promise<CloudCheck[]>;
  /** Reads what was done to servers and firewalls since an earlier cursor. */
  readActivity(before: ActivityCursor | undefined, signal: AbortSignal): Promise<Activity>;
  preview(work: ProjectWork, signal: AbortSignal): Promise<CloudPreview>;
  /**
   * Makes the changes that are still missing, and is safe to repeat. It throws RefusedError before a change that is not
   * approved, and gives up if nothing has changed for `timeoutMs`.
   */
  apply(work: ProjectWork, preconditions: BalancerPreconditions, signal: AbortSignal): Promise<CloudChange[]>;
  /** The server's status, such as `running` or `off`. Throws RefusedError when no server matches. */
  readPower(server: Pick<PowerWork, 'host' | 'address'>, signal: AbortSignal): Promise<string>;
  /** Previews a power action. `seen` has the host's current boot, and the checkpoint of an earlier attempt. */
  previewPower(
    work: PowerWork,
    seen: { boot?: Boot; checkpoint?: PowerCheckpoint },
    signal: AbortSignal,
  ): Promise<CloudPreview>;
  /** Runs the power action at most once, also when it is resumed, and waits for the host. Throws RefusedError, too. */
  power(work: PowerWork, preconditions: PowerPreconditions, signal: AbortSignal): Promise<CloudChange[]>;
  /** Previews a power-off. `boot` is the host's current boot, if the host is reachable after all. */
  previewPowerOff(work: PowerOffWork, boot: Boot | undefined, signal: AbortSignal): Promise<CloudPreview>;
  /** Powers a lost host off and verifies that it is off. Throws RefusedError, too. */
  powerOff(work: PowerOffWork, preconditions: PowerOffPreconditions, signal: AbortSignal): Promise<CloudChange[]>;
}

function previewReconcile(
  { balancer, prune }: Extract<ProjectWork, { do: 'reconcile' }>,
  project: Project,
): CloudPreview {
  const current = project.balancers.find(({ name }) => name === balancer.name);
  const resolved = resolve(balancer, project);
  if (Array.isArray(resolved)) return { changes: [], notes: [], obstacles: resolved };
  const difference = reconcile(balancer, current, { resolved, prune });
  const { extras, actions, withheld } = difference;
  const changes = actions.map(describe);
  const extraNames = [
    ...extras.services.map((service) => `port ${service.listenPort} (${describeService(service)})`),
    ...extras.targets.map(({ key, name }) => `target ${name} (${key})`),
  ];
  const notes = [
    ...changes.map(({ target, detail }) => `+ ${target}: ${detail}`),
    ...extraNames.map((one) => `  ${one}: not managed by KeyBuzz, kept (--prune removes it)`),
    ...withheld.map((update) => `  ${describeWithheld(update)}`),
  ];
  return { changes, notes, obstacles: findObstacles(balancer, current, difference) };
}

const NOTHING: CloudPreview = { changes: [], notes: [], obstacles: [] };

function previewDrain(work: Extract<ProjectWork, { do: 'drain' | 'leave' }>, project: Project): CloudPreview {
  const { balancer, target } = work;
  const current = project.balancers.find(({ name }) => name === balancer.name);
  if (work.do === 'leave' && current === undefined) return NOTHING;
  const { targets } = resolveOrThrow(balancer, project);
  const serverId = targets.find(({ host }) => host === target)?.serverId ?? 0;
  const found = current?.targets.find((one) => one.serverId === serverId);
  if (work.do === 'leave' && (found === undefined || listHealthyPorts(found).length === 0)) return NOTHING;
  const why = whyNotDrain(work.do, current, serverId);
  const fix = 'Fix the other targets first. `status lb` shows them.';
  const obstacles = why === '' ? [] : [{ reason: `Can't remove ${target} from ${balancer.name}: ${why}`, fix }];
  // A host rejoins as a private target, so a public target couldn't be put back as it was.
  const stays = found === undefined || (work.do === 'leave' && !found.isPrivate);
  return { changes: stays ? [] : [describeTargetChange(work)], notes: [], obstacles };
}

async function preview(api: ApiSession, work: ProjectWork): Promise<CloudPreview> {
  switch (work.do) {
    case 'records': {
      const changes = ((await recordActions(api, work.zone, work.records)) ?? []).map(describeRecord);
      return { changes, notes: [], obstacles: [] };
    }
    case 'restore':
      return { changes: [describeTargetChange(work)], notes: [], obstacles: [] };
    case 'rejoin':
      return NOTHING;
    case 'drain':
    case 'leave':
      return previewDrain(work, await readProject(api));
    case 'reconcile':
      return previewReconcile(work, await readProject(api));
  }
}

/** Returns the actions that would correct the DNS records. Returns undefined if a zone is not hosted at Hetzner. */
async function readRecordActions(api: ApiSession, { records }: DesiredCloud): Promise<RecordAction[] | undefined> {
  const all: RecordAction[] = [];
  for (const zone of new Set(records.map((record) => record.zone))) {
    const names = records.filter((record) => record.zone === zone);
    const actions = await recordActions(api, zone, names);
    if (actions === undefined) return undefined;
    all.push(...actions);
  }
  return all;
}

/** Opens a Hetzner project. This sends no request, and the project doesn't have to be closed. */
export function openHetzner(settings: HetznerSettings): Hetzner {
  const shared: SharedState = { rateLimit: undefined };
  /** Calls `use` with a session of the API. Requests that are still running when `use` settles are aborted. */
  async function withApi<T>(signal: AbortSignal, use: (api: ApiSession) => Promise<T>): Promise<T> {
    const done = new AbortController();
    try {
      return await use(openApiSession(settings, shared, AbortSignal.any([signal, done.signal])));
    } finally {
      done.abort();
    }
  }
  return {
    listServers: () => withApi(new AbortController().signal, readServers),
    runChecks: (desired, signal) =>
      withApi(signal, async (api) => {
        const [project, records] = await Promise.all([readProject(api), readRecordActions(api, desired)]);
        const { rateLimit } = shared;
        const value =
          rateLimit === undefined ? '' : `${estimateRequestsLeft(rateLimit, performance.now())}/${rateLimit.limit}`;
        const text = rateLimit === undefined ? 'Available' : `Available, ${value} requests left this hour`;
        return [{ id: 'api', answer: 'pass', value, text }, ...assess(desired, project, records)];
      }),
    readActivity: (before, signal) => withApi(signal, (api) => readActivity(api, before)),
    preview: (work, signal) => withApi(signal, (api) => preview(api, work)),
    apply: (work, preconditions, signal) =>
      withApi(signal, (api) => {
        if (work.do !== 'records') return applyToBalancer(api, work, preconditions, settings.retryMs);
        return applyRecords(api, work, preconditions, settings.retryMs);
      }),
    readPower: async (server, signal) => (await withApi(signal, (api) => findServer(api, server))).status,
    previewPower: (work, seen, signal) => withApi(signal, (api) => previewPower(api, work, seen)),
    power: (work, preconditions, signal) => withApi(signal, (api) => applyPower(api, work, preconditions, settings)),
    previewPowerOff: (work, boot, signal) => withApi(signal, (api) => previewPowerOff(api, work, boot)),
    powerOff: (work, preconditions, signal) =>
      withApi(signal, (api) => applyPowerOff(api, work, preconditions, settings)),
  };
}

export type { HetznerSettings } from './client.ts';
export type { CloudChange, CloudPreview } from './describe-changes.ts';
export { HetznerError, isLost } from './errors.ts';
export type { Boot, PowerCheckpoint } from './power.ts';
