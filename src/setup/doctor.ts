import { accessSync, constants, existsSync } from 'node:fs';
import { dirname } from 'node:path';
import PQueue from 'p-queue';
import { checkAppToken, checkBotToken } from '../bot/connection/self-check.ts';
import { ALL } from '../commands/grammar/spec.ts';
import { openConfiguredPolicy } from '../commands/open.ts';
import { planEnroll } from '../commands/planning/plan.ts';
import { approversOfPlan, gateFor } from '../commands/policy/rules.ts';
import type { BotConfig, PartialConfig, SharedConfig, WorkerPart } from '../config/index.ts';
import { isPackaged } from '../config/installation.ts';
import { ConfigError, ExternalError, KeybuzzError, RedisReplyError } from '../core/errors.ts';
import { createRedact, type Secret } from '../core/secret.ts';
import { count, listNames } from '../core/text.ts';
import { isLost, HetznerError, openHetzner } from '../hetzner/index.ts';
import type { ServerResponse } from '../hetzner/schemas.ts';
import { getSshPort } from '../inventory/index.ts';
import { openQuietStore } from '../jobs/store/append.ts';
import { openPagerState } from '../monitoring/alerts/pager-state.ts';
import { openCredentials } from '../jobs/steps/credentials.ts';
import { HOSTS_AT_ONCE, getSshTarget } from '../jobs/steps/worker-context.ts';
import { checkDurability, openRedis } from '../jobs/store/redis.ts';
import { assembleScript, MODULES } from '../modules/index.ts';
import { isUnused } from '../modules/shared/roles.ts';
import {
  createSshPool,
  findKnownKeys,
  loadKnownHosts,
  readPrivateKey,
  runRead,
  type KnownHosts,
  type SshTarget,
} from '../ssh/index.ts';
import { buildDiagnosis, type Diagnosis, type Finding } from '../terminal/doctor.ts';
import { findIsolationGaps } from './isolation.ts';
import { readUnit, UNITS } from './units.ts';

type Result = Omit<Finding, 'check'>;

const result = (answer: Result['answer'], text: string, fix = ''): Result => ({ answer, text, fix });

const RUN_SETUP = 'Run `sudo keybuzz setup`.';

/** The units that the package has. */
async function checkServices(slack: PartialConfig['slack']): Promise<Result> {
  const units = slack === 'off' ? [UNITS.worker] : [UNITS.worker, UNITS.bot];
  for (const unit of units) {
    const { isActive, isEnabled } = await readUnit(unit);
    if (!isActive) return result('fail', `${unit} is not running.`, RUN_SETUP);
    if (!isEnabled) return result('fail', `${unit} won't start at boot.`, RUN_SETUP);
  }
  return result('pass', `Running: ${listNames(units)}`);
}

async function checkRedis(shared: SharedConfig): Promise<Result> {
  const redis = openRedis(shared.redis);
  try {
    await checkDurability(redis);
    return result('pass', 'Reachable, saves every write');
  } catch (error) {
    if (!(error instanceof ExternalError) || error instanceof RedisReplyError) throw error;
    return result(
      'fail',
      "KeyBuzz's Redis is unreachable.",
      isPackaged() ? RUN_SETUP : 'Start Redis, or correct REDIS_URL.',
    );
  } finally {
    redis.disconnect();
  }
}

async function checkSlack(slack: BotConfig['slack'] | 'off', { opsChannel }: SharedConfig): Promise<Result> {
  if (slack === 'off')
    return result('warn', 'Not connected, so alerts reach nobody.', 'Run `sudo keybuzz setup --slack`.');
  try {
    await checkBotToken(slack, opsChannel);
    await checkAppToken(slack);
  } catch (error) {
    if (!(error instanceof ExternalError)) throw error;
    return result('unknown', error.message, 'Check that this machine can reach Slack.');
  }
  if (opsChannel !== undefined) return result('pass', 'Both tokens work, the bot is in the ops channel');
  return result('warn', 'Both tokens work, but alerts have no channel.', RUN_SETUP);
}

/** Reads what the bot has recorded: a request from here would wake somebody, or hide that the bot is gone. */
async function checkPaging(shared: SharedConfig): Promise<Result> {
  const redis = openRedis(shared.redis);
  try {
    const warning = await openPagerState(openQuietStore(redis, shared.redisPrefix)).warning();
    return warning === '' ? result('pass', 'On, no failed request') : result('warn', warning, 'See docs/paging.md.');
  } catch (error) {
    if (!(error instanceof ExternalError)) throw error;
    return result('unknown', 'Not checked: needs Redis');
  } finally {
    redis.disconnect();
  }
}

/** A valid policy can still stop the very first run, when nobody but its requester could approve it. */
function checkPolicy(shared: SharedConfig): Result {
  const policy = openConfiguredPolicy(shared).current();
  const { plan } = planEnroll(ALL, shared);
  const { approvals, isSelfAllowed } = gateFor(policy, plan);
  // `people remove` can leave an entry without accounts.
  const people = Object.entries(policy.people)
    .filter(([, { logins, slack }]) => logins.length + slack.length > 0)
    .map(([id]) => id);
  const approvers = approversOfPlan(policy, plan).filter((id) => people.includes(id));
  const countFor = (id: string) => approvers.filter((other) => isSelfAllowed === true || other !== id).length;
  if (people.some((id) => countFor(id) >= approvals)) {
    return result('pass', `${count(people.length, 'person', 'people')}: ${listNames(people)}`);
  }
  return result(
    'fail',
    'Too few people can approve your runs.',
    isSelfAllowed === true
      ? 'Add an approver to policy.yaml.'
      : 'Set `self: confirm` under `approvals` in policy.yaml.',
  );
}

/** Only a warning: `keybuzz start` is enough for a trial. */
async function checkIsolation(shared: SharedConfig): Promise<Result> {
  const gaps = await findIsolationGaps(shared);
  if (gaps.length === 0) return result('pass', 'The bot has its own Unix user and Redis user');
  return result('warn', gaps.join(' '), 'See docs/security.md.');
}

function checkKey({ ssh: { key } }: WorkerPart): Result {
  if (key.kind === 'agent') return result('pass', `Agent at ${key.socket}`);
  readPrivateKey(key.file);
  return result('pass', key.file);
}

/** Throws ConfigError unless this user can write to the directory, or create it. */
function requireWritable(directory: string): void {
  let nearest = directory;
  while (!existsSync(nearest)) nearest = dirname(nearest);
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK);
  } catch (cause) {
    const fix = `Make ${directory} a directory that the worker's user owns.`;
    throw new ConfigError(`Can't write to ${directory}.`, { code: 'KEYBUZZ_CONFIG_INVALID', fix, cause });
  }
}

async function checkCredentials({ credentialsDirectory }: WorkerPart): Promise<Result> {
  requireWritable(credentialsDirectory);
  const credentials = openCredentials(credentialsDirectory);
  const saved: string[] = [];
  for (const { name, credentials: specs } of MODULES) {
    const own = specs.filter(({ of = name }) => of === name);
    if ((await credentials.load(name, own)).size > 0) saved.push(name);
  }
  return result('pass', saved.length === 0 ? 'None saved yet' : `Saved for ${saved.join(', ')}`);
}

/** Missing files are only a warning: a new fleet has nothing to import. */
async function checkImport(
  { inventory }: SharedConfig,
  { credentialsDirectory, importDirectory }: WorkerPart,
): Promise<Result> {
  const credentials = openCredentials(credentialsDirectory, importDirectory);
  const [found, missing]: [string[], string[]] = [[], []];
  for (const { name, credentials: specs } of MODULES.filter(({ roles = {} }) => !isUnused(roles, inventory))) {
    const wanted = specs.filter(({ importedFrom }) => importedFrom !== undefined);
    if (wanted.length === 0 || (await credentials.load(name, specs)).size > 0) continue;
    const { size } = await credentials.load(name, wanted, 'imported');
    (size === wanted.length ? found : missing).push(name);
  }
  if (missing.length === 0) {
    return result('pass', found.length === 0 ? 'Nothing left to import' : `Found credentials of ${found.join(', ')}`);
  }
  const others = found.length === 0 ? '' : `, but has those of ${found.join(', ')}`;
  const text = `${importDirectory} lacks credentials of ${missing.join(', ')}${others}.`;
  return result('warn', text, 'To adopt these modules, put their files there.');
}

/** The servers of the token's project. Throws HetznerError. */
export function listServers(token: Secret, endpoint: string): Promise<ServerResponse[]> {
  return openHetzner({ token, endpoint, retryMs: 500, pollMs: 500, apiTimeoutMs: 10_000 }).listServers();
}

async function checkHetzner({ hcloud: { token, endpoint } }: WorkerPart): Promise<Result> {
  if (token === undefined) {
    return result('warn', 'No token.', 'To use `lb` and `reboot --hard`, run `sudo keybuzz setup --hetzner`.');
  }
  try {
    const { length: servers } = await listServers(token, endpoint);
    return result('pass', `The project has ${count(servers, 'host')}. Write access was not checked.`);
  } catch (error) {
    if (!(error instanceof HetznerError && isLost(error))) throw error;
    return result('unknown', error.message, error.fix);
  }
}

function readEnrolled({ inventory }: SharedConfig, { ssh }: WorkerPart) {
  const known = loadKnownHosts(ssh.knownHostsFile);
  const targets = inventory.hosts.map(({ name }) => getSshTarget({ inventory, sshPort: getSshPort(inventory) }, name));
  const enrolled = targets.filter((target) => findKnownKeys(known, target).accepted.length > 0);
  return { known, enrolled, missing: targets.filter((target) => !enrolled.includes(target)).map(({ host }) => host) };
}

function checkHostKeys(shared: SharedConfig, worker: WorkerPart): Result {
  const { enrolled, missing } = readEnrolled(shared, worker);
  if (missing.length === 0) return result('pass', `${count(enrolled.length, 'host')} enrolled`);
  requireWritable(dirname(worker.ssh.knownHostsFile));
  const text = enrolled.length === 0 ? 'No host is enrolled yet.' : `Not enrolled: ${listNames(missing)}.`;
  return result('fail', text, `Type \`keybuzz enroll all\`${isPackaged() ? ', then `keybuzz setup`' : ''}.`);
}

/** Logs in to each host with the worker's key, and returns the results of those where that fails. */
async function findFailedLogins(key: WorkerPart['ssh']['key'], known: KnownHosts, targets: readonly SshTarget[]) {
  const login = key.kind === 'file' ? { keyFile: key.file } : { agentSocket: key.socket };
  const pool = createSshPool({ ...login, knownHosts: () => known });
  const script = assembleScript('base/boot-id.sh');
  const request = {
    script,
    inputs: {},
    mode: 'read',
    secrets: [],
    timeoutSeconds: 10,
    redact: createRedact(),
  } as const;
  const reads = targets.map((target) => async () => ({
    ...(await runRead(pool, target, request)),
    host: target.host,
  }));
  const results = await new PQueue({ concurrency: HOSTS_AT_ONCE }).addAll(reads).finally(() => pool.close());
  return results.filter(({ outcome }) => outcome !== 'ok');
}

async function checkLogin(shared: SharedConfig, worker: WorkerPart): Promise<Result> {
  const { known, enrolled } = readEnrolled(shared, worker);
  if (enrolled.length === 0) return result('unknown', 'Not checked: needs an enrolled host');
  const [first, ...others] = await findFailedLogins(worker.ssh.key, known, enrolled);
  if (first === undefined) return result('pass', `Works on ${count(enrolled.length, 'host')}`);
  const more = others.length === 0 ? '' : ` Login also fails on ${listNames(others.map(({ host }) => host))}.`;
  return result('fail', `${first.reason}${more}`, first.fix);
}

/** The checks that report a fault of these variables; `settings` reports all others. */
const CHECK_OF: Readonly<Record<string, string>> = {
  REDIS_URL: 'redis',
  KEYBUZZ_INVENTORY: 'inventory',
  KEYBUZZ_POLICY: 'policy',
  SLACK_BOT_TOKEN: 'slack',
  SLACK_APP_TOKEN: 'slack',
  KEYBUZZ_SSH_KEY: 'ssh-key',
  SSH_AUTH_SOCK: 'ssh-key',
  KEYBUZZ_CREDENTIALS: 'credentials',
  KEYBUZZ_KNOWN_HOSTS: 'host-keys',
};

/**
 * Runs the start-up checks of bot and worker and logs in to each host, without stopping at a failure. Changes nothing.
 * `only` names the checks to run; left out: all.
 */
export async function diagnose(
  { shared, slack, worker, faults }: PartialConfig,
  only?: readonly string[],
): Promise<Diagnosis> {
  const checks: Record<string, () => Result | Promise<Result> | undefined> = {
    settings: () => result('pass', 'Valid'),
    inventory: () => shared && result('pass', count(shared.inventory.hosts.length, 'host')),
    policy: () => shared && checkPolicy(shared),
    redis: () => shared && checkRedis(shared),
    ...(isPackaged() && { services: () => checkServices(slack) }),
    isolation: () => shared && checkIsolation(shared),
    slack: () => shared && slack && checkSlack(slack, shared),
    paging: () => shared && checkPaging(shared),
    'ssh-key': () => worker && checkKey(worker),
    credentials: () => worker && checkCredentials(worker),
    import: () => shared && worker && checkImport(shared, worker),
    hetzner: () => worker && checkHetzner(worker),
    'host-keys': () => shared && worker && checkHostKeys(shared, worker),
    'ssh-login': () => shared && worker && checkLogin(shared, worker),
  };
  const findings = Object.entries(checks).map(async ([check, run]): Promise<Finding[]> => {
    if (only?.includes(check) === false) return [];
    const own = faults.filter(({ where }) => (CHECK_OF[where] ?? 'settings') === check);
    if (own.length > 0)
      return own.map(({ where, what, fix }) => ({ check, ...result('fail', `${where}: ${what}.`, fix) }));
    // "Valid" would contradict the faults that other checks report.
    if (check === 'settings' && faults.length > 0) return [];
    try {
      return [{ check, ...((await run()) ?? result('unknown', 'Not checked: needs valid settings')) }];
    } catch (error) {
      if (!(error instanceof KeybuzzError)) throw error;
      return [{ check, ...result('fail', error.message, error.fix) }];
    }
  });
  return buildDiagnosis((await Promise.all(findings)).flat());
}
