import { listServers } from './redis-failover.ts';
import { failDiskFull, textInput, type Call, type ScriptResult, type SimulatedHost, type World } from './world.ts';

const DATA = '/opt/keybuzz/redis/data';

/** What Redis logs when it finds the torn file. */
export const TORN_FILE_ERROR = '# Bad file format reading the append only file appendonly.aof.1.incr.aof';

/** Damages the append-only file of the first replica. Returns its host, if there is one. */
export function tearRedisFile(world: World): SimulatedHost | undefined {
  const [, replica] = listServers({ world });
  if (replica !== undefined) replica.redisFiles = 'torn';
  return replica;
}

/** Simulates redis/rebuild-server.sh. */
export function rebuildServer(call: Call): ScriptResult {
  const { host, mode } = call;
  const service = host.inherited === undefined ? 'redis-server.service' : 'redis';
  const perform = (lines: string[], onEnd: () => void): ScriptResult =>
    mode === 'check' ? { lines, exitCode: 0 } : { lines: [...lines, 1500], exitCode: 0, onEnd };
  if (textInput(call, 'ACTION') === 'set-aside') {
    return perform(
      [
        `::change service ${service} stopped`,
        `::change directory ${DATA} its files are kept in damaged-<date> there`,
        ...(mode === 'check' ? [] : [`::fact kept-data ${DATA}/damaged-20260101T030000Z`]),
      ],
      () => (host.redisFiles = 'set-aside'),
    );
  }
  if (host.isDiskFull) return failDiskFull(host, DATA);
  const start = `::change service ${service} started as a replica, with a full copy from the primary`;
  return perform([start], () => delete host.redisFiles);
}
