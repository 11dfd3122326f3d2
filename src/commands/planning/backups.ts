import { CommandError, usageError } from '../../core/errors.ts';
import { BACKUP, restoreSteps, type RestoreRequest } from '../../modules/backup/index.ts';
import { listSources, OFF_SITE, OWN_STATE, type Source } from '../../modules/backup/sources.ts';
import { highestRisk, targetsOfStep, type Plan } from '../../modules/contract/plan.ts';
import { suggestion } from '../grammar/suggest.ts';
import { planRequest, type PlannedRun, type PlanSources } from './plan.ts';

const BACKUP_JOB = 'A job on the backup host must not hold up other runs, or suppress alerts.';

/** These commands show or need the recovery sheet, so they start no run. See src/cli/recovery.ts. */
export const RECOVERY_COMMANDS = ['backup key', `restore ${OWN_STATE}`];

function refuseRecovery(command: string): void {
  if (!RECOVERY_COMMANDS.includes(command)) return;
  const fix = `As root on the orchestrator, run keybuzz ${command}.`;
  throw usageError(`\`${command}\` only works in a terminal.`, fix);
}

/** Finds a source of backups by its name. Throws CommandError if nothing of that name is backed up. */
function findSource(name: string, { modules, inventory }: PlanSources): Source {
  const sources = listSources(modules, inventory);
  const source = sources.find((one) => one.name === name);
  if (source !== undefined) return source;
  const code = 'KEYBUZZ_SOURCE_UNKNOWN';
  if (name === OFF_SITE && inventory.platform.backup.offSite === undefined) {
    throw new CommandError('There is no off-site copy.', { code, fix: 'Set backup.offSite in platform.yaml.' });
  }
  const cluster = sources.find(({ module, hosts }) => module !== BACKUP && hosts.some((host) => host.name === name));
  if (cluster !== undefined) {
    throw new CommandError(`${name} is backed up as a part of its cluster.`, { code, fix: `Use \`${cluster.name}\`.` });
  }
  const fix = inventory.platform.backup.exclude.includes(name)
    ? 'Remove it from backup.exclude in platform.yaml, then type `deploy backup`.'
    : suggestion(
        name,
        sources.map((one) => one.name),
      );
  throw new CommandError(`\`${name}\` is not backed up.`, { code, fix });
}

/**
 * Plans `status`, `validate` or `backup` of a module. Only the module `backup` takes a source, and an empty source
 * means all sources. Throws CommandError.
 */
export function planWithSource(
  request: { verb: string; module: string; source: string },
  sources: PlanSources,
): PlannedRun {
  const { verb, module, source } = request;
  if (module !== BACKUP) {
    if (source === '') return planRequest({ verb, module }, sources);
    const fix = `Type \`${verb} ${module}\`.`;
    throw usageError(`Unexpected argument \`${source}\`.`, fix);
  }
  refuseRecovery(`${verb} ${source}`);
  const target = source === '' ? '' : findSource(source, sources).name;
  const { plan } = planRequest({ verb, module, target }, sources);
  if (verb === 'status') return { plan: { ...plan, subject: target || BACKUP } };
  const title = verb === 'backup' ? `backup ${target || 'all'}` : plan.title;
  return {
    plan: { ...plan, title, subject: target || 'all sources', locks: [], isRefusable: true },
    unlockedBecause: BACKUP_JOB,
  };
}

/** The plan of `restore`. It needs the rights and approvals of both `backup` and the source's module. Throws CommandError. */
export function planRestore(name: string, request: Omit<RestoreRequest, 'source'>, sources: PlanSources): PlannedRun {
  refuseRecovery(`restore ${name}`);
  const source = findSource(name, sources);
  const steps = restoreSteps(sources.modules, sources.inventory, { ...request, source });
  const cluster = request.isCopy ? undefined : sources.modules.find((module) => module.name === source.name);
  const hosts = [...steps.flatMap(targetsOfStep), ...source.hosts.map((host) => host.name)];
  const plan: Plan = {
    title: `restore ${name}${request.isCopy ? ' --copy' : ''}`,
    verb: 'restore',
    subject: request.isCopy ? `a copy of ${name}` : name,
    module: cluster?.name ?? BACKUP,
    steps,
    // The cluster's other locks are not taken, because the lock of HAProxy would hold up the failover of other
    // clusters.
    locks: request.isCopy ? [] : [BACKUP, ...(cluster === undefined ? [] : [cluster.name])],
    ...(!request.isCopy && cluster === undefined && { host: { name: source.hosts[0]?.name ?? name, goesDown: false } }),
    isRefusable: true,
    // Even a copy, which touches none of the source's hosts, exposes its data.
    scopes: [BACKUP, source.module].map((module) => ({ verb: 'restore', module, hosts, risk: highestRisk(steps) })),
  };
  return { plan, ...(request.isCopy && { unlockedBecause: BACKUP_JOB }) };
}
