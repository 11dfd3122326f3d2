import { describe, expect, it } from '@jest/globals';
import { runShell } from '../shell.ts';

/** Runs shell on a host without Docker, where a process of this control group listens on every port. */
function withListener(group: string, body: string) {
  const host = `
    ss() { echo 'LISTEN 0 4096 0.0.0.0:6379 0.0.0.0:* users:(("program",pid=4711,fd=4))'; }
    read_cgroup() { echo ${group}; }
    docker_runs() { false; }
    systemctl() { echo "systemctl $*"; }
    RUNTIME_UNITS=/dev/null`;
  return runShell(`${host}\n${body}`, { needs: ['lib.sh', 'system.sh', 'preflight.sh', 'services.sh'] });
}

describe('the service that a drill or a failover stops', () => {
  it('is the one whose process listens on the port', async () => {
    const { output } = await withListener(
      '/system.slice/cache.service',
      'require_service 6379; echo $RUNTIME $SERVICE',
    );
    expect(output).toBe('systemd cache.service\n');
  });

  it.each(['docker', 'containerd', 'ssh', 'sshd', 'systemd-resolved'])('is never %s', async (name) => {
    const { exitCode, facts } = await withListener(`/system.slice/${name}.service`, 'require_service 6379');
    expect([exitCode, facts.reason]).toEqual([
      69,
      `The whole host depends on ${name}.service, so KeyBuzz never stops it.`,
    ]);
  });

  it('is never a pod, even one that Docker runs', async () => {
    const { facts } = await withListener(`/kubepods.slice/docker-${'a'.repeat(64)}.scope`, 'require_service 6379');
    expect(facts.reason).toBe('Kubernetes manages this service.');
  });

  it.each(['keep_stopped', 'service_kill 6379', 'service_stop', 'service_restart'])(
    'is not touched by %s when the whole host depends on it',
    async (stop) => {
      for (const unit of ['docker', 'docker.socket', 'ssh@1.service']) {
        const { exitCode, output } = await withListener('/', `RUNTIME=systemd SERVICE=${unit}; ${stop}`);
        expect([exitCode, output]).toEqual([69, expect.not.stringContaining('systemctl')]);
      }
    },
  );
});

describe("an ordinary user's process", () => {
  const host = `
    ss() { echo 'LISTEN 0 1 *:6379 *:* users:(("a",pid=1 2",pid=9000001,fd=4),("redis",pid=9000002,fd=4))'; }
    find_cgroup() { if [[ $1 == 9000001 ]]; then CGROUP=login; else CGROUP=/system.slice/redis.service; fi; }
    pgrep() { echo 9000001; }
    docker_runs() { false; }`;
  const run = (body: string) => runShell(`${host}\n${body}`, { needs: ['lib.sh', 'services.sh'] });

  it('is not the service of its port, whatever it is named', async () => {
    expect((await run('list_listeners 6379')).output).toBe('redis 9000002\n');
  });

  it('still keeps a deploy from using that port', async () => {
    expect((await run('require_port 6379 redis.service')).facts.reason).toContain('(PID 9000001)');
  });

  it('does not count as a running program', async () => {
    expect((await run('process_runs --exact debian-start || echo no')).output).toBe('no\n');
  });
});

describe('a listener that ends while a deploy checks its port', () => {
  // Linux has no PID as high as 9000001, and this shell stands for a process that still runs.
  const run = (pid: string, setUp = '') =>
    runShell(
      `ss() { echo 'LISTEN 0 1 *:2379 *:* users:(("etcd",pid='${pid}',fd=4))'; }
      docker_runs() { false; }
      list_containers() { :; }
      ${setUp}
      require_port 2379 etcd.service`,
      { needs: ['lib.sh', 'services.sh'] },
    );

  it('does not keep the deploy from repairing a unit that crashes in a loop', async () => {
    expect((await run('9000001')).exitCode).toBe(0);
  });

  it('does not hide a container that crashes in a loop on that port', async () => {
    const { facts } = await run('9000001', 'list_containers() { echo old restarting host etcd etcd; }');
    expect(facts.reason).toBe('The container old (restarting) may need port 2379.');
  });

  it('is not confused with a running process whose control group is unknown', async () => {
    const { facts } = await run('$$', "find_cgroup() { CGROUP=''; }");
    expect(facts.reason).toContain('Port 2379 is in use by etcd');
  });
});

describe('a server that was started by hand', () => {
  it.each([
    ['a system account, such as postgres', 'listens', 105],
    ['an ordinary user', 'is ignored', 54321],
  ])('as %s %s', async (_who, expected, uid) => {
    const body = String.raw`
      ss() { echo 'LISTEN 0 1 *:5432 *:* users:(("postgres",pid=9000001,fd=4))'; }
      find_cgroup() { CGROUP=login; }
      grep() { command grep "$1" "$2" <<<$'Uid:\t${uid}\t0'; }
      if listens 5432; then echo listens; else echo is ignored; fi`;
    expect((await runShell(body, { needs: ['lib.sh', 'preflight.sh'] })).output).toBe(`${expected}\n`);
  });
});

describe('a container that bootstraps a cluster', () => {
  const run = (inspected: string, body: string) =>
    runShell(
      `RUNTIME=docker SERVICE=db CONTAINER=db
       inspect_container() { [[ $2 == *Args* ]] && echo '${inspected}'; }
       control_service() { echo touched; }
       service_paths() { :; }
       service_run() { echo --wsrep_cluster_address=gcomm://; }
       ${body}`,
      { needs: ['lib.sh', 'preflight.sh', 'services.sh'] },
    );
  const JOIN = '[--wsrep-cluster-address=gcomm://10.0.0.1]';

  it.each([
    [`${JOIN} --wsrep_new_cluster`, '--wsrep-new-cluster'],
    [`[MARIADB_GALERA_CLUSTER_BOOTSTRAP=yes] ${JOIN}`, 'MARIADB_GALERA_CLUSTER_BOOTSTRAP'],
    [`[MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP=true] ${JOIN}`, 'MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP'],
    ['[--wsrep-cluster-address="gcomm://"]', 'an empty gcomm://'],
    ['mariadb:10.11', 'an empty gcomm://'],
    [`[MARIADB_GALERA_CLUSTER_BOOTSTRAP=no] ${JOIN}`, 'none'],
    ['prom/mysqld-exporter', 'none'],
  ])('is recognized: %s has %s', async (inspected, setting) => {
    expect((await run(inspected, 'bootstrap_setting')).output).toBe(setting);
  });

  it.each(['keep_stopped', 'service_restart', 'start_if_stopped'])('refuses %s', async (action) => {
    const { exitCode, output } = await run('--wsrep-new-cluster', action);
    expect([exitCode, output]).toEqual([69, expect.stringMatching(/^::fact reason db starts with --wsrep-new/)]);
  });
});
