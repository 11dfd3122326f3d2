import * as moves from './failover.ts';
import type { Call, ScriptResult, SimulatedHost, World } from './world.ts';

const SERVER = 'redis/deploy-server.sh';

/** The hosts whose Sentinel runs. */
export const listSentinels = (call: Pick<Call, 'world'>): SimulatedHost[] => moves.listNodes(call, SERVER);

/** The running servers, the primary first. */
export const listServers = (call: Pick<Call, 'world'>): SimulatedHost[] =>
  listSentinels(call).filter(({ redisFiles }) => redisFiles === undefined);

/** For how long the primary has been primary, in ms: a minute if there was no failover. */
export const masterSinceMs = (call: Call): number => moves.primarySinceMs(call, SERVER);

/** Kills the primary's services; the next server takes over. Returns the killed host, if there was a primary. */
export const killRedisPrimary = (world: World): SimulatedHost | undefined => moves.killPrimary(world, SERVER);

const MASTER = { part: SERVER, primary: 'master', target: 'redis-server.service' };

const probe = moves.simulateWriteProbe('redis', 'each HAProxy', (target) => {
  const outage = target === '2' ? '1.08' : '3.47';
  return [
    `outage pass ${outage}s longest time without an acknowledged write: ${outage} s; target ${target} s`,
    'lost-writes pass 0 no write lost',
    'two-primaries pass 0.00s longest time with two primaries',
  ];
});

const failOver = (call: Call) =>
  moves.simulateFailover(call, {
    ...MASTER,
    detail: 'fails over to a replica, with writes paused meanwhile',
    ms: 190,
    check: 'switch',
    text: 'failed over to',
  });

/** Simulates the redis module's scripts for failover, drill and removal. */
export const MOVE_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'redis/failover-server.sh': failOver,
  'redis/drill-server.sh': (call) =>
    moves.simulateFailover(call, {
      ...MASTER,
      detail: 'killed (SIGKILL), kept stopped until a replica is promoted',
      ms: 6_100,
      check: 'takeover',
      text: 'the Sentinels promoted',
    }),
  'redis/leave-server.sh': moves.beforeRestart(6379, failOver),
  'redis/recover-server.sh': moves.simulateRecovery,
  'redis/write-probe.sh': probe,
  'redis/remove.sh': moves.simulateUninstall({ 'redis-update-master': ['redis/deploy-proxy.sh'], Redis: [SERVER] }),
};
