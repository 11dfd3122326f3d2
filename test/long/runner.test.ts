import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { MODULES } from '../../src/modules/index.ts';
import { drawIncidents, FAULT_NAMES } from '../fleet/faults/sequence.ts';
import { listCiJobs, listLongJobs, selectJobs, type Job } from './jobs.ts';
import { changeResults, readResults, RESULTS_FILE, setResult, type Result } from './results.ts';
import { judge } from './run-jobs.ts';
import { estimateSeconds, runSideBySide } from './schedule.ts';
import { chooseSeeds, formatSeeds, parseSeeds } from './seeds.ts';

describe('the files of test:long', () => {
  let jobs: Job[];
  const select = (...words: string[]) => selectJobs(jobs, words).map(({ name }) => name);

  beforeAll(async () => {
    jobs = await listLongJobs();
  });

  it('include every file that CI or Debian 12 names', () => {
    const named = [...listCiJobs().map(({ name }) => name), ...select('debian12').map((name) => name.slice(9))];
    expect(select()).toEqual(expect.arrayContaining(named));
  });

  it('have a share for every module', () => {
    for (const { name } of MODULES) expect(select(name).join()).toMatch(/fleet\/|flow\//);
  });

  it("have a share on booted hosts for each of the modules' operations", () => {
    for (const verb of new Set(
      MODULES.flatMap(({ operations }) => Object.keys(operations).map((name) => name.replace(/ --.*/, ''))),
    )) {
      expect([verb, select(verb).join()]).toEqual([verb, expect.stringContaining('fleet/')]);
    }
  });

  it('belong to each word of their path, and not to a part of a word', () => {
    expect(select('redis')).toEqual(
      expect.arrayContaining(['fleet/redis/redis', 'fleet/backup/redis/adopted', 'fleet/faults/redis-deployed']),
    );
    expect(() => select('red')).toThrow("No test file belongs to 'red'");
  });

  it('can be selected by the path of a file or a folder', () => {
    expect(select('test/fleet/ssh/detached.test.ts')).toEqual(['fleet/ssh/detached']);
    expect(select('./test/fleet/k3s/')).toEqual(['fleet/k3s/adopted', 'fleet/k3s/fake-k3s']);
  });
});

describe('the schedule on two cores', () => {
  const job = (name: string, seconds: number, cores: number) => ({ name, seconds, cpuSeconds: seconds * cores });
  const machine = { cores: 2, jobsMax: 4, signal: new AbortController().signal };

  it('runs a job that needs the whole machine alone, and up to four jobs that mostly wait', () => {
    expect(estimateSeconds([job('a', 60, 2), job('b', 60, 0.1)], machine)).toBe(120);
    const waiting = ['a', 'b', 'c', 'd', 'e'].map((name) => job(name, 60, 0.1));
    expect([estimateSeconds(waiting.slice(1), machine), estimateSeconds(waiting, machine)]).toEqual([60, 120]);
  });

  it('runs fewer jobs at once than the cores allow if the limit is lower', () => {
    const waiting = ['a', 'b', 'c'].map((name) => job(name, 60, 0.1));
    expect(estimateSeconds(waiting, { ...machine, jobsMax: 2 })).toBe(120);
  });

  it('fills the cores that a long job leaves with the next jobs that fit', async () => {
    const events = new EventEmitter();
    const hasLastStarted = once(events, 'last');
    const ended: string[] = [];
    const jobs = [job('long', 600, 1), job('heavy', 60, 1), job('light', 30, 0.5), job('last', 10, 0.5)];
    await runSideBySide(jobs, machine, async ({ name }) => {
      if (name === 'long') await hasLastStarted;
      events.emit(name);
      ended.push(name);
    });
    expect(ended).toEqual(['light', 'last', 'long', 'heavy']);
  });

  it('starts no job after an interrupt', async () => {
    const interrupt = new AbortController();
    const started: string[] = [];
    await runSideBySide([job('a', 1, 2), job('b', 1, 2)], { ...machine, signal: interrupt.signal }, ({ name }) => {
      started.push(name);
      interrupt.abort();
      return Promise.resolve();
    });
    expect(started).toEqual(['a']);
  });
});

describe('the seeds', () => {
  const WEEKS = Array.from({ length: 12 }, (_, week) => Date.UTC(2027, 0, 4 + 7 * week));
  const listFaults = (name: string, nowMs: number) =>
    (chooseSeeds(name, nowMs) ?? []).flatMap(drawIncidents).map(({ fault }) => fault);

  it.each(['redis', 'postgresql', 'rabbitmq', 'mariadb', 'minio'])(
    'inject every fault once into %s each week',
    (name) => {
      for (const now of WEEKS) {
        const [deployed = [], adopted = []] = ['deployed', 'adopted'].map((how) =>
          listFaults(`fleet/faults/${name}-${how}`, now),
        );
        expect([...deployed, ...adopted].sort()).toEqual(FAULT_NAMES.toSorted());
        expect(adopted).toHaveLength(4);
        if (name === 'rabbitmq') expect(adopted).not.toContain('empty disk');
      }
    },
  );

  it('stay the same from Monday to Sunday, and go through all seeds in the following weeks', () => {
    expect(chooseSeeds('fleet/chaos', Date.UTC(2027, 0, 10, 23))).toEqual(
      chooseSeeds('fleet/chaos', Date.UTC(2027, 0, 4)),
    );
    expect(new Set(WEEKS.slice(0, 5).flatMap((now) => chooseSeeds('fleet/chaos', now))).size).toBe(100);
  });

  it('are printed as --seeds takes them', () => {
    for (const text of ['7', '2,7', '31-200']) expect(formatSeeds(parseSeeds(text))).toBe(text);
    for (const text of ['', 'x', '9-3', '1,']) expect(() => parseSeeds(text)).toThrow('is not a list of seeds');
  });
});

describe('the results', () => {
  it('keep the other files when one file ends, and name a damaged line', () => {
    const directory = mkdtempSync(join(tmpdir(), 'keybuzz-results-'));
    const file = join(directory, 'results.tsv');
    const passed: Result = { name: 'a', result: 'passed', commit: '1234abcd', seconds: 9, cpuSeconds: 3, seeds: '2,7' };
    writeFileSync(file, '');
    for (const one of [passed, { ...passed, name: 'b' }]) changeResults(file, (results) => results.set(one.name, one));
    expect([...readResults(file).values()]).toEqual([passed, { ...passed, name: 'b' }]);
    writeFileSync(file, '<<<<<<< HEAD\n', { flag: 'a' });
    expect(() => readResults(file)).toThrow('has a damaged line. Delete it: <<<<<<< HEAD');
    rmSync(directory, { recursive: true });
  });

  it('take the duration of a file only from a run that has passed', () => {
    const known: Result = { name: 'a', result: 'pending', commit: '-', seconds: 900, cpuSeconds: 500, seeds: '-' };
    const results = new Map([['a', known]]);
    setResult(results, { ...known, result: 'failed', seconds: 4, cpuSeconds: 2 });
    expect(results.get('a')).toMatchObject({ result: 'failed', seconds: 900, cpuSeconds: 500 });
    setResult(results, { ...known, result: 'passed', seconds: 800, cpuSeconds: 400 });
    expect(results.get('a')).toMatchObject({ result: 'passed', seconds: 800, cpuSeconds: 400 });
  });

  it('call a file passed only if it has run a test', () => {
    expect(judge(true, 'Tests:       2 skipped, 1 passed, 3 total')).toBe('passed');
    expect(judge(true, 'Test Suites: 1 passed, 1 total\nTests:       3 skipped, 3 total')).toBe('skipped');
    expect(judge(false, 'Tests:       3 passed, 3 total')).toBe('failed');
  });

  it('in the repository can be read', () => {
    expect(() => readResults(RESULTS_FILE)).not.toThrow();
  });
});
