import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { explainError, HostError } from '../../core/errors.ts';
import { GitError } from '../../git/program.ts';
import { findOutages, type HostReport, type CheckReport } from '../../modules/contract/checks.ts';
import { HETZNER } from '../../modules/contract/cloud.ts';
import { STATUS_FACTS } from '../../modules/contract/facts.ts';
import { notPassing } from '../../modules/contract/findings.ts';
import { type Module, type Probe, listCheckedHosts, type Inspector } from '../../modules/contract/module.ts';
import { GIT } from '../../modules/contract/plan.ts';
import { runRead, type ProtocolLine, type ScriptResult, tryLogin } from '../../ssh/index.ts';
import { shouldExist, readManagement } from '../store/managed-modules.ts';
import type { HostProblem } from '../run/events.ts';
import { nameHost } from '../run/preview.ts';
import { saveKnownNames } from '../store/known-names.ts';
import { isRedisFailure } from '../store/redis.ts';
import { redactResult, withoutLog } from '../../modules/contract/redaction.ts';
import type { Fallback } from './credentials.ts';
import { loadScriptCall } from './script-call.ts';
import { HOSTS_AT_ONCE, requireProject, getSshTarget, type WorkerContext } from './worker-context.ts';

/** The pause between two rounds of checks while we wait for them to pass, ms. */
const POLL_MS = 1_000;

/** These error codes mean that the host has sent nothing. The other codes of an unreachable host mean that it has refused us. */
const NO_RESPONSE = ['KEYBUZZ_HOST_UNREACHABLE', 'KEYBUZZ_HOST_TIMEOUT', 'KEYBUZZ_HOST_LINK_LOST'];

/** Returns the `::fact` lines by key. If a key is repeated, its last value counts. */
export function collectFacts(lines: readonly ProtocolLine[]): Record<string, string> {
  return Object.fromEntries(lines.flatMap((line) => (line.kind === 'fact' ? [[line.key, line.value]] : [])));
}

/** Says why a probe gave no result, in a sentence that names the host. */
function explainProbe({ host, timeoutSeconds }: Probe, { code, reason, malformed: [line] }: ScriptResult): string {
  if (line !== undefined) return `The check of ${host} printed an invalid line: ${line}`;
  if (code === 'KEYBUZZ_SCRIPT_TIMEOUT') return `The check of ${host} timed out after ${timeoutSeconds} s.`;
  return nameHost(host, reason);
}

const emptyReport = (host: string): HostReport => ({ host, outcome: 'ok', facts: {}, checks: [], reason: '' });

/** A host's report, and whether it is empty because we can't log in. */
interface ProbeResult {
  report: HostReport & HostProblem;
  isUnreachable?: boolean;
  isUnenrolled?: boolean;
}

async function runProbe(
  context: WorkerContext,
  module: Module,
  { fallback = 'imported', ...probe }: Probe & Pick<CheckRequest, 'fallback'>,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const { host } = probe;
  try {
    const scriptHash = context.assemble(probe.script).hash;
    const result = await runRead(context.pool, getSshTarget(context, host), {
      ...(await loadScriptCall(context, module.name, { ...probe, scriptHash }, fallback)),
      mode: 'read',
      timeoutSeconds: probe.timeoutSeconds,
      signal,
    });
    const { code, fix } = result;
    const isUnreachable = code.startsWith('KEYBUZZ_HOST_') || code === 'KEYBUZZ_SCRIPT_NOT_STARTED';
    const facts = collectFacts(result.lines);
    const report = {
      host,
      // One malformed line makes the whole report untrustworthy.
      outcome: result.malformed.length === 0 ? result.outcome : 'failed',
      facts: { ...facts, ...(await module.addFacts?.({ ...probe, facts }, createInspector(context, signal))) },
      checks: result.lines.flatMap((line) =>
        line.kind === 'check' ? [{ id: line.id, answer: line.answer, value: line.value, text: line.text }] : [],
      ),
      reason: explainProbe(probe, result),
      ...(isUnreachable && !NO_RESPONSE.includes(code) && { fix }),
    };
    return { report, isUnreachable, isUnenrolled: code === 'KEYBUZZ_HOST_KEY_UNKNOWN' };
  } catch (error) {
    signal.throwIfAborted();
    if (isRedisFailure(error)) throw error;
    return { report: { ...emptyReport(host), outcome: 'failed', reason: explainError(error) } };
  }
}

/** Returns the state of the module's cloud resources, as the report of one more host. Most modules have no such report. */
async function probeCloud(context: WorkerContext, module: Module, signal: AbortSignal): Promise<HostReport[]> {
  if (module.cloud === undefined) return [];
  try {
    const checks = await requireProject(context).runChecks(module.cloud(context.inventory), signal);
    return [{ ...emptyReport(HETZNER), checks }];
  } catch (error) {
    signal.throwIfAborted();
    return [{ ...emptyReport(HETZNER), outcome: 'failed', reason: explainError(error) }];
  }
}

/** Returns the images that Git names, as the report of one more host. Without a repository there is no such report. */
async function probeGit({ git }: WorkerContext, module: Module): Promise<HostReport[]> {
  if (git === undefined || module.readsGit !== true) return [];
  try {
    const lines = (await git.peek()).lines.filter(({ overriddenIn }) => overriddenIn === '');
    return [{ ...emptyReport(GIT), facts: { images: JSON.stringify(lines) } }];
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    return [{ ...emptyReport(GIT), outcome: 'failed', reason: error.message }];
  }
}

function toHostProblem({ host, reason, fix }: HostProblem): HostProblem {
  return { host, reason, ...(fix !== undefined && { fix }) };
}

interface CheckRequest {
  module: Module;
  /** The hosts to check and assess. Defaults to all hosts of the module. */
  hosts?: readonly string[] | undefined;
  /** The results keep the log lines that they quote. Such results must not get into a run log. */
  keepsLogs?: boolean;
  /** Where the credentials come from that the module's file lacks. Defaults to `imported`. */
  fallback?: Fallback | undefined;
}

/** All that one round of a module's checks has found. */
export interface CheckRound extends CheckReport {
  /** The reports from which the results were made. */
  reports: HostReport[];
  unreachable: HostProblem[];
  /** The names of the unreachable hosts that are not enrolled. */
  unenrolled: string[];
}

/**
 * Runs all probes of a module at the same time, and assesses their reports. The checks of an unreachable host are unknown.
 * Throws ExternalError when our own Redis doesn't answer.
 */
export async function runChecks(
  context: WorkerContext,
  request: CheckRequest,
  signal: AbortSignal,
): Promise<CheckRound> {
  const { module, hosts, fallback } = request;
  const { inventory } = context;
  const isIncluded = (name: string) => hosts?.includes(name) ?? true;
  // Each probe listens to the signal, and Node warns of a leak above ten listeners.
  setMaxListeners(0, signal);
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const probes = module.probes(inventory).filter(({ host }) => isIncluded(host));
  const [own, outside, cloud, git] = await Promise.all([
    queue.addAll(probes.map((probe) => () => runProbe(context, module, { ...probe, fallback }, signal))),
    Promise.all((module.outsideProbes?.(inventory) ?? []).map((probe) => runProbe(context, module, probe, signal))),
    hosts === undefined ? probeCloud(context, module, signal) : [],
    probeGit(context, module),
  ]);
  // Probes that we aborted ourselves say nothing about their hosts.
  signal.throwIfAborted();
  const assessed = { ...inventory, hosts: inventory.hosts.filter(({ name }) => isIncluded(name)) };
  const ownReports = [...own.map(({ report }) => report), ...cloud];
  const reports = [...ownReports, ...outside.map(({ report }) => report), ...git];
  const results = module.assess(assessed, reports).map(redactResult);
  const names = module.listNames?.(results) ?? [];
  if (names.length > 0) await saveKnownNames(context.store, module.name, names);
  return {
    results: request.keepsLogs === true ? results : results.map(withoutLog),
    hosts: ownReports.map((report) => ({ ...toHostProblem(report), outcome: report.outcome })),
    reports,
    unreachable: own.filter(({ isUnreachable }) => isUnreachable).map(({ report }) => toHostProblem(report)),
    unenrolled: own.filter(({ isUnenrolled }) => isUnenrolled).map(({ report }) => report.host),
  };
}

/** True if no host has the module's service installed, and no host should have it. Hosts are only probed if the module is down. */
export async function isAbsent(
  context: WorkerContext,
  module: Module,
  { results, unreachable }: CheckRound,
  signal: AbortSignal,
): Promise<boolean> {
  const { tracesProbe: probe, checks } = module;
  if (module.cloud !== undefined) {
    const hasNothing = results.some(({ check, count }) => check === 'exists' && count?.ok === 0);
    return hasNothing && !(await shouldExist(context.store, module.name));
  }
  if (probe === undefined || unreachable.length > 0 || findOutages(checks, results).length === 0) return false;
  if (await shouldExist(context.store, module.name)) return false;
  const hosts = listCheckedHosts(module, context.inventory);
  const found = await Promise.all(hosts.map((host) => runProbe(context, module, { ...probe, host }, signal)));
  return found.every(({ report }) => report.facts[STATUS_FACTS.installed] === 'no');
}

/** Returns an inspector that probes the hosts of each module only once, however many guards need the module's checks. */
export function createInspector(context: WorkerContext, signal: AbortSignal): Inspector {
  const { inventory, store, pool } = context;
  const probed = new Map<string, Promise<CheckRound>>();
  return {
    inventory,
    readManagement: (module) => readManagement(store, module),
    async runChecks(module) {
      const probing = probed.get(module.name) ?? runChecks(context, { module }, signal);
      probed.set(module.name, probing);
      const { hosts, reports } = await probing;
      // An adopted module assesses the same reports differently.
      const results = module.assess(inventory, reports).map(redactResult).map(withoutLog);
      const unmounted = reports.filter(({ facts }) => STATUS_FACTS.unmounted in facts).map(({ host }) => host);
      return { results, hosts, unmounted };
    },
    async tryLogin(host, script, inputs) {
      const request = { script: context.assemble(script), inputs, signal };
      const { result, refusal } = await tryLogin(pool, getSshTarget(context, host), request);
      if (refusal === undefined) return undefined;
      if (result.outcome !== 'ok') {
        const code = 'KEYBUZZ_SSHD_UNTRIED';
        throw new HostError(`Can't try the settings of sshd: ${result.reason}`, { code, fix: result.fix });
      }
      const log = result.lines.find((line) => line.kind === 'fact')?.value;
      return log === undefined ? refusal : `${refusal} ("${log}")`;
    },
  };
}

/** Repeats the checks until all checks in `must` pass, or until `deadlineSeconds` have passed. Returns the last round. */
export async function pollChecks(
  context: WorkerContext,
  request: CheckRequest & { must: readonly string[]; deadlineSeconds: number },
  signal: AbortSignal,
): Promise<CheckRound> {
  const deadlineMs = context.store.clock.nowMs() + request.deadlineSeconds * 1000;
  for (;;) {
    const isOver = context.store.clock.nowMs() >= deadlineMs;
    const found = await runChecks(context, request, signal);
    if (isOver || notPassing(found.results, request.must).length === 0) return found;
    await delay(POLL_MS, undefined, { signal });
  }
}
