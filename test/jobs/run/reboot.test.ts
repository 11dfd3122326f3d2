import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { planReboot } from '../../../src/commands/planning/reboot.ts';
import { loadInventory } from '../../../src/inventory/index.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { CHANGE, RunSimulator } from '../../helpers/run-simulator.ts';
import { OLGA, requested } from '../../helpers/runs.ts';

const inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));

/** Continues a run until it is paused or has ended; returns the steps that it worked on. */
function drive(run: RunSimulator, unknown: string[] = []): string[] {
  const worked: string[] = [];
  for (;;) {
    const next = run.settle();
    if (next.do === 'preview') run.preview(run.state.attempt === 1 ? [{ ...CHANGE, step: 'reboot' }] : []);
    else if (next.do === 'acquire-locks') run.lock();
    else if (next.do === 'release-locks') run.append({ type: 'locks.released' });
    else if (next.do === 'run-checks') run.answerChecks('pass');
    else if (next.do === 'work') {
      worked.push(next.step);
      for (const host of next.hosts) {
        run.start(next.step, host);
        run.finish(next.step, host, unknown.includes(next.step) ? 'unknown' : 'ok');
      }
    } else if (run.state.status === 'waiting-approval') run.approve();
    else return worked;
  }
}

describe('a reboot', () => {
  function pauseAndResume(unknown: string[]) {
    const { plan } = planReboot({ host: 'minio-01', isHard: false }, { inventory, modules: MODULES });
    const run = new RunSimulator(requested(plan));
    drive(run, unknown);
    expect(run.state.status).toBe('paused');
    run.append({ type: 'resume.requested', person: OLGA, interaction: 'i' });
    return { worked: drive(run), ending: run.state.ending?.ending };
  }

  it('is paused when the outcome of the heal is unknown, and a resume finishes it', () => {
    expect(pauseAndResume(['heal-minio'])).toEqual({ worked: ['heal-minio'], ending: 'ok' });
  });

  it('brings the node back, but neither repeats nor claims a reboot whose outcome is unknown', () => {
    expect(pauseAndResume(['reboot', 'boot', 'rejoin-minio'])).toEqual({
      worked: ['boot', 'rejoin-minio'],
      ending: 'failed',
    });
  });
});
