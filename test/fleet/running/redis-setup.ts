import { PROXIES, SERVERS, CANARIES } from '../redis/moves.ts';
import { DOCKER_RUN, IMAGE, type RunningFleet } from './running-fleet.ts';

/** With characters that mean something to a shell or to HAProxy. */
export const PASSWORD = `${CANARIES.REDIS_PASSWORD}$&;#!`;
const FIRST = SERVERS['redis-01'];

export const IMPORTS = {
  'redis.env': `export REDIS_PASSWORD="${PASSWORD.replace('$', '\\$')}"\nexport REDIS_SENTINEL_PASSWORD="canaryUnusedPassword"\n`,
};

export const ENTRY_FILE = '/opt/keybuzz/redis-lb/config/haproxy-redis.cfg';

/** A shell command that asks Redis at this address, on a server. */
export const redisCli = (address: string, command: string): string =>
  `docker exec -e REDISCLI_AUTH='${PASSWORD}' bystander redis-cli -h ${address} ${command}`;

// Sentinel starts last, as it only looks for new replicas every 10 s.
const server = (address: string) => `
mkdir -p /opt/keybuzz/redis/{data,conf}
cd /opt/keybuzz/redis
chown 999 data
${DOCKER_RUN} --name redis --user 999 -w /data -v "$PWD/data:/data" ${IMAGE} redis-server --bind ${address} \
  --requirepass '${PASSWORD}' --masterauth '${PASSWORD}' --appendonly yes --maxmemory-policy allkeys-lru \
  ${address === FIRST ? '' : `--replicaof ${FIRST} 6379`}
cat >conf/sentinel.conf <<'END'
bind ${address}
protected-mode no
dir /tmp
sentinel monitor kb-redis-master ${FIRST} 6379 2
sentinel auth-pass kb-redis-master ${PASSWORD}
sentinel down-after-milliseconds kb-redis-master 5000
sentinel failover-timeout kb-redis-master 60000
END
until ${redisCli(FIRST, 'info replication')} | grep -q connected_slaves:2; do sleep 0.2; done
${DOCKER_RUN} --name redis-sentinel -v "$PWD/conf/sentinel.conf:/etc/redis/sentinel.conf" ${IMAGE} \
  redis-sentinel /etc/redis/sentinel.conf`;

// User, stop signal and arguments are those of HAProxy's official image.
const proxy = (head: string, servers: string[]) => String.raw`
install -D -m 644 /dev/stdin ${ENTRY_FILE} <<'END'
global
    maxconn 1000
defaults
    mode tcp
    timeout connect 5s
    timeout client 30s
    timeout server 30s
${head}
    option tcp-check
    tcp-check send AUTH\ '${PASSWORD}'\r\n
    tcp-check expect string +OK
    tcp-check send PING\r\n
    tcp-check expect string +PONG
${servers.map((one) => `    server ${one}:6379 check`).join('\n')}
END
${DOCKER_RUN} --name haproxy-redis --user 99:99 --stop-signal USR1 -v ${ENTRY_FILE}:/etc/entry.cfg:ro ${IMAGE} \
  haproxy -W -db -f /etc/entry.cfg`;

// Harsher than the fleet's watcher: it replaces the file every second, and would ruin any backend.
const WATCHED = `${proxy(`listen redis_master\n    bind ${PROXIES['haproxy-01']}:6379`, [`redis-master ${FIRST}`])}
${DOCKER_RUN} --name redis-sentinel-watcher -v /opt/keybuzz/redis-lb:/opt/keybuzz/redis-lb ${IMAGE} \
  sh -c 'while sed -i "s/[0-9.]*:6379 check/${FIRST}:6379 check/; /server redis-0/d" ${ENTRY_FILE}; do sleep 1; done'`;

const ROUND_ROBIN = proxy(
  'frontend redis_in\n    bind 0.0.0.0:6379\n    default_backend redis_all\nbackend redis_all\n    balance roundrobin',
  Object.entries(SERVERS).map((entry) => entry.join(' ')),
);

/** Starts the nodes and their Sentinels. */
export async function startServers(real: Pick<RunningFleet, 'sh'>): Promise<void> {
  await Promise.all(Object.entries(SERVERS).map(([host, address]) => real.sh(host, server(address))));
}

/** Starts Redis as the running fleet does, with one of its two broken entries on each proxy. */
export async function startRedis(real: Pick<RunningFleet, 'sh'>): Promise<void> {
  await startServers(real);
  await Promise.all([real.sh('haproxy-01', WATCHED), real.sh('haproxy-02', ROUND_ROBIN)]);
}
