import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { buildInventory as bareInventory, MASTERS } from '../k3s/cluster.ts';
import {
  deploymentFact,
  everywhere,
  healthy,
  notPassing,
  podFact,
  assessAnswers,
  withFaults,
  withSilence,
} from './cluster.ts';

const ALL = assessAnswers(healthy()).map(({ check }) => check);

/** Each fault, reported by all masters, and exactly the checks that must notice it. */
const FAULTS: [title: string, facts: Record<string, string>, noticed: string[]][] = [
  ['a rollout that goes on', deploymentFact('platform', { whole: 'no' }), ['rollouts: fail']],
  ['an image that is not there', podFact({ reason: 'ImagePullBackOff' }), ['pods: fail']],
  ['a pod that has not been ready for 5 min', podFact({ unready: '300' }), ['pods: fail']],
  ['no fault in a pod that is still starting', podFact({ unready: '299' }), []],
  ['a pod that was restarted often', podFact({ restarts: '9' }), ['pods: warn']],
  ['a Service without endpoints', { 'endpoints.platform': 'ready=0' }, ['endpoints: fail']],
  ['another image than the pinned one', deploymentFact('platform', { image: 'other:1.3.0' }), ['images: warn']],
  ['pods on one node', deploymentFact('platform', { nodes: '1' }), ['spread: warn']],
  ['a Secret without one of its keys', { 'apps.secret': 'APP_PASSWORD,SESSION_KEY' }, ['configuration: fail']],
  ['no ConfigMap', { 'apps.configuration': 'none' }, ['configuration: fail']],
  ['a name that answers 503', { 'way.k8s-worker-02.platform': '503' }, ['ingress: fail']],
  ['a worker on which nobody listens', { 'way.k8s-worker-02.platform': 'absent' }, ['ingress: fail']],
  ['a load balancer that leads nowhere', { 'way.lb-keybuzz-1.platform': 'none' }, ['entry: fail']],
  ['a load balancer that is not there', { 'way.lb-keybuzz-2.platform': 'absent' }, ['entry: warn']],
  ['a master that can’t ask', { 'way.lb-keybuzz-2.platform': 'no-client' }, ['entry: unknown']],
];

describe('assessing the applications', () => {
  it('passes healthy ones', () => {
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
    const waiting = podFact({ reason: 'CrashLoopBackOff' });
    expect(notPassing(withFaults(['k8s-master-02', waiting]))).toEqual(['pods: fail']);
    const text = assessAnswers(everywhere(waiting)).find(({ check }) => check === 'pods')?.text;
    expect(text).toBe('platform-api-0 is not running: CrashLoopBackOff');
  });

  it.each([
    [{ ready: '0' }, '0 of 2 pods of platform are ready'],
    [{ ready: '3' }, 'platform still has pods of an old revision'],
  ])('says how far a rollout is: %j', (own, text) => {
    const answers = everywhere(deploymentFact('platform', { whole: 'no', ...own }));
    expect(assessAnswers(answers)[0]).toMatchObject({ check: 'rollouts', value: '1/2', text });
  });

  it('warns when platform.yaml does not pin the images', () => {
    expect(notPassing(healthy(), bareInventory())).toEqual(['images: warn']);
  });

  it('does not pass when nothing was deployed', () => {
    const none = ['deployment.platform', 'endpoints.platform', 'apps.configuration'].map((key) => [key, 'none']);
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
