import { findNamed } from './services.ts';
import { listInput, textInput, type Call, type ScriptResult, type SimulatedHost, type World } from './world.ts';

/**
 * The primary since the last failover, by the script that deploys a member. Before one, the first member is primary.
 */
const failovers = new WeakMap<World, Map<string, { primary: string; atMs: number }>>();

export function setPrimary(world: World, part: string, primary: SimulatedHost): void {
  const own = failovers.get(world) ?? new Map<string, { primary: string; atMs: number }>();
  own.set(part, { primary: primary.name, atMs: performance.now() });
  failovers.set(world, own);
}

/** The hosts on which `part` is deployed and running, the primary first. */
export function listNodes({ world }: Pick<Call, 'world'>, part: string): SimulatedHost[] {
  const members = [...world.values()].filter((host) => host.deployed.has(part) && !host.isKilled);
  const primary = failovers.get(world)?.get(part)?.primary;
  return [...members.filter((host) => host.name === primary), ...members.filter((host) => host.name !== primary)];
}

/** For how long the primary has been primary, in ms: a minute if there was no failover. */
export function primarySinceMs({ world }: Pick<Call, 'world'>, part: string): number {
  const atMs = failovers.get(world)?.get(part)?.atMs ?? Number.NEGATIVE_INFINITY;
  return Math.min(60_000, Math.round(performance.now() - atMs));
}

/** Kills the primary's services; the next member takes over. Returns the killed host, if there was a primary. */
export function killPrimary(world: World, part: string): SimulatedHost | undefined {
  const [primary, next] = listNodes({ world }, part);
  if (primary === undefined) return undefined;
  primary.isKilled = true;
  if (next !== undefined) setPrimary(world, part, next);
  return primary;
}

function isApplying(call: Call): boolean {
  return call.mode !== 'check' && call.mode !== 'read';
}

/** What a failover script reports. */
export interface Failover {
  /** The script that deploys a member. */
  part: string;
  /** What a module calls its primary. */
  primary: string;
  /** The kind of the announced change, for a cluster without a primary. */
  kind?: string;
  target: string;
  detail: string;
  ms: number;
  check: string;
  text: string;
}

/** Takes this host's member out. In a cluster with a primary, it does nothing unless this host is the primary. */
export function simulateFailover(call: Call, how: Failover): ScriptResult {
  const nodes = listNodes(call, how.part);
  const next = nodes.find((node) => node !== call.host);
  if ((how.kind === undefined && nodes[0] !== call.host) || next === undefined) return { lines: [], exitCode: 0 };
  const change = `::change ${how.kind ?? 'primary'} ${how.target} ${how.detail}`;
  if (!isApplying(call)) return { lines: [`::fact leaves ${call.host.name}`, change], exitCode: 0 };
  const seconds = `${(how.ms / 1000).toFixed(2)}s`;
  return {
    lines: [
      change,
      how.ms,
      `::fact new-${how.primary} ${next.address}`,
      `::check ${how.check} pass ${seconds} ${how.text} ${next.address} (simulated)`,
    ],
    exitCode: 0,
    onEnd: () => setPrimary(call.world, how.part, next),
  };
}

/** Simulates shared/scripts/recover-server.sh. */
export function simulateRecovery(call: Call): ScriptResult {
  return { lines: isApplying(call) ? [300] : [], exitCode: 0 };
}

/** Simulates shared/scripts/leave-server.sh for a node that listens on this port; `leave` is what a serving one does. */
export function beforeRestart(port: number, leave?: (call: Call) => ScriptResult): (call: Call) => ScriptResult {
  return (call) => {
    const service = textInput(call, 'RESTARTED_SERVICE');
    const isRestarted = service === '' || findNamed(call.host, service)?.ports.includes(port) === true;
    if (!isRestarted || call.host.isKilled) return { lines: [], exitCode: 0 };
    const result = leave?.(call) ?? { lines: [], exitCode: 0 };
    return { ...result, lines: [`::fact leaves ${textInput(call, 'NODE')}`, ...result.lines] };
  };
}

/** Simulates the drain of the node NODE, if `part` runs on this host. */
export function simulateDrain(part: string, kind: string, detail: string): (call: Call) => ScriptResult {
  return (call) => {
    const isServing = listNodes(call, part).includes(call.host);
    return { lines: isServing ? [`::change ${kind} ${textInput(call, 'NODE')} ${detail}`] : [], exitCode: 0 };
  };
}

/** Simulates a module's write probe; `report` gives its checks for a target outage in seconds. */
export function simulateWriteProbe(module: string, through: string, report: (target: string) => readonly string[]) {
  return (call: Call): ScriptResult => {
    const action = textInput(call, 'ACTION');
    const target = textInput(call, 'OUTAGE_SECONDS');
    const start = `::change probe keybuzz-probe-${module}.service writes through ${through} (simulated)`;
    if (action === 'start') return { lines: [start], exitCode: 0 };
    const isReporting = action === 'stop' && isApplying(call);
    return { lines: isReporting ? report(target).map((check) => `::check ${check} (simulated)`) : [], exitCode: 0 };
  };
}

/** Simulates shared/scripts/remove.sh. `parts` are the scripts that deployed what it removes, by PROGRAM or else FRAGMENT. */
export function simulateUninstall(parts: Readonly<Record<string, readonly string[]>>): (call: Call) => ScriptResult {
  return (call) => {
    const fragment = textInput(call, 'FRAGMENT');
    const deployed = (parts[textInput(call, 'PROGRAM') || fragment] ?? []).filter((part) =>
      call.host.deployed.has(part),
    );
    if (deployed.length === 0) return { lines: [], exitCode: 0 };
    const files = [textInput(call, 'CONFIG'), fragment && `/etc/haproxy/conf.d/${fragment}`].filter(Boolean);
    const lines = [
      ...listInput(call, 'UNITS').map((unit) => `::change service ${unit} stopped and disabled`),
      ...listInput(call, 'DATA').map((path) => `::change directory ${path} kept under a new name with the date`),
      ...files.map((file) => `::change file ${file} removed`),
    ];
    const onEnd = () => deployed.forEach((part) => call.host.deployed.delete(part));
    return { lines, exitCode: 0, ...(isApplying(call) && { onEnd }) };
  };
}

/** Removes `part` from the host. */
export function simulateRemoval(part: string, targets: readonly string[]): (call: Call) => ScriptResult {
  return (call) => {
    if (!call.host.deployed.has(part)) return { lines: [], exitCode: 0 };
    const lines = targets.map((target) => `::change ${target}`);
    return { lines, exitCode: 0, ...(isApplying(call) ? { onEnd: () => void call.host.deployed.delete(part) } : {}) };
  };
}
