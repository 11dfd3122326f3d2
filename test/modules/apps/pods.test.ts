import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { loadFunctions, runShell } from '../shell.ts';
import { everywhere, assessAnswers } from './cluster.ts';

const needs = ['lib.sh', 'kubectl.sh', 'k3s/k3s.sh', 'rollout.sh', 'app_status.py'];

const COMPLETE = { observedGeneration: 3, replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2 };
const ROLLING = { ...COMPLETE, replicas: 3, updatedReplicas: 1 };

const revision = (number: string) => ({ annotations: { 'deployment.kubernetes.io/revision': number } });

function buildPod(name: string, status: object, replicaSet = 'new', metadata: object = {}) {
  return { metadata: { name, ownerReferences: [{ uid: replicaSet }], ...metadata }, spec: { nodeName: 'one' }, status };
}

const unreadyFor = (seconds: number) => {
  const lastTransitionTime = new Date(Date.now() - seconds * 1000).toISOString().replace(/\.\d+/, '');
  return { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime }] };
};
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };
const waiting = (reason: string, restartCount = 0) => ({
  containerStatuses: [{ restartCount, state: { waiting: { reason } } }],
});
const UNSCHEDULABLE = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] };

/** Runs shell against an API that has the Deployment platform with this status, and these pods. */
function runWith(status: object, pods: object[], body: string) {
  const deployment = {
    metadata: { name: 'platform', generation: 3, ...revision('2') },
    spec: { replicas: 2, template: { spec: { containers: [{ name: 'platform', image: 'image' }] } } },
    status,
  };
  const replicaSets = [{ metadata: { uid: 'old', ...revision('1') } }, { metadata: { uid: 'new', ...revision('2') } }];
  const api = `api_get() { case $1 in
    */deployments*) echo '${JSON.stringify({ items: [deployment] })}' ;;
    */replicasets*) echo '${JSON.stringify({ items: replicaSets })}' ;;
    */pods*) echo '${JSON.stringify({ items: pods })}' ;;
    *) return 1 ;;
  esac; }`;
  return runShell(`${loadFunctions('apps/status-apps.sh')}\n${api}\n${body}`, {
    needs,
    module: 'apps',
    inputs: { ADDRESS: '', APPS: ['platform'] },
  });
}

describeWithPython()('the check of pods', () => {
  async function assessPods(pods: object[]) {
    const { facts } = await runWith(COMPLETE, pods, 'report_apps');
    expect(facts['pods.platform']?.length).toBeLessThan(4096);
    return assessAnswers(everywhere(facts)).find(({ check }) => check === 'pods');
  }

  it('names the one pod of 175 that crashes, and no other', async () => {
    const others = Array.from({ length: 174 }, (_, at) => buildPod(`platform-7d9c5b6f4d-${at}`, unreadyFor(10)));
    const check = await assessPods([...others, buildPod('platform-last', waiting('CrashLoopBackOff', 4))]);
    expect(check).toMatchObject({ answer: 'fail', text: 'platform-last is not running: CrashLoopBackOff' });
  });

  it.each([
    ['runs, but is never ready', unreadyFor(400), 'has not been ready for 6 min'],
    ['has just crashed again', { containerStatuses: [{ restartCount: 3, state: { terminated: {} } }] }, 'Error'],
    ['finds no node', UNSCHEDULABLE, 'Unschedulable'],
  ])('fails for a pod that %s', async (_, status, text) => {
    expect(await assessPods([buildPod('one', status)])).toMatchObject({
      answer: 'fail',
      text: expect.stringContaining(text),
    });
  });

  it('passes pods that are starting, stopping or were evicted', async () => {
    const check = await assessPods([
      buildPod('starting', { ...unreadyFor(10), ...waiting('ContainerCreating') }),
      buildPod('stopping', unreadyFor(400), 'old', { deletionTimestamp: 'now' }),
      buildPod('evicted', { ...unreadyFor(400), phase: 'Failed' }),
    ]);
    expect(check?.answer).toBe('pass');
  });
});

describeWithPython()('the log of a failed rollout', () => {
  it('is cut between words, since a part of a password would not be redacted', async () => {
    const line = `${'word '.repeat(35)}"postgres://app:${'secret'.repeat(5)}@db"`;
    const body = `kube() { echo '${line}'; }; last_warning() { :; }; POD=one CAUSE=crashed
      explain_failure platform 1 >/dev/null; fact cause "$CAUSE"`;
    expect((await runWith(ROLLING, [], body)).facts.cause).toMatch(/word "\.\.\.$/);
  });
});

describeWithPython()('the state of a rollout', () => {
  const leaving = buildPod('old', READY, 'old', { deletionTimestamp: 'now' });
  const restarted = { ...READY, containerStatuses: [{ restartCount: 1 }] };

  it.each<[string, string, object, object[]]>([
    ['complete', 'when all pods are new and available', COMPLETE, []],
    ['progressing', 'until the controller has seen the change', { ...COMPLETE, observedGeneration: 2 }, []],
    ['progressing', 'while a pod has not been ready for long', { ...COMPLETE, availableReplicas: 1 }, []],
    ['progressing', 'while only an old pod crashes', ROLLING, [buildPod('old', waiting('CrashLoopBackOff', 9), 'old')]],
    ['progressing', 'while a stopping pod takes up the room', ROLLING, [leaving, buildPod('new', UNSCHEDULABLE)]],
    ['stuck', 'when a new pod finds no node', ROLLING, [buildPod('new', UNSCHEDULABLE)]],
    ['crashed', 'when a pod that was ready has restarted meanwhile', ROLLING, [buildPod('was-ready', restarted)]],
  ])('is %s %s', async (state, _, status, pods) => {
    const { output } = await runWith(status, pods, 'ask_app platform rollout.print_state was-ready=0');
    expect(output.split('\n')[0]).toBe(state);
  });

  it.each([1, 2])('names the exit code of a pod that crashes again, at restart %i', async (restartCount) => {
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    const pod = buildPod('new', {
      containerStatuses: [{ restartCount, state, lastState: { terminated: { exitCode: 3 } } }],
    });
    const { output } = await runWith(ROLLING, [pod], "ask_app platform rollout.print_state ''");
    expect(output.split('\n')[3]).toBe('new keeps crashing (exit code 3)');
  });
});
