import { select } from '../../inventory/index.ts';
import type { Plan, Step } from '../../modules/contract/plan.ts';
import { hostServices } from '../../modules/services/index.ts';
import { checksStep, expandTask, type ScriptTask } from '../../modules/shared/steps.ts';
import type { PlannedRun, PlanSources } from './plan.ts';
import { checksAround, locksOn, modulesOn, withLifeCycle } from './reboot.ts';

/** As many as a run's log keeps of a script's output. */
const LOG_LINES = 40;

/** Five minutes to stop, and as many to start. */
const RESTART_SECONDS = 600;

const module = hostServices.name;

interface Target {
  host: string;
  service: string;
}

/** A script of the module `services` for one service. */
function serviceStep({ host, service }: Target, { inventory }: PlanSources, task: Omit<ScriptTask, 'on'>): Step {
  const on = select(inventory, { name: host });
  return expandTask({ ...task, on }, { name: module, inputs: { SERVICE_NAME: service } });
}

function planRead({ title, verb, subject }: Pick<Plan, 'title' | 'verb' | 'subject'>, step: Step): PlannedRun {
  const plan: Plan = { title, verb, subject, module, steps: [step], locks: [] };
  return { plan };
}

/** Lists the services of a host; of all hosts when `host` is empty. */
export function planServices(host: string, { inventory }: PlanSources): PlannedRun {
  const hosts = host === '' ? inventory.hosts.map(({ name }) => name) : [host];
  const command = { title: `services ${host}`.trim(), verb: 'services', subject: host || 'the platform' };
  return planRead(command, { ...checksStep('checks', 'List the services', [], 0), hosts });
}

/** Reads the end of a service's log. */
export function planLogs({ host, service }: Target, sources: PlanSources): PlannedRun {
  const step = serviceStep({ host, service }, sources, {
    id: 'log',
    title: 'Read the log',
    script: 'status-log.sh',
    mode: 'read',
    risk: 'none',
    inputs: { LOG_LINES: String(LOG_LINES) },
    timeoutSeconds: 30,
    redactsAll: true,
  });
  return planRead({ title: `logs ${host} ${service}`, verb: 'logs', subject: `${service} on ${host}` }, step);
}

/**
 * Restarts a service under the locks of its host's modules, whose checks must pass again if they did before. Only the
 * preview can tell whether it is a node of a cluster: see jobs/worker/restart-guard.ts.
 */
export function planRestart({ host, service }: Target, sources: PlanSources): PlannedRun {
  const modules = modulesOn({ name: host }, sources);
  // Checking base would suppress its alerts for all hosts.
  const checked = [...modules.filter(({ isPerHost }) => isPerHost !== true), hostServices];
  const checks = checked.map((one) => checksAround(one, { name: host }, 'restart'));
  const restart = serviceStep({ host, service }, sources, {
    id: 'restart',
    title: 'Restart the service',
    effect: 'Its clients lose their connections',
    script: 'restart-service.sh',
    timeoutSeconds: RESTART_SECONDS,
  });
  const steps = [
    ...checks.map(({ before }) => before),
    ...withLifeCycle([restart], { host, service }, sources),
    ...checks.map(({ after }) => after),
  ];
  const plan: Plan = {
    title: `restart ${host} ${service}`,
    verb: 'restart',
    subject: `${service} on ${host}`,
    module,
    steps,
    locks: locksOn(modules),
    host: { name: host, goesDown: false },
    isRefusable: true,
    // What else was wrong on the host is not the restart's fault. If anything gets worse, the run is paused.
    isJudgedByScripts: true,
  };
  return { plan };
}
