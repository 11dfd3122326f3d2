import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';

const SCRIPT = 'redis/restore-fetch.sh';

const STOPPED = `scratch_directory
CONTAINER='' CONFIG=$SCRATCH_DIRECTORY/redis.conf
printf 'include "%s"\\n%s' "$CONFIG.more" "$OWN" >"$CONFIG"
echo "$INCLUDED" >"$CONFIG.more"
start_command() { echo "redis-server $CONFIG $ARGUMENTS"; }`;

function check(settings: { OWN?: string; INCLUDED?: string; ARGUMENTS?: string }) {
  return runShell(`${loadFunctions(SCRIPT)}\n${STOPPED}\nrequire_usual_files`, {
    needs: listNeeds(SCRIPT),
    module: 'redis',
    inputs: { HOST: 'redis-01', OWN: '', INCLUDED: '', ARGUMENTS: '', ...settings },
  });
}

describeWithPython()('the restore of a stopped Redis', () => {
  it.each([
    ['dbfilename', { OWN: 'dbfilename "shop.rdb"' }],
    ['appenddirname', { INCLUDED: 'appenddirname shop' }],
    ['appendfilename', { OWN: 'appendfilename appendonly.aof', ARGUMENTS: '--appendfilename shop.aof --port 6379' }],
  ])('is refused if its %s would make it ignore the restored files', async (setting, settings) => {
    expect((await check(settings)).output).toContain(`Redis on redis-01 has its own ${setting}.`);
  });

  it('goes by the last value of a setting', async () => {
    expect((await check({ INCLUDED: 'dbfilename old.rdb', OWN: 'dbfilename "dump.rdb"' })).exitCode).toBe(0);
  });
});
