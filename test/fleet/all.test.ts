import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../src/jobs/index.ts';
import { listStages } from '../../src/modules/contract/plan.ts';
import { MODULES } from '../../src/modules/index.ts';
import { buildChecklist, type ChecklistLine } from '../../src/presenters/run/checklist.ts';
import { hasStopped, describeOutcome } from '../helpers/slack/runs.ts';
import { command, runFailover, resume } from './operator.ts';
import { openWholePlatform, type WholePlatform } from './whole-platform.ts';

/**
 * Keeps Redis from starting on a host, until it is undone. Not below /etc, where a deploy would find it as a change.
 */
const DROP_IN = '/run/systemd/system/redis-server.service.d';
const BREAK = `mkdir -p ${DROP_IN} && printf '[Service]\\nExecStartPre=/bin/false\\n' >${DROP_IN}/broken.conf`;
const UNDO_BREAK = `rm -r ${DROP_IN}`;

/** Base takes long on 25 hosts that share a machine with two cores. */
const DEPLOY_MS = 2_400_000;
const VALIDATE_MS = 180_000;

/** Services that a second deploy must not restart. */
const UNITS = [
  'docker',
  'fail2ban',
  'ssh',
  'haproxy',
  'patroni',
  'pgbouncer',
  'redis-server',
  'redis-sentinel',
  'rabbitmq-server',
  'minio',
  'mariadb',
  'proxysql',
  'k3s',
  'k3s-agent',
].join(' ');

/** Seconds per module in this attempt, from the start of its first step to the end of its last one. */
function timeModules(state: RunState): string[] {
  return listStages(state.plan).flatMap(({ module, steps }) => {
    const done = state.steps.filter(({ id, endedAt }) => steps.includes(id) && endedAt !== undefined);
    const [begin, end] = [done[0]?.startedAt ?? '', done.at(-1)?.endedAt ?? ''];
    const seconds = (Date.parse(end) - Date.parse(begin)) / 1000;
    return Number.isNaN(seconds) ? [] : [`${module} ${seconds.toFixed(1)}`];
  });
}

describe('deploy all and validate: the eleven modules on 25 real hosts, driven by Slack messages alone', () => {
  let real: WholePlatform;
  let first: RunState;

  beforeAll(async () => {
    real = await openWholePlatform();
  }, DEPLOY_MS);

  afterAll(async () => {
    await real.close();
  });

  const starts = () => real.starts(real.hosts, UNITS);

  const listApprovalRequests = async (run: RunState) =>
    (await real.events(run)).filter(({ type }) => type === 'approval.requested').length;

  /** `<host> <attempt>` for each host that a module changed. */
  function listAttempts(state: RunState, module: string): string[] {
    const own = listStages(state.plan).find((stage) => stage.module === module)?.steps ?? [];
    const worked = state.plan.steps.filter(({ id, kind }) => own.includes(id) && kind === 'script');
    const hosts = worked.flatMap(({ id }) => state.steps.find((step) => step.id === id)?.hosts ?? []);
    return [...new Set(hosts.map(({ host, attempt }) => `${host} ${attempt}`))];
  }

  /** Runs `deploy all` with one approval, and waits until it ends, pauses or asks again. */
  async function deployAll(): Promise<RunState> {
    const run = await real.when(await real.run('operator', 'deploy all'), hasStopped);
    if (run.status !== 'waiting-approval') return run;
    await real.decide('approver', run, 'approve');
    return real.when(run, hasStopped, DEPLOY_MS);
  }

  async function validate(): Promise<{ state: RunState; lines: readonly ChecklistLine[] }> {
    const state = await command(real, 'validate');
    return { state, lines: buildChecklist(state).lines };
  }

  it(
    'asks for approval once, deploys all eleven in order, and pauses at the host where Redis does not start',
    async () => {
      await real.on('redis-02', BREAK);
      first = await deployAll();
      process.stdout.write(`first attempt, s: ${timeModules(first).join(', ')}\n`);
      expect(first.pause?.reason).toContain('redis-02');
      expect(await listApprovalRequests(first)).toBe(1);
      expect(listStages(first.plan).map(({ module }) => module)).toEqual(
        MODULES.filter(({ partOf, isDeployedAlone }) => !partOf && !isDeployedAlone).map(({ name }) => name),
      );
      for (const host of real.hosts) {
        expect(await real.on(host, 'systemctl is-active docker fail2ban')).toBe('active\nactive');
      }
      expect(listAttempts(first, 'rabbitmq').every((one) => one.endsWith(' 0'))).toBe(true);
    },
    DEPLOY_MS,
  );

  it(
    'continues from there when resumed, without another approval',
    async () => {
      await real.on('redis-02', UNDO_BREAK);
      const state = await resume(real, first, DEPLOY_MS);
      process.stdout.write(`second attempt, s: ${timeModules(state).join(', ')}\n`);
      expect([state.ending, state.pause?.reason]).toEqual([expect.objectContaining({ ending: 'ok' }), undefined]);
      expect(listAttempts(state, 'base').every((one) => one.endsWith(' 1'))).toBe(true);
      expect(listAttempts(state, 'redis')).toContain('redis-02 2');
      expect(await listApprovalRequests(first)).toBe(1);
    },
    DEPLOY_MS,
  );

  it('serves clients through the load balancers', async () => {
    const redis = `REDISCLI_AUTH=${await real.credential('redis', 'REDIS_PASSWORD')} redis-cli --no-auth-warning -h 10.0.0.10`;
    expect(await real.on('redis-03', `${redis} set all-of-it done`)).toBe('OK');
    expect(await real.on('redis-03', `${redis} get all-of-it`)).toBe('done');
    const psql = `PGPASSWORD=${await real.credential('postgresql', 'APP_PASSWORD')} psql -U keybuzz -d keybuzz -h 10.0.0.10 -XAtqc`;
    expect(await real.on('haproxy-01', `${psql} 'select pg_is_in_recovery()'`)).toBe('f');
    const mariadb = `MYSQL_PWD=${await real.credential('mariadb', 'APP_PASSWORD')} mariadb --ssl-verify-server-cert=0 -N -B -u erpnext -h 10.0.0.20`;
    expect(await real.on('proxysql-01', `${mariadb} -e 'select 41 + 1' erpnext`)).toBe('42');
    const code = "curl -sk -o /dev/null -w '%{http_code}'";
    expect(await real.on('haproxy-01', `${code} http://s3.keybuzz.io:9000/minio/health/live`)).toBe('200');
    for (const way of ['10.0.0.5', '10.0.0.6']) {
      const names = `--resolve platform.keybuzz.io:443:${way} https://platform.keybuzz.io/`;
      expect(await real.on('haproxy-01', `${code} ${names}`)).toBe('200');
    }
  });

  it(
    'changes nothing, needs no approval and restarts nothing the second time',
    async () => {
      const before = await starts();
      const state = await deployAll();
      expect(describeOutcome(state)).toBe('ok: Nothing to change.');
      expect([state.preview?.changes, state.approval]).toEqual([[], undefined]);
      expect(await starts()).toEqual(before);
    },
    DEPLOY_MS,
  );

  const ALL_PASSED = /^(\d+) of \1 checks passed$/;
  const healthy = (balancers: string) =>
    new RegExp(
      String.raw`^${balancers.replace(/[().]/g, '\\$&')}: configured correctly, (\d+) of \1 health checks pass$`,
    );

  /**
   * The platform's checklist: section, title, expected answer (on test hosts, which are containers that share a disk),
   * and evidence.
   */
  const LINES: readonly (readonly [string, string, string, RegExp])[] = [
    ['Base', 'Base system on all hosts', 'warn', /^10 of 10 checks passed; ./],
    ['Base', 'Private network', 'pass', ALL_PASSED],
    ['Base', 'Internal DNS', 'pass', /resolves on all/],
    ['Base', 'Credentials', 'fail', /^backup\.env is missing \(/],
    ['Stateful', 'PostgreSQL', 'warn', /^(\d+) of \1 checks passed; ./],
    ['Stateful', 'Redis', 'pass', ALL_PASSED],
    ['Stateful', 'HAProxy tracks the primary', 'pass', /^Each HAProxy tracks /],
    ['Stateful', 'RabbitMQ', 'pass', ALL_PASSED],
    ['Stateful', 'MinIO', 'warn', /^10 of 10 checks passed; .*no more security updates/],
    [
      ...(['Stateful', 'MariaDB and ProxySQL', 'pass'] as const),
      /^MariaDB: (\d+) of \1 checks passed; ProxySQL: (\d+) of \2 checks passed$/,
    ],
    ['Stateful', 'Backups', 'unknown', /^not in the inventory$/],
    ['Stateless', 'K3s', 'pass', ALL_PASSED],
    ['Stateless', 'Ingress', 'pass', /./],
    ['Load balancers', 'HAProxy', 'pass', healthy('lb-haproxy (10.0.0.10)')],
    ['Load balancers', 'MariaDB', 'pass', healthy('lb-mariadb (10.0.0.20)')],
    ['Load balancers', 'Public', 'pass', healthy('lb-keybuzz-1 (10.0.0.5), lb-keybuzz-2 (10.0.0.6)')],
    ...['PostgreSQL', 'Redis', 'RabbitMQ', 'K3s master'].map(
      (title) => ['Failovers tested', title, 'fail', /^no successful failover or drill yet/] as const,
    ),
  ];

  it(
    'validates every line with evidence: only backups and failovers are missing',
    async () => {
      const { state, lines } = await validate();
      expect(lines.map(({ section, title, answer }) => [section, title, answer])).toEqual(
        LINES.map(([section, title, answer]) => [section, title, answer]),
      );
      for (const [at, [, , , evidence]] of LINES.entries()) expect(lines[at]?.evidence).toMatch(evidence);
      expect(buildChecklist(state)).toMatchObject({ isComplete: false, blocking: [] });
    },
    2 * VALIDATE_MS,
  );

  it(
    'lacks only the backups and their credentials after a failover of each service',
    async () => {
      const moved = new Map<string, string>();
      for (const module of ['postgresql', 'redis', 'rabbitmq', 'k3s']) {
        const { run, outcome } = await runFailover(real, 'failover', module);
        expect(outcome).toMatch(/^ok/);
        moved.set(module, run.runId);
      }
      const { state, lines } = await validate();
      const proven = lines.filter(({ section }) => section === 'Failovers tested');
      expect(proven.map(({ answer }) => answer)).toEqual(['pass', 'pass', 'pass', 'pass']);
      for (const [at, runId] of [...moved.values()].entries()) {
        expect(proven[at]?.evidence).toMatch(new RegExp(`failover today: outage [\\d.]+s \\(run ${runId}\\)`));
      }
      expect(buildChecklist(state)).toMatchObject({ isComplete: false, passing: LINES.length - 2, blocking: [] });
    },
    DEPLOY_MS,
  );

  it(
    'refuses to deploy Redis while base fails on one of its hosts, and shows what that blocks',
    async () => {
      await real.on('redis-02', 'systemctl stop fail2ban');
      const refused = describeOutcome(await command(real, 'deploy redis'));
      expect(refused).toContain('fail2ban is not running (redis-02)');
      expect(refused).toContain('Deploy base first.');
      const { state } = await validate();
      const others = MODULES.map(({ name }) => name).filter(
        (name) => !['inventory', 'base', 'lb', 'backup', 'services'].includes(name),
      );
      expect(buildChecklist(state).blocking).toEqual([{ module: 'base', checks: ['services'], blocks: others }]);
      const overridden = await command(real, 'deploy redis --override fail2ban follows');
      expect(describeOutcome(overridden)).toMatch(/^ok/);
    },
    2 * VALIDATE_MS,
  );
});
