import * as z from 'zod';
import type { PowerWork } from '../modules/contract/cloud.ts';
import { backOff, refuse, unapproved, type Preconditions, catchTransient } from './apply.ts';
import { validateId, type HetznerSettings, type ApiSession } from './client.ts';
import { readServers } from './current-state.ts';
import type { CloudChange, CloudPreview } from './describe-changes.ts';
import { isLost, type HetznerError } from './errors.ts';
import { ActionResponse, type ServerResponse } from './schemas.ts';
import { describeMismatch } from './server-checks.ts';

export interface Boot {
  id: string;
  /** The host's uptime, rounded down to whole seconds. */
  uptimeSeconds: number;
}

/** Stored before the first request, so that another worker can tell what has happened since. */
export interface PowerCheckpoint {
  /** The action is decided only once, so that a server that was off is not reset after we have turned it on. */
  action: PowerAction;
  /** The ID of the server's latest action, or 0 if it had none. */
  newestAction: number;
  /** The host's boot ID before the power action. It is empty if the host was unreachable. */
  boot: string;
  /** When the checkpoint was taken, in epoch ms. */
  atMs: number;
}

export interface PowerPreconditions extends Preconditions {
  /** Reads the host's current boot. Returns undefined if the host is unreachable. */
  boot: () => Promise<Boot | undefined>;
  /** The checkpoint that an earlier attempt has stored. */
  earlier: PowerCheckpoint | undefined;
  /** Stores the checkpoint if the change is approved and there is none yet. Returns the stored checkpoint. */
  saveCheckpoint: (
    checkpoint: PowerCheckpoint,
    change: CloudChange,
  ) => Promise<{ checkpoint: PowerCheckpoint; isOurs: boolean } | undefined>;
  nowMs: () => number;
  /** The step gives up on a host that has been unreachable for this many ms. */
  silentMs: number;
}

/** `method` is the name of the method in hcloud-js, and `command` is the name in Hetzner's list of actions. */
const ACTIONS = {
  reset: {
    method: 'reset',
    command: 'reset_server',
    request: 'reset',
    effect: 'hard reset, data not yet on disk is lost',
  },
  poweron: { method: 'powerOn', command: 'start_server', request: 'power-on', effect: 'power on' },
} as const;
export type PowerAction = keyof typeof ACTIONS;

/** A request with a lost response may still arrive during this many times `retryMs`. */
const SETTLING_PAUSES = 20;

const Actions = z.array(ActionResponse);

/** The server's latest 50 actions, newest first. */
export function fetchActions(api: ApiSession, serverId: number): Promise<ActionResponse[]> {
  return api.read(`/servers/${validateId(serverId)}/actions?sort=id:desc&per_page=50`, 'actions', Actions);
}

/** Finds the host's server. Throws RefusedError unless both name and private address match. */
export async function findServer(
  api: ApiSession,
  { host, address }: Pick<PowerWork, 'host' | 'address'>,
): Promise<ServerResponse> {
  const servers = await readServers(api);
  const fault = describeMismatch({ host, address }, servers);
  const server = servers.find(({ name }) => name === host);
  if (fault === '' && server !== undefined) return server;
  const fix = 'Correct servers.tsv or the server at Hetzner. Both the name and the address must match.';
  throw refuse(`${fault}.`, fix);
}

function actionFor({ status }: ServerResponse): PowerAction {
  return status === 'off' ? 'poweron' : 'reset';
}

function describePower(
  { address }: PowerWork,
  { id }: ServerResponse,
  { action, boot }: Pick<PowerCheckpoint, 'action' | 'boot'>,
): CloudChange {
  const unreachable = action === 'poweron' ? 'off' : 'unreachable over SSH';
  const now = boot === '' ? unreachable : `boot ${boot}`;
  return { kind: action, target: `server ${id}`, detail: `${ACTIONS[action].effect} (${address}, ${now})` };
}

/** True if the host has rebooted since the checkpoint. If its boot ID was unknown then, its uptime decides. */
function hasRebooted(boot: Boot | undefined, checkpoint: PowerCheckpoint, nowMs: number): boolean {
  if (boot === undefined) return false;
  // The server was off, so any boot is a new one.
  const isKnown = checkpoint.boot !== '' || checkpoint.action === 'poweron';
  return isKnown ? boot.id !== checkpoint.boot : (boot.uptimeSeconds + 1) * 1000 < nowMs - checkpoint.atMs;
}

/** Previews a reset or a power-on. The preview has no changes if the host has already rebooted since the checkpoint. */
export async function previewPower(
  api: ApiSession,
  work: PowerWork,
  { boot, checkpoint }: { boot?: Boot; checkpoint?: PowerCheckpoint },
): Promise<CloudPreview> {
  const server = await findServer(api, work);
  const wasDone =
    checkpoint !== undefined && checkpoint.boot !== '' && boot !== undefined && boot.id !== checkpoint.boot;
  const notes = [`Server ${server.id} (${work.address}) is ${server.status}`, ...work.partOf];
  if (wasDone) return { changes: [], notes, obstacles: [] };
  const obstacles = [];
  const action = checkpoint?.action ?? actionFor(server);
  if (action !== 'poweron' && server.status !== 'running') {
    const fix =
      server.status === 'off'
        ? `Start it with \`reboot ${work.host} --hard\`.`
        : 'Check the server in the Hetzner Console.';
    obstacles.push({ reason: `Server ${server.id} is ${server.status}, not running`, fix });
  }
  if (boot !== undefined && checkpoint === undefined && action === 'poweron') {
    const fix = 'Find out which machine uses its address with `status lb`.';
    obstacles.push({ reason: `${work.host} is reachable over SSH, although its server is off`, fix });
  }
  const seen = checkpoint ?? { action, boot: boot?.id ?? '' };
  return { changes: [describePower(work, server, seen)], notes, obstacles };
}

type PowerContext = PowerPreconditions &
  Pick<HetznerSettings, 'announce'> & { work: PowerWork; server: ServerResponse; retryMs: number };

/** Stores the state before the first request, so that a restarted worker does not reboot the host again. */
async function writeCheckpoint(api: ApiSession, { boot, saveCheckpoint, nowMs, server, work }: PowerContext) {
  const [newest] = await fetchActions(api, server.id);
  const now = await boot();
  const own = { action: actionFor(server), newestAction: newest?.id ?? 0, boot: now?.id ?? '', atMs: nowMs() };
  const change = describePower(work, server, own);
  const saved = await saveCheckpoint(own, change);
  // No checkpoint was stored, so the next attempt starts over.
  if (saved === undefined) throw unapproved(work.host, change);
  return saved;
}

/**
 * Retries until Hetzner lists a successful action newer than the checkpoint, or the host has rebooted. A request with a lost
 * response may still arrive, also one from a worker that crashed, so it waits for that before it sends another. Returns
 * false if the host rebooted without an action of ours.
 */
async function waitUntilDone(
  api: ApiSession,
  context: PowerContext,
  checkpoint: PowerCheckpoint,
  isOurs: boolean,
): Promise<boolean> {
  const { work, server, retryMs, timeoutMs } = context;
  const { command: wanted, request } = ACTIONS[checkpoint.action];
  const change = describePower(work, server, checkpoint);
  const startMs = performance.now();
  const settlingMs = SETTLING_PAUSES * retryMs;
  let retryAtMs = isOurs ? startMs : startMs + settlingMs;
  let problem: HetznerError | undefined;
  for (let pauseMs = retryMs; ; pauseMs = backOff(pauseMs)) {
    // Checked before the requests: if this process is paused during one, it still gets one more attempt.
    const isLast = performance.now() - startMs > timeoutMs;
    const actions = await fetchActions(api, server.id);
    const newActions = actions.filter(
      ({ id, command, status }) => id > checkpoint.newestAction && command === wanted && status !== 'error',
    );
    if (newActions.some(({ status }) => status === 'success')) return true;
    if (newActions.length === 0 && hasRebooted(await context.boot(), checkpoint, context.nowMs())) return false;
    const isSettling = newActions.length === 0 && performance.now() < retryAtMs;
    if (newActions.length === 0 && !isSettling) {
      if (!(await context.isApproved(change))) throw unapproved(work.host, change);
      await context.announce?.({ server: server.id, command: wanted, after: actions[0]?.id ?? 0 });
      problem = await catchTransient(() =>
        api.act(({ servers }) => servers.actions[ACTIONS[checkpoint.action].method](validateId(server.id))),
      );
      if (problem === undefined) return true;
      retryAtMs = isLost(problem) ? performance.now() + settlingMs : 0;
    }
    // The step doesn't give up while Hetzner may still carry out a request that got no response. That request may only
    // have timed out because this process was paused.
    if (isLast && !isSettling) {
      throw problem ?? refuse(`Hetzner has not finished the ${request}.`, 'Check the server in the Hetzner Console.');
    }
    await api.pause(pauseMs);
  }
}

/** Waits until the host has rebooted: Hetzner's action succeeds as soon as the signal is sent. */
async function waitForReboot(api: ApiSession, context: PowerContext, checkpoint: PowerCheckpoint): Promise<void> {
  const { work, retryMs, silentMs, timeoutMs } = context;
  const { request } = ACTIONS[checkpoint.action];
  const startMs = performance.now();
  let lastAnswerMs = startMs;
  for (let pauseMs = retryMs; ; pauseMs = backOff(pauseMs)) {
    const pollMs = performance.now();
    const [isLast, isUnreachable] = [pollMs - startMs > timeoutMs, pollMs - lastAnswerMs > silentMs];
    const boot = await context.boot();
    if (hasRebooted(boot, checkpoint, context.nowMs())) return;
    const nowMs = performance.now();
    if (boot !== undefined) lastAnswerMs = nowMs;
    const seconds = Math.round((nowMs - startMs) / 1000);
    if (boot === undefined && isUnreachable) {
      const { status } = await findServer(api, work);
      throw refuse(
        `${work.host} is still unreachable ${seconds} s after the ${request}. Its server is ${status}.`,
        'Check its console at Hetzner. If the host comes back, resume the run. ' +
          `If it hangs, abandon the run and use \`reboot ${work.host} --hard\`.`,
      );
    }
    if (isLast) {
      throw refuse(
        `${work.host} has not rebooted ${seconds} s after the ${request} request.`,
        'Run `systemctl list-jobs` on the host to see what blocks it. Resume the run to keep waiting, ' +
          `or abandon it and use \`reboot ${work.host} --hard\`.`,
      );
    }
    await api.pause(pauseMs);
  }
}

/**
 * Runs the power action once, however often it is resumed, and waits until the host has rebooted. Throws RefusedError
 * if it is not approved or the host does not come back, HetznerError if the outcome is unknown.
 */
export async function applyPower(
  api: ApiSession,
  work: PowerWork,
  preconditions: PowerPreconditions,
  { retryMs, announce }: Pick<HetznerSettings, 'retryMs' | 'announce'>,
): Promise<CloudChange[]> {
  const context: PowerContext = { ...preconditions, work, retryMs, announce, server: await findServer(api, work) };
  const { checkpoint, isOurs } =
    preconditions.earlier === undefined
      ? await writeCheckpoint(api, context)
      : { checkpoint: preconditions.earlier, isOurs: false };
  const isDone = await waitUntilDone(api, context, checkpoint, isOurs);
  if (isDone) await waitForReboot(api, context, checkpoint);
  return isDone ? [describePower(work, context.server, checkpoint)] : [];
}
