import { ConfigError } from '../../core/errors.ts';
import { select, type Host, type Inventory } from '../../inventory/index.ts';
import type { Module, ScriptHash } from '../contract/module.ts';
import type { ChecksStep, Inputs, OfferedVerb, ScriptStep, Step } from '../contract/plan.ts';
import { workOn } from './inputs.ts';

type RequiredFields = Pick<ScriptStep, 'id' | 'title' | 'script' | 'work' | 'timeoutSeconds'>;

/** A script step; by default a disruptive change on all of its hosts at once. */
export function scriptStep(hashOf: ScriptHash, step: RequiredFields & Partial<ScriptStep>): ScriptStep {
  return {
    kind: 'script',
    mode: 'change',
    risk: 'disruptive',
    order: 'together',
    gateSeconds: 0,
    scriptHash: hashOf(step.script),
    ...step,
  };
}

/** Runs the checks until those in `must` pass or the deadline is over (0: runs them once). */
export function checksStep(id: string, title: string, must: readonly string[], deadlineSeconds: number): ChecksStep {
  return { kind: 'checks', id, title, risk: 'none', must: [...must], deadlineSeconds };
}

/** The orchestrator, which runs write probes during a failover; undefined when the inventory has none. */
export function probeHostOf(inventory: Inventory): Host | undefined {
  return select(inventory, { role: 'orchestrator' })[0];
}

/** The orchestrator. Throws ConfigError when the inventory has none. */
export function findProbeHost(module: string, inventory: Inventory): Host {
  const probeHost = probeHostOf(inventory);
  if (probeHost !== undefined) return probeHost;
  throw new ConfigError(`The module ${module} needs 1 host with role orchestrator to run write probes (it has 0).`, {
    code: 'KEYBUZZ_ROLES_MISSING',
    fix: `Correct ROLE in ${inventory.file}.`,
  });
}

/** A planned switchover, or the primary killed without warning. */
export type FailoverVerb = 'failover' | 'drill';

/** How a module fails over its primary, or one of several equal nodes. The scripts have the same names in every module. */
export interface FailoverParts {
  module: string;
  verb: FailoverVerb;
  hashOf: ScriptHash;
  /** The checks that must pass before the failover, and again after it. */
  must: readonly string[];
  /** Every server; only the one that the approved preview names (the primary, or the chosen node) is changed. */
  servers: readonly Host[];
  /** The inputs of the module's scripts. */
  inputs: Inputs;
  /** The failover stops a node, too, so `recover` must start it again whatever happens. A drill always has that step. */
  alwaysRecovers?: boolean;
  /** Lets the stopped node catch up, if it doesn't by itself. That may take hours, so the test writes stop first. */
  catchUp?: ScriptStep;
  /** The host that runs the write probe. */
  probeHost: Host;
  /** `name=address` of each endpoint that the write probe writes through. */
  endpoints: readonly string[];
  /** Longest acceptable time without an acknowledged write. */
  outageSeconds: number;
  /** Timeouts of the failover and the recovery in seconds; default: 120 and 180. */
  limits?: { failover: number; recover: number };
  titles: { failover: string; recover: string };
}

type ProbeParts = Pick<FailoverParts, 'module' | 'hashOf' | 'probeHost' | 'inputs' | 'endpoints' | 'outageSeconds'>;

/** Steps that start test writes, stop them (whatever happened) and report the outage, and fail when it was too long. */
export function probeSteps(parts: ProbeParts): Record<'start' | 'stop' | 'verdict', ScriptStep> {
  const { module, hashOf, probeHost, inputs, endpoints, outageSeconds } = parts;
  const script = `${module}/write-probe.sh`;
  const work = (action: string) =>
    workOn([probeHost], { ...inputs, ACTION: action, ENDPOINTS: endpoints, OUTAGE_SECONDS: String(outageSeconds) });
  return {
    start: scriptStep(hashOf, {
      id: 'probe-start',
      title: 'Start test writes',
      risk: 'safe',
      script,
      work: work('start'),
      timeoutSeconds: 60,
    }),
    stop: scriptStep(hashOf, {
      id: 'probe-stop',
      title: 'Stop test writes',
      risk: 'safe',
      script,
      work: work('stop'),
      timeoutSeconds: 120,
      always: true,
    }),
    verdict: scriptStep(hashOf, {
      id: 'verdict',
      title: 'Measure the outage',
      risk: 'none',
      mode: 'read',
      script,
      work: work('verdict'),
      timeoutSeconds: 20,
    }),
  };
}

/**
 * The steps of a failover or drill: check, start test writes, fail over, recover (whatever happened), check again, stop the
 * test writes (whatever happened), and fail when the outage was too long or writes were lost.
 */
export function failoverSteps(parts: FailoverParts): (ScriptStep | ChecksStep)[] {
  const { module, verb, hashOf, must, titles, limits = { failover: 120, recover: 180 } } = parts;
  const work = workOn(parts.servers, parts.inputs);
  const probe = probeSteps(parts);
  const recover = scriptStep(hashOf, {
    id: 'recover',
    title: titles.recover,
    effect: 'The stopped node starts again',
    script: `${module}/recover-server.sh`,
    work,
    timeoutSeconds: limits.recover,
    always: true,
  });
  const after = checksStep('after', 'Wait until the cluster is healthy', must, 120);
  return [
    checksStep('before', 'Preflight checks', must, 0),
    probe.start,
    scriptStep(hashOf, {
      id: verb === 'drill' ? 'kill' : 'switch',
      title: titles.failover,
      effect: `Writes stop for up to ${parts.outageSeconds} s`,
      script: `${module}/${verb}-server.sh`,
      work,
      timeoutSeconds: limits.failover,
      onlyChanged: true,
    }),
    ...(verb === 'drill' || parts.alwaysRecovers === true ? [recover] : []),
    ...(parts.catchUp === undefined ? [after, probe.stop] : [probe.stop, parts.catchUp, after]),
    probe.verdict,
  ];
}

/** The steps of `adopt`, or with `isUndo` those that forget the adoption. They change no service. */
export function adoptSteps(module: Module, inventory: Inventory, hashOf: ScriptHash, isUndo = false): Step[] {
  const work = Object.entries(module.roles ?? {}).flatMap(([role, { hosts }]) => {
    const ports = module.adoption?.ports[role];
    if (ports === undefined) return [];
    return workOn(select(inventory, hosts), { ACTION: isUndo ? 'undo' : 'adopt', PORTS: ports });
  });
  const services = { id: 'services', script: 'base/adopt-services.sh', work, timeoutSeconds: 60 };
  const record = { kind: 'adopt', id: 'adopt', risk: 'disruptive', module: module.name, isUndo } as const;
  if (isUndo) {
    return [
      scriptStep(hashOf, { ...services, title: 'Forget the services' }),
      { ...record, title: 'Forget the adoption', effect: 'No service changes now, but deploy can change them later' },
    ];
  }
  return [
    { ...checksStep('checks', 'Check health', [], 0), isRequirement: true },
    scriptStep(hashOf, { ...services, title: 'Record the services' }),
    { ...record, title: 'Import the credentials', effect: 'No service changes now, but failover can stop them later' },
  ];
}

/** The steps of a verb that the module offers. Throws ConfigError when the inventory lacks roles it needs. */
export function stepsOf(module: Module, verb: OfferedVerb, inventory: Inventory, hashOf: ScriptHash): Step[] {
  if (verb === 'adopt') return adoptSteps(module, inventory, hashOf);
  if (verb === 'migrate') return module.migration?.(inventory, hashOf) ?? [];
  return module.plan({ verb, inventory }, hashOf);
}
