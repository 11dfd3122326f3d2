import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import {
  ago,
  buildDeployment,
  buildMetadata,
  buildPod,
  buildSecret,
  POD_SPEC,
  runPython,
  type Objects,
} from './api.ts';
import { assessAnswers, everywhere } from './cluster.ts';

const COMPLETE = { observedGeneration: 3, replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2 };
const ROLLING = { ...COMPLETE, replicas: 3, updatedReplicas: 1 };

const unreadyFor = (seconds: number) => ({
  conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: ago(seconds) }],
});
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };
const UNSCHEDULABLE = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] };
const LOOPING = { waiting: { reason: 'CrashLoopBackOff' } };

function restarted(restartCount: number, secondsAgo: number, state: object = { running: {} }) {
  const terminated = { exitCode: 3, finishedAt: ago(secondsAgo) };
  return { containerStatuses: [{ name: 'web', restartCount, state, lastState: { terminated } }] };
}

async function assess(id: string, objects: Objects) {
  const { facts } = await runPython('app_status.report_cluster("keybuzz", [], [])', objects);
  return assessAnswers(everywhere(facts)).find(({ check }) => check === id);
}

describeWithPython()('the check of pods', () => {
  const assessPods = (pods: object[], more: Objects = {}) => assess('pods', { ...buildDeployment(), pods, ...more });

  it('names the one pod of 500 that crashes, with its log, although it is ready now', async () => {
    const others = Array.from({ length: 499 }, (_, at) => buildPod(`api-${at}`, UNSCHEDULABLE));
    const pods = [...others, buildPod('api-last', { ...READY, ...restarted(3, 500) })];
    expect(await assessPods(pods, { log: 'no such table' })).toMatchObject({
      answer: 'fail',
      text: 'shop/api-last keeps crashing (exit code 3)',
      log: { app: 'shop/api', text: 'no such table' },
    });
  });

  it.each([
    ['fail', 'runs, but is never ready', unreadyFor(400)],
    ['warn', 'has only just begun to wait for a node', UNSCHEDULABLE],
    ['warn', 'has crashed twice', restarted(2, 1, LOOPING)],
    ['pass', 'last crashed 11 min ago', { ...READY, ...restarted(9, 660) }],
    ['pass', 'is starting', unreadyFor(10)],
    ['pass', 'was evicted', { ...unreadyFor(400), phase: 'Failed' }],
  ])('answers %s for a pod that %s', async (answer, _, status) => {
    expect(await assessPods([buildPod('one', status)])).toMatchObject({ answer });
  });

  it("doesn't take the third reboot of a node for a crash", async () => {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: ago(30) }];
    const nodes = [{ metadata: { name: 'one' }, status: { conditions } }];
    expect(await assessPods([buildPod('one', { ...READY, ...restarted(3, 60) })], { nodes })).toMatchObject({
      answer: 'pass',
    });
  });
});

describeWithPython()('the check of CronJobs', () => {
  const FAILED = { lastScheduleTime: ago(60), lastSuccessfulTime: ago(600) };

  it.each([
    ['fail', 'has failed', FAILED, 'Failed', false],
    ['fail', 'runs again after a failure', { ...FAILED, active: [{}] }, 'Failed', false],
    ['pass', 'runs again after a success', { ...FAILED, active: [{}] }, 'Complete', false],
    ['fail', 'has hung for days', { ...FAILED, lastSuccessfulTime: ago(49 * 3600), active: [{}] }, 'Complete', false],
    ['pass', 'has succeeded since', { ...FAILED, lastSuccessfulTime: ago(10) }, 'Failed', false],
    ['pass', 'is suspended', FAILED, 'Failed', true],
  ])('answers %s for one that %s', async (...[answer, , status, type, suspend]) => {
    const spec = { suspend, schedule: '0 3 * * *', jobTemplate: { spec: { template: { spec: POD_SPEC } } } };
    const job = {
      metadata: buildMetadata('mail-1', { ownerReferences: [{ kind: 'CronJob', name: 'mail' }] }),
      status: { conditions: [{ type, lastTransitionTime: ago(50) }] },
    };
    const cronjobs = [{ metadata: buildMetadata('mail'), spec, status }];
    expect(await assess('jobs', { cronjobs, jobs: [job] })).toMatchObject({ answer });
  });
});

describeWithPython()("a pod's log", () => {
  async function readLog(log: string, spec: object = {}): Promise<string> {
    const secrets = [buildSecret('database', { URL: 'postgres://app:p%40ss-of-the-url@db/shop' })];
    const pods = [{ metadata: buildMetadata('one'), spec }];
    return (await runPython('print(*logs.read_log(OBJECTS["pods"][0], "web"))', { log, pods, secrets })).output.trim();
  }

  it.each([
    [{ containers: [{ envFrom: [{ secretRef: { name: 'database' } }] }] }],
    [{ initContainers: [{ env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'database' } } }] }] }],
    [{ volumes: [{ secret: { secretName: 'database' } }] }],
    [{ volumes: [{ projected: { sources: [{ secret: { name: 'database' } }] } }] }],
  ])('hides the values of a Secret, and the password in one: %j', async (spec) => {
    expect(await readLog('login with p@ss-of-the-url failed', spec)).toBe('login with [REDACTED:URL] failed');
  });

  it('hides the parts of a variable', async () => {
    const env = ['app:first-part@tcp(db)/shop', 'second-part,third-part'].map((value) => ({ name: 'A', value }));
    expect(await readLog('first-part second-part third-part', { containers: [{ env }] })).not.toContain('part');
  });

  it('hides a private key whose start or end is cut off', async () => {
    const log = 'AAAA\n-----END PRIVATE KEY-----\nready\n-----BEGIN PRIVATE KEY-----\nBBBB';
    expect(await readLog(log)).toBe('[REDACTED] ready [REDACTED]');
  });

  it.each([
    'unable to retrieve container logs for containerd://d5d738df',
    'failed to try resolving symlinks in path "/var/log/pods/shop_one/web/1.log"',
  ])("is unknown if the kubelet answers '%s'", async (kubeletError) => {
    const pods = [{ metadata: buildMetadata('one'), spec: {} }];
    const { output } = await runPython('print(logs.read_log(OBJECTS["pods"][0], "web"))', { kubeletError, pods });
    expect(output.trim()).toBe('None');
  });

  it('is cut between words, since a part of a password would not be redacted', async () => {
    expect(await readLog(`${'word '.repeat(55)}"postgres://app:${'secret'.repeat(5)}@db"`)).toMatch(/word "\.\.\.$/);
  });
});

describeWithPython()('a rollout', () => {
  const leaving = buildPod('old', READY, 'old', { deletionTimestamp: 'now' });
  const POLL = `rollout.STUCK_SECONDS = 0
watch = rollout.Watch(app)
watch.was_ready["was-ready"] = 0
is_over, failure = watch.poll(60)
print(failure.cause if failure else "complete" if is_over else "progressing")`;

  it.each<[string, string, object, object[]]>([
    ['complete', 'when all pods are new and available', COMPLETE, []],
    ['progressing', 'until the controller has seen the change', { ...COMPLETE, observedGeneration: 2 }, []],
    ['progressing', 'while a pod has not been ready for long', { ...COMPLETE, availableReplicas: 1 }, []],
    ['progressing', 'while only an old pod crashes', ROLLING, [buildPod('old', restarted(9, 1, LOOPING), 'old')]],
    ['progressing', 'while a stopping pod takes up the room', ROLLING, [leaving, buildPod('new', UNSCHEDULABLE)]],
    ['new: Unschedulable', 'when a new pod finds no node', ROLLING, [buildPod('new', UNSCHEDULABLE)]],
    ['new keeps crashing (exit code 3)', 'at the second restart', ROLLING, [buildPod('new', restarted(2, 1))]],
    [
      'progressing',
      'until the kubelet shows how a restarted container has exited',
      ROLLING,
      [
        buildPod('new', {
          containerStatuses: [{ name: 'web', restartCount: 2, state: { running: {} }, lastState: {} }],
        }),
      ],
    ],
    [
      'was-ready stopped being ready (exit code 3)',
      'when a pod has restarted between two polls',
      COMPLETE,
      [buildPod('was-ready', { ...READY, ...restarted(1, 1) })],
    ],
  ])('is "%s" %s', async (state, _, status, pods) => {
    expect((await runPython(POLL, { ...buildDeployment(status), pods })).output.trim()).toBe(state);
  });

  it.each([
    ['fails at 10 errors of 25', '200', '["500"] * 10 + ["200"] * 15', true],
    ['goes on at 9', '200', '["500"] * 10 + ["200"] * 16', false],
    ['fails when a page is gone', '200', '["404"] * 10', true],
    ['goes on when it repairs a page', '500', '["200"] * 25', false],
  ])('%s', async (_, before, statuses, fails) => {
    const code = `traffic.Traffic.run = lambda _: None
requests = traffic.Traffic([], {"url": "${before}"})
requests.recent["url"].extend((1, status) for status in ${statuses})
print(json.dumps(bool(requests.find_failure())))`;
    expect((await runPython(code)).output.trim()).toBe(String(fails));
  });
});
