import type { PowerOffWork } from '../modules/contract/cloud.ts';
import { backOff, refuse, unapproved, type Preconditions, catchTransient } from './apply.ts';
import { validateId, type HetznerSettings, type ApiSession } from './client.ts';
import type { CloudChange, CloudPreview } from './describe-changes.ts';
import type { HetznerError } from './errors.ts';
import { fetchActions, findServer, type Boot } from './power.ts';
import type { ServerResponse } from './schemas.ts';

export interface PowerOffPreconditions extends Preconditions {
  /** The ports that still accept connections at the host's address. */
  openPorts: () => Promise<number[]>;
}

/** A server is not powered off in any other state, such as `initializing`, `migrating` or `deleting`. */
const STOPPABLE: readonly string[] = ['running', 'starting', 'stopping', 'off', 'unknown'];

function describePowerOff({ address }: PowerOffWork, { id }: ServerResponse): CloudChange {
  const detail = `power off and keep off, data not yet on disk is lost (${address})`;
  return { kind: 'poweroff', target: `server ${id}`, detail };
}

/** Previews the power-off, which is no change if the server is off. A host that is reachable over SSH is an obstacle. */
export async function previewPowerOff(
  api: ApiSession,
  work: PowerOffWork,
  boot: Boot | undefined,
): Promise<CloudPreview> {
  const server = await findServer(api, work);
  const notes = [`Server ${server.id} (${work.address}) is ${server.status}`, ...work.partOf];
  const obstacles = [];
  if (boot !== undefined) {
    obstacles.push({ reason: `${work.host} is reachable over SSH, so it is not lost`, fix: work.instead });
  }
  if (!STOPPABLE.includes(server.status)) {
    const fix = 'Check the server in the Hetzner Console.';
    obstacles.push({ reason: `Can't power off server ${server.id} while it is ${server.status}`, fix });
  }
  return { changes: server.status === 'off' ? [] : [describePowerOff(work, server)], notes, obstacles };
}

type PowerOffContext = PowerOffPreconditions &
  Pick<HetznerSettings, 'announce'> & { work: PowerOffWork; retryMs: number; startMs: number };

/** Retries until the server is off and has no running action. Returns the changes made. */
async function waitUntilOff(api: ApiSession, context: PowerOffContext): Promise<CloudChange[]> {
  const { work, retryMs, startMs, timeoutMs } = context;
  const changes: CloudChange[] = [];
  let problem: HetznerError | undefined;
  // Checked before each request: if this process is paused during one, it still gets one more attempt.
  let isLast = false;
  for (let pauseMs = retryMs; ; pauseMs = backOff(pauseMs)) {
    const server = await findServer(api, work);
    const actions = await fetchActions(api, server.id);
    const isBusy = actions.some(({ status }) => status === 'running');
    if (server.status === 'off' && !isBusy) return changes;
    // Even if all responses are slow, power off is requested at least once.
    const isUnderWay = isBusy || changes.length > 0;
    if (isUnderWay && isLast) {
      const fix = 'Check the server in the Hetzner Console. No replica is promoted before it is off.';
      throw problem ?? refuse(`Hetzner did not power off server ${server.id}: it is ${server.status}.`, fix);
    }
    isLast = performance.now() - startMs > timeoutMs;
    if (!isBusy) {
      const change = describePowerOff(work, server);
      if (!(await context.isApproved(change))) throw unapproved(work.host, change);
      changes[0] = change;
      await context.announce?.({ server: server.id, command: 'stop_server', after: actions[0]?.id ?? 0 });
      problem = await catchTransient(() => api.act(({ servers }) => servers.actions.powerOff(validateId(server.id))));
    }
    await api.pause(pauseMs);
  }
}

/** Waits until no port at the host's address accepts connections. This proves that the right server was powered off. */
async function waitUntilUnreachable(
  api: ApiSession,
  { work, retryMs, startMs, timeoutMs, openPorts }: PowerOffContext,
): Promise<void> {
  for (let pauseMs = retryMs; ; pauseMs = backOff(pauseMs)) {
    const isLast = performance.now() - startMs > timeoutMs;
    const ports = await openPorts();
    if (ports.length === 0) return;
    if (isLast) {
      throw refuse(
        `The server is off, but ${work.address} still accepts connections on port ${ports.join(', ')}.`,
        'Find out which machine uses that address with `status lb`. No replica is promoted until then.',
      );
    }
    await api.pause(pauseMs);
  }
}

/**
 * Powers the server off and verifies it: no action is running, the status is `off`, its address accepts no connections,
 * and the status is still `off` afterwards. Safe to repeat. Throws RefusedError if this is not approved or the host may
 * still be running, HetznerError if the outcome is unknown.
 */
export async function applyPowerOff(
  api: ApiSession,
  work: PowerOffWork,
  preconditions: PowerOffPreconditions,
  { retryMs, announce }: Pick<HetznerSettings, 'retryMs' | 'announce'>,
): Promise<CloudChange[]> {
  const context: PowerOffContext = { ...preconditions, work, retryMs, announce, startMs: performance.now() };
  const changes = await waitUntilOff(api, context);
  await waitUntilUnreachable(api, context);
  const { id, status } = await findServer(api, work);
  if (status === 'off') return changes;
  throw refuse(
    `Server ${id} was started again (it is ${status}).`,
    'Find out who started it, then resume the run to power it off again.',
  );
}
