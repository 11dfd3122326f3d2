import { until } from '../host/process.ts';
import { PROXIES, SERVERS, servers, SHARED_CORES } from '../rabbitmq/cluster.ts';
import { DOCKER_RUN, IMAGE, type RunningFleet } from './running-fleet.ts';

const USER = 'kb_rmq';
const PASSWORD = 'canaryRabbitPassword0123456789';
const COOKIE = 'canaryErlangPassword0123456789';

export const HOSTS = [...servers, ...Object.keys(PROXIES)];
const PROXY_FILE = '/opt/keybuzz/rabbitmq-lb/config/haproxy-rabbitmq.cfg';

/** Calls the management API of queue-01. Throws for an error status. */
export async function api(method: string, path: string, body?: object): Promise<unknown> {
  const response = await fetch(`http://${SERVERS['queue-01']}:15672/api/${path}`, {
    method,
    headers: { authorization: `Basic ${btoa(`${USER}:${PASSWORD}`)}`, connection: 'close' },
    body: body === undefined ? null : JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}

/** As in the official image, the server drops root and the tools don't. Peer discovery saves the restart of a join. */
const node = (host: string) => `
mkdir -p /opt/keybuzz/rabbitmq; cd /opt/keybuzz/rabbitmq
mkdir -m 777 data log conf
cat >conf/rabbitmq.conf <<END
cluster_name = keybuzz-queue
cluster_formation.peer_discovery_backend = classic_config
${[...new Set(['queue-01', host])].map((name, at) => `cluster_formation.classic_config.nodes.${at} = rabbit@${name}`).join('\n')}
END
${DOCKER_RUN} --name rabbitmq --hostname ${host} -e RABBITMQ_NODENAME=rabbit@${host} -e RABBITMQ_ERLANG_COOKIE=${COOKIE} \
  -e RABBITMQ_DEFAULT_USER=${USER} -e RABBITMQ_DEFAULT_PASS=${PASSWORD} -e ${SHARED_CORES} \
  -e RABBITMQ_ENABLED_PLUGINS=rabbitmq_management -e HOME=/var/lib/rabbitmq -e LANG=C.UTF-8 -e PATH=/usr/lib/rabbitmq/bin:/usr/bin \
  -v $PWD/data:/var/lib/rabbitmq -v $PWD/log:/var/log/rabbitmq -v $PWD/conf/rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro \
  ${IMAGE} setpriv --reuid rabbitmq --regid rabbitmq --clear-groups rabbitmq-server`;

/** One active node and no statistics. The health check expects bytes that RabbitMQ never sends. */
const proxy = (address: string) => `
install -D -m 644 /dev/stdin ${PROXY_FILE} <<END
global
  maxconn 1000
listen be_rabbitmq
  bind ${address}:5672
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  option tcp-check
  tcp-check send-binary 0000000000000000
  tcp-check expect binary 000a
  default-server check inter 2s fall 3 rise 2
${Object.values(SERVERS)
  .map((server, at) => `  server queue${at + 1} ${server}:5672 ${at === 0 ? '' : 'backup'}`)
  .join('\n')}
END
${DOCKER_RUN} --name haproxy-rabbitmq -v ${PROXY_FILE}:/etc/haproxy/haproxy.cfg:ro ${IMAGE} \
  haproxy -W -db -f /etc/haproxy/haproxy.cfg`;

/** The fleet's credentials file. */
export const IMPORTS = {
  'rabbitmq.env': `RABBITMQ_USER="${USER}"\nRABBITMQ_PASSWORD="${PASSWORD}"\nRABBITMQ_ERLANG_COOKIE="${COOKIE}"\nexport RABBITMQ_USER\n`,
};

/** Starts the nodes, which form a cluster. */
export async function startNodes(real: RunningFleet): Promise<void> {
  const start = async (host: string) => {
    await real.sh(host, node(host));
    const listens = async () => (await real.sh(host, 'ss -Hltn sport = :5672')) || undefined;
    await until(`RabbitMQ on ${host}`, 300_000, listens, 500);
  };
  await start('queue-01');
  await Promise.all(servers.slice(1).map(start));
}

/** Starts the containers as the running fleet does. */
export async function startRabbitmq(real: RunningFleet): Promise<void> {
  const proxies = Object.entries(PROXIES).map(([host, address]) => real.sh(host, proxy(address)));
  await Promise.all([startNodes(real), ...proxies]);
}

/** Removes the health check that no node passes. */
export async function correctProxies(real: RunningFleet): Promise<void> {
  const correct = `sed -i /tcp-check/d ${PROXY_FILE}; docker restart haproxy-rabbitmq`;
  for (const host of Object.keys(PROXIES)) {
    await real.sh(host, correct);
    await until('HAProxy', 60_000, async () => (await real.sh(host, 'ss -Hltn sport = :5672')) || undefined);
  }
}
