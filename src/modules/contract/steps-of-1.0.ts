import * as z from 'zod';
import { CloudWork, placeWork } from './cloud.ts';

const Hosts = z.object({ hosts: z.array(z.string()) });
const Work = z.object({ work: z.array(CloudWork) });

/** Gives a step that version 1.0.0 has stored the fields that are needed to show its run. Any other value stays as it is. */
export function upgradeStep(step: unknown): unknown {
  if (typeof step !== 'object' || step === null || !('kind' in step) || 'places' in step) return step;
  const hosts = step.kind === 'enroll' ? Hosts.safeParse(step).data?.hosts : undefined;
  const work = step.kind === 'hetzner' ? Work.safeParse(step).data?.work : undefined;
  if (hosts !== undefined) return { ...step, places: hosts, targets: hosts };
  if (work !== undefined) return { ...step, ...placeWork(work) };
  if (step.kind === 'git') return { ...step, places: ['git'], targets: [] };
  if (step.kind === 'adopt' || step.kind === 'force-unlock') return { ...step, places: ['keybuzz'], targets: [] };
  return 'without' in step ? { ...step, kind: 'can-spare' } : step;
}
