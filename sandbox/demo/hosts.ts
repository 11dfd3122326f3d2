import { loadInventory } from '../../src/inventory/index.ts';
import { openCredentials } from '../../src/jobs/steps/credentials.ts';
import { MODULES } from '../../src/modules/index.ts';
import { addShop, getApps } from '../fleet/apps/cluster.ts';
import { ageBackups } from '../fleet/backup.ts';
import { startFleet, type Fleet } from '../fleet/index.ts';
import { dropWal } from '../fleet/postgresql.ts';
import { tearRedisFile } from '../fleet/redis-damage.ts';
import { killRedisPrimary } from '../fleet/redis-failover.ts';
import type { SimulatedHost } from '../fleet/world.ts';
import type { Power } from '../hetzner/index.ts';
import { SandboxError } from '../slack/index.ts';
import type { FaultSpec } from '../web/faults.ts';
import { preinstall, runningFaults, startRunningFleet } from './running-fleet.ts';
import type { Site } from './site.ts';

/** The demo's hosts, and what the bot, worker and page need to reach them. */
export interface DemoHosts {
  /** Text of a known_hosts file. */
  knownHosts: string;
  /** Port of their SSH servers. */
  port: number;
  /** Failures that can be simulated on them. */
  faults: FaultSpec[];
  /** Called when the power state of a host's server changes at Hetzner. */
  onPower: (host: string, what: Power) => void;
  close: () => Promise<void>;
}

/** The modules that run when the demo starts, besides base and the apps. */
export const PREINSTALLED = ['postgresql', 'rabbitmq', 'k3s', 'backup'];

/** So that there is a past to restore. */
const BACKUP_AGE_SECONDS = 1800;

/** The host to break: a replica, so that a deploy has finished another host first. */
const VICTIM = 'redis-02';

/** The RabbitMQ node to kill, so that the monitor raises an alert. */
const BROKER = 'queue-02';

const group = 'Hosts';

function getHost(fleet: Fleet, name: string): SimulatedHost {
  const host = fleet.world.get(name);
  if (host === undefined) throw new SandboxError('no_host', `${name} is not in the inventory.`);
  return host;
}

function serviceFaults(fleet: Fleet): FaultSpec[] {
  return [
    {
      id: 'kill-broker',
      group,
      kind: 'push',
      label: `Kill RabbitMQ on ${BROKER}`,
      hint: 'An alert opens in #ops. Its “Plan a fix” starts RabbitMQ again.',
      make: () => {
        getHost(fleet, BROKER).isKilled = true;
        return undefined;
      },
    },
    {
      id: 'kill-primary',
      group,
      kind: 'push',
      label: 'Kill the Redis primary',
      hint: 'A replica takes over and an alert opens in #ops. Its “Plan a fix” starts the old primary again.',
      make: () => {
        const killed = killRedisPrimary(fleet.world);
        if (killed === undefined) throw new SandboxError('no_primary', 'Redis is not running. Deploy it first.');
        return undefined;
      },
    },
    {
      id: 'tear-file',
      group,
      kind: 'push',
      label: 'Damage the data of a Redis replica',
      hint: 'An alert in #ops names the torn file. Its “Plan repair” copies the data from the primary.',
      make: () => {
        const torn = tearRedisFile(fleet.world);
        if (torn === undefined) throw new SandboxError('no_replica', 'Redis has no replica. Deploy it first.');
        return undefined;
      },
    },
    {
      id: 'drop-wal',
      group,
      kind: 'push',
      label: 'Leave a PostgreSQL replica behind',
      hint: 'An alert in #ops says that the WAL it needs is gone. Its “Plan repair” rebuilds the replica.',
      make: () => {
        const behind = dropWal(fleet.world);
        if (behind === undefined) throw new SandboxError('no_replica', 'PostgreSQL has no replica. Deploy it first.');
        return undefined;
      },
    },
  ];
}

function hostFaults(fleet: Fleet): FaultSpec[] {
  const victim = () => getHost(fleet, VICTIM);
  return [
    {
      id: 'cut-host',
      group,
      kind: 'switch',
      label: `Disconnect ${VICTIM}`,
      hint: 'A run that needs the host is paused. Connect it again, then resume the run.',
      make: () => fleet.lines.get(VICTIM)?.silence(),
    },
    {
      id: 'fill-disk',
      group,
      kind: 'switch',
      label: `Fill the disk of ${VICTIM}`,
      hint: '`deploy redis` is refused before it changes anything.',
      make: () => {
        victim().isDiskFull = true;
        return () => void (victim().isDiskFull = false);
      },
    },
    {
      id: 'lock-out',
      group,
      kind: 'switch',
      label: `Break SSH access to ${VICTIM}`,
      hint: '`deploy base` is paused, and the host restores its old SSH settings. Turn this off, then resume the run.',
      make: () => {
        victim().deployed.clear();
        victim().isLockedOut = true;
        return () => void (victim().isLockedOut = false);
      },
    },
    {
      id: 'bare',
      group,
      kind: 'push',
      label: `Reinstall ${VICTIM}`,
      hint: 'The host is empty again. `deploy redis` is refused until base is deployed there; `deploy all` does both.',
      make: () => {
        victim().deployed.clear();
        delete victim().redisFiles;
        return undefined;
      },
    },
    {
      id: 'hold',
      group,
      kind: 'switch',
      label: `Stall deploys on ${VICTIM}`,
      hint: 'A deploy waits on this host until you turn this off. Try to cancel it, or to stop the worker meanwhile.',
      make: () => {
        const held = new AbortController();
        victim().held = held.signal;
        return () => held.abort();
      },
    },
  ];
}

function appFault({ world }: Fleet): FaultSpec {
  const name = 'shop/mailer';
  return {
    id: 'crash-pod',
    group: 'Apps',
    kind: 'push',
    label: `Crash a pod of ${name}`,
    hint: 'Once the apps are adopted, an alert in #ops shows the end of its log. `restart mailer` replaces the pod.',
    make: () => {
      const app = getApps(world).get(name);
      if (app !== undefined) app.isCrashing = true;
      return undefined;
    },
  };
}

/** Starts simulations of all 52 hosts of the platform. The site's key can log in to them. */
export async function openHosts(site: Site, isRunning: boolean): Promise<DemoHosts> {
  const fleet = await startFleet({ hosts: site.hosts, authorizedKey: site.publicKey });
  for (const host of fleet.world.values()) host.updates = 'offered';
  if (isRunning) startRunningFleet(fleet.world, site);
  else {
    for (const module of MODULES.filter(({ name }) => PREINSTALLED.includes(name))) {
      await openCredentials(site.credentialsDirectory).save(module.name, module.credentials, 'generated');
      preinstall(fleet.world, module, loadInventory(site.inventoryFile));
    }
    addShop(fleet.world);
    ageBackups(fleet.world, BACKUP_AGE_SECONDS);
  }
  return {
    knownHosts: fleet.knownHosts,
    port: fleet.port,
    faults: [
      ...(isRunning ? runningFaults(fleet.world) : [...serviceFaults(fleet), ...hostFaults(fleet)]),
      appFault(fleet),
    ],
    onPower: fleet.power.touch,
    close: fleet.close,
  };
}
