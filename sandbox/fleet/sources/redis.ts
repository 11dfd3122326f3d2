import { change } from '../backup.ts';
import { setPrimary } from '../failover.ts';
import { refuse, textInput, type Call, type ScriptResult, type SimulatedHost } from '../world.ts';

const SERVER = 'redis/deploy-server.sh';
const DATA = '/opt/keybuzz/redis/data';

const granted = new WeakSet<SimulatedHost>();

function changeOnce(call: Call, text: string): ScriptResult {
  return change(call, granted.has(call.host) ? [] : [text], { onEnd: () => granted.add(call.host) });
}

function pushSoftware(call: Call): ScriptResult {
  if (call.host.deployed.has(SERVER))
    return changeOnce(call, 'software redis-8.0 copied to the backup host, predicted');
  return refuse(
    `Redis is not running on ${call.host.name}.`,
    'Start it, or add redis to backup.exclude in platform.yaml.',
  );
}

function nameService({ host }: Call, program: string): string {
  if (host.inherited === undefined) return program === 'redis' ? 'redis-server.service' : 'redis-sentinel.service';
  return program === 'redis' ? 'redis' : 'redis-sentinel';
}

function stopNode(call: Call): ScriptResult {
  const stopped = ['sentinel', 'redis'].map((program) => `service ${nameService(call, program)} stopped`);
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  return change(call, [...stopped, `directory ${DATA} its files are kept in before-restore-<date> there`], {
    lines: [800, `::fact kept-data ${DATA}/before-restore-${date}`],
    onEnd: () => (call.host.isKilled = true),
  });
}

function startNode(call: Call): ScriptResult {
  const { world, host } = call;
  const onEnd = () => {
    if (host.isKilled && host.name === textInput(call, 'SEED')) setPrimary(world, SERVER, host);
    host.isKilled = false;
    delete host.redisFiles;
  };
  return change(call, [`service ${nameService(call, textInput(call, 'PROGRAM'))} start`], { lines: [500], onEnd });
}

/** Simulates the scripts of Redis' backups and restores. */
export const REDIS_BACKUP_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'redis/backup-access.sh': pushSoftware,
  'redis/backup-login.sh': (call) => changeOnce(call, 'file /etc/keybuzz-backup/redis.password'),
  'redis/restore-fetch.sh': (call) => change(call, [`directory ${DATA}/.restore filled from the backup host`]),
  'redis/restore-stop.sh': stopNode,
  'redis/restore-start.sh': startNode,
};
