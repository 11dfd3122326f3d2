import { runProgram } from '../process/program.ts';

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
