import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import type { Fault } from '../answers.ts';
import {
  healthy,
  MASTERS,
  nodesText,
  notPassing,
  assessAnswers,
  withFaults,
  withSilence,
  WORKERS,
  workloadsText,
} from './cluster.ts';

const masters = Object.keys(MASTERS);
const everywhere = (facts: Record<string, string>): Fault[] => masters.map((host): Fault => [host, facts]);
const nodes = (own: Record<string, Record<string, string>>): Fault[] => everywhere({ 'api.nodes': nodesText(own) });
const workloads = (own: Record<string, [number, number]>): Fault[] =>
  everywhere({ 'api.workloads': workloadsText(own) });

/** Each fault, and exactly the checks that must report it. */
const FAULTS: [title: string, faults: Fault[], reported: string[]][] = [
  ['a deploy without a restart', [['k8s-worker-01', { 'restart-needed': 'k3s-agent' }]], ['current-settings: warn']],
  ['an API that is not ready', [['k8s-master-02', { 'api.ready': 'no' }]], ['api: fail']],
  [
    'a node that is not Ready, whatever its reason',
    nodes({ 'k8s-worker-01': { ready: 'False', reason: 'KubeletReady' } }),
    ['nodes: fail'],
  ],
  ['a node with Ready=Unknown', nodes({ 'k8s-worker-02': { ready: 'Unknown' } }), ['nodes: fail']],
  [
    'a node that only one master reports as down',
    [['k8s-master-03', { 'api.nodes': nodesText({ 'k8s-worker-01': { ready: 'Unknown' } }) }]],
    ['nodes: fail'],
  ],
  ['a node under disk pressure', nodes({ 'k8s-worker-01': { pressure: 'DiskPressure' } }), ['nodes: fail']],
  ['a cordoned node', nodes({ 'k8s-worker-01': { cordoned: 'yes' } }), ['nodes: warn']],
  ['a missing node', everywhere({ 'api.nodes': nodesText({}, [...masters, 'k8s-worker-01']) }), ['nodes: fail']],
  [
    'another node in place of a master',
    everywhere({ 'api.nodes': nodesText({}, [...masters.slice(1), ...Object.keys(WORKERS), 'k8s-worker-09']) }),
    ['nodes: fail', 'etcd: fail'],
  ],
  ['an etcd without a leader', [['k8s-master-01', { 'etcd.has-leader': '0' }]], ['etcd: fail']],
  ['two leaders', [['k8s-master-01', { 'etcd.is-leader': '1' }]], ['etcd: fail']],
  ['no leader at all', [['k8s-master-02', { 'etcd.is-leader': '0' }]], ['etcd: fail']],
  ['a learner', [['k8s-master-03', { 'etcd.is-learner': '1' }]], ['etcd: fail']],
  ['a Ready master that is not a voter', nodes({ 'k8s-master-03': { voter: 'False' } }), ['etcd: fail']],
  ['an extra master', nodes({ 'k8s-worker-01': { master: 'yes' } }), ['etcd: fail']],
  ['a missing system pod', workloads({ 'kube-system/coredns': [0, 1] }), ['workloads: fail']],
  ['no DNS at all', workloads({ 'kube-system/coredns': [0, -1] }), ['workloads: fail']],
  [
    'an ingress on too few workers',
    workloads({ 'ingress-nginx/ingress-nginx-controller': [1, 1] }),
    ['workloads: fail'],
  ],
  ['pods that do not reach each other', workloads({ 'keybuzz-probe/probe': [3, 5] }), ['pod-network: fail']],
  ['no probe of the network', workloads({ 'keybuzz-probe/probe': [0, -1] }), ['pod-network: fail']],
  ['an ingress that returns 503', [['k8s-worker-02', { 'ingress.http': '503' }]], ['ingress: fail']],
  ['an ingress without TLS', [['k8s-worker-02', { 'ingress.tls': 'no' }]], ['ingress: fail']],
  ['an unhealthy kubelet', [['k8s-worker-01', { kubelet: 'none' }]], ['ingress: fail']],
  ['a certificate that expires soon', [['k8s-master-01', { 'cert.days': '12' }]], ['certificates: fail']],
  ['an expired certificate', [['k8s-master-01', { 'cert.days': '-1' }]], ['certificates: fail']],
  ['no snapshot on any master', everywhere({ 'snapshot.hours': 'none' }), ['snapshots: warn']],
  ['old snapshots', everywhere({ 'snapshot.hours': '30' }), ['snapshots: warn']],
  ['two versions', nodes({ 'k8s-worker-01': { version: 'v1.32.9+k3s1' } }), ['versions: fail']],
  [
    'another version than the pinned one',
    nodes(Object.fromEntries([...masters, ...Object.keys(WORKERS)].map((name) => [name, { version: 'v1.34.1+k3s1' }]))),
    ['versions: warn'],
  ],
  ['a nearly full disk', [['k8s-worker-01', { 'disk.used': '88' }]], ['room: warn']],
  ['a read-only disk', [['k8s-master-01', { 'disk.read-only': '/opt' }]], ['room: fail']],
  ['a full disk', [['k8s-master-01', { 'disk.used': '97' }]], ['room: fail']],
  ['a database near its quota', [['k8s-master-01', { 'etcd.size': '1800000000' }]], ['room: warn']],
  ['a database at its quota', [['k8s-master-01', { 'etcd.size': '2100000000' }]], ['room: fail']],
];

describe('the checks of k3s', () => {
  it('passes a healthy cluster', () => {
    expect(notPassing(healthy())).toEqual([]);
  });

  it.each([
    ['kubeadm', 'absent', ''],
    ['k3s', 'absent', '12'],
    ['k3s', 'foreign', '12'],
  ])(
    'passes a healthy %s cluster (configuration: %s) with nothing that deploy k3s adds',
    (distribution, config, hours) => {
      const own = { version: 'v1.34.3', ...(distribution === 'kubeadm' && { voter: 'none' }) };
      const master = {
        distribution,
        config,
        'api.nodes': nodesText(Object.fromEntries([...masters, ...Object.keys(WORKERS)].map((name) => [name, own]))),
        'api.workloads': 'namespace=kube-system,name=coredns,wanted=2,ready=2',
        'snapshot.hours': hours,
      };
      const worker = { 'ingress.http': '404', 'ingress.health': 'none' };
      const answers = withFaults(
        ...masters.map((host): Fault => [host, master]),
        ...Object.keys(WORKERS).map((host): Fault => [host, worker]),
      );
      expect(notPassing(answers)).toEqual([]);
    },
  );

  it('expects our probe as long as one master has our configuration', () => {
    const master = {
      distribution: 'k3s',
      'api.workloads': workloadsText({ 'keybuzz-probe/probe': [0, -1] }),
    };
    const faults = masters.map((host, at): Fault => [host, { ...master, config: at === 0 ? 'ours' : 'foreign' }]);
    expect(notPassing(withFaults(...faults))).toEqual(['pod-network: fail']);
  });

  it('expects etcd only where K3s has no other datastore', () => {
    const master = { config: 'foreign', etcd: 'stopped' };
    expect(notPassing(withFaults(...everywhere(master)))).toContain('etcd: fail');
    expect(notPassing(withFaults(...everywhere({ ...master, datastore: 'other' })))).toEqual([]);
  });

  it('knows nodes by their FQDN', () => {
    const listed = nodesText({}).replace(/name=[\w-]+/g, '$&.keybuzz.io');
    expect(notPassing(withFaults(...everywhere({ 'api.nodes': listed })))).toEqual([]);
  });

  it('lists a worker that is not in the inventory, whatever its state', () => {
    const answers = withFaults(
      ...everywhere({
        'api.nodes': nodesText({ gpu: { ready: 'False', version: 'v1.32.0' } }, [
          ...masters,
          ...Object.keys(WORKERS),
          'gpu',
        ]),
      }),
    );
    expect(notPassing(answers)).toEqual([]);
    expect(assessAnswers(answers).find(({ check }) => check === 'nodes')?.text).toContain('not checked: gpu');
  });

  it.each(FAULTS)('reports %s, and nothing else', (_, faults, reported) => {
    expect(notPassing(withFaults(...faults))).toEqual(reported);
  });

  it('has a fault for every check', () => {
    const reported = FAULTS.flatMap(([, , lines]) => lines.map((line) => line.split(':')[0]));
    expect(assessAnswers(healthy()).filter(({ check }) => !reported.includes(check))).toEqual([]);
  });

  it('accepts recent snapshots on one master, since all masters share one etcd', () => {
    const answers = withFaults(
      ['k8s-master-01', { 'snapshot.hours': 'none' }],
      ['k8s-master-02', { 'snapshot.hours': '40' }],
    );
    expect(notPassing(answers)).toEqual([]);
  });

  it('fails every check that needs all masters when one is stopped, and says why', () => {
    const stopped = { api: 'stopped', etcd: 'stopped', 'api.ready': '', 'api.nodes': '', 'api.workloads': '' };
    const answers = withFaults([
      'k8s-master-03',
      { ...stopped, 'etcd.has-leader': '', 'etcd.size': '', 'etcd.quota': '' },
    ]);
    const failing = ['api', 'nodes', 'etcd', 'workloads', 'pod-network', 'versions', 'room'].map((id) => `${id}: fail`);
    expect(notPassing(answers)).toEqual(failing);
    expect(assessAnswers(answers)[0]?.text).toContain('Kubernetes is not running on k8s-master-03');
    const room = assessAnswers(answers).find(({ check }) => check === 'room');
    expect(room?.stopped).toEqual([{ service: 'etcd', host: 'k8s-master-03' }]);
  });

  it('names K3s as the stopped service when the kubelet of a worker does not respond', () => {
    const answers = withFaults(['k8s-worker-01', { kubelet: 'none' }]);
    const ingress = assessAnswers(answers).find(({ check }) => check === 'ingress');
    expect(ingress?.stopped).toEqual([{ service: 'Kubernetes', host: 'k8s-worker-01' }]);
  });

  it.each(masters)('is unknown for every check that needs %s while it is unreachable', (host) => {
    const others = assessAnswers(healthy()).filter(({ check }) => check !== 'ingress');
    expect(notPassing(withSilence(host))).toEqual(others.map(({ check }) => `${check}: unknown`));
  });

  it('passes checks that do not depend on an unreachable worker', () => {
    expect(notPassing(withSilence('k8s-worker-01'))).toEqual([
      'ingress: unknown',
      'current-settings: unknown',
      'room: unknown',
    ]);
  });

  it('reports a fault even when another host is unreachable', () => {
    const answers = withSilence('k8s-master-02').map((answer) =>
      answer.host === 'k8s-master-03' ? { ...answer, facts: { ...answer.facts, 'api.ready': 'no' } } : answer,
    );
    expect(assessAnswers(answers).find(({ check }) => check === 'api')?.answer).toBe('fail');
  });

  it('never passes when a fact is missing', () => {
    for (const answer of healthy()) {
      for (const key of Object.keys(answer.facts)) {
        const found = notPassing(withFaults([answer.host, { [key]: '' }])).length > 0;
        expect([key, answer.host, found]).toEqual([key, answer.host, true]);
      }
    }
  });

  it('never passes or throws on malformed facts', () => {
    fc.assert(
      fc.property(fc.oneof(fc.json(), fc.string()), fc.string(), (nodeFact, workloadFact) => {
        const results = assessAnswers(
          withFaults(['k8s-master-01', { 'api.nodes': nodeFact, 'api.workloads': workloadFact }]),
        );
        expect(results.find(({ check }) => check === 'nodes')?.answer).not.toBe('pass');
        expect(results.find(({ check }) => check === 'workloads')?.answer).not.toBe('pass');
      }),
    );
  });
});
