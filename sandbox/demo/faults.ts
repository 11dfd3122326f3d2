import { SandboxError } from '../slack/index.ts';
import { createFaults, type Faults, type FaultSpec } from '../web/faults.ts';
import type { Stage } from './stage.ts';

const RETRY_AFTER_S = 5;

function ofSlack({ slack }: Stage): FaultSpec[] {
  const group = 'Slack';
  return [
    {
      id: 'refresh',
      group,
      kind: 'push',
      label: 'Close the connections to Slack',
      hint: 'Slack does this about once an hour. KeyBuzz reconnects, nothing is lost.',
      make: () => {
        slack.refresh();
        return undefined;
      },
    },
    {
      id: 'rate-limit',
      group,
      kind: 'switch',
      label: 'Hit the rate limit (429)',
      hint: 'Slack rejects every call. Messages arrive late, but all of them arrive.',
      make: () => slack.fault({ method: '*', kind: '429', times: Infinity, retryAfterS: RETRY_AFTER_S }),
    },
    {
      id: 'outage',
      group,
      kind: 'switch',
      label: 'Take Slack down',
      hint: 'Runs continue, and the terminal still works. Messages follow when Slack is back.',
      make: () => slack.outage(),
    },
  ];
}

function ofHetzner({ hetzner }: Stage): FaultSpec[] {
  const group = 'Hetzner';
  const balancer = (name: string) => {
    const found = hetzner.balancer(name);
    if (found === undefined) throw new SandboxError('no_balancer', `${name} does not exist yet. Deploy lb first.`);
    return found;
  };
  return [
    {
      id: 'hetzner-edit',
      group,
      kind: 'push',
      label: 'Change lb-haproxy by hand',
      hint: 'Removes haproxy-02 and changes a health check. `plan lb` shows both, `deploy lb` corrects them.',
      make: () => {
        const edited = balancer('lb-haproxy');
        edited.targets = edited.targets.filter(({ serverId }) => serverId !== hetzner.server('haproxy-02').id);
        const redis = edited.services.find(({ listen_port }) => listen_port === 6379);
        if (redis !== undefined) redis.health_check.interval = 15;
        return undefined;
      },
    },
    {
      id: 'hetzner-address',
      group,
      kind: 'switch',
      label: 'Give the address of lb-mariadb to install-01',
      hint: '`plan lb` names the host that has the address. `deploy lb` changes nothing until it is free.',
      make: () => {
        const taken = { network: hetzner.networkId, ip: '10.0.0.20', aliasIps: [] };
        const { privateNet } = hetzner.server('install-01');
        Object.assign(balancer('lb-mariadb'), { network: undefined, targets: [] });
        privateNet.push(taken);
        return () => void privateNet.splice(privateNet.indexOf(taken), 1);
      },
    },
    {
      id: 'hetzner-intruder',
      group,
      kind: 'push',
      label: 'Reset the root password of backup-01',
      hint: 'No run did this, so an alert opens in #ops. Acknowledge it to close it.',
      make: () => {
        hetzner.addAction('reset_password', { type: 'server', id: hetzner.server('backup-01').id });
        return undefined;
      },
    },
    {
      id: 'hetzner-502',
      group,
      kind: 'switch',
      label: 'Fail every second request (502)',
      hint: '`deploy lb` takes longer, but creates nothing twice.',
      make: () => {
        let count = 0;
        return hetzner.disturb(() => ((count += 1) % 2 === 0 ? '502' : undefined));
      },
    },
  ];
}

function ofOurs({ worker, redis }: Stage): FaultSpec[] {
  const group = 'KeyBuzz';
  return [
    {
      id: 'stop-worker',
      group,
      kind: 'switch',
      label: 'Stop the worker',
      hint: 'Running steps continue on their hosts. The worker picks them up when it is back.',
      make: async () => {
        await worker.stop();
        return () => worker.start();
      },
    },
    {
      id: 'restart-redis',
      group,
      kind: 'push',
      label: 'Restart Redis',
      hint: 'Runs and approvals are on disk, nothing is lost.',
      make: async () => {
        await redis.restart();
        return undefined;
      },
    },
  ];
}

/** The failures that people can simulate on the demo's page. */
export function createDemoFaults(stage: Stage): Faults {
  return createFaults([...stage.hosts.faults, ...ofHetzner(stage), ...ofSlack(stage), ...ofOurs(stage)]);
}
