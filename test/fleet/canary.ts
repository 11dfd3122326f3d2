import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Fleet } from './host/fleet.ts';

/** Matches every canary and derived secret, but not the search command itself. */
const PATTERN = '[c]anary[A-Z][a-z]+Password|scoped[0-9a-f]{32}';
const CANARY = new RegExp(PATTERN);

/**
 * Prints mode and path of each file with a canary that was written since the host's first boot. Reads in chunks,
 * because Galera has a file of a gigabyte.
 */
const SEARCH = `
import os, re, stat
born = os.stat("/etc/machine-id").st_ctime
def holds(path):
    with open(path, "rb") as file:
        last = b""
        while chunk := file.read(1 << 20):
            if re.search(b"${PATTERN}", last[-64:] + chunk): return True
            last = chunk
    return False
for directory, directories, names in os.walk("/"):
    if directory == "/": directories[:] = [name for name in directories if name not in ("proc", "sys", "dev", "srv")]
    for path in (os.path.join(directory, name) for name in names):
        try:
            facts = os.lstat(path)
            if stat.S_ISREG(facts.st_mode) and facts.st_ctime >= born and holds(path):
                print(f"{stat.S_IMODE(facts.st_mode):o} {path}")
        except OSError: pass # it is gone
`;

const STOP_FILE = '/run/keybuzz-canary-stop';

/** Searches all argvs and transient units of a host repeatedly, until it is stopped. */
interface ArgvWatch {
  /** Resolves to the places with a canary; should be empty. */
  stop(): Promise<string[]>;
}

/** Starts the search; returns before the first pass. */
function watchArgv(fleet: Fleet, host: string): ArgvWatch {
  // One long-running process: starting a shell and programs several times a second on each host would keep a core busy.
  // Permanent units are found by filesWithCanary.
  const look = `rm -f ${STOP_FILE}; exec python3 -c '
import glob, os, re, time
looks = 0
while not os.path.exists("${STOP_FILE}"):
    for path in glob.glob("/proc/[0-9]*/cmdline") + glob.glob("/run/systemd/transient/**", recursive=True):
        try:
            with open(path, "rb") as file: text = file.read()
        except OSError: continue # it has ended, or is a directory
        if re.search(b"${PATTERN}", text): print(f"{path} {text}")
    looks += 1
    time.sleep(0.2)
print(f"looks: {looks}")'`;
  const watching = fleet.exec(host, look);
  return {
    async stop() {
      await fleet.exec(host, `touch ${STOP_FILE}`);
      const { stdout } = await watching;
      const lines = stdout.split('\n').filter((line) => line !== '');
      const looks = Number(/looks: (\d+)/.exec(lines.at(-1) ?? '')?.[1] ?? 0);
      if (looks < 2) throw new Error(`${host} was looked at ${looks} times only`);
      return lines.slice(0, -1);
    },
  };
}

/** Searches hosts while `work` runs; resolves to the places with a canary. */
export async function watchedWhile(
  fleet: Fleet,
  hosts: readonly string[],
  work: () => Promise<unknown>,
): Promise<string[]> {
  const watches = hosts.map((host) => watchArgv(fleet, host));
  const ended = await work().then(
    () => undefined,
    (error: unknown) => ({ error }),
  );
  const seen = await Promise.all(watches.map((watch) => watch.stop()));
  if (ended !== undefined) throw ended.error;
  return seen.flat();
}

/** Files of a host that contain a canary, as `<mode> <path>`, without kernel file systems. */
export async function filesWithCanary(fleet: Fleet, host: string): Promise<string[]> {
  const { stdout, stderr, exitCode } = await fleet.exec(host, `python3 -c '${SEARCH}'`);
  if (exitCode !== 0) throw new Error(`${host} could not be searched: ${stderr}`);
  return stdout.split('\n').filter((line) => line !== '');
}

/** Files below a local directory that contain a canary; `except` are paths where one belongs. */
export function localFilesWithCanary(directory: string, except: readonly string[]): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => join(directory, name))
    .filter((path) => !except.some((allowed) => path.startsWith(allowed)))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true)
    .filter((path) => CANARY.test(readFileSync(path, 'latin1')));
}

/** All data of a Redis as one text. */
export function dumpRedis(port: number): string {
  const dump =
    "for _, k in ipairs(redis.call('KEYS', '*')) do redis.call('DUMP', k) end return #redis.call('KEYS', '*')";
  const ask = (...args: string[]) => execFileSync('redis-cli', ['-p', `${port}`, ...args], { encoding: 'latin1' });
  if (Number(ask('EVAL', dump, '0')) === 0) throw new Error('the bot wrote nothing into its Redis');
  const directory = ask('CONFIG', 'GET', 'dir').split('\n')[1] ?? '';
  ask('SAVE');
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => join(directory, name))
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path, 'latin1'))
    .join('\n');
}

/** Whether a text contains a canary, plain or in base64. */
export function hasCanary(text: string, values: readonly string[]): boolean {
  return CANARY.test(text) || values.some((value) => text.includes(Buffer.from(value).toString('base64')));
}
