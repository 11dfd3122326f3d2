import * as z from 'zod';
import { CloudWork, placeWork } from './cloud.ts';

const Hosts = z.object({ hosts: z.array(z.string()) });
const Work = z.object({ work: z.array(CloudWork) });

/** Version 1.0.0 did not store `places` and `targets`. This adds them to a step of an old run, so that the run can be shown. */
export function addPlaces(step: { kind: string }): object {
  if ('places' in step) return step;
  if (step.kind === 'hetzner') return { ...step, ...placeWork(Work.parse(step).work) };
  if (step.kind === 'enroll') return { ...step, places: Hosts.parse(step).hosts, targets: Hosts.parse(step).hosts };
  if (step.kind === 'git') return { ...step, places: ['git'], targets: [] };
  return ['adopt', 'force-unlock'].includes(step.kind) ? { ...step, places: ['keybuzz'], targets: [] } : step;
}
