import { hasStopped } from '../helpers/slack/runs.ts';
import { until } from '../fleet/host/process.ts';
import { buildWorkload, IMAGE } from '../fleet/releases/manifests.ts';
import { HOSTS, openShop, type Shop } from '../fleet/releases/shop.ts';
import type { Bench } from './bench.ts';
import { untilQuiet } from './fanout/quiet.ts';
import { computeDifferences, computeSpread, getSamples, measureInTurn, type Figure } from './stats.ts';

const ALL_HOSTS = [...HOSTS, 'k8s-master-02', 'k8s-master-03'];
const EXTRA_MS_MAX = 3_000;
const STATUS_MS_MAX = 3_000;
const PODS = 500;

/** Waits until the old pods are gone, and resolves to the tag that the app doesn't run. */
async function chooseTag(shop: Shop): Promise<string> {
  const isSettled = async () => (await shop.kubectl('-n shop get pods -o name')).split('\n').length === 2 || undefined;
  await until('two pods', 60_000, isSettled, 1_000);
  return (await shop.readImage('api')).includes(':1.1') ? '1.2' : '1.1';
}

const pin = (shop: Shop, tag: string): string => `${IMAGE}:${tag}@${shop.digests[tag]}`;

const awaitRollout = (shop: Shop) => shop.kubectl('-n shop rollout status deployment/api --timeout=120s');

async function timeKubectl(shop: Shop): Promise<number> {
  const tag = await chooseTag(shop);
  await untilQuiet();
  const start = performance.now();
  await shop.kubectl(`-n shop set image deployment/api web=${pin(shop, tag)}`);
  await awaitRollout(shop);
  return performance.now() - start;
}

/** kubectl tells when it is over here, too. */
async function timeRelease(shop: Shop): Promise<number> {
  const tag = await chooseTag(shop);
  const run = await shop.when(await shop.run('operator', `release shop/api ${tag}`), hasStopped);
  const hasImage = `jsonpath={.spec.template.spec.containers[0].image}=${pin(shop, tag)}`;
  const swapped = shop.kubectl(`-n shop wait deployment/api '--for=${hasImage}' --timeout=120s`);
  await untilQuiet();
  const start = performance.now();
  await shop.decide('approver', run, 'approve');
  await swapped;
  await awaitRollout(shop);
  const elapsed = performance.now() - start;
  const { ending } = await shop.finish(run);
  if (ending?.ending !== 'ok') throw new Error(`${run.command}: ${ending?.reason}`);
  return elapsed;
}

async function measureStatus(shop: Shop, rounds: number): Promise<number[]> {
  const crowd = buildWorkload('crowd', { spec: { replicas: PODS }, pod: { nodeSelector: { no: 'where' } } });
  await shop.apply(crowd, buildWorkload('mailer', { tag: 'crash', spec: { replicas: 1 } }));
  await shop.kubectl(`-n shop wait deployment/crowd --for=jsonpath={.status.replicas}=${PODS} --timeout=300s`);
  const readRestarts = () => shop.kubectl('-n shop get pods -l app=mailer -o jsonpath={..restartCount}');
  await until('3 restarts', 300_000, async () => Number(await readRestarts()) >= 3 || undefined, 2_000);
  const pod = await shop.kubectl('-n shop get pods -l app=mailer -o jsonpath={.items[0].metadata.name}');
  const measure = async () => {
    await untilQuiet();
    const start = performance.now();
    const { shown } = await shop.type('status apps');
    if (!shown.includes(`${pod} keeps crashing`)) throw new Error(`status apps does not name ${pod}: ${shown}`);
    return performance.now() - start;
  };
  return getSamples(await measureInTurn([{ name: 'status', measure }], rounds), 'status');
}

/** Compares a release from Slack with kubectl, and times `status apps` on a crowded cluster. */
export const bench: Bench = {
  name: 'release',
  hosts: ALL_HOSTS,
  async run({ rounds, progress }): Promise<Figure[]> {
    progress('builds the cluster');
    const shop = await openShop(ALL_HOSTS);
    try {
      await shop.install('api');
      await shop.type('adopt apps');
      progress(`${rounds} rounds`);
      const contenders = [
        { name: 'ours', measure: () => timeRelease(shop) },
        { name: 'kubectl', measure: () => timeKubectl(shop) },
      ];
      const samples = await measureInTurn(contenders, rounds);
      const [ours, theirs] = [getSamples(samples, 'ours'), getSamples(samples, 'kubectl')];
      progress(`${PODS} pods`);
      const status = await measureStatus(shop, rounds);
      return [
        { what: 'keybuzz: from the approval until the last new pod is ready', unit: 'ms', ...computeSpread(ours) },
        { what: 'kubectl set image, kubectl rollout status', unit: 'ms', ...computeSpread(theirs) },
        {
          what: 'keybuzz - kubectl',
          unit: 'ms',
          target: EXTRA_MS_MAX,
          ...computeSpread(computeDifferences(ours, theirs)),
        },
        {
          what: `status apps with ${PODS} pods, until its answer in Slack`,
          unit: 'ms',
          target: STATUS_MS_MAX,
          ...computeSpread(status),
        },
      ];
    } finally {
      await shop.close();
    }
  },
};
