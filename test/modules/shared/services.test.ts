import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';
import { fakeHost, type FakeHost } from './fake-host.ts';

const run = (host: FakeHost, body: string) =>
  runShell(body, { needs: ['lib.sh', 'services.sh'], python: fakeHost(host) });

/** A host on which a process of this control group listens on port 6379. */
const withListener = (group: string, user = 105): FakeHost => ({
  listeners: [[6379, 'program', 4711]],
  processes: { 4711: [group, user] },
});

describeWithPython()('the service that a drill or a failover stops', () => {
  it('is the one whose process listens on the port', async () => {
    const { output } = await run(withListener('/system.slice/cache.service'), 'require_service 6379; echo $SERVICE');
    expect(output).toBe('cache.service\n');
  });

  it.each(['containerd', 'ssh', 'sshd', 'systemd-resolved'])('is never %s', async (name) => {
    const { exitCode, facts } = await run(withListener(`/system.slice/${name}.service`), 'require_service 6379');
    expect([exitCode, facts.reason]).toEqual([
      69,
      `The whole host depends on ${name}.service, so KeyBuzz never stops it.`,
    ]);
  });

  it.each(['docker.service', '-Hevil.service', '*.service'])('is not made of the control group %s', async (name) => {
    const { facts } = await run(withListener(`/system.slice/${name}`), 'require_service 6379');
    expect(facts.reason).toContain('No systemd unit or Docker container is running on port 6379');
  });

  it('is never a pod, even one that Docker runs', async () => {
    const id = 'a'.repeat(64);
    const host = { ...withListener(`/kubepods.slice/docker-${id}.scope`), containers: { [id]: {} } };
    expect((await run(host, 'require_service 6379')).facts.reason).toBe('Kubernetes manages this service.');
  });

  it.each(['service_kill 6379', 'service_stop'])('is not touched by %s if the whole host needs it', async (stop) => {
    for (const unit of ['docker', 'docker.socket', 'ssh@1.service']) {
      const { exitCode, output } = await run({}, `use_service 'systemd|${unit}|'; ${stop} || true`);
      expect([exitCode, output]).toEqual([69, expect.not.stringContaining('systemctl')]);
    }
  });

  it.each([
    ['a unit', 'systemd|cache.service|', 'ran systemctl stop cache.service'],
    ['a container', 'docker|cache|cache', 'ran docker stop -t 300 cache'],
    ["a unit's container", 'systemd|cache.service|cache', 'ran systemctl stop cache.service'],
  ])('is stopped by its supervisor if it is %s', async (_, identity, command) => {
    const host = { containers: { cache: {} }, unit: { ActiveState: 'inactive' } };
    const ran = await run(host, `use_service '${identity}'; service_stop`);
    expect(ran).toMatchObject({ exitCode: 0, output: `${command}\n` });
  });
});

describeWithPython()('a server that was started by hand', () => {
  it.each([
    ['a system account, such as postgres', 'listens', 105],
    ['an ordinary user', 'is ignored', 54321],
  ])('as %s %s', async (_who, expected, user) => {
    const body = 'if listens 6379; then echo listens; else echo is ignored; fi';
    expect((await run(withListener('login', user), body)).output).toBe(`${expected}\n`);
  });

  it('keeps a deploy from using its port, whoever has started it', async () => {
    const { facts } = await run(withListener('login', 54321), 'require_ports redis.service 6379');
    expect(facts.reason).toContain('(PID 4711)');
  });

  it("can't pass for another process by its name", async () => {
    const line = 'LISTEN 0 1 *:6379 *:* users:(("a",pid=1 2",pid=71,fd=4),("redis",pid=72,fd=4))';
    const python = { 'system.py': `def run(*command, **options): return '${line}'` };
    const { output } = await runShell('run_python system.list_listeners', { needs: ['preflight.sh'], python });
    expect(output).toBe(`(6379, 'a",pid=1 2', 71)\n(6379, 'redis', 72)\n`);
  });
});

describeWithPython()('a listener that ends while a deploy checks its port', () => {
  const listeners: FakeHost['listeners'] = [[2379, 'etcd', 4711]];
  const check = (host: FakeHost) => run({ listeners, ...host }, 'require_ports etcd.service 2379');

  it('does not keep the deploy from repairing a unit that crashes in a loop', async () => {
    expect((await check({})).exitCode).toBe(0);
  });

  it('does not hide a container that crashes in a loop on that port', async () => {
    const { facts } = await check({ containers: { old: { Path: 'etcd', State: { Status: 'restarting' } } } });
    expect(facts.reason).toBe('The container old (restarting) may need port 2379.');
  });

  it('is not confused with a running process whose control group is unknown', async () => {
    const { facts } = await check({ processes: { 4711: ['unknown'] } });
    expect(facts.reason).toContain('Port 2379 is in use by etcd');
  });
});

describeWithPython()('the restart of a container that bootstraps a cluster', () => {
  const JOIN = '--wsrep-cluster-address=gcomm://10.0.0.1';

  it.each([
    ['mariadb:11', [], [JOIN, '--wsrep_new_cluster'], '--wsrep-new-cluster'],
    ['bitnami', ['MARIADB_GALERA_CLUSTER_BOOTSTRAP=yes'], [JOIN], 'MARIADB_GALERA_CLUSTER_BOOTSTRAP'],
    ['bitnami', ['MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP=true'], [JOIN], 'MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP'],
    ['own', [], ['--wsrep-cluster-address="gcomm://"'], 'an empty gcomm://'],
    ['bitnami', ['MARIADB_GALERA_CLUSTER_BOOTSTRAP=no'], [JOIN], undefined],
    ['prom/mysqld-exporter', [], [], undefined],
  ])('of %s with %j and %j is refused for %s', async (Image, Env, Args, setting) => {
    const python = {
      ...fakeHost({ containers: { db: { Args, Config: { Image, Env } } } }),
      'listing.py': 'def list_services(): return []\ndef require_named(name): return Container(name)',
    };
    const options = {
      mode: 'check' as const,
      module: 'services',
      needs: ['lib.sh', 'python.sh', 'restart.py'],
      python,
    };
    const { facts, changes } = await runShell('run_python restart.restart db', options);
    expect([/^db starts with (.*), so/.exec(facts.reason ?? '')?.[1], changes]).toEqual([
      setting,
      setting === undefined ? ['service db start'] : [],
    ]);
  });
});

describeWithPython()('the services of a node that a rolling restart takes', () => {
  it("are those on the node's TCP ports, whatever other ports the node has", async () => {
    const find = `def find(ports):
    from listing import Listed
    INPUTS["node_ports"] = ports
    owners = {"k3s": 6443, "etcd": 2379, "other": 8472}
    return find_node([Listed(name, "docker", "running", ports=[port]) for name, port in owners.items()])`;
    const options = { module: 'services', needs: ['lib.sh', 'python.sh', 'update.py'], python: { 'update.py': find } };
    const { output } = await runShell(`run_python update.find '8472/udp 6443 2379:2380'`, options);
    expect(output).toBe('k3s\netcd\n');
  });
});
