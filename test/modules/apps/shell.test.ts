import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { loadFunctions, runShell } from '../shell.ts';

/** The functions of the drill, without its last line: `main` is called by the test. */
const FUNCTIONS = loadFunctions('apps/drill-apps.sh');

describe('the drill of apps', () => {
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-apps-'));
  });

  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  /** What a drill reports for these answers by application, each `<seconds> <status>`. */
  async function reportOutage(answers: Record<string, string[]>) {
    for (const [app, lines] of Object.entries(answers)) writeFileSync(join(directory, app), `${lines.join('\n')}\n`);
    const { exitCode, facts, lines } = await runShell(`${FUNCTIONS}\nSCRATCH_DIRECTORY=${directory}; report_outage 5`);
    const check = lines.find((line) => line.kind === 'check');
    return { exitCode, seconds: facts['outage-seconds'], answer: check?.kind === 'check' ? check.answer : undefined };
  }

  it('reports the longest outage of any app', async () => {
    const api = ['100.0 200', '100.2 503', '103.5 200', '103.6 200'];
    const platform = ['100.0 200', '110.0 none', '112.5 200'];
    expect(await reportOutage({ api, platform: api })).toEqual({ exitCode: 0, seconds: '3.50', answer: 'pass' });
    expect(await reportOutage({ api, platform })).toEqual({ exitCode: 0, seconds: '12.50', answer: 'warn' });
  });

  it('refuses to drain the only worker', async () => {
    const inputs = { WORKERS: ['k8s-worker-01=10.0.0.110'], DRAINED_WORKER: 'k8s-worker-01' };
    expect(await runShell(`${FUNCTIONS}\nmain`, { mode: 'check', inputs })).toMatchObject({
      exitCode: 69,
      changes: [],
      facts: { reason: "Can't drain k8s-worker-01: it is the only worker." },
    });
  });

  it('fails when an app has not recovered by the end, or never responded', async () => {
    expect(await reportOutage({ api: ['100.0 200', '170.0 none'] })).toMatchObject({
      seconds: '70.00',
      answer: 'fail',
    });
    expect(await reportOutage({ api: ['100.0 none'] })).toMatchObject({ seconds: '9999', answer: 'fail' });
  });
});
