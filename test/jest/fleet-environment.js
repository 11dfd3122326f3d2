import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import LeakEnvironment from './environment.js';

const CLI = join(import.meta.dirname, '../fleet/cli.ts');

/** Keeps the hosts' logs when a test or hook fails, before `afterAll` deletes the hosts, and adds where to its error. */
export default class FleetEnvironment extends LeakEnvironment {
  async handleTestEvent({ name, error }) {
    if (name !== 'test_fn_failure' && name !== 'hook_failure') return;
    const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', CLI, 'logs']);
    process.stderr.write(stdout);
    // The summary of a run only repeats the start of each error.
    if (typeof error?.stack === 'string') error.stack = `${stdout}${error.stack}`;
  }
}
