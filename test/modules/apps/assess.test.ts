import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { buildInventory as bareInventory, MASTERS } from '../k3s/cluster.ts';
import {
  appFact,
  deploymentFact,
  listFact,
  everywhere,
  healthy,
  notPassing,
  podFact,
  assessAnswers,
  withFaults,
  withSilence,
} from './cluster.ts';

const ALL = assessAnswers(healthy()).map(({ check }) => check);

const certificate = (state: string, days: number) =>
  listFact('certificates', { host: 'shop.example.org', state, days });

/** Each fault, reported by all masters, and exactly the checks that must notice it. */
const FAULTS: [title: string, facts: Record<string, string>, noticed: string[]][] = [
  ['an unfinished rollout', deploymentFact('platform', { complete: 'no' }), ['rollouts: fail']],
  ['an image that is not there', podFact({ reason: 'ImagePullBackOff' }), ['pods: fail']],
  ['a pod that has not been ready for 5 min', podFact({ unreadySeconds: 300 }), ['pods: fail']],
  ['no fault in a pod that is still starting', podFact({ unreadySeconds: 299 }), []],
  ['pods that a quota blocks', appFact({ ready: 0, failure: 'exceeded quota' }), ['pods: fail']],
  ['a failed CronJob', appFact({ kind: 'CronJob', failure: 'DeadlineExceeded' }), ['jobs: fail']],
  ['a certificate with 20 days left', certificate('covered', 20), ['tls: warn']],
  ['a certificate with 5 days left', certificate('covered', 5), ['tls: fail']],
  ['a certificate for another name', certificate('uncovered', 90), ['tls: fail']],
  ['a list of apps that is cut off', { ...appFact(), apps: '2' }, ['pods: unknown', 'jobs: unknown', 'drift: unknown']],
  ['a Service without endpoints', { 'endpoints.platform': 'ready=0' }, ['endpoints: fail']],
  ['an image without a digest', deploymentFact('platform', { image: 'other:1.3.0' }), ['images: warn']],
  ['pods on one node', deploymentFact('platform', { nodes: '1' }), ['spread: warn']],
  ['a Secret without one of its keys', { 'own.secret': 'APP_PASSWORD,SESSION_KEY' }, ['configuration: fail']],
  ['no ConfigMap', { 'own.configuration': 'none' }, ['configuration: fail']],
  ['an app that returns 503', { 'request.k8s-worker-02.platform': '503' }, ['ingress: fail']],
  ['a worker with a closed port', { 'request.k8s-worker-02.platform': 'absent' }, ['ingress: fail']],
  ['a load balancer that does not respond', { 'request.lb-keybuzz-1.platform': 'none' }, ['entry: fail']],
  ['a load balancer with a closed port', { 'request.lb-keybuzz-2.platform': 'absent' }, ['entry: warn']],
];

describe('the checks of apps', () => {
  it('passes healthy apps', () => {
    expect(notPassing(healthy())).toEqual([]);
  });

  it.each(FAULTS)('notices %s, and nothing else', (_, facts, noticed) => {
    expect(notPassing(everywhere(facts))).toEqual(noticed);
  });

  it('has a fault for every check', () => {
    const noticed = FAULTS.flatMap(([, , lines]) => lines.map((line) => line.split(':')[0]));
    expect(ALL.filter((check) => !noticed.includes(check))).toEqual([]);
  });

  it('notices what a single master reports, and shows only once what all of them report', () => {
    const waiting = podFact({ reason: 'ErrImagePull' });
    expect(notPassing(withFaults(['k8s-master-02', waiting]))).toEqual(['pods: fail']);
    const text = assessAnswers(everywhere(waiting)).find(({ check }) => check === 'pods')?.text;
    expect(text).toBe('keybuzz/platform-api-0 is not running: ErrImagePull');
  });

  it.each([
    [{ ready: '0' }, '0 of 2 pods of platform are ready'],
    [{ ready: '3' }, 'platform still has pods of an old revision'],
  ])('says how far a rollout is: %j', (own, text) => {
    const answers = everywhere(deploymentFact('platform', { complete: 'no', ...own }));
    expect(assessAnswers(answers)[0]).toMatchObject({ check: 'rollouts', value: '1/2', text });
  });

  it('does not expect the default apps in a cluster that has others', () => {
    const none = { 'own.configuration': 'none', 'deployment.platform': 'none' };
    expect(notPassing(everywhere({ ...none, ...appFact() }), bareInventory())).toEqual([]);
    expect(notPassing(everywhere({ ...none, ...appFact() }))).toContain('rollouts: fail');
    expect(notPassing(everywhere({ ...none, ...appFact({ name: 'kube-system/coredns' }) }), bareInventory())).toContain(
      'ingress: fail',
    );
  });

  it.each([
    ['shop', '1.8', []],
    ['shop', '1.9', ['drift: warn']],
    ['', '1.9', ['drift: warn']],
    ['dev', '1.9', []],
  ])('compares shop/api 1.8 with a manifest for the namespace "%s" and %s', (namespace, tag, noticed) => {
    const inventory = bareInventory();
    const platform = { ...inventory.platform, git: { url: '/origin', branch: 'main', path: '.' } };
    const line = { file: 'a.yaml', kind: 'Deployment', namespace, name: 'api', container: 'web' };
    const facts = { images: JSON.stringify([{ ...line, image: `registry.test/api:${tag}` }]) };
    const answers = everywhere(appFact());
    expect(notPassing(answers, { ...inventory, platform })).toEqual(['drift: unknown']);
    answers.push({ host: 'git', outcome: 'ok', facts, checks: [], reason: '' });
    expect(notPassing(answers, { ...inventory, platform })).toEqual(noticed);
  });

  it('warns once of a drift, however often the repository repeats the manifest', () => {
    const inventory = bareInventory();
    const platform = { ...inventory.platform, git: { url: '/origin', branch: 'main', path: '.' } };
    const line = { kind: 'Deployment', namespace: 'shop', name: 'api', container: 'web', image: 'registry.test/api:2' };
    const facts = { images: JSON.stringify(['a.yaml', 'b.yaml'].map((file) => ({ ...line, file }))) };
    const answers = everywhere(appFact());
    answers.push({ host: 'git', outcome: 'ok', facts, checks: [], reason: '' });
    const drift = assessAnswers(answers, { ...inventory, platform }).find(({ check }) => check === 'drift');
    expect(drift?.text).toBe('shop/api runs 1.8, but a.yaml in Git names 2');
  });

  it('does not pass when nothing was deployed', () => {
    const none = ['deployment.platform', 'endpoints.platform', 'own.configuration'].map((key) => [key, 'none']);
    const failing = notPassing(everywhere(Object.fromEntries(none) as Record<string, string>));
    expect(failing).toEqual(
      expect.arrayContaining(['rollouts: fail', 'endpoints: fail', 'configuration: fail', 'spread: warn']),
    );
  });

  it.each(Object.keys(MASTERS))('passes nothing while %s is unreachable', (host) => {
    expect(notPassing(withSilence(host))).toEqual(ALL.map((check) => `${check}: unknown`));
  });

  it('never passes when a fact is missing', () => {
    for (const key of Object.keys(healthy()[0]?.facts ?? {})) {
      const found = notPassing(withFaults(['k8s-master-01', { [key]: '' }])).length > 0;
      expect([key, found]).toEqual([key, true]);
    }
  });

  it('accepts any text as a fact, and passes none that it can not parse', () => {
    fc.assert(
      fc.property(fc.string(), (text) => {
        const results = assessAnswers(
          withFaults(['k8s-master-01', { 'deployment.platform': text, 'endpoints.platform': text }]),
        );
        for (const check of ['rollouts', 'endpoints']) {
          expect(results.find((one) => one.check === check)?.answer).not.toBe('pass');
        }
      }),
    );
  });
});
