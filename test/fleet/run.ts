import { existsSync, readFileSync } from 'node:fs';
import { JEST, listCiJobs } from '../long/jobs.ts';
import { abortOnInterrupt, runJobs, runProgram, tell } from '../long/run-jobs.ts';
import { areUp, bringUp, knownHosts, takeDown } from './host/lifecycle.ts';
import { prepareMachine } from './host/needs.ts';
import { fleetSettings } from './host/settings.ts';

// `npm run test:fleet` runs the files that CI runs on booted hosts, several at once.
// `npm run test:fleet -- JEST ARGUMENTS` runs Jest in one fleet. If `npm run fleet -- up` has booted hosts, the tests use
// those hosts, and leave them running.

async function runInOneFleet(args: readonly string[]): Promise<boolean> {
  const settings = fleetSettings();
  const wasRunning = knownHosts(settings).some((host) => areUp(settings, [host]));
  // A run that was killed leaves its namespace behind, and disks in the middle of a test.
  if (!wasRunning && existsSync(settings.dir)) await takeDown(settings, tell);
  try {
    // Each test file boots its own hosts.
    await bringUp(settings, [], tell);
    const job = { name: 'fleet', argv: [...JEST, ...args], environment: { KEYBUZZ_SUITE: 'fleet' } };
    return await runProgram(job, settings, process.stderr.fd, abortOnInterrupt());
  } finally {
    if (!wasRunning) await takeDown(settings, tell);
  }
}

async function main(): Promise<boolean> {
  await prepareMachine(tell);
  const args = process.argv.slice(2);
  if (args.length > 0) return runInOneFleet(args);
  const jobs = listCiJobs();
  const ended = await runJobs(jobs, abortOnInterrupt(), ({ result, log }) => {
    // A CI machine is gone before anybody can open the log file.
    if (result !== 'passed') process.stderr.write(readFileSync(log));
  });
  return ended.filter(({ result }) => result === 'passed').length === jobs.length;
}

const hasPassed = await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  return false;
});
process.exitCode = hasPassed ? 0 : 1;
