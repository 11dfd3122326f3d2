import { hostServices } from '../../modules/services/index.ts';
import { checksStep } from '../../modules/shared/steps.ts';
import { planHostChange, planHostRead } from './one-host.ts';
import type { PlannedRun, PlanSources } from './plan.ts';
import { withLifeCycle } from './reboot.ts';

/** A run's log keeps this many lines of a script's output. */
const LOG_LINES = 40;

/** A service gets five minutes to stop, and five minutes to start. */
const RESTART_SECONDS = 600;

interface Target {
  host: string;
  service: string;
}

function commandOn(verb: string, { host, service }: Target) {
  return { title: `${verb} ${host} ${service}`, verb, subject: `${service} on ${host}`, host };
}

/** Lists the services of a host, or of all hosts when `host` is empty. */
export function planServices(host: string, { inventory }: PlanSources): PlannedRun {
  const hosts = host === '' ? inventory.hosts.map(({ name }) => name) : [host];
  const command = { title: `services ${host}`.trim(), verb: 'services', subject: host || 'the platform' };
  const steps = [{ ...checksStep('checks', 'List the services', [], 0), hosts }];
  return { plan: { ...command, module: hostServices.name, steps, locks: [] } };
}

/** Reads the end of a service's log. */
export function planLogs(target: Target, sources: PlanSources): PlannedRun {
  return planHostRead(commandOn('logs', target), sources, {
    id: 'log',
    title: 'Read the log',
    script: 'status-log.sh',
    inputs: { SERVICE_NAME: target.service, LOG_LINES: String(LOG_LINES) },
    timeoutSeconds: 30,
  });
}

/** Restarts a service. Only the preview can tell whether the service is a node of a cluster, which must leave it first. */
export function planRestart(target: Target, sources: PlanSources): PlannedRun {
  const task = {
    id: 'restart',
    title: 'Restart the service',
    // Its output is kept with the run, instead of for a day.
    redactsAll: false,
    risk: 'disruptive',
    effect: 'Its clients lose their connections',
    script: 'restart-service.sh',
    inputs: { SERVICE_NAME: target.service },
    timeoutSeconds: RESTART_SECONDS,
  } as const;
  return planHostChange(commandOn('restart', target), sources, task, (step) => withLifeCycle([step], target, sources));
}
