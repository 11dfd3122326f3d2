import { Queue } from 'bullmq';
import type { LiveDeployment } from '../deployment.ts';
import { on } from '../volumes/volume.ts';
import { describeApplication } from '../witness/application.ts';
import type { Application } from '../witness/record.ts';
import type { Target } from './targets.ts';
import { openVolume, type Volume } from './volumes.ts';

/** The monitor's rounds take most of the CPU time of the fault suite, so a shorter interval would slow other files. */
const MONITOR_MS = 8_000;

/** Ten objects a second from all four clients: every heal visits them all, and more pile up meanwhile. */
const MINIO_PACE = { writeEveryMs: 400 };

/** One of a cluster's servers. */
export interface Node {
  host: string;
  address: string;
  volume: Volume;
  /** Runs bash with `set -e`, also without a network. */
  sh: (script: string) => Promise<string>;
  /** Gives a new host its volume. */
  prepare(): Promise<void>;
}

/** A target that is running and monitored. */
export interface Cluster extends Target {
  real: LiveDeployment;
  nodes: Node[];
  isAdopted: boolean;
  application: Application;
  /** The monitor's jobs. */
  monitor: Pick<Queue, 'pause' | 'resume'>;
  close(): Promise<void>;
}

export async function openCluster(target: Target): Promise<Cluster> {
  const { real, build } = await target.open();
  const nodes: Node[] = [];
  const monitor = new Queue('monitor', {
    connection: { host: '127.0.0.1', port: real.redis.port },
    prefix: '{keybuzz}',
  });
  const close = async () => {
    await monitor.close();
    await real.close();
    for (const { volume } of nodes) await volume.close();
  };
  try {
    for (const [host, address] of Object.entries(target.servers)) {
      const volume = await openVolume(real.fleet, host);
      const sh = (script: string) => on(real.fleet, host, script);
      const prepare = async () => {
        await sh(target.preparation ?? '');
        await volume.install();
      };
      nodes.push({ host, address, volume, sh, prepare });
      await prepare();
    }
    await build();
    await real.worker.end('SIGTERM');
    await real.start('worker', { KEYBUZZ_MONITOR: target.name, KEYBUZZ_MONITOR_MS: `${MONITOR_MS}` });
    const application = {
      ...(await describeApplication(real, target.name)),
      ...(target.name === 'minio' && MINIO_PACE),
    };
    return { ...target, real, nodes, isAdopted: target.adoptedData !== undefined, application, monitor, close };
  } catch (error) {
    await close();
    throw error;
  }
}
