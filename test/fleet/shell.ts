import { readFileSync } from 'node:fs';
import type { Fleet } from './host/fleet.ts';

/** A word for the shell. */
export const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

/** Runs a shell command as root on a host; resolves to its output, and rejects if it fails. */
export async function shell(fleet: Fleet, host: string, command: string): Promise<string> {
  const { stdout, stderr, exitCode } = await fleet.exec(host, command);
  if (exitCode !== 0) throw new Error(`Exit ${exitCode} on ${host}: ${stdout.slice(-2000)}${stderr.slice(-2000)}`);
  return stdout.trim();
}

/** Like {@link shell}, for a script that is a file on this machine. */
export function shellFile(fleet: Fleet, host: string, file: string, args: readonly string[]): Promise<string> {
  return shell(fleet, host, `set -- ${args.map(quoted).join(' ')}\n${readFileSync(file, 'utf8')}`);
}
