import { HostError, RefusedError } from '../../core/errors.ts';
import { tryLogin, type Inputs } from '../../ssh/index.ts';
import { getSshTarget, type WorkerContext } from './worker-context.ts';

const SCRIPT = 'base/try-sshd.sh';

/** With our new drop-in, and with the files as they are. */
const SETTINGS = ['new', 'current'];

/** A script that has run on a host. It asks for trial logins with the fact `sshd.try`. */
interface Asking {
  host: string;
  inputs: Inputs;
  facts: Readonly<Record<string, string>>;
}

/** Why sshd would refuse us once it has loaded its files; undefined: it would not. Throws HostError if that is unknown. */
async function findLockout(context: WorkerContext, { host, inputs, facts }: Asking, signal: AbortSignal) {
  if (facts['sshd.lockout'] !== undefined) return facts['sshd.lockout'];
  const asked = facts['sshd.try']?.split(' ') ?? [];
  for (const settings of SETTINGS.filter((one) => asked.includes(one))) {
    const request = { script: context.assemble(SCRIPT), inputs: { ...inputs, TRIAL: settings }, signal };
    const { result, refusal } = await tryLogin(context.pool, getSshTarget(context, host), request);
    if (refusal === undefined) continue;
    if (result.outcome !== 'ok') {
      const code = 'KEYBUZZ_SSHD_UNTRIED';
      throw new HostError(`Can't try the settings of sshd: ${result.reason}`, { code, fix: result.fix });
    }
    const log = result.lines.find((line) => line.kind === 'fact')?.value;
    return log === undefined ? refusal : `${refusal} ("${log}")`;
  }
  return undefined;
}

/** Makes the trial logins that a script asked for. Throws RefusedError for a lock-out, and HostError if it can't tell. */
export async function refuseLockout(context: WorkerContext, asking: Asking, signal: AbortSignal): Promise<void> {
  const lockout = await findLockout(context, asking, signal);
  if (lockout === undefined) return;
  const file = asking.facts['sshd.changed'];
  const hint = file === undefined ? '' : ` ${file} has changed since sshd last loaded its settings.`;
  throw new RefusedError(`The settings of sshd on ${asking.host} would lock out KeyBuzz: ${lockout}.`, {
    code: 'KEYBUZZ_SSHD_LOCKOUT',
    fix: `Correct the files in /etc/ssh, then try again.${hint}`,
  });
}

/** The same for a status script: the outcome as more facts. */
export async function lockoutFacts(
  context: WorkerContext,
  asking: Asking,
  signal: AbortSignal,
): Promise<Record<string, string>> {
  try {
    const lockout = await findLockout(context, asking, signal);
    return lockout === undefined ? {} : { 'sshd.lockout': lockout };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { 'sshd.untried': error.message };
  }
}
