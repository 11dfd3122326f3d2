import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { explainError, HostError } from '../../core/errors.ts';
import { GitError } from '../../git/program.ts';
import { findOutages, type HostAnswer, type CheckReport } from '../../modules/contract/checks.ts';
import { HETZNER } from '../../modules/contract/cloud.ts';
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
import { loadScriptCall } from './script-call.ts';
import { HOSTS_AT_ONCE, requireProject, getSshTarget, type WorkerContext } from './worker-context.ts';

/** Pause between checks while we wait for them to pass, ms. */
const ASK_AGAIN_MS = 1_000;

/** The host sent nothing, as opposed to a refusal. */
const NO_RESPONSE = ['KEYBUZZ_HOST_UNREACHABLE', 'KEYBUZZ_HOST_TIMEOUT', 'KEYBUZZ_HOST_LINK_LOST'];

/** `::fact` lines by key; of a repeated key the last one counts. */
export function collectFacts(lines: readonly ProtocolLine[]): Record<string, string> {
  return Object.fromEntries(lines.flatMap((line) => (line.kind === 'fact' ? [[line.key, line.value]] : [])));
}

/** Why a host's check gave no result, as a sentence that names the host. */
function reasonOfCheck({ host, timeoutSeconds }: Probe, { code, reason, malformed: [line] }: ScriptResult): string {
  if (line !== undefined) return `The check of ${host} printed an invalid line: ${line}`;
  if (code === 'KEYBUZZ_SCRIPT_TIMEOUT') return `The check of ${host} timed out after ${timeoutSeconds} s.`;
  return nameHost(host, reason);
}

/** A malformed line makes the whole answer untrustworthy. */
function toHostAnswer(probe: Probe, result: ScriptResult): HostAnswer {
  const { host } = probe;
  return {
    host,
    outcome: result.malformed.length === 0 ? result.outcome : 'failed',
    facts: collectFacts(result.lines),
    checks: result.lines.flatMap((line) =>
      line.kind === 'check' ? [{ id: line.id, answer: line.answer, value: line.value, text: line.text }] : [],
    ),
    reason: reasonOfCheck(probe, result),
  };
}

/** A host's answer, and whether it is missing because we can't log in. */
interface HostReply {
  answer: HostAnswer & HostProblem;
  isUnreachable: boolean;
  isUnenrolled?: boolean;
}

async function askHost(context: WorkerContext, module: Module, probe: Probe, signal: AbortSignal): Promise<HostReply> {
  try {
    const scriptHash = context.assemble(probe.script).hash;
    const call = await loadScriptCall(context, module.name, { ...probe, scriptHash }, 'imported');
    const result = await runRead(context.pool, getSshTarget(context, probe.host), {
      ...call,
      mode: 'read',
      timeoutSeconds: probe.timeoutSeconds,
      signal,
    });
    const { code, fix } = result;
    const isUnreachable = code.startsWith('KEYBUZZ_HOST_') || code === 'KEYBUZZ_SCRIPT_NOT_STARTED';
    const refusal = isUnreachable && !NO_RESPONSE.includes(code) ? { fix } : {};
    const answer = toHostAnswer(probe, result);
    const tried = await module.addFacts?.({ ...probe, facts: answer.facts }, createInspector(context, signal));
    return {
      answer: { ...answer, facts: { ...answer.facts, ...tried }, ...refusal },
      isUnreachable,
      isUnenrolled: code === 'KEYBUZZ_HOST_KEY_UNKNOWN',
    };
  } catch (error) {
    signal.throwIfAborted();
    if (isRedisFailure(error)) throw error;
    const answer = { host: probe.host, outcome: 'failed' as const, facts: {}, checks: [], reason: explainError(error) };
    return { answer, isUnreachable: false };
  }
}

/** The module's cloud resources, as the answer of one more host; none for a module without any. */
async function askCloud(context: WorkerContext, module: Module, signal: AbortSignal): Promise<HostAnswer[]> {
  if (module.cloud === undefined) return [];
  try {
    const checks = await requireProject(context).runChecks(module.cloud(context.inventory), signal);
    return [{ host: HETZNER, outcome: 'ok', facts: {}, checks, reason: '' }];
  } catch (error) {
    signal.throwIfAborted();
    return [{ host: HETZNER, outcome: 'failed', facts: {}, checks: [], reason: explainError(error) }];
  }
}

/** Returns the images that Git names, as the report of one more host. Without a repository there is no such report. */
async function askGit({ git }: WorkerContext): Promise<HostAnswer[]> {
  if (git === undefined) return [];
  const answer = { host: GIT, facts: {}, checks: [], reason: '' };
  try {
    const lines = (await git.peek()).lines.filter(({ overriddenIn }) => overriddenIn === '');
    return [{ ...answer, outcome: 'ok', facts: { images: JSON.stringify(lines) } }];
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    return [{ ...answer, outcome: 'failed', reason: error.message }];
  }
}

function problemIn({ host, reason, fix }: HostProblem): HostProblem {
  return { host, reason, ...(fix === undefined ? {} : { fix }) };
}

/** The module to check, and the hosts to check and assess; left out: all of them. */
interface CheckRequest {
  module: Module;
  hosts?: readonly string[] | undefined;
  /** Results keep the logs of apps, so they must not get into a run log. */
  keepsLogs?: boolean;
}

/** The answers about a module, and its unreachable hosts. */
export interface ProbeAnswers {
  answers: CheckReport;
  /** What the results were made from. */
  reports: HostAnswer[];
  unreachable: HostProblem[];
  /** Names of those of them that are not enrolled. */
  unenrolled: string[];
  /** The facts by which a service rejects our password. */
  wrongPassword: { host: string; fact: string }[];
}

/**
 * Runs all probes of a module at the same time. The checks of an unreachable host are unknown. Throws ExternalError
 * when our own Redis does not answer.
 */
export async function askProbes(
  context: WorkerContext,
  request: CheckRequest,
  signal: AbortSignal,
): Promise<ProbeAnswers> {
  const { module, hosts } = request;
  const { inventory } = context;
  const isIncluded = (name: string) => hosts?.includes(name) ?? true;
  // Each probe listens to it.
  setMaxListeners(0, signal);
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const probes = module.probes(inventory).filter(({ host }) => isIncluded(host));
  const asking = probes.map((probe) => queue.add(() => askHost(context, module, probe, signal)));
  const outside = (module.outsideProbes?.(inventory) ?? []).map((probe) => askHost(context, module, probe, signal));
  const cloud = hosts === undefined ? askCloud(context, module, signal) : Promise.resolve([]);
  const git = module.readsGit ? askGit(context) : Promise.resolve([]);
  const [replies, outsideReplies, cloudAnswers, gitAnswers] = await Promise.all([
    Promise.all(asking),
    Promise.all(outside),
    cloud,
    git,
  ]);
  // Probes that we aborted ourselves say nothing about their hosts.
  signal.throwIfAborted();
  const assessed = { ...inventory, hosts: inventory.hosts.filter(({ name }) => isIncluded(name)) };
  const answers = [...replies.map(({ answer }) => answer), ...cloudAnswers];
  const reports = [...answers, ...outsideReplies.map(({ answer }) => answer), ...gitAnswers];
  const results = module.assess(assessed, reports).map(redactResult);
  const names = module.listNames?.(results) ?? [];
  if (names.length > 0) await saveKnownNames(context.store, module.name, names);
  return {
    answers: {
      results: request.keepsLogs === true ? results : results.map(withoutLog),
      hosts: answers.map((answer) => ({ ...problemIn(answer), outcome: answer.outcome })),
    },
    reports,
    unreachable: replies.filter(({ isUnreachable }) => isUnreachable).map(({ answer }) => problemIn(answer)),
    unenrolled: replies.filter(({ isUnenrolled }) => isUnenrolled).map(({ answer }) => answer.host),
    wrongPassword: answers.flatMap(({ host, facts }) =>
      Object.entries(facts).flatMap(([fact, value]) => (value === 'wrong-password' ? { host, fact } : [])),
    ),
  };
}

/** True when no host has the module's service installed, and none should. Asks hosts only if the module is down. */
export async function isAbsent(
  context: WorkerContext,
  module: Module,
  { answers: { results }, unreachable }: ProbeAnswers,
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
  const replies = await Promise.all(hosts.map((host) => askHost(context, module, { ...probe, host }, signal)));
  return replies.every(({ answer }) => answer.facts.installed === 'no');
}

/** Like `askProbes`, without the unreachable hosts. */
export async function askChecks(
  context: WorkerContext,
  request: CheckRequest,
  signal: AbortSignal,
): Promise<CheckReport> {
  return (await askProbes(context, request, signal)).answers;
}

/** Returns an inspector that probes the hosts of each module only once, however many guards need the module's checks. */
export function createInspector(context: WorkerContext, signal: AbortSignal): Inspector {
  const { inventory, store, pool } = context;
  const probed = new Map<string, Promise<ProbeAnswers>>();
  return {
    inventory,
    readManagement: (module) => readManagement(store, module),
    async runChecks(module) {
      const probing = probed.get(module.name) ?? askProbes(context, { module }, signal);
      probed.set(module.name, probing);
      const { answers, reports } = await probing;
      // An adopted module assesses the same reports differently.
      const results = module.assess(inventory, reports).map(redactResult).map(withoutLog);
      const unmounted = reports.filter(({ facts }) => 'disk.unmounted' in facts).map(({ host }) => host);
      return { ...answers, results, unmounted };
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

/** Repeats the checks until all of `must` pass or the deadline (seconds from now) is over. Returns the last answers. */
export async function askUntilPassing(
  context: WorkerContext,
  request: CheckRequest & { must: readonly string[]; deadlineSeconds: number },
  signal: AbortSignal,
): Promise<ProbeAnswers> {
  const deadlineMs = context.store.clock.nowMs() + request.deadlineSeconds * 1000;
  for (;;) {
    const isOver = context.store.clock.nowMs() >= deadlineMs;
    const found = await askProbes(context, request, signal);
    if (isOver || notPassing(found.answers.results, request.must).length === 0) return found;
    await delay(ASK_AGAIN_MS, undefined, { signal });
  }
}
