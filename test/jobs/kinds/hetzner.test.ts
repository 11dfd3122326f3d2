import { describe, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import type { HetznerStep } from '../../../src/jobs/kinds/hetzner.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { previewOne } from './one-step.ts';

const inventory = loadInventory('inventory/servers.tsv');

/** A module's steps at Hetzner. */
const listSteps = (name: string): HetznerStep[] => {
  const module = MODULES.find((one) => one.name === name);
  const steps = module?.operations.deploy?.(inventory) ?? [];
  return steps.flatMap((step) => (step.kind === 'hetzner' ? [step] : []));
};

/** The preview of a worker without a project. */
const preview = (step: HetznerStep | undefined, host: string) => {
  if (step === undefined) throw new Error('there is no such step');
  return previewOne({ hetzner: undefined } as WorkerContext, step, host);
};

describe('work at Hetzner for a worker without a project', () => {
  it('is empty for the DNS records of MinIO, which are then managed elsewhere', async () => {
    const [names] = listSteps('minio');
    expect(await preview(names, 'keybuzz.io')).toMatchObject({ changes: [], problems: [], isUnreachable: false });
  });

  it('fails for a load balancer, and says what is missing', async () => {
    const [balancers] = listSteps('lb');
    const { problems } = await preview(balancers, 'lb-haproxy');
    expect(problems[0]?.reason).toContain('HCLOUD_TOKEN is not set');
  });
});
