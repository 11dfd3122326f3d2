import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals';
import { keyIn, readable } from '../../helpers/slack/messages.ts';
import { describeOutcome, hasStopped } from '../../helpers/slack/runs.ts';
import { until } from '../host/process.ts';
import { issueCertificate } from '../kubernetes/certificate.ts';
import { describeLong } from '../../long/options.ts';
import { shell } from '../shell.ts';
import { buildCronJob, buildWorkload, hostOf, IMAGE, type Shape } from './manifests.ts';
import { MASTER, openShop, type Shop } from './shop.ts';

/** The same images on port 5001, for the user ci with the password hunter2. */
const START_PRIVATE_REGISTRY = String.raw`
  perl -e 'print "ci:", crypt("hunter2", q($2b$05$abcdefghijklmnopqrstuu)), "\n"' >/root/htpasswd
  { sed s/5000/5001/ /root/registry.yaml; echo 'auth: {htpasswd: {realm: test, path: /root/htpasswd}}'; } >/root/private.yaml
  systemd-run docker-registry serve /root/private.yaml
  curl -sS --retry 60 --retry-delay 1 --retry-connrefused http://127.0.0.1:5001/v2/`;

const SIDECARS = ['web', 'proxy'].map((name) => ({ name, image: `${IMAGE}:1.0` }));

/** The name of an app, how it is unusual, and the refusal of its release. */
const REFUSED: [string, Shape, string][] = [
  ['idle', { spec: { replicas: 0 } }, 'idle has 0 pods'],
  ['stateful', { kind: 'StatefulSet' }, 'stateful is a StatefulSet'],
  ['paused', { spec: { paused: true } }, 'Rollouts of paused are paused'],
  ['sidecar', { pod: { containers: SIDECARS } }, 'Add `--container` with one of `web`, `proxy`.'],
  ['far', { container: { image: '10.0.0.100:5002/far:1.0' } }, 'is unreachable. To do without it, name the digest'],
  ['helm', { metadata: { annotations: { 'meta.helm.sh/release-name': 'shop' } } }, 'Run helm upgrade shop.'],
  [
    'argo',
    { metadata: { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/argo' } } },
    'Argo CD manages argo (application shop). Change the image in its Git repository',
  ],
  ['flux', { metadata: { labels: { 'kustomize.toolkit.fluxcd.io/name': 'shop' } } }, 'Flux manages flux (shop).'],
];

describeLong('the workloads of a cluster that somebody else has built', () => {
  let shop: Shop;

  beforeAll(async () => {
    shop = await openShop();
    await shop.type('adopt apps');
  });

  afterEach(() => shop.clear());

  afterAll(() => shop.close());

  async function refusalOf(text: string): Promise<string> {
    const { ending } = await shop.when(await shop.run('operator', text), hasStopped);
    return ending?.ending === 'refused' ? `${ending.reason} ${ending.fix}` : `not refused: ${ending?.reason}`;
  }

  it('adopts a cluster with one master, and does not reboot that', async () => {
    expect(describeOutcome(await shop.type('adopt k8s'))).toBe('ok: 10 pass, 2 warn');
    expect(await refusalOf(`reboot ${MASTER}`)).toContain(`too few hosts to do without ${MASTER}`);
  });

  it('reboots a worker, and waits until its apps have recovered', async () => {
    await shop.install('api');
    const run = await shop.type('reboot k8s-worker-01');
    expect(describeOutcome(run)).toMatch(/^ok/);
    const after = run.steps.find(({ id }) => id === 'after-apps');
    expect(after?.checks.filter(({ answer }) => answer !== 'pass')).toEqual([]);
  });

  it.each(REFUSED)('refuses to release the app %s', async (name, shape, refusal) => {
    await shop.apply(buildWorkload(name, { ...shape, pod: { ...shape.pod, nodeSelector: { no: 'where' } } }));
    expect(await refusalOf(`release shop/${name} 1.1`)).toContain(refusal);
  });

  it('tells namespaces apart, also for an app that is newer than the last check', async () => {
    await shop.install('billing', { namespace: 'dev' });
    expect(await refusalOf('release biling 1.1')).toBe('Unknown app `biling`. Did you mean `billing`?');
    expect(await refusalOf('release billing 1.1')).toContain('Use its full name, `dev/billing`.');
    await shop.type('apps');
    expect((await shop.type('release billing 1.0')).ending?.reason).toBe('Nothing to change.');
    expect(await shop.type('release billing 1.1')).toMatchObject({ ending: { ending: 'ok' }, approval: undefined });
    await shop.install('billing');
    expect(await refusalOf('release billing 1.2')).toContain('Use `dev/billing` or `shop/billing`.');
    await shop.kubectl('-n dev delete deployment/billing');
    expect(await refusalOf('release billing 1.2')).toContain('Use its full name, `shop/billing`.');
  });

  it('logs in to the registry with the pull secret', async () => {
    await shell(shop.fleet, MASTER, START_PRIVATE_REGISTRY);
    const pod = { imagePullSecrets: [{ name: 'pull' }] };
    await shop.install('private', { container: { image: '10.0.0.100:5001/session:1.0' }, pod });
    expect(await refusalOf('release shop/private 1.1')).toContain('10.0.0.100:5001 refused the login');
    const login = '--docker-server=10.0.0.100:5001 --docker-username=ci --docker-password=hunter2';
    await shop.kubectl(`-n shop create secret docker-registry pull ${login}`);
    const { preview } = await shop.when(await shop.run('operator', 'release shop/private 1.1'), hasStopped);
    expect(preview?.release?.to).toBe(`10.0.0.100:5001/session:1.1@${shop.digests['1.1']}`);
  });

  it('refuses a release during a rollout, but lets a rollback end one that fails', async () => {
    await shop.install('slow');
    await shop.kubectl(`-n shop set image deployment/slow web=${IMAGE}:1.1`);
    await shop.kubectl('-n shop rollout status deployment/slow');
    expect(await refusalOf('rollback shop/slow')).toContain('Earlier versions: `1.0`.');
    await shop.kubectl(`-n shop set image deployment/slow web=${IMAGE}:never-ready`);
    expect(await refusalOf('release shop/slow 1.2')).toContain('A rollout of slow is under way.');
    await shop.kubectl(`-n shop set image deployment/slow web=${IMAGE}:crash`);
    const hasCrashed = async () => (await shop.type('status shop/slow')).shown.includes('keeps crashing') || undefined;
    await until('a crash', 120_000, hasCrashed, 1_000);
    expect((await shop.type('rollback shop/slow')).shown).toContain('Rolled back shop/slow to 1.1');
  });

  it.each(['Deployment', 'StatefulSet', 'DaemonSet'])('restarts a %s, also one of Helm', async (kind) => {
    const name = `my-${kind.toLowerCase()}`;
    await shop.install(name, { kind, metadata: { annotations: { 'meta.helm.sh/release-name': 'shop' } } });
    const listPods = async () =>
      (await shop.kubectl(`-n shop get pods -l app=${name} -o jsonpath={.items[*].metadata.uid}`)).split(' ');
    const before = await listPods();
    const { shown, requests } = await shop.typeUnderLoad(name, `restart shop/${name}`);
    expect(shown).toContain(`Restarted shop/${name}`);
    expect(requests.failed).toEqual([]);
    expect((await listPods()).filter((pod) => !before.includes(pod))).toHaveLength(2);
    expect((await shop.type(`status ${name}`)).shown).toContain(`shop/${name} is healthy`);
    expect((await shop.type(`logs ${name}`)).shown).toContain('listening with');
  });

  it('keeps the old pods when those of a restart can not start', async () => {
    await shop.kubectl('-n shop create configmap settings');
    await shop.install('fragile', { container: { envFrom: [{ configMapRef: { name: 'settings' } }] } });
    await shop.kubectl('-n shop delete configmap settings');
    const { shown } = await shop.type('restart shop/fragile');
    expect(shown).toMatch(/Restart of shop\/fragile failed\*: 1.0 is running.*settings\S+ not found/s);
  });

  it('notices a Service that leads nowhere, and workloads whose pods are rejected', async () => {
    const untilShown = (text: string, part: string) =>
      until(part, 60_000, async () => (await shop.type(text)).shown.includes(part) || undefined, 1_000);
    await shop.install('lost');
    await shop.kubectl(`-n shop patch service/lost -p '{"spec": {"ports": [{"port": 8080, "targetPort": "none"}]}}'`);
    await untilShown('status shop/lost', 'the Service lost names no port of its pods');
    for (const kind of ['StatefulSet', 'DaemonSet']) {
      await shop.apply(
        buildWorkload(kind.toLowerCase(), { kind, namespace: 'dev', pod: { serviceAccountName: 'missing' } }),
      );
      await untilShown('status apps', `dev/${kind.toLowerCase()} lacks pods`);
      await shop.kubectl(`-n dev delete ${kind} --all`);
    }
  });

  it('checks past a worker that drops the handshake, and a host name that is too long for TLS', async () => {
    await shop.install('api');
    await shop.kubectl(`-n shop create ingress long --rule=${'a'.repeat(70)}.example.org/=other:80`);
    const redirect = 'PREROUTING -t nat -p tcp -d 10.0.0.110 --dport 443 -j REDIRECT --to-ports 22';
    await shell(shop.fleet, 'k8s-worker-01', `iptables -I ${redirect}`);
    const [all, one] = [await shop.type('status apps'), await shop.type('status api')];
    await shell(shop.fleet, 'k8s-worker-01', `iptables -D ${redirect}`);
    expect(all.shown).toContain('Apps are healthy');
    expect(one.shown).toContain('returns 200');
  });

  it('alerts about a certificate, a CronJob and a crashing pod, with the end of their logs', async () => {
    const waitForAlert = (text: RegExp) => {
      const find = () =>
        shop.slack.messages('#ops').find((one) => keyIn(one).key.startsWith('alert-') && text.test(readable(one)));
      return shop.slack.waitFor(find, 180_000, text.source);
    };
    await shop.install('api');
    await shop.configure({}, { KEYBUZZ_MONITOR: 'apps', KEYBUZZ_MONITOR_MS: '3000' });
    await shell(shop.fleet, MASTER, issueCertificate('shop/tls', hostOf('*'), 6));
    await waitForAlert(/The certificate of api.shop.example.org expires in 5 days/);
    await shell(shop.fleet, MASTER, issueCertificate('shop/tls', 'other.example.org', 90));
    await waitForAlert(/doesn't cover api.shop.example.org/);
    await shell(shop.fleet, MASTER, issueCertificate('shop/tls', hostOf('*'), 90));

    await shop.apply(buildCronJob('invoices', 'crash'));
    await waitForAlert(/The last run of shop\/invoices failed.*no such table: users/s);
    expect((await shop.type('logs invoices')).shown).toContain('no such table: users');
    expect((await shop.type('status invoices')).shown).toContain('its last run failed');

    await shop.apply(buildWorkload('mailer', { namespace: 'dev', tag: 'crash' }));
    const alert = await waitForAlert(/dev\/mailer\S* keeps crashing \(exit code 3\).*no such table: users/s);
    expect(readable(alert)).not.toMatch(/canary-of|hunter2/);
    const logs = await shop.finish(
      await shop.startedBy(await shop.slack.person('operator').click(alert, 'keybuzz_logs')),
    );
    expect(logs.shown).toMatch(/Logs of dev\/mailer.*no such table: users/s);

    // An edit of the alert would notify nobody, and the release of another app must not mute it.
    await shop.install('stuck', { namespace: 'dev' });
    await shop.run('operator', 'release dev/stuck never-ready');
    await shop.apply(buildWorkload('payments', { tag: 'crash' }));
    const findNews = () =>
      shop.slack
        .thread('#ops', alert.ts)
        .find((one) => keyIn(one).key.includes('joined-') && /shop\/payments\S* keeps crashing/.test(one.text));
    await shop.slack.waitFor(findNews, 180_000, 'news of the second app');
    await shop.kubectl('delete deployment,cronjob -A --field-selector metadata.name!=api,metadata.name!=coredns');
    const listsAllAsGone = (text: string) =>
      ['mailer', 'stuck', 'payments', 'invoices'].every((app) => text.includes(`${app} is gone`));
    const findGone = () => shop.slack.thread('#ops', alert.ts).map(readable).find(listsAllAsGone);
    await shop.slack.waitFor(findGone, 180_000, 'news of the deleted apps');
    await shop.slack.person('operator').command('ops', '/keybuzz', 'ack apps');
    await waitForAlert(/Resolved after.*(?:payments|mailer|invoices)/);
  });
});
