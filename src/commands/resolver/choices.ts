import type { Choice } from '../../core/errors.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { APPS_MODULE, splitName } from '../../modules/contract/apps.ts';
import { clustersOn, mainServices, nodesOf, problemOf, roleOf, servicesOn, shortName, type Known } from './known.ts';
import type { Target } from './names.ts';

/** The values for the blanks of a command such as `logs {host} {service}`. */
type Blanks = Target & Partial<Record<'approval' | 'time' | 'tag', string | undefined>>;

/** A failing node tells most, then the primary. An unreachable one tells nothing. */
function rankHost(host: string, known: Known): number {
  const order = ['failing', 'primary', 'replica', undefined, 'unreachable'];
  return order.indexOf(problemOf(host, known) ?? roleOf(host, known));
}

/** The nodes of the target's module; without a module, the hosts that have a problem. */
export function listHosts(target: Target, known: Known): string[] {
  const module = known.modules.find(({ name }) => name === target.module);
  const hosts =
    module === undefined
      ? known.hosts.map(({ name }) => name).filter((host) => problemOf(host, known) !== undefined)
      : nodesOf(module, known);
  return hosts.sort((a, b) => rankHost(a, known) - rankHost(b, known));
}

function listModules({ host }: Target, known: Known): string[] {
  return (host === undefined ? known.modules : clustersOn(host, known)).map(({ name }) => name);
}

function listServices({ host = '', module: named }: Target, known: Known): string[] {
  const module = known.modules.find(({ name }) => name === named);
  if (module !== undefined) return mainServices(module, host, known);
  const main = clustersOn(host, known).flatMap((cluster) => mainServices(cluster, host, known));
  return [...main, ...servicesOn(host, known).map(({ name }) => shortName(name))];
}

function isAbout({ plan }: RunState, { module, host, app }: Target): boolean {
  if (app !== undefined) return plan.app?.name === splitName(app).name;
  if (host !== undefined) return plan.host?.name === host || plan.subject === host;
  return module === undefined || plan.module === module || plan.subject === module;
}

/** Those that were changed lately come first. */
function listApps({ module = APPS_MODULE, host }: Target, { apps, runs }: Known): string[] {
  if (module !== APPS_MODULE || host !== undefined) return [];
  return [...runs.flatMap((run) => apps.filter((app) => isAbout(run, { app }))), ...apps];
}

function listAlerts({ module, host, app }: Target, known: Known): string[] {
  const subjects = [module, app && APPS_MODULE, ...(host === undefined ? [] : listModules({ host }, known))];
  const fitting = known.alerts.filter(({ subject, alert }) => {
    const namesHost = host !== undefined && Object.keys(alert?.checks ?? {}).some((key) => key.includes(host));
    return (module ?? host ?? app) === undefined || subjects.includes(subject) || namesHost;
  });
  // By its ID, so that a late click can't act on a newer alert.
  return fitting.map(({ subject, alert }) => alert?.id ?? subject);
}

/** The values for a blank that go with what is named. */
function listFitting(blank: string, target: Target, known: Known): string[] {
  if (blank === 'approval')
    return known.runs.flatMap((run) => (run.runId === target.run ? (run.approval?.id ?? []) : []));
  if (target.run !== undefined || target.alert !== undefined) return [];
  if (blank === 'run') return known.runs.filter((run) => isAbout(run, target)).map(({ runId }) => runId);
  if (blank === 'alert') return listAlerts(target, known);
  if (target.app !== undefined) return [];
  switch (blank) {
    case 'module':
      return listModules(target, known);
    case 'host':
      return listHosts(target, known);
    case 'service':
      return listServices(target, known);
    case 'app':
      return listApps(target, known);
    case 'lock':
      return known.locks.filter((lock) => lock === (target.module ?? lock));
    default:
      return [];
  }
}

/** What tells a choice from the others: what its run does, the role of its host, or else what its verb does. */
function summarize(command: string, { run: id, host = '' }: Target, known: Known): string {
  const words = command.split(' ');
  const run = known.runs.find(({ runId }) => runId === id);
  if (run !== undefined) return `${run.plan.title}, requested by ${run.person.name}`;
  const facts = words.includes(host) ? [roleOf(host, known), problemOf(host, known)].filter(Boolean) : [];
  const verb = known.verbs.find(({ name }) => name === words[0]);
  const flag = Object.entries(verb?.flags ?? {}).find(
    ([name, { kind }]) => kind === 'switch' && words.includes(`--${name}`),
  );
  return flag?.[1].summary ?? (facts.join(', ') || (verb?.summary ?? ''));
}

/** Every way to fill in the blanks of a command, the most likely first. */
export function fillIn(command: string, blanks: Blanks, known: Known): Choice[] {
  const [whole, blank = ''] = /\{(\w+)\}/.exec(command) ?? [];
  if (whole === undefined) return [{ command, summary: summarize(command, blanks, known) }];
  const given = blanks[blank as keyof Blanks];
  // Hosts report the names of services and apps, which must not bring flags or blanks with them.
  const values = (given === undefined ? listFitting(blank, blanks, known) : [given]).filter((value) =>
    /^\w[\w@.:/+-]*$/.test(value),
  );
  return values.flatMap((value) => fillIn(command.replace(whole, value), { ...blanks, [blank]: value }, known));
}

/** Drops repeated commands, and a verb's summary where it would stand beside several of them. */
export function dropRepeats(choices: readonly Choice[], { verbs }: Known): Choice[] {
  const unique = [...new Map(choices.map((choice) => [choice.command, choice])).values()];
  const isRepeated = (summary: string) =>
    verbs.some((verb) => verb.summary === summary) && unique.filter((one) => one.summary === summary).length > 1;
  return unique.map(({ command, summary }) => ({ command, summary: isRepeated(summary) ? '' : summary }));
}
