import { usageError } from '../../core/errors.ts';
import type { Host, Inventory } from '../../inventory/index.ts';
import { SCHEDULES, TRANSFER_SECONDS } from '../contract/backups.ts';
import type { Module } from '../contract/module.ts';
import type { Step } from '../contract/plan.ts';
import { defineModule } from '../shared/define-module.ts';
import { backupInputs } from '../shared/inputs.ts';
import { findSite, type Site } from '../shared/roles.ts';
import { checksStep, expandTask, type ScriptTask, type Task } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { assertExclusionsKnown, listOrchestrators, listSources, OFF_SITE, OWN_STATE, type Source } from './sources.ts';
import { readBackups } from './state.ts';

export const BACKUP = 'backup';

const SETTINGS = '/etc/keybuzz-backup';
const REPOSITORIES = `${SETTINGS}/repositories.ini`;

const ROLES = {
  stores: { hosts: { role: 'backup' }, count: 1, ports: { backup: ['8000 from network', '8873 from network'] } },
} as const;

const getName = ({ name }: Source) => name;

/** The sources whose jobs run on this host. */
function listLocal(sources: readonly Source[], host: Host): Source[] {
  const isOrchestrator = listOrchestrators(sources).includes(host);
  return sources.filter(({ name }) => (name === OWN_STATE) === isOrchestrator);
}

/** For units.sh. */
function unitInputs(sources: readonly Source[], host: Host) {
  const local = listLocal(sources, host);
  return { SOURCES: local.map(getName), STREAMED: local.filter(({ stream }) => stream !== undefined).map(getName) };
}

/** For program.sh. */
function programInputs({ platform }: Inventory, sources: readonly Source[], host: Host) {
  const { timeZone } = platform.hosts;
  const local = listLocal(sources, host);
  const listed = local.map(({ name, kind, hosts }) => ({
    name,
    kind,
    addresses: hosts.map((one) => one.privateIp),
    hosts: Object.fromEntries(hosts.map((one) => [one.privateIp, one.name])),
  }));
  return {
    ...unitInputs(sources, host),
    SETTINGS: JSON.stringify({ timeZone, sources: listed }),
    CALENDARS: local.map(({ schedule }) => SCHEDULES[schedule].calendar),
    TIME_ZONE: timeZone,
    OFF_SITE: sources.some(({ name }) => name === OFF_SITE) ? (platform.backup.offSite ?? '') : '',
  };
}

function installTools(site: Site<'stores'>, sources: readonly Source[]): ScriptTask {
  return {
    id: 'tools',
    title: 'Install Barman and restic',
    risk: 'safe',
    script: 'deploy-host.sh',
    on: site.stores,
    inputs: (host) => ({
      ...programInputs(site, sources, host),
      PACKAGES: [...new Set(sources.flatMap(({ packages = [] }) => packages))],
    }),
    timeoutSeconds: 900,
  };
}

/** Runs jobs where their timers are. The orchestrator comes first, so that the off-site copy has its backup. */
const JOBS = { risk: 'safe', order: 'one-by-one', timeoutSeconds: 2 * TRANSFER_SECONDS } as const;

function deploy(site: Site<'stores'>, sources: readonly Source[]): Task[] {
  const orchestrators = listOrchestrators(sources);
  return [
    installTools(site, sources),
    // A host's name may be no valid ID.
    ...sources.flatMap(({ access }, index) => access.map((step) => ({ ...step, id: `${step.id}-${index + 1}` }))),
    ...orchestrators.map((host): Task => ({
      id: 'own-state',
      title: 'Set up the backup of KeyBuzz itself',
      risk: 'safe',
      script: 'deploy-orchestrator.sh',
      on: [host],
      inputs: { ...programInputs(site, sources, host), ...backupInputs(site) },
      timeoutSeconds: 900,
    })),
    {
      id: 'jobs',
      title: 'Start the backups and test their restore',
      script: 'start-jobs.sh',
      on: [...orchestrators, ...site.stores],
      inputs: (host) => unitInputs(sources, host),
      ...JOBS,
    },
    checksStep('checks', 'Verify', [], 0),
  ];
}

/** Runs a timer's job now. */
function runJob(job: string, title: string, { stores }: Site<'stores'>, sources: readonly Source[]): Task {
  return {
    id: job,
    title,
    script: 'run-job.sh',
    on: [...listOrchestrators(sources), ...stores].filter((host) => listLocal(sources, host).length > 0),
    inputs: (host) => ({ JOB: job, SOURCES: listLocal(sources, host).map(getName) }),
    ...JOBS,
  };
}

export interface RestoreRequest {
  source: Source;
  /** Seconds since 1970; undefined: the last write that was backed up. */
  at: number | undefined;
  /** Only keep a scratch copy, and leave production alone. */
  isCopy: boolean;
}

/** The backup host may be new, and no source needs to run. */
function restoreVolume(site: Site<'stores'>, sources: readonly Source[], { at, isCopy }: RestoreRequest): Step[] {
  if (isCopy) {
    const fix = 'Type `validate backup off-site` to test it.';
    throw usageError('The off-site copy can only be restored whole.', fix);
  }
  const fetch: Task = {
    id: 'fetch',
    title: 'Fetch the off-site copy',
    risk: 'destructive',
    effect: "Later backups are moved aside, and can't be restored",
    script: 'restore-volume.sh',
    on: site.stores,
    inputs: (host) => ({ ...unitInputs(sources, host), AT: String(at ?? '') }),
    timeoutSeconds: 2 * TRANSFER_SECONDS,
  };
  return [installTools(site, sources), fetch].map((task) => expandTask(task, { name: BACKUP, inputs: {} }));
}

/**
 * The steps of `restore`. Production is only touched once its hosts have a checked copy. Throws ConfigError without a
 * backup host, and CommandError.
 */
export function restoreSteps(modules: readonly Module[], inventory: Inventory, request: RestoreRequest): Step[] {
  const { source, at, isCopy } = request;
  const site = findSite(BACKUP, ROLES, inventory);
  if (source.name === OFF_SITE) return restoreVolume(site, listSources(modules, site), request);
  const onStore = (task: Omit<ScriptTask, 'on'>) =>
    expandTask({ ...task, risk: 'safe', on: site.stores }, { name: BACKUP, inputs: { SOURCE: source.name } });
  const copy = onStore({
    id: 'copy',
    title: 'Restore a scratch copy and check it',
    script: 'make-copy.sh',
    inputs: { AT: String(at ?? ''), PURPOSE: isCopy ? 'kept' : 'restore' },
    timeoutSeconds: TRANSFER_SECONDS,
  });
  if (isCopy) return [copy];
  if (source.replace.length === 0) {
    const fix = `Type \`restore ${source.name} --copy\`, then follow docs/restore/${source.kind}.md.`;
    throw usageError(`${source.name} must be restored by hand.`, fix);
  }
  const last = onStore({
    id: 'last',
    title: 'Back up what still runs',
    script: 'last-backup.sh',
    timeoutSeconds: TRANSFER_SECONDS,
  });
  return [
    copy,
    ...source.fetch,
    onStore({
      id: 'clean',
      title: 'Remove the scratch copy',
      script: 'remove-copy.sh',
      timeoutSeconds: 2400,
      always: true,
    }),
    // Unlike WAL, a binlog may be off.
    ...(source.stream !== 'WAL' && !source.onlyAdds ? [last] : []),
    ...source.replace,
    onStore({ id: 'backup', title: 'Start a new backup', script: 'restart-backups.sh', timeoutSeconds: 60 }),
  ];
}

/** Backups of what these modules name as their sources. Timers on the backup host take and test them: see docs/backups.md. */
export function createBackup(modules: readonly Module[]): Module {
  const choose = (site: Inventory, source = '') =>
    listSources(modules, site).filter(({ name }) => source === '' || name === source);
  return defineModule({
    name: BACKUP,
    number: 12,
    title: 'Backups',
    isPlural: true,
    isDeployedAlone: true,
    roles: ROLES,
    credentials: [
      // Hosts only store what is derived from these two for each source.
      { name: 'BACKUP_PASSWORD', bytes: 32, files: [] },
      { name: 'TRANSFER_PASSWORD', bytes: 32, files: [] },
      { name: 'RECOVERY_KEY', bytes: 20, files: [REPOSITORIES] },
      { name: 'OFF_SITE_KEY', bytes: 20, files: [REPOSITORIES] },
      { name: 'OFF_SITE_USER', isName: true, files: [REPOSITORIES] },
      { name: 'OFF_SITE_PASSWORD', files: [REPOSITORIES] },
    ],
    hosts: (site) => [...site.stores, ...listOrchestrators(choose(site))],
    status(site) {
      const sources = choose(site);
      const inputs = (host: Host) => unitInputs(sources, host);
      return [
        { script: 'status-host.sh', on: site.stores, inputs, timeoutSeconds: 45 },
        { script: 'status-orchestrator.sh', on: listOrchestrators(sources), inputs, timeoutSeconds: 45 },
      ];
    },
    checks: CHECKS,
    monitoring: { isBackground: true },
    read: (site, reports) => readBackups(site, modules, reports),
    checklist: [{ section: 'stateful', title: 'Backups' }],
    traces: [SETTINGS],
    operations: {
      deploy(site) {
        assertExclusionsKnown(modules, site);
        return deploy(site, choose(site));
      },
      backup: (site, source) => [runJob('backup', 'Take a full backup', site, choose(site, source))],
      validate: (site, source) => [
        runJob('restore-test', 'Restore a scratch copy and compare it', site, choose(site, source)),
      ],
    },
  });
}
