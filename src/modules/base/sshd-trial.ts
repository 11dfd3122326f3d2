import { HostError, RefusedError } from '../../core/errors.ts';
import type { Inspector, Module, ScriptReport } from '../contract/module.ts';

// A script asks for trial logins with the fact `sshd.try`. Its value names the settings to try.

/** `new` is the configuration with our new drop-in file, and `current` is the configuration as it is on disk. */
const SETTINGS = ['new', 'current'];

/**
 * Returns why sshd would refuse KeyBuzz once it has loaded its files, or undefined if it would not. Throws HostError if
 * that is unknown.
 */
async function findLockout({ host, inputs, facts }: ScriptReport, inspector: Inspector): Promise<string | undefined> {
  if (facts['sshd.lockout'] !== undefined) return facts['sshd.lockout'];
  const wanted = facts['sshd.try']?.split(' ') ?? [];
  for (const settings of SETTINGS.filter((one) => wanted.includes(one))) {
    const refusal = await inspector.tryLogin(host, 'base/try-sshd.sh', { ...inputs, TRIAL: settings });
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/** The guard of the module `base`. Throws RefusedError if sshd would lock out KeyBuzz, and HostError if that is unknown. */
export async function refuseLockout(_base: Module, report: ScriptReport, inspector: Inspector): Promise<void> {
  const lockout = await findLockout(report, inspector);
  if (lockout === undefined) return;
  const file = report.facts['sshd.changed'];
  const hint = file === undefined ? '' : ` ${file} has changed since sshd last loaded its settings.`;
  throw new RefusedError(`The settings of sshd on ${report.host} would lock out KeyBuzz: ${lockout}.`, {
    code: 'KEYBUZZ_SSHD_LOCKOUT',
    fix: `Correct the files in /etc/ssh, then try again.${hint}`,
  });
}

/** Makes the trial logins that a status script asks for. Returns the fact `sshd.lockout` or `sshd.untried`, or no fact. */
export async function findLockoutFacts(report: ScriptReport, inspector: Inspector): Promise<Record<string, string>> {
  try {
    const lockout = await findLockout(report, inspector);
    return lockout === undefined ? {} : { 'sshd.lockout': lockout };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { 'sshd.untried': error.message };
  }
}
