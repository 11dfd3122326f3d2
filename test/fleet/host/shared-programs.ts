import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { install, type CondaPackages } from '../../helpers/conda.ts';
import { ensureImage } from './image.ts';
import { withLock } from './lock.ts';
import { must } from './process.ts';
import { fleetSettings } from './settings.ts';

/** Copies conda-forge's programs to where hosts see them, such as /srv/repo/kubernetes. */
export async function sharePrograms(packages: CondaPackages): Promise<void> {
  const { repo } = await ensureImage(fleetSettings(), () => undefined);
  const target = join(repo, packages.name);
  await withLock(`${target}.lock`, async () => {
    if (existsSync(target)) return;
    await must(['cp', '-aT', join(await install(packages), 'bin'), `${target}.partial`]);
    await rename(`${target}.partial`, target);
  });
}
