import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import { overlaps } from '../../../src/core/networks.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';

const K3S = ['lib.sh', 'preflight.sh', 'kubectl.sh', 'k3s/k3s.sh'];

/** A node as the Kubernetes API returns it. */
const node = (name: string, conditions: Record<string, string>, own: object = {}) => ({
  metadata: { name, labels: name.includes('master') ? { 'node-role.kubernetes.io/control-plane': 'true' } : {} },
  spec: {},
  status: {
    nodeInfo: { kubeletVersion: 'v1.33.5+k3s1' },
    conditions: Object.entries(conditions).map(([type, status]) => ({
      type,
      status,
      reason: `Kubelet${type}`,
      message: 'Ready, steady, go',
      lastTransitionTime: '2026-11-28T08:00:00Z',
    })),
  },
  ...own,
});

describeWithPython()('the shell of k3s', () => {
  it.each([
    ['server', '', '/tmp'],
    ['server', 'data-dir: "/srv/k3s" # a volume', '/srv/k3s'],
    ['server --data-dir /mnt/k3s', 'data-dir: /srv/k3s', '/mnt/k3s'],
    ['agent --data-dir=/mnt/k3s', '', '/mnt/k3s'],
    ['agent -d /mnt/k3s', '', '/mnt/k3s'],
    ['server', '# Written by keybuzz.', '/opt/keybuzz/k3s/data'],
  ])('finds the data of `k3s %s` with the configuration `%s`', async (words, config, data) => {
    const body = `systemctl() { echo '{ argv[]=/usr/local/bin/k3s ${words} ; ignore_errors=no }'; }
      K3S_DEFAULT_DATA=/tmp K3S_FILE=$(mktemp); echo '${config}' >"$K3S_FILE"
      fact data "$(find_k3s_data)"; rm "$K3S_FILE"`;
    expect((await runShell(body, { needs: K3S })).facts).toEqual({ data });
  });

  it('reads nodes from JSON, whatever the messages of their conditions contain', async () => {
    const items = [
      node('k8s-master-01', { Ready: 'True', EtcdIsVoter: 'True' }),
      node(
        'k8s-worker-01',
        { Ready: 'False', DiskPressure: 'True', PIDPressure: 'True' },
        { spec: { unschedulable: true } },
      ),
      node('k8s-worker-02', {}),
    ];
    const json = JSON.stringify({ kind: 'NodeList', items });
    const body = `NODES=$(run_python nodes.print_all <<<'${json}'); fact nodes "$NODES"
      for name in k8s-master-01 k8s-worker-01 k8s-worker-02 k8s-worker; do fact "ready.$name" "$(node_field "$NODES" "$name" ready)"; done
      fact voter "$(node_field "$NODES" k8s-master-01 voter)"; fact pressure "$(node_field "$NODES" k8s-worker-01 pressure)"`;
    const { facts, exitCode } = await runShell(body, { needs: K3S });
    expect(exitCode).toBe(0);
    expect(facts.nodes?.split(' ')).toHaveLength(3);
    expect(facts).toMatchObject({
      'ready.k8s-master-01': 'True',
      'ready.k8s-worker-01': 'False',
      'ready.k8s-worker-02': 'none',
      voter: 'True',
      pressure: 'DiskPressure+PIDPressure',
    });
    expect(facts['ready.k8s-worker'] ?? '').toBe('');
    expect(facts.nodes).toContain(
      'name=k8s-worker-01,ready=False,reason=KubeletReady,since=2026-11-28T08:00:00Z,master=no,cordoned=yes',
    );
  });

  it.each([
    ['refuses a reboot when the nodes are not listed', 'return 1', 69],
    ['refuses to reboot a node that has another name', 'echo name=worker.example.test,ready=True', 69],
    ['does not drain a node that is not ready', 'echo name=worker,ready=False', 0],
  ])('%s', async (_, listing, exitCode) => {
    const script = 'k3s/leave-server.sh';
    const body = `DISTRIBUTION=k3s; api_ready() { :; }; list_nodes() { ${listing}; }
      if node_serves; then change pods "$NODE" drained; fi`;
    const inputs = { MODULE: 'k3s', HOST: 'master', NODE: 'worker', ADDRESS: '127.0.0.1' };
    const ran = await runShell(body, { mode: 'check', module: 'k3s', needs: listNeeds(script), inputs });
    expect(ran).toMatchObject({ exitCode, changes: [] });
  });

  it('finds an etcd metric only by its full name', async () => {
    const body = `M=$'# TYPE x gauge\\netcd_server_is_leader 1\\netcd_server_is_learner 0\\netcd_server_quota_backend_bytes 2.147483648e+09'
      for name in is_leader is_learner quota_backend_bytes is; do fact "$name" "$(metric "$M" "etcd_server_$name")"; done`;
    const { facts } = await runShell(body, { needs: K3S });
    expect(facts).toMatchObject({ is_leader: '1', is_learner: '0', quota_backend_bytes: '2147483648' });
    expect(facts.is ?? '').toBe('');
  });

  it.each([
    ['+1 hour', '0'],
    ['-1 hour', '-1'],
  ])('gives a certificate that ends in %s %s days', async (end, days) => {
    const body = `${loadFunctions('k3s/status-server.sh')}
      openssl() { echo 'notAfter=${end}'; }
      fact days "$(cert_days /dev/null)"`;
    expect((await runShell(body)).facts).toEqual({ days });
  });

  it('finds the same overlaps as the plan', async () => {
    const byte = fc.integer({ min: 0, max: 255 });
    const network = fc
      .tuple(byte, byte, byte, byte, fc.integer({ min: 1, max: 32 }))
      .map(([a, b, c, d, length]) => `${a}.${b}.${c}.${d}/${length}`);
    const near = fc.constantFrom('10.42.0.0/16', '10.43.0.0/16', '10.42.128.0/17', '10.0.0.0/8', '10.42.7.1/32');
    const pairs = fc.sample(fc.tuple(fc.oneof(network, near), near), 60);
    const needs = [...K3S, 'k3s/install.sh'];
    const body = pairs
      .map(
        ([one, other], index) => `if overlaps ${one} ${other}; then fact p${index} true; else fact p${index} false; fi`,
      )
      .join('\n');
    const { facts } = await runShell(body, { needs });
    expect(pairs.map((_, index) => facts[`p${index}`])).toEqual(pairs.map(([a, b]) => String(overlaps(a, b))));
  });

  it('refuses a host that already has a route to the pod network', async () => {
    const needs = [...K3S, 'k3s/install.sh'];
    const inputs = { POD_NETWORK: '10.42.0.0/16', SERVICE_NETWORK: '10.43.0.0/16' };
    const preflight = (routes: string) => `host_networks() { printf '%s\\n' ${routes}; }
      preflight_networks; fact fine yes`;
    expect((await runShell(preflight("'10.0.0.0/16 eth0' '172.17.0.0/16 docker0'"), { needs, inputs })).facts).toEqual({
      fine: 'yes',
    });
    const { facts, exitCode } = await runShell(preflight("'10.0.0.0/16 eth0' '10.42.7.0/24 wg0'"), { needs, inputs });
    expect(exitCode).toBe(69);
    expect(facts.reason).toContain('10.42.7.0/24 over wg0, which overlaps with 10.42.0.0/16');
  });
});
