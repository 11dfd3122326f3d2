// One fan-out as a whole process, to measure what a command line tool with our code would take.
// Arguments: a file with the job and the targets as JSON.
import { readFileSync } from 'node:fs';
import { createRedact } from '../../../src/core/secret.ts';
import { createSshPool, openKnownHosts, runRead, type SshTarget } from '../../../src/ssh/index.ts';
import type { Job } from './job.ts';

const { targets, keyFile, knownHostsFile, script, inputs, mark } = JSON.parse(
  readFileSync(process.argv[2] ?? '', 'utf8'),
) as Job & { targets: SshTarget[]; keyFile: string; knownHostsFile: string };
const pool = createSshPool({ keyFile, knownHosts: openKnownHosts(knownHostsFile).current });
const request = { script, inputs, secrets: [], mode: 'read' as const, timeoutSeconds: 60, redact: createRedact() };
const results = await Promise.all(targets.map((target) => runRead(pool, target, request)));
results.forEach(({ outcome, output }) => process.stdout.write(`${outcome} ${output}`));
process.exitCode = results.every(({ outcome, output }) => outcome === 'ok' && output.includes(mark)) ? 0 : 1;
await pool.close();
