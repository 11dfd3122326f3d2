import { setTimeout as delay } from 'node:timers/promises';
import { powerOff, powerOn, reinstall } from '../power.ts';
import { CONNECT, type Connection } from '../witness/clients.ts';
import type { Cluster, Node } from './cluster.ts';
import type { Verdict } from './judge.ts';
import type { FaultName } from './sequence.ts';
import { DEVICE, MOUNT_POINT } from './volumes.ts';

/** Ends a fault, even after a restart or reboot. It starts no service: that is left to KeyBuzz. */
export type Lift = () => Promise<unknown>;

type Fault = (cluster: Cluster, node: Node) => Promise<Lift>;

const NOTHING: Lift = () => Promise.resolve();

/** Between the first host's power failure and that of the others. */
const APART_MS = 8_000;

const listOthers = ({ nodes }: Cluster, node: Node) => nodes.filter((one) => one !== node).map(({ host }) => host);

/** Shell that prints the PIDs of a node's service. */
const listProcesses = ({ isAdopted, service }: Cluster): string =>
  isAdopted ? `docker top ${service} -o pid | tail -n +2` : `cat /sys/fs/cgroup/system.slice/${service}/cgroup.procs`;

/** A process may end meanwhile. */
const signal = (cluster: Cluster, node: Node, name: string) =>
  node.sh(`kill -${name} $(${listProcesses(cluster)}) || true`);

/** Connects to a node as the application until it refuses, and takes every connection that becomes free. */
async function holdConnections({ application }: Cluster, node: Node): Promise<Lift> {
  const address = { host: node.address, port: application.addresses[0]?.port ?? 0 };
  const held: Connection[] = [];
  const lifting = new AbortController();
  const fill = async () => {
    while (!lifting.signal.aborted) {
      const connection = await CONNECT[application.service](address, application).catch(() => undefined);
      if (connection === undefined) return;
      held.push(connection);
    }
  };
  const keepFull = async () => {
    while (!lifting.signal.aborted) await Promise.all([fill(), delay(200)]);
  };
  await fill();
  const holding = keepFull();
  return async () => {
    lifting.abort();
    await holding;
    // Closing ten thousand at once blocks Redis until Sentinel replaces it, which would be a second fault.
    while (held.length > 0) {
      await Promise.allSettled([...held.splice(0, 100).map((connection) => connection.close()), delay(100)]);
    }
  };
}

/** RabbitMQ and MinIO take more connections than a test can open, so their limits are lowered. */
const exhaustConnections: Fault = async (cluster, node) => {
  const { name, isAdopted, service } = cluster;
  if (name === 'minio') {
    const limit = (files: number) =>
      node.sh(
        `${listProcesses(cluster)} | xargs -rn1 runuser -u ${isAdopted ? 'root' : 'minio'} -- prlimit --nofile=${files}: --pid`,
      );
    await limit(8);
    return () => limit(4096);
  }
  if (name === 'rabbitmq') {
    const limit = (most: string) =>
      `${isAdopted ? `docker exec ${service}` : ''} rabbitmqctl eval 'application:set_env(rabbit, connection_max, ${most}).'`;
    await node.sh(limit('0'));
    return () => node.sh(limit('infinity'));
  }
  return holdConnections(cluster, node);
};

export const FAULTS: Record<FaultName, Fault> = {
  async kill({ isAdopted, service }, { sh }) {
    // The stop keeps systemd from restarting it.
    await sh(
      isAdopted ? `docker kill ${service}` : `systemctl kill -s KILL ${service} || true; systemctl stop ${service}`,
    );
    return NOTHING;
  },

  async freeze(cluster, node) {
    await signal(cluster, node, 'STOP');
    return () => signal(cluster, node, 'CONT');
  },

  async 'cut cable'({ real: { fleet } }, { host }) {
    await fleet.linkDown(host);
    return () => fleet.linkUp(host);
  },

  async split(cluster, node) {
    const { fleet } = cluster.real;
    for (const other of listOthers(cluster, node)) await fleet.splitBetween(node.host, other);
    return () => fleet.heal();
  },

  async 'power failure'({ real: { fleet } }, { host }) {
    await powerOff(fleet, [host]);
    return () => powerOn(fleet, [host]);
  },

  async 'power failure of all'(cluster, node) {
    const { fleet } = cluster.real;
    await powerOff(fleet, [node.host]);
    await delay(APART_MS);
    await powerOff(fleet, listOthers(cluster, node));
    return () => powerOn(fleet, Object.keys(cluster.servers));
  },

  async 'missing volume'({ real: { fleet } }, { host, sh }) {
    await sh(`mv ${DEVICE} ${DEVICE}.detached`);
    await powerOff(fleet, [host]);
    await powerOn(fleet, [host]);
    return () => sh(`mv ${DEVICE}.detached ${DEVICE}`);
  },

  async 'empty disk'({ real, service, adoptedData }, node) {
    if (adoptedData === undefined) {
      await reinstall(real, node.host);
      await node.prepare();
    } else {
      await node.sh(`docker kill ${service}; cd ${MOUNT_POINT}; find ${adoptedData.join(' ')} -mindepth 1 -delete`);
    }
    return NOTHING;
  },

  async 'full disk'(_, { sh }) {
    await sh(`cd ${MOUNT_POINT}; ! fallocate --length 1T fill-1; cat /dev/zero >fill-2 || true`);
    return () => sh(`rm -f ${MOUNT_POINT}/fill-?`);
  },

  async 'read-only disk'({ real: { fleet } }, { host, sh, volume }) {
    // As after an I/O error, which only a check of the unmounted file system ends.
    await sh(`mount -o remount,abort ${MOUNT_POINT} || true; ! touch ${MOUNT_POINT}/test`);
    return async () => {
      await powerOff(fleet, [host]);
      await volume.check();
      await powerOn(fleet, [host]);
    };
  },

  'no free connection': exhaustConnections,

  async shutdown({ real: { fleet } }, { host }) {
    await fleet.stop(host);
    return () => powerOn(fleet, [host]);
  },
};

/** What the headline has to say while a fault lasts, beyond not being empty. */
const CAUSES: Partial<Record<FaultName, RegExp>> = {
  'cut cable': /is unreachable/,
  split: /can't reach/,
  'missing volume': /is not mounted/,
  'full disk': /100% full|disk space/,
  'read-only disk': /is read-only/,
  // MinIO gives no error, it only stops accepting.
  'no free connection': /no free connection|minio/,
};

/** "Healthy" promises that the cluster survives the loss of any one node, so these test the verdict before them. */
const NODE_LOSSES: readonly FaultName[] = ['kill', 'power failure', 'missing volume', 'empty disk', 'shutdown'];

/** Whether this may be the verdict on a healthy cluster whose node has suffered this fault. */
export function isExpectedFor(fault: FaultName, { host }: Node, { state, cause, command }: Verdict): boolean {
  if (command?.startsWith('services') === true && command !== `services ${host}`) return false;
  return (CAUSES[fault] ?? /./).test(cause) && (state === 'degraded' || !NODE_LOSSES.includes(fault));
}
