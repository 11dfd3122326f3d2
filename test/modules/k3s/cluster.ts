import { DEFAULT_PLATFORM, type Host, type Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { faultyAnswers, silentReports, type Fault, keepOwnResults } from '../answers.ts';

export const MASTERS = {
  'k8s-master-01': '10.0.0.100',
  'k8s-master-02': '10.0.0.101',
  'k8s-master-03': '10.0.0.102',
};
export const WORKERS = { 'k8s-worker-01': '10.0.0.110', 'k8s-worker-02': '10.0.0.111' };
const NODES = { ...MASTERS, ...WORKERS };

/** Three masters, two workers and an unrelated host; `change` can alter or drop hosts. */
export function buildInventory(change: (host: Host) => Host | undefined = (host) => host): Inventory {
  const host = (
    name: string,
    privateIp: string,
    roles: Pick<Host, 'role' | 'subrole' | 'stack'>,
    line: number,
  ): Host => ({
    name,
    privateIp,
    ...roles,
    line,
    env: 'prod',
    publicIp: `203.0.113.${line}`,
    fqdn: `${name}.example.test`,
    user: 'root',
    pool: 'p',
    core: 'core',
    notes: '',
  });
  const of = (hosts: Record<string, string>, subrole: string, first: number): Host[] =>
    Object.entries(hosts).map(([name, address], index) =>
      host(name, address, { role: 'k3s', subrole, stack: 'k3s' }, first + index),
    );
  const unrelated = host('builder-01', '10.0.0.200', { role: 'dev', subrole: 'builder', stack: '' }, 9);
  const hosts = [...of(MASTERS, 'master', 2), ...of(WORKERS, 'worker', 5), unrelated].flatMap(
    (entry) => change(entry) ?? [],
  );
  return { file: 'servers.tsv', hosts, platform: DEFAULT_PLATFORM };
}

/** The fact `api.nodes`. `own` overrides fields of some nodes. */
export function nodesText(own: Record<string, Record<string, string>> = {}, names = Object.keys(NODES)): string {
  const groups = names.map((name) => {
    const isMaster = name.includes('master');
    const fields = {
      name,
      ready: 'True',
      reason: 'KubeletReady',
      since: '2026-11-28T08:00:00Z',
      master: isMaster ? 'yes' : 'no',
      cordoned: 'no',
      pressure: 'none',
      voter: isMaster ? 'True' : 'none',
      version: 'v1.33.5+k3s1',
      ...own[name],
    };
    return Object.entries(fields)
      .map((pair) => pair.join('='))
      .join(',');
  });
  return groups.join(' ');
}

/** The fact `api.workloads`. `own` overrides the pods of some workloads; -1 wanted pods drops one. */
export function workloadsText(own: Record<string, [ready: number, wanted: number]> = {}): string {
  const all: Record<string, [number, number]> = {
    'kube-system/coredns': [1, 1],
    'kube-system/metrics-server': [1, 1],
    'ingress-nginx/ingress-nginx-controller': [2, 2],
    'keybuzz-probe/probe': [5, 5],
    ...own,
  };
  return Object.entries(all)
    .filter(([, [, wanted]]) => wanted >= 0)
    .map(([key, [ready, wanted]]) => {
      const [namespace = '', name = ''] = key.split('/');
      return `namespace=${namespace},name=${name},wanted=${wanted},ready=${ready}`;
    })
    .join(' ');
}

/** The answers of a healthy cluster. */
export function healthy(): HostReport[] {
  const master = (host: string): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      'disk.used': '28',
      api: 'answers',
      'api.ready': 'yes',
      'api.nodes': nodesText(),
      'api.workloads': workloadsText(),
      etcd: 'answers',
      'etcd.has-leader': '1',
      'etcd.is-leader': host === 'k8s-master-02' ? '1' : '0',
      'etcd.is-learner': '0',
      'etcd.size': '4000000',
      'etcd.quota': '2147483648',
      'cert.days': '364',
      'snapshot.hours': '2',
    },
  });
  const worker = (host: string): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: { 'disk.used': '30', kubelet: '200', 'ingress.http': '200', 'ingress.health': '200', 'ingress.tls': 'yes' },
  });
  return [...Object.keys(MASTERS).map(master), ...Object.keys(WORKERS).map(worker)];
}

/** The healthy answers with other facts; `''` removes a fact. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

/** The healthy answers, with these hosts unreachable. */
export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return keepOwnResults(k3s.assess(buildInventory(), answers));
}

/** The checks that don't pass, as `check: answer`. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}
