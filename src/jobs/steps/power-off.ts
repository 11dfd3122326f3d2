import { connect } from 'node:net';
import { watchProcessPause } from '../../core/process-pause.ts';
import type { CloudChange, CloudPreview } from '../../hetzner/index.ts';
import type { PowerOffWork } from '../../modules/contract/cloud.ts';
import { readBoot } from './power.ts';
import { requireProject, getSshTarget, type WorkerContext } from './worker-context.ts';

/** The timeout of a connection attempt, in ms. It is ample within the private network. */
const CONNECT_MS = 3_000;

function tryConnect(host: string, port: number, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_MS, signal });
    const end = (isOpen: boolean) => () => {
      socket.destroy();
      resolve(isOpen);
    };
    socket.once('connect', end(true)).once('timeout', end(false)).once('error', end(false));
  });
}

/** True when the port accepts a connection. Tries again after a timeout during which this process was paused. */
export async function acceptsConnections(host: string, port: number, signal: AbortSignal): Promise<boolean> {
  for (;;) {
    const wasPaused = watchProcessPause();
    const isOpen = await tryConnect(host, port, signal);
    if (!wasPaused() || isOpen) return isOpen;
  }
}

/** Previews turning off the host. Throws like `Hetzner`. */
export async function previewPowerOff(
  context: WorkerContext,
  work: PowerOffWork,
  signal: AbortSignal,
): Promise<CloudPreview> {
  const project = requireProject(context);
  return project.previewPowerOff(work, await readBoot(context, work, signal), signal);
}

/** Turns off the host, or confirms that it is off. Throws like `Hetzner`. */
export async function performPowerOff(
  context: WorkerContext,
  work: PowerOffWork,
  preconditions: { isApproved: (change: CloudChange) => Promise<boolean>; timeoutMs: number },
  signal: AbortSignal,
): Promise<CloudChange[]> {
  const { address, port: sshPort } = getSshTarget(context, work.host);
  async function openPorts(): Promise<number[]> {
    const ports = [sshPort, ...work.ports];
    const open = await Promise.all(ports.map((port) => acceptsConnections(address, port, signal)));
    signal.throwIfAborted();
    return ports.filter((_, at) => open[at]);
  }
  return requireProject(context).powerOff(work, { ...preconditions, openPorts }, signal);
}
