import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { startRunningFleet } from '../../sandbox/demo/running-fleet.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { findMessages, readable } from '../helpers/slack/messages.ts';
import { describeOutcome, hasStopped, isOver } from '../helpers/slack/runs.ts';

describe('backups of an adopted PostgreSQL, from Slack', () => {
  let platform: Platform;
  let setup: Setup;

  const request = async (text: string) => setup.when(await setup.run('operator', text), hasStopped);
  const approve = async (run: RunState) => setup.when(await setup.decide('approver', run, 'approve'), hasStopped);
  const shown = ({ runId }: RunState) => findMessages(setup.slack, runId).map(readable).join('\n');

  async function readStatus(text: string): Promise<string | undefined> {
    await request(text);
    return setup.slack.ephemerals('operator').map(readable).at(-1);
  }

  beforeAll(async () => {
    platform = await openPlatform(MODULES);
    startRunningFleet(platform.fleet.world, platform.site);
    setup = await platform.openSetup();
    await setup.openBot();
    expect(describeOutcome(await approve(await request('adopt postgresql')))).toMatch(/^ok/);
  });

  afterAll(async () => {
    await setup.close();
    await platform.close();
  });

  it('points to the deploy while there are none', async () => {
    expect(await readStatus('status backup')).toContain('Backups are not deployed yet');
    expect(shown(await request('backup postgresql'))).toMatch(/Can't back up postgresql.*Type `deploy backup` first/s);
  });

  it('shows what would be lost once they are deployed', async () => {
    const run = await approve(await request('deploy backup'));
    expect(describeOutcome(run)).toMatch(/^ok: \d+ pass$/);
    expect(shown(run)).not.toContain('predicted');
    expect(await readStatus('status backup postgresql')).toMatch(
      /Backups are healthy.*would lose nothing.*restore tested.*Restorable from.*Not backed up: /s,
    );
    expect(await readStatus('status db-master-01')).toMatch(/PostgreSQL primary.*Last backup.*<!date/s);
  });

  it.each([
    ['backup all', /Backed up all sources.*temporal-db-01: full backup of/],
    ['validate backup postgresql', /Restore test of postgresql passed.*212 tables/],
    ['restore redis --copy', /Restored a copy of redis.*`redis-cli -s/],
    ['restore postgresql --copy', /Restored a copy of postgresql.*kept for 24 h. As root on backup-01: `psql/],
  ])('runs %s without approval', async (text, result) => {
    expect(shown(await request(text))).toMatch(result);
  });

  it('restores MariaDB, although it was never adopted', async () => {
    const run = await approve(await request('restore mariadb'));
    await setup.decide('approver2', run, 'approve');
    expect(describeOutcome(await setup.when(run, isOver))).toMatch(/^ok/);
    expect(shown(run)).toMatch(/Restored mariadb.*The old data of maria-03 is in \S+before-restore-/s);
  });

  it('refuses a time before the oldest backup, and restores to the one it suggests after two approvals', async () => {
    const refusal = shown(await request('restore postgresql --at 1h'));
    expect(refusal).toMatch(/Can't restore postgresql.*The oldest backup is from.*Nothing was changed/);
    const run = await request(`restore postgresql ${/Use `(--at \S+)` or later/.exec(refusal)?.[1]}`);
    expect(shown(run)).toMatch(/Approve restore of postgresql\?.*restored as of \d.*all later writes are lost/);
    expect((await approve(run)).status).toBe('waiting-approval');
    await setup.decide('approver2', run, 'approve');
    expect(describeOutcome(await setup.when(run, isOver))).toMatch(/^ok: \d+ pass, 1 warn$/);
    expect(shown(run)).toMatch(/Restored postgresql.*The old data of db-master-01 is in \S+before-restore-/);
  });

  it('restores redis from its newest backup', async () => {
    expect(describeOutcome(await approve(await request('adopt redis')))).toMatch(/^ok/);
    await approve(await request('deploy redis'));
    const run = await approve(await request('restore redis'));
    await setup.decide('approver2', run, 'approve');
    expect(describeOutcome(await setup.when(run, isOver))).toMatch(/^ok/);
    expect(shown(run)).toMatch(/It has the data of.*The old data of \S+ is in \S+before-restore-/s);
  });
});
