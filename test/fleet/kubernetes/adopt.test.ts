import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { keyIn, readable } from '../../helpers/slack/messages.ts';
import { openApps, type AppsDeployment } from '../apps/cluster.ts';
import { describeLong } from '../../long/options.ts';
import { shell } from '../shell.ts';

/** Gives the scheduler's kubeconfig a certificate for 5 more days and some hours. */
const SHORTEN_CERTIFICATE = `cd /etc/kubernetes
  awk '/client-certificate-data/ { print $2 }' scheduler.conf | base64 -d >/tmp/old.crt
  short=$(openssl x509 -in /tmp/old.crt -CA pki/ca.crt -CAkey pki/ca.key -days 6 | base64 -w 0)
  sed -i "s|client-certificate-data: .*|client-certificate-data: $short|" scheduler.conf`;

describeLong('a cluster that was set up with kubeadm', () => {
  let real: AppsDeployment;

  beforeAll(async () => {
    real = await openApps();
  });

  afterAll(async () => {
    await real.close();
  });

  const outcomeOf = async (text: string) => (await real.attempt(text)).outcome;

  /** Without their status, which changes by itself. */
  async function listObjects(): Promise<string> {
    const kinds = 'nodes,namespaces,all,configmaps,secrets,serviceaccounts,clusterroles,clusterrolebindings';
    const columns = ':metadata.uid,:metadata.labels,:metadata.annotations,:spec,:data,:rules,:subjects';
    return real.kubectl(`get ${kinds} -A -o custom-columns=${columns} | tr -s ' '`);
  }

  function waitForAlert(text: string) {
    const find = () =>
      real.slack.messages('#ops').find((one) => keyIn(one).key.startsWith('alert-') && readable(one).includes(text));
    return real.slack.waitFor(find, 180_000, text);
  }

  it('is adopted without a change to any object', async () => {
    const before = await listObjects();
    expect(await outcomeOf('adopt k3s')).toBe('ok: 11 pass, 1 warn');
    expect(await listObjects()).toBe(before);
  });

  it('is validated, but not failed over', async () => {
    expect(await outcomeOf('validate k3s')).toBe('ok: 11 pass, 1 warn');
    expect(await outcomeOf('failover k3s')).toContain('KeyBuzz can only fail over K3s');
  });

  it('alerts when a certificate expires in 5 days, and when a node is not ready', async () => {
    await real.worker.end('SIGTERM');
    await real.start('worker', { KEYBUZZ_MONITOR: 'k3s', KEYBUZZ_MONITOR_MS: '5000' });
    await shell(real.fleet, 'k8s-master-02', SHORTEN_CERTIFICATE);
    await waitForAlert('A certificate of k8s-master-02 expires in 5 days');
    await shell(real.fleet, 'k8s-master-02', 'kubeadm certs renew scheduler.conf');
    await waitForAlert('Resolved after');

    // On a master, only the API shows it.
    await shell(real.fleet, 'k8s-master-03', 'systemctl stop kubelet');
    await waitForAlert('k8s-master-03 is not ready');
  });
});
