import { listNodes, setPrimary } from './failover.ts';
import { contentHash, deployment, facts, listInput, refuse, textInput } from './world.ts';
import type { Call, ChangeLine, ScriptResult, SimulatedHost, World } from './world.ts';

const SERVER = 'postgresql/deploy-server.sh';

const VOLUME = '/opt/keybuzz/backup';
const MB = 1024 ** 2;

const JOBS = { backup: 'backed up', 'restore-test': 'restored into a scratch copy, and compared' };
type Job = keyof typeof JOBS;

/** `runs`: when each job has ended, in seconds since 1970, oldest first. */
interface Source {
  name: string;
  addresses: string[];
  runs: Record<Job, number[]>;
}

/** The sources that are dumped: their size, and what their restore test finds. */
const DUMPED: Readonly<Record<string, { megabytes: number; tested: string; open?: string; loss?: string }>> = {
  mariadb: {
    megabytes: 2100,
    tested: 'the copy has the same users and 731 tables with 6,402,118 rows as the dump',
    open: `mariadb --local-infile=0 --skip-ssl -S ${VOLUME}/copies/mariadb.kept/work/run/socket -u keybuzz_copy`,
  },
  redis: {
    megabytes: 310,
    tested: 'the copy loads the 1,204,377 keys in the backup',
    open: `redis-cli -s ${VOLUME}/copies/redis.kept/work/run/redis.sock`,
  },
  rabbitmq: {
    megabytes: 1,
    tested: 'the copy has the same 184 definitions as the backup',
    open: `less ${VOLUME}/copies/rabbitmq.kept/work/dump/definitions.json`,
    loss: 'later changes to these definitions are lost',
  },
  minio: {
    megabytes: 3400,
    tested: 'the copy has 18,240 intact objects in 4 buckets; a sample of 100 matches MinIO',
    open: `grep -r --include='*.json' key ${VOLUME}/copies/minio.kept/work/dump/buckets`,
    loss: 'no object is overwritten or deleted',
  },
  k3s: {
    megabytes: 24,
    tested: 'etcd reads 1,312 keys from the snapshot, and the server token belongs to it',
    open: `ls -l ${VOLUME}/copies/k3s.kept/work/dump`,
  },
  keybuzz: { megabytes: 14, tested: "the copy's inventory loads, and its audit log is intact (412 runs)" },
  'off-site': { megabytes: 7900, tested: 'all of its data is intact; a sample of 100 files matches the volume' },
};

const isStreamed = (name: string) => name === 'mariadb' || !(name in DUMPED);

const stores = new WeakMap<SimulatedHost, Source[]>();

const listSources = ({ host }: Call): Source[] => stores.get(host) ?? [];
const findSource = (call: Call, name: string) => listSources(call).find((source) => source.name === name);
const refuseUnknown = (name: string) => refuse(`Backups of ${name} are not set up.`, 'Type `deploy backup` first.', 1);

const nowSeconds = () => Math.floor(Date.now() / 1000);
const formatFlag = (seconds: number) => `\`--at ${new Date(seconds * 1000).toISOString().slice(0, 19)}+00:00\``;

/** "30 Dec 11:37:05 UTC". */
function formatTime(seconds: number): string {
  const [, day, month, , clock] = new Date(seconds * 1000).toUTCString().split(' ');
  return `${Number(day)} ${month} ${clock} UTC`;
}

/** Made up, but always the same for a source. */
function measure(name: string) {
  const tables = name === 'postgresql' ? 212 : 3 * name.length;
  return { tables, rows: tables * 22_643, megabytes: DUMPED[name]?.megabytes ?? tables * 9 };
}

/** Announces the changes; only a script that applies them prints `lines`, and does `onEnd`. */
export function change(
  { mode }: Call,
  changes: string[],
  { lines = [], onEnd }: Partial<ScriptResult> = {},
): ScriptResult {
  const announced = changes.map((one) => `::change ${one}`);
  if (mode === 'check') return { lines: announced, exitCode: 0 };
  return { lines: [...announced, ...lines], exitCode: 0, ...(onEnd && { onEnd }) };
}

function deployHost(call: Call): ScriptResult {
  const file = (path: string): ChangeLine => ['file', path, contentHash(call.host, path)];
  const result = deployment(call, [
    {
      text: 'installing Barman and restic',
      changes: [
        ['package', 'barman', 'newest, predicted', '3.13.3-1'],
        ['package', 'restic', 'newest, predicted', '0.18.0-1'],
        ['package', 'restic-rest-server', 'newest, predicted', '0.13.0-1'],
      ],
    },
    {
      text: 'writing the settings',
      changes: [
        ['directory', `${VOLUME}/barman`, '0700 barman:barman'],
        file('/etc/keybuzz-backup/settings.json'),
        ...Object.keys(JOBS).map((job) => file(`/etc/systemd/system/keybuzz-${job}@.timer`)),
        ['service', 'restic-rest-server.service', 'start'],
      ],
    },
  ]);
  return withSources(call, result);
}

function deployOrchestrator(call: Call): ScriptResult {
  const sheet = '/etc/keybuzz-backup/repositories.ini';
  const changes: ChangeLine[] = [
    ['package', 'restic', 'newest, predicted', '0.18.0-1'],
    ['file', sheet, contentHash(call.host, sheet)],
  ];
  return withSources(call, deployment(call, [{ text: 'installing restic', changes }]));
}

/** Once it is deployed, the host has the sources of its settings. */
function withSources(call: Call, { onEnd, ...result }: ScriptResult): ScriptResult {
  if (onEnd === undefined || stores.has(call.host)) return result;
  const settings = JSON.parse(textInput(call, 'SETTINGS')) as { sources: Omit<Source, 'runs'>[] };
  const sources = settings.sources.map((source) => ({ ...source, runs: { backup: [], 'restore-test': [] } }));
  return {
    ...result,
    onEnd() {
      onEnd();
      stores.set(call.host, sources);
    },
  };
}

/** Moves all backups and restore tests into the past. */
export function ageBackups(world: World, seconds: number): void {
  for (const { runs } of [...world.values()].flatMap((host) => stores.get(host) ?? [])) {
    for (const job of ['backup', 'restore-test'] as const) runs[job] = runs[job].map((at) => at - seconds);
  }
}

function describeJob(job: Job, name: string): string {
  const { tables, rows, megabytes } = measure(name);
  if (job === 'backup') return `${name in DUMPED ? '' : 'full '}backup of ${megabytes.toLocaleString('en')} MB`;
  return (
    DUMPED[name]?.tested ??
    `the copy has the same ${tables} tables with ${rows.toLocaleString('en')} rows as the primary at ${formatTime(nowSeconds())}`
  );
}

function runJobs(call: Call, jobs: readonly (readonly [Job, string])[], more: string[] = []): ScriptResult {
  return change(call, [...more, ...jobs.map(([job, name]) => `${job} ${name} ${JOBS[job]}`)], {
    lines: jobs.flatMap(([job, name], done) => [
      `::progress ${done}/${jobs.length} ${name}`,
      800,
      `::check ${job}.${name} pass 1s ${name}: ${describeJob(job, name)} (simulated)`,
    ]),
    onEnd: () => jobs.forEach(([job, name]) => findSource(call, name)?.runs[job].push(nowSeconds())),
  });
}

const listUnstarted = (call: Call) =>
  listInput(call, 'SOURCES').filter((name) => !findSource(call, name)?.runs.backup.length);

const listUnits = (name: string) => [
  ...(isStreamed(name) ? [`keybuzz-stream@${name}.service`, `keybuzz-upkeep@${name}.timer`] : []),
  ...Object.keys(JOBS).map((job) => `keybuzz-${job}@${name}.timer`),
];

function startJobs(call: Call): ScriptResult {
  const names = listUnstarted(call);
  const jobs = names.flatMap((name) => [['backup', name] as const, ['restore-test', name] as const]);
  const started = names.flatMap(listUnits).map((unit) => `service ${unit} start`);
  return runJobs(call, jobs, started);
}

function runJob(call: Call): ScriptResult {
  const [unknown] = listUnstarted(call);
  const jobs = listInput(call, 'SOURCES').map((name) => [textInput(call, 'JOB') as Job, name] as const);
  return unknown === undefined ? runJobs(call, jobs) : refuseUnknown(unknown);
}

function describeSource({ name, addresses, runs }: Source): string {
  const now = nowSeconds();
  // The hourly timer.
  if (name in DUMPED && (runs.backup.at(-1) ?? now) < now - 3600) runs.backup.push(now);
  const lastResult = (job: Job) => runs[job].map((at) => ({ at })).at(-1) ?? null;
  return JSON.stringify({
    now,
    addresses,
    backups: runs.backup.slice(-2).map((at) => ({ at, bytes: measure(name).megabytes * MB })),
    windows: runs.backup.slice(0, 1).map((from) => [from, Math.max(now, from + 1)]),
    lastFilledAt: null,
    stream: { until: now, gap: 'none', isLost: false, heldBytes: 16 * MB, limitBytes: 20_480 * MB },
    isBackingUp: false,
    lastBackup: lastResult('backup'),
    lastTest: lastResult('restore-test'),
    confirmedAt: now,
    ...(!isStreamed(name) && { stream: null, windows: runs.backup.map((at) => [at, at]) }),
  });
}

function statusHost(call: Call): ScriptResult {
  const { isDiskFull } = call.host;
  return facts([
    ['stopped-units', listUnstarted(call).flatMap(listUnits).join(' ')],
    ['outdated-files', ''],
    ['disk.used', isDiskFull ? 100 : 12],
    ...listSources(call).map((source) => [`source.${source.name}.state`, describeSource(source)] as const),
    ['free-bytes', isDiskFull ? 0 : 440_000 * MB],
  ]);
}

function makeCopy(call: Call): ScriptResult {
  const [name, at] = [textInput(call, 'SOURCE'), textInput(call, 'AT')];
  const backups = findSource(call, name)?.runs.backup ?? [];
  const [oldest] = backups;
  if (oldest === undefined) return refuseUnknown(name);
  const newest = isStreamed(name) ? nowSeconds() : Math.max(...backups);
  const moment = at === '' ? newest : Number(at);
  if (moment < oldest) {
    return refuse(`The oldest backup is from ${formatTime(oldest)}.`, `Use ${formatFlag(oldest)} or later.`, 1);
  }
  const isKept = textInput(call, 'PURPOSE') === 'kept';
  const open = DUMPED[name]?.open ?? `psql -h ${VOLUME}/copies/${name}.kept/work/run postgres postgres`;
  const reached = name in DUMPED ? 'It has the data of' : 'Its last commit is from';
  const when = at === '' && isStreamed(name) ? 'the start of this run' : formatTime(moment);
  const loss = DUMPED[name]?.loss ?? 'all later writes are lost';
  const effect = isKept ? 'kept for 24 h, in place of an earlier copy' : loss;
  return change(call, [`copy ${name} restored as of ${when}; ${effect}`], {
    lines: [
      2000,
      `::check copy pass ${isKept ? 'kept' : 'checked'} ${reached} ${formatTime(moment)} (simulated)`,
      ...(isKept ? [`::fact open-copy ${open}`] : []),
    ],
  });
}

function restoreVolume(call: Call): ScriptResult {
  const when = formatTime(findSource(call, 'off-site')?.runs.backup.at(-1) ?? 0);
  if (listUnstarted(call).length > 0) return refuseUnknown('off-site');
  return change(call, [`directory ${VOLUME} restored as of ${when}; its backups are kept in before-restore-<date>`], {
    lines: [2000, `::check copy pass checked It has the backups of ${when} (simulated)`],
  });
}

function restartBackups(call: Call): ScriptResult {
  const name = textInput(call, 'SOURCE');
  const onEnd = () => findSource(call, name)?.runs.backup.push(nowSeconds());
  return change(call, [`backup ${name} backed up again; the earlier backups stay`], { onEnd });
}

const isCluster = (call: Call) => textInput(call, 'IS_CLUSTER') === 'yes';
const isSeed = (call: Call) => textInput(call, 'SEED') === call.host.name;
const locateData = (call: Call) => (isCluster(call) ? '/opt/keybuzz/postgres/data' : '/var/lib/postgresql/17/main');

/** Not in `deployed`, where it would make a standalone host look like a part of the module postgresql. */
const granted = new WeakSet<SimulatedHost>();

/** No module installs the standalone servers, so they always run. */
function grantAccess(call: Call): ScriptResult {
  const { host } = call;
  const nodes = isCluster(call) ? listNodes(call, SERVER) : [host];
  if (!nodes.includes(host)) {
    return refuse(
      `PostgreSQL is not running on ${host.name}, or its superuser can't log in.`,
      `Start it, or add ${textInput(call, 'SOURCE')} to backup.exclude in platform.yaml.`,
    );
  }
  if (granted.has(host)) return change(call, []);
  const limit = `${isCluster(call) ? 'patroni:postgresql.parameters.' : ''}max_slot_wal_keep_size`;
  const onPrimary = ['role keybuzz_backup can read all data and stream WAL', `setting ${limit} 20480MB`];
  const software = 'software postgresql-17 copied to the backup host, predicted';
  return change(call, [...(host === nodes[0] ? onPrimary : []), software], {
    lines: [500],
    onEnd: () => granted.add(host),
  });
}

function fetchCopy(call: Call): ScriptResult {
  const changes = isSeed(call) ? [`directory ${locateData(call)}.restore filled from the backup host`] : [];
  return change(call, changes, { lines: [1000] });
}

function stopServer(call: Call): ScriptResult {
  const data = locateData(call);
  const patroni = call.host.inherited === undefined ? 'patroni.service' : 'patroni';
  const changes = [
    `service ${isCluster(call) ? patroni : 'postgresql@17-main.service'} stopped`,
    `directory ${data} kept as ${data.replace(/.*\//, '')}.before-restore-<date>`,
  ];
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const onEnd = () => (call.host.isKilled = true);
  return change(call, changes, { lines: [800, `::fact kept-data ${data}.before-restore-${date}`], onEnd });
}

function startServer(call: Call): ScriptResult {
  const { world, host } = call;
  if (!isSeed(call)) return change(call, []);
  const onEnd = () => {
    Object.assign(host, { isKilled: false, lacksWal: false });
    if (isCluster(call)) setPrimary(world, SERVER, host);
  };
  return change(call, ['data postgresql started with the restored data'], { lines: [1500], onEnd });
}

/** Simulates the scripts of the backup module, and those that it runs on the hosts of its sources. */
export const BACKUP_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'backup/deploy-host.sh': deployHost,
  'backup/deploy-orchestrator.sh': deployOrchestrator,
  'backup/status-orchestrator.sh': statusHost,
  'backup/restore-volume.sh': restoreVolume,
  'backup/start-jobs.sh': startJobs,
  'backup/run-job.sh': runJob,
  'backup/status-host.sh': statusHost,
  'backup/make-copy.sh': makeCopy,
  'backup/last-backup.sh': (call) =>
    change(call, [`backup ${textInput(call, 'SOURCE')} backed up once more, if it still runs`]),
  'backup/remove-copy.sh': (call) => change(call, []),
  'backup/restart-backups.sh': restartBackups,
  'postgresql/backup-access.sh': grantAccess,
  'postgresql/restore-fetch.sh': fetchCopy,
  'postgresql/restore-stop.sh': stopServer,
  'postgresql/restore-start.sh': startServer,
  'postgresql/restore-join.sh': (call) => change(call, [], { onEnd: () => (call.host.isKilled = false) }),
};
