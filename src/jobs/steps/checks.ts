import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { explainError } from '../../core/errors.ts';
import { APPS_MODULE } from '../../modules/contract/apps.ts';
import { findOutages, type CheckResult, type HostAnswer } from '../../modules/contract/checks.ts';
import { HETZNER } from '../../modules/contract/cloud.ts';
import { type Module, type Probe, listCheckedHosts } from '../../modules/contract/module.ts';
import { runRead, type ProtocolLine, type ScriptResult } from '../../ssh/index.ts';
import { shouldExist } from '../store/managed-modules.ts';
import type { HostProblem } from '../run/events.ts';
import { nameHost, joinReasons } from '../run/preview.ts';
import { saveKnownApps } from '../store/known-apps.ts';
import { isRedisFailure } from '../store/redis.ts';
import { redactResult, withoutLog } from './check-texts.ts';
import { askGit } from './release.ts';
import { lockoutFacts } from './sshd-trial.ts';
import { HOSTS_AT_ONCE, loadScriptCall, requireProject, getSshTarget, type WorkerContext } from './worker-context.ts';

/** Pause between checks while we wait for them to pass, ms. */
const ASK_AGAIN_MS = 1_000;

/** The host sent nothing, as opposed to a refusal. */
const NO_RESPONSE = ['KEYBUZZ_HOST_UNREACHABLE', 'KEYBUZZ_HOST_TIMEOUT', 'KEYBUZZ_HOST_LINK_LOST'];

export interface Answers {
  results: CheckResult[];
  hosts: (HostProblem & Pick<HostAnswer, 'outcome'>)[];
}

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
    const tried = await lockoutFacts(context, { ...probe, facts: answer.facts }, signal);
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
  answers: Answers;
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
  const git = module.name === APPS_MODULE ? askGit(context) : Promise.resolve([]);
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
  const apps = results.flatMap((result) => result.apps ?? []).map(({ name }) => name);
  if (apps.length > 0) await saveKnownApps(context.store, apps);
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
  const { traces, checks } = module;
  if (module.cloud !== undefined) {
    const hasNothing = results.some(({ check, count }) => check === 'exists' && count?.ok === 0);
    return hasNothing && !(await shouldExist(context.store, module.name));
  }
  if (traces === undefined || unreachable.length > 0 || findOutages(checks, results).length === 0) return false;
  if (await shouldExist(context.store, module.name)) return false;
  const probe = { script: 'base/status-service.sh', inputs: { TRACES: traces }, timeoutSeconds: 20 };
  const hosts = listCheckedHosts(module, context.inventory);
  const replies = await Promise.all(hosts.map((host) => askHost(context, module, { ...probe, host }, signal)));
  return replies.every(({ answer }) => answer.facts.installed === 'no');
}

/** Like `askProbes`, without the unreachable hosts. */
export async function askChecks(context: WorkerContext, request: CheckRequest, signal: AbortSignal): Promise<Answers> {
  return (await askProbes(context, request, signal)).answers;
}

/** Runs a module's checks. `unmounted` names the hosts on which a volume with its data is missing. */
export type Checker = (module: Module) => Promise<Answers & { unmounted: string[] }>;

/** A checker that asks the hosts of each module only once, however many guards of a preview need their answers. */
export function createChecker(context: WorkerContext, signal: AbortSignal): Checker {
  const asked = new Map<string, Promise<ProbeAnswers>>();
  return async (module) => {
    const asking = asked.get(module.name) ?? askProbes(context, { module }, signal);
    asked.set(module.name, asking);
    const { answers, reports } = await asking;
    // An adopted module assesses the same reports differently.
    const results = module.assess(context.inventory, reports).map(redactResult).map(withoutLog);
    const unmounted = reports.filter(({ facts }) => 'disk.unmounted' in facts).map(({ host }) => host);
    return { ...answers, results, unmounted };
  };
}

/** Ids of the checks that passed, without a warning: what must pass again afterwards. */
export function listPassing(results: readonly CheckResult[]): string[] {
  return results.filter(({ answer }) => answer === 'pass').map(({ check }) => check);
}

/** The checks of `must` that did not pass. `warn` passes; `unknown` and a missing answer do not. */
export function notPassing(results: readonly CheckResult[], must: readonly string[]): CheckResult[] {
  return must.flatMap((check) => {
    const result = results.find((answered) => answered.check === check);
    if (result === undefined) {
      return [{ check, answer: 'unknown' as const, value: '', text: `${check} was not checked` }];
    }
    return result.answer === 'fail' || result.answer === 'unknown' ? [result] : [];
  });
}

/** Why checks failed, each reason once: "redis-02 is 12 MB behind; redis-03 is unreachable (timeout)." */
export function sentenceOfChecks(failing: readonly CheckResult[]): string {
  const found = failing.map(({ check, text, findings }) => findings ?? [text === '' ? `${check} failed` : text]);
  const reasons = found.map((findings, at) => {
    const earlier = found.slice(0, at).flat();
    return { reason: findings.filter((finding) => !earlier.includes(finding)).join('; ') };
  });
  return joinReasons(reasons);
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
