import { join } from 'node:path';
import { DEBIAN } from '../host/settings.ts';
import type { Fleet } from '../host/fleet.ts';
import { shell, shellFile } from '../shell.ts';

/** How the offered packages differ from the installed ones. */
export interface OfferOptions {
  /** Appended to the installed version; `+t1` by default. */
  suffix?: string;
  /** Whether they come from the security archive, which is the default. */
  isSecurity?: boolean;
  /** Shell code to run in each unpacked package before it is built again. The directory has the package's name. */
  edit?: string;
}

/**
 * Publishes newer versions of those of the packages that a host has installed, and of the others from the same source
 * package. Its apt sees them after the next `apt-get update`. Earlier offers stay.
 */
export async function offerUpdates(
  fleet: Fleet,
  hosts: readonly string[],
  packages: readonly string[],
  { suffix = '+t1', isSecurity = true, edit = '' }: OfferOptions = {},
): Promise<void> {
  const args = [`${DEBIAN.codename}-${isSecurity ? 'security' : 'updates'}`, suffix, edit, ...packages];
  await Promise.all(hosts.map((host) => shellFile(fleet, host, join(import.meta.dirname, 'offer.sh'), args)));
}

/** Code that is compiled at run time lives in shared memory, which also counts as deleted. */
const OLD_CODE = String.raw`for maps in $(grep -lsP '^\S+ ..xp (\S+ +){3}/(?!memfd:|dev/).* \(deleted\)$' /proc/[0-9]*/maps); do
  cat "$(dirname "$maps")/comm"
done | sort -u`;

/** Names of a host's processes whose executable or one of whose libraries has been replaced. */
export async function listOldCode(fleet: Fleet, host: string): Promise<string[]> {
  return (await shell(fleet, host, OLD_CODE)).split('\n').filter((name) => name !== '');
}
