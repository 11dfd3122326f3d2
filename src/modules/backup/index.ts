import type { Inventory } from '../../inventory/index.ts';
import { SCHEDULES, TRANSFER_SECONDS } from '../contract/backups.ts';
import type { Module } from '../contract/module.ts';
import type { Step } from '../contract/plan.ts';
import { defineModule, type Tasks } from '../shared/define-module.ts';
import { findSite, type Site } from '../shared/roles.ts';
import { checksStep, expandTask, type ScriptTask, type Task } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { assertExclusionsKnown, listSources, type Source } from './sources.ts';
import { readBackups } from './state.ts';

export const BACKUP = 'backup';

const SETTINGS = '/etc/keybuzz-backup';

const ROLES = { stores: { hosts: { role: 'backup' }, count: 1, ports: { backup: ['8000', '8873'] } } };

function sourceInputs(sources: readonly Source[]) {
  return {
    SOURCES: sources.map(({ name }) => name),
    STREAMED: sources.filter(({ stream }) => stream !== undefined).map(({ name }) => name),
  };
}

function deploy({ stores, platform }: Site<'stores'>, sources: readonly Source[]): Task[] {
  const { timeZone } = platform.hosts;
  const listed = sources.map(({ name, kind, hosts }) => ({
    name,
    kind,
    addresses: hosts.map((host) => host.privateIp),
  }));
  return [
    {
      id: 'tools',
      title: 'Install Barman and restic',
      risk: 'safe',
      script: 'deploy-host.sh',
      on: stores,
      inputs: {
        SETTINGS: JSON.stringify({ timeZone, sources: listed }),
        CALENDARS: sources.map(({ schedule }) => SCHEDULES[schedule].calendar),
        TIME_ZONE: timeZone,
      },
      timeoutSeconds: 900,
    },
    // A host's name may be no valid ID.
    ...sources.flatMap(({ access }, index) => access.map((step) => ({ ...step, id: `${step.id}-${index + 1}` }))),
    {
      id: 'jobs',
      title: 'Start the backups and test their restore',
      risk: 'safe',
      script: 'start-jobs.sh',
      on: stores,
      timeoutSeconds: 2 * TRANSFER_SECONDS,
    },
    checksStep('checks', 'Verify', [], 0),
  ];
}

/** Runs a timer's job now, for one source or else for all. */
function runJob(job: string, title: string): Tasks<'stores'> {
  return ({ stores }, source = '') => [
    {
      id: job,
      title,
      risk: 'safe',
      script: 'run-job.sh',
      on: stores,
      inputs: { JOB: job, ...(source !== '' && { SOURCES: [source] }) },
      timeoutSeconds: 2 * TRANSFER_SECONDS,
    },
  ];
}

export interface RestoreRequest {
  source: Source;
  /** Seconds since 1970; undefined: the last write that was backed up. */
  at: number | undefined;
  /** Only keep a scratch copy, and leave production alone. */
  isCopy: boolean;
}

/** The steps of `restore`. Production is only touched once its hosts have a checked copy. Throws ConfigError without a backup host. */
export function restoreSteps(inventory: Inventory, { source, at, isCopy }: RestoreRequest): Step[] {
  const { stores } = findSite(BACKUP, ROLES, inventory);
  const onStore = (task: Omit<ScriptTask, 'on'>) =>
    expandTask({ ...task, risk: 'safe', on: stores }, { name: BACKUP, inputs: { SOURCE: source.name } });
  const copy = onStore({
    id: 'copy',
    title: 'Restore a scratch copy and check it',
    script: 'make-copy.sh',
    inputs: { AT: String(at ?? ''), PURPOSE: isCopy ? 'kept' : 'restore' },
    timeoutSeconds: TRANSFER_SECONDS,
  });
  if (isCopy) return [copy];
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
    ...(source.stream === undefined ? [last] : []),
    ...source.replace,
    onStore({ id: 'backup', title: 'Start a new backup', script: 'restart-backups.sh', timeoutSeconds: 60 }),
  ];
}

/** Backups of what these modules name as their sources. Timers on the backup host take and test them: see docs/backups.md. */
export function createBackup(modules: readonly Module[]): Module {
  return defineModule({
    name: BACKUP,
    number: 12,
    title: 'Backups',
    isPlural: true,
    isDeployedAlone: true,
    roles: ROLES,
    // Hosts only store what is derived from them for each source.
    credentials: [
      { name: 'BACKUP_PASSWORD', bytes: 32, files: [] },
      { name: 'TRANSFER_PASSWORD', bytes: 32, files: [] },
    ],
    inputs: (site) => sourceInputs(listSources(modules, site)),
    status: ({ stores }) => [{ script: 'status-host.sh', on: stores, timeoutSeconds: 45 }],
    checks: CHECKS,
    read: (site, answers) => readBackups(site, listSources(modules, site), answers),
    checklist: [{ section: 'stateful', title: 'Backups' }],
    traces: [SETTINGS],
    operations: {
      deploy(site) {
        assertExclusionsKnown(modules, site);
        return deploy(site, listSources(modules, site));
      },
      backup: runJob('backup', 'Take a full backup'),
      validate: runJob('restore-test', 'Restore a scratch copy and compare it'),
    },
  });
}
