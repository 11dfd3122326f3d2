import type { RunState } from '../../../src/jobs/index.ts';
import { measured } from '../../../src/jobs/run/results.ts';
import { listSources } from '../../../src/modules/backup/sources.ts';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { inventory } from '../../commands/fakes.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command, runStatus } from '../operator.ts';

export const STORE = 'backup-01';
export const VOLUME = '/opt/keybuzz/backup';

/** A platform.yaml for a fleet that only has the hosts of these sources. */
export function onlySources(...names: string[]): string {
  const exclude = listSources(MODULES, inventory)
    .map(({ name }) => name)
    .filter((name) => !names.includes(name));
  return `backup:\n  exclude: ${JSON.stringify(exclude)}\n`;
}

export const CREDENTIALS = {
  'backup.env':
    'BACKUP_PASSWORD=canaryBackupPassword0123456789abcdef\nTRANSFER_PASSWORD=canaryTransferPassword0123456789abcdef\n',
};

/** Runs bash with `set -e` on a host, and returns its output. Throws when it fails. */
export async function sh({ fleet }: Pick<LiveDeployment, 'fleet'>, host: string, script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await fleet.exec(host, `set -e\n${script}`);
  if (exitCode !== 0) throw new Error(`A script on ${host} ended with ${exitCode}:\n${script}\n${stdout}${stderr}`);
  return stdout.trim();
}

/** A script that flips a bit in the byte at this offset of a file; the second time, back. */
export const flipBit = (file: string, offset: number): string => `python3 - ${file} <<'END'
import sys
with open(sys.argv[1], "r+b") as file:
    file.seek(${offset})
    byte = file.read(1)[0]
    file.seek(${offset})
    file.write(bytes([byte ^ 1]))
END`;

/** How a run ended, then a line for each result of its scripts: `fail postgresql: …`. */
export function describeRun(run: RunState): string {
  return [describeOutcome(run), ...measured(run.steps).map(({ answer, text }) => `${answer} ${text}`)].join('\n');
}

/** Runs a command with all its approvals. */
export const attempt = async (real: LiveDeployment, text: string): Promise<string> =>
  describeRun(await command(real, text));

/** Matches a run that has ended well, with only passed results; but a source that is down or new gets no last backup. */
export const SUCCEEDED = /^ok:.*(?:\n(?:pass|warn The data from before this restore) .*)*$/;

/** Runs a command, and throws unless it succeeds. */
export async function succeed(real: LiveDeployment, text: string): Promise<RunState> {
  const run = await command(real, text);
  if (!SUCCEEDED.test(describeRun(run))) throw new Error(`${text}: ${describeRun(run)}`);
  return run;
}

/** Waits until a check of `status backup` has this answer. */
export async function awaitAnswer(
  real: LiveDeployment,
  id: string,
  answer: string,
  timeoutMs = 180_000,
): Promise<CheckResult> {
  let last: CheckResult | undefined;
  const look = async () => {
    last = (await runStatus(real, 'backup')).find(({ check }) => check === id);
    return last?.answer === answer ? last : undefined;
  };
  return until(`${id}: ${answer}`, timeoutMs, look, 2_000).catch((error: unknown) => {
    throw new Error(`${String(error)} It is ${last?.answer}: ${last?.text}`);
  });
}

/** What `status backup` shows for a source. */
export async function readSource(real: LiveDeployment, name: string) {
  const [first] = await runStatus(real, 'backup');
  const source = first?.backups?.sources.find((one) => one.name === name);
  if (source === undefined) throw new Error(`The status has no ${name}: ${first?.text}`);
  return source;
}

export const formatAt = (seconds: number): string =>
  `--at ${new Date(seconds * 1000).toISOString().replace('.000', '')}`;

/** Waits for the clock's next second, and returns it as a flag: after all that has happened, and before all that follows. */
export async function markTime(): Promise<string> {
  const seconds = Math.ceil(Date.now() / 1000);
  await until('the next second', 5_000, () => Date.now() > seconds * 1000 || undefined);
  return formatAt(seconds);
}

/** The directories in which a restore has kept the old data. */
export function listKept({ steps }: RunState): { host: string; path: string }[] {
  return steps
    .flatMap(({ hosts }) => hosts)
    .flatMap(({ host, facts: { 'kept-data': path } }) => (path === undefined ? [] : [{ host, path }]));
}
