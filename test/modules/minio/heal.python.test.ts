import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { install, OLD_CURL } from '../../helpers/conda.ts';
import { runShell } from '../shell.ts';
import { describeWithMinio, INPUTS, SECRETS, startServer, type Server } from './server.ts';

const needs = ['lib.sh', 'preflight.sh', 's3.sh', 'minio.sh', 'heal.sh'];

// With Debian 12's curl, which signs requests differently. The fleet tests have that of Debian 13.
describeWithMinio('a heal of the real MinIO', () => {
  let server: Server;
  let path: string;

  const run = (body: string) =>
    runShell(`API_PORT=${server.port} AT=127.0.0.1:${server.port} HEAL_RECORD=${server.root}/record\n${body}`, {
      needs,
      module: 'minio',
      inputs: INPUTS,
      secrets: SECRETS,
      path,
    });
  const put = (key: string) => `s3_expect put $AT PUT /shop/${key} ${server.root}/body`;
  const heal = 'if heal_objects; then fact result healed; else fact result "$HEAL_ERROR"; fi';
  const isRecorded = 'if is_unbroken finished; then fact recorded yes; else fact recorded no; fi';
  // A heal can't be made to last, so what happens during one happens right after its last object.
  const during = (event: string) =>
    `eval "real_$(declare -f visit_objects)"; visit_objects() { real_visit_objects; ${event}; }`;

  beforeAll(async () => {
    server = await startServer();
    path = `${await install(OLD_CURL)}/bin:${process.env.PATH ?? ''}`;
    writeFileSync(join(server.root, 'body'), 'a'.repeat(1_000_000));
    expect(await run('s3_expect create $AT PUT /shop')).toMatchObject({ exitCode: 0 });
  });

  afterAll(() => server.close());

  it('gives a drive the part that it missed, and is recorded until a drive is seen away', async () => {
    expect((await run(`${put('missed')}; ${isRecorded}`)).facts).toEqual({ recorded: 'no' });
    const part = join(server.root, 'drive2/shop/missed');
    rmSync(part, { recursive: true });
    const earlier = `touch ${server.root}/earlier; ${heal}; forget_heals_before ${server.root}/earlier`;
    expect((await run(`${earlier}; ${isRecorded}`)).facts).toEqual({ result: 'healed', recorded: 'yes' });
    expect(existsSync(part)).toBe(true);
    const later = `touch ${server.root}/later; forget_heals_before ${server.root}/later`;
    expect((await run(`${later}; ${isRecorded}`)).facts).toEqual({ recorded: 'no' });
  });

  it('warns of an object that has lost too many parts, and does not call it complete', async () => {
    await run(`${put('lost')}; rm ${server.root}/drive[123]/shop/lost/*/part.1`);
    const { output } = await run('heal_objects; report_heal 0');
    expect(output).toMatch(/^::check heal warn \S+ \d+ objects are complete, 1 gone/);
  });

  it("counts an object that can't be healed once, although a deleted bucket makes the heal start again", async () => {
    const visitShop = 'HEALED=$((HEALED + 2)) INCOMPLETE=$((INCOMPLETE + 1)) FIRST_INCOMPLETE=shop/stuck';
    const fake = `run_heal() { if [[ \${1:-shop} == shop ]]; then ${visitShop}; fi; HEAL_STATE=bucket-gone; (($#)); }`;
    const { facts } = await run(`${fake}; ${heal}`);
    expect(facts).toEqual({ result: 'MinIO could not heal 1 of 2 objects, first shop/stuck.' });
  });

  // MinIO heals the newest bucket first, and pauses when 1000 results have not been fetched.
  describe('that takes a while', () => {
    const fill = 'mkdir $bucket/{1..1000}; tee $bucket/{1..1000}/xl.meta <$bucket/0/xl.meta >/dev/null';
    const meanwhile = (event: string) =>
      `cd ${server.root}; rm -r drive2/newest/0; eval "real_$(declare -f start_heal)"; wait_for_drives() { :; }
      start_heal() { real_start_heal "$@"; wait_for 60 test -d drive2/newest/0; ${event}; }`;

    beforeAll(async () => {
      await run(`for bucket in new deleted newest; do s3_expect create $AT PUT /$bucket; done
        s3_expect put $AT PUT /newest/0 /dev/null; for bucket in ${server.root}/drive?/newest; do ${fill}; done`);
    });

    afterAll(() => run(`rm -r ${server.root}/drive?/newest/*`));

    it('gets past a bucket that is deleted meanwhile, and past an abandoned heal of another', async () => {
      await run(`${put('behind')}; rm -r ${server.root}/drive2/shop/behind
        HEAL_SCOPE=newest start_heal $ADDRESS '{"recursive":true,"dryRun":true}'`);
      expect((await run(`${meanwhile('s3_ask $AT DELETE /deleted')}; ${heal}`)).facts).toEqual({ result: 'healed' });
      expect(existsSync(join(server.root, 'drive2/shop/behind'))).toBe(true);
    });

    it('does not believe MinIO that it has finished if someone stops it', async () => {
      const stop = `{ S3_DIRECTORY=${server.root} ask_heal $ADDRESS forceStop=true '{}' & }`;
      expect((await run(`${meanwhile(stop)}; ${heal}; wait`)).facts.result).toContain('someone stopped it');
    });
  });

  it('does not count when a connection was lost meanwhile', async () => {
    const lost = during('minio_sockets() { echo self 1; }');
    expect((await run(`wait_for_drives() { :; }; ${lost}; ${heal}; ${isRecorded}`)).facts).toEqual({
      result: 'A node or drive was away during the heal.',
      recorded: 'no',
    });
  });

  it('does not count when its record lacks the connections to a node', async () => {
    const record = `mkdir -p $HEAL_RECORD; minio_sockets >$HEAL_RECORD/finished`;
    expect((await run(`${record}; ${isRecorded}`)).facts).toEqual({ recorded: 'yes' });
    const another = 'SERVER_ADDRESSES+=(127.0.0.2)';
    expect((await run(`${another}; ${isRecorded}; rm $HEAL_RECORD/finished`)).facts).toEqual({ recorded: 'no' });
  });

  it('fails while the node does not write to a drive, and names what is incomplete', async () => {
    renameSync(join(server.root, 'drive3'), join(server.root, 'away'));
    const { facts } = await run(`lacks_drive() { ! uses_all_drives $ADDRESS; }; wait_for 60 lacks_drive
      visit_objects || fact result "$HEAL_ERROR"`);
    expect(facts.result).toMatch(/^MinIO could not heal \d+ of \d+ objects, first \S+ \(.*drive.*\)\.$/);
  });
});
