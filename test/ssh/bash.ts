import { spawnSync } from 'node:child_process';
import { unframe } from './protocol/unframe.ts';

/** Runs bash with this stdin; `env` is added to our own environment. */
export function bash(
  args: string[],
  stdin: string,
  env: Record<string, string> = {},
): { code: number | null; stdout: string; stderr: string } {
  const ran = spawnSync('bash', args, {
    input: stdin,
    env: { ...process.env, ...env },
    maxBuffer: 1 << 28,
  });
  return { code: ran.status, stdout: unframe(ran.stdout), stderr: ran.stderr.toString() };
}
