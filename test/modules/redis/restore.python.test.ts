import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, runShell } from '../shell.ts';

const STOPPED = `scratch_directory
CONFIG=$SCRATCH_DIRECTORY/redis.conf
printf 'include "%s"\\n%s' "$CONFIG.m*" "$OWN" >"$CONFIG"
echo "$INCLUDED" >"$CONFIG.more"
run_python restore.check "redis-server $CONFIG $ARGUMENTS"`;

const CHECK = `def check(command_line):
    unit = __import__("service").Unit("redis.service")
    unit.properties = {"ExecStart": f"argv[]={command_line} ; ", "WorkingDirectory": ""}
    require_usual_files(read_settings(unit))`;

function check(settings: { OWN?: string; INCLUDED?: string; ARGUMENTS?: string }) {
  return runShell(STOPPED, {
    needs: listNeeds('redis/restore-stop.sh'),
    module: 'redis',
    inputs: { HOST: 'redis-01', OWN: '', INCLUDED: '', ARGUMENTS: '', ...settings },
    python: { 'restore.py': CHECK },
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
