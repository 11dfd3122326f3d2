import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { initPid } from './host/host.ts';
import { hostDir } from './host/keys.ts';
import { knownHosts } from './host/lifecycle.ts';
import { run } from './host/process.ts';
import type { FleetSettings } from './host/settings.ts';

/** Copies from the root directory $1 to $2. What a host doesn't have is left out. */
const COPY = `cd "$1"
journalctl --directory var/log/journal --output short-iso-precise --no-pager >"$2/journal.txt"
{
  find var/log -type f ! -path 'var/log/journal/*' ! -name lastlog -size +0 -print0
  find opt var/lib/docker/containers var/lib/mysql -type f '(' -name '*.log' -o -name '*.err' ')' -print0
  find var/lib/keybuzz/runs -type f -name out -print0
} | xargs --null --no-run-if-empty cp --parents --target-directory "$2"`;

/**
 * Copies each host's journal, its services' log files and the output of its steps to a directory that outlasts the
 * fleet. Also works for hosts that are off or frozen. Returns a sentence that says where they are.
 */
export async function keepLogs(settings: FleetSettings): Promise<string> {
  const hosts = knownHosts(settings);
  if (hosts.length === 0) return `${settings.name} has no hosts, so there are no logs to keep.`;
  const directory = mkdtempSync(join(tmpdir(), `${settings.name}-logs-`));
  for (const { name } of hosts) {
    const pid = initPid(settings, name);
    const root = pid === undefined ? join(hostDir(settings, name), 'upper') : `/proc/${pid}/root`;
    mkdirSync(join(directory, name));
    await run(['bash', '-c', COPY, 'bash', root, join(directory, name)]);
  }
  return `The hosts' journals and log files are in ${directory}`;
}
