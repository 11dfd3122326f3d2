// The package's preinst runs this program before an upgrade. It exits with 1 unless it is sure that no run is open.
// It is the new version's code, so the check doesn't depend on what the installed version can do.

import { loadVariables } from '../src/config/index.ts';
import { readSettings, SETTINGS_DIRECTORY } from '../src/config/installation.ts';
import { SharedVariables } from '../src/config/variables.ts';
import { DefectError, explainError } from '../src/core/errors.ts';
import type { RunState } from '../src/jobs/run/state.ts';
import { openQuietStore } from '../src/jobs/store/append.ts';
import { openRedis } from '../src/jobs/store/redis.ts';
import { openLog, type LogStore } from '../src/jobs/store/run-log.ts';
import { escapeLines } from '../src/terminal/text.ts';

const FORCE = 'To upgrade anyway, run: sudo KEYBUZZ_FORCE_UPGRADE=1 apt install <package>';

function advise({ runId, status }: RunState): string {
  const run = (verb: string) => `\`sudo keybuzz ${verb} ${runId}\``;
  if (status === 'paused') return `is paused. Run ${run('resume')} or ${run('abandon')}.`;
  if (status === 'waiting-approval') return `waits for approval. Have it approved, or run ${run('cancel')}.`;
  return `is under way. Wait until it ends, or run ${run('cancel')}.`;
}

async function describeRun(store: LogStore, runId: string): Promise<string> {
  try {
    const state = await openLog(store, runId).refresh();
    return `  ${runId} (${state.command}) ${advise(state)}`;
  } catch (error) {
    if (!(error instanceof DefectError)) throw error;
    return `  ${runId}: ${error.message}`;
  }
}

/** Returns a line for each open run. Throws if the settings are invalid, or Redis doesn't respond. */
async function describeOpenRuns(): Promise<string[]> {
  // Only these two settings must be valid. The upgrade reports faults in the others later.
  const Variables = SharedVariables.pick({ REDIS_URL: true, KEYBUZZ_REDIS_PREFIX: true });
  const { REDIS_URL: endpoint, KEYBUZZ_REDIS_PREFIX: prefix } = loadVariables(
    Variables,
    readSettings(),
    SETTINGS_DIRECTORY,
  );
  const redis = openRedis(endpoint);
  try {
    const store = openQuietStore(redis, prefix);
    const runIds = await redis.zrange(store.keys.open, 0, '-1');
    return await Promise.all(runIds.map((runId) => describeRun(store, runId)));
  } finally {
    redis.disconnect();
  }
}

function refuse(...lines: string[]): void {
  process.stderr.write(`${[...lines, FORCE].flatMap(escapeLines).join('\n')}\n`);
  process.exitCode = 1;
}

describeOpenRuns().then(
  (runs) => {
    if (runs.length === 0) return;
    refuse("Can't upgrade KeyBuzz while a run is open. Nothing was changed.", ...runs, 'Then upgrade again.');
  },
  (error: unknown) =>
    refuse(
      "Can't upgrade KeyBuzz: it is unknown whether a run is open. Nothing was changed.",
      `  ${error instanceof Error ? error.message : explainError(error)}`,
      'Run `sudo keybuzz doctor` to find the cause, then upgrade again.',
    ),
);
