import { tryStat } from '../config/environment.ts';
import { ExternalError } from '../core/errors.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';

export const UNITS = { redis: 'keybuzz-redis', worker: 'keybuzz-worker', bot: 'keybuzz-bot' };

/** Runs systemctl, and returns its output. Throws ExternalError. */
export const systemctl = (...args: string[]): Promise<string> => runProgram('systemctl', args);

interface UnitState {
  isActive: boolean;
  /** It starts at boot. */
  isEnabled: boolean;
  /** When it was last started, in ms since 1970. */
  startedMs: number;
}

/** What systemd reports about a unit. Throws ExternalError. */
export async function readUnit(unit: string): Promise<UnitState> {
  const shown = await systemctl('show', '--timestamp=us+utc', unit);
  const read = (property: string) => new RegExp(`^${property}=(.*)`, 'm').exec(shown)?.[1] ?? '';
  // "Fri 2027-01-01 05:25:43.123456 UTC"
  const [, day, time] = read('ExecMainStartTimestamp').split(' ');
  return {
    isActive: read('ActiveState') === 'active',
    isEnabled: read('UnitFileState') === 'enabled',
    startedMs: Date.parse(`${day}T${time}Z`),
  };
}

/** The error for a unit that did not start, with the command that shows why. */
export function failedToStart(unit: string): ExternalError {
  const fix = `See why with \`journalctl -eu ${unit}\`, then run \`sudo keybuzz setup\` again.`;
  return new ExternalError(`${unit} failed to start.`, { code: 'KEYBUZZ_UNIT_FAILED', fix });
}

/** Starts a unit, or restarts it if one of its input files has changed since it was started. Throws ExternalError. */
export async function repairUnit(setup: Pick<Setup, 'change'>, unit: string, inputs: readonly string[]): Promise<void> {
  const { isActive, isEnabled, startedMs } = await readUnit(unit);
  if (!isEnabled) await setup.change(`Enable ${unit}`, () => systemctl('enable', unit));
  // Not mtime, which dpkg and tar set to the past.
  if (isActive && inputs.every((file) => (tryStat(file)?.ctimeMs ?? 0) <= startedMs)) return;
  await setup.change(`${isActive ? 'Restart' : 'Start'} ${unit}`, async () => {
    // One of the inputs may be a part of the unit itself.
    await systemctl('daemon-reload');
    await systemctl('restart', unit).catch(() => Promise.reject(failedToStart(unit)));
  });
}
