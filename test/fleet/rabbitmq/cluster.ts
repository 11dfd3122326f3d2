import type { LiveDeployment } from '../deployment.ts';

export const SERVERS = { 'queue-01': '10.0.0.126', 'queue-02': '10.0.0.127', 'queue-03': '10.0.0.128' };
export const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };
export const PROBE_HOST = 'install-01';
export const HOSTS = [...Object.keys(SERVERS), ...Object.keys(PROXIES), PROBE_HOST];

export const servers = Object.keys(SERVERS);

/** Everything that a deploy must not restart. */
export const UNITS = 'rabbitmq-server.service haproxy.service';

/** Canaries: values that may only be in the service files that the module lists. */
export const CANARIES = {
  ERLANG_COOKIE: 'canaryErlangPassword0123456789abcdef',
  MONITOR_PASSWORD: 'canaryMonitorPassword0123456789abcdef',
  APP_PASSWORD: 'canaryApplicationPassword0123456789abcdef',
};

/** RabbitMQ binds its busiest scheduler to the first core, which all test hosts would then compete for. */
export const SHARED_CORES = 'RABBITMQ_SCHEDULER_BIND_TYPE=u';

/** Shell that gives all services of a host that variable, now and after each boot. */
export const SHARE_CORES = `echo DefaultEnvironment=${SHARED_CORES} >>/etc/systemd/system.conf
systemctl set-environment ${SHARED_CORES}`;

/** Runs a command as root on a host. Throws its output when it fails. */
export async function on(real: LiveDeployment, host: string, shell: string): Promise<string> {
  const { exitCode, stdout, stderr } = await real.fleet.exec(host, shell);
  if (exitCode !== 0) throw new Error(`${host}: ${shell}: exit ${exitCode}: ${stdout}${stderr}`);
  return stdout;
}

interface QueueRow {
  name: string;
  leader?: string;
}

/** The host of each queue's leader by the queue's name, according to one node. */
export async function readLeaders(real: LiveDeployment, from: string): Promise<Map<string, string>> {
  const list = 'rabbitmqctl -q list_queues -p keybuzz name leader --formatter json';
  const rows = JSON.parse(await on(real, from, list)) as QueueRow[];
  return new Map(rows.map(({ name, leader }) => [name, leader?.replace('rabbit@', '') ?? 'none']));
}

interface ClusterStatus {
  running_nodes: string[];
}

/** Hosts whose nodes run according to one node, sorted. */
export async function listRunning(real: LiveDeployment, from: string): Promise<string[]> {
  const status = JSON.parse(await on(real, from, 'rabbitmqctl -q cluster_status --formatter json')) as ClusterStatus;
  return status.running_nodes.map((node) => node.replace('rabbit@', '')).sort();
}
