import {
  facts,
  failDiskFull,
  listInput,
  refuse,
  textInput,
  type Call,
  type Container,
  type ScriptResult,
  type SimulatedHost,
} from './world.ts';

/** The units that deploy scripts install, each with a port. */
const UNITS = [
  ['postgresql/deploy-server.sh', 'patroni', 5432],
  ['postgresql/deploy-proxy.sh', 'haproxy', 5432],
  ['redis/deploy-server.sh', 'redis-server', 6379],
  ['redis/deploy-server.sh', 'redis-sentinel', 26379],
  ['redis/deploy-proxy.sh', 'haproxy', 6379],
  ['rabbitmq/deploy-server.sh', 'rabbitmq-server', 5672],
  ['rabbitmq/deploy-proxy.sh', 'haproxy', 5672],
  ['minio/install-server.sh', 'minio', 9000],
  ['mariadb/install-server.sh', 'mariadb', 3306],
  ['proxysql/deploy-proxy.sh', 'proxysql', 3306],
  ['k3s/deploy-server.sh', 'k3s', 6443],
  ['k3s/deploy-worker.sh', 'k3s-agent', 10250],
] as const;

const unit = (name: string, ports: number[]): Container => ({ name: `${name}.service`, image: '-', ports });

const modulePorts = ({ deployed }: SimulatedHost) => UNITS.filter(([script]) => deployed.has(script));

/** A container on a module's port takes the place of its unit. */
function findServices(host: SimulatedHost): Container[] {
  const { containers = [] } = host;
  const units = new Map<string, number[]>([['ssh', [22]]]);
  for (const [, name, port] of modulePorts(host)) {
    if (!containers.some(({ ports }) => ports.includes(port))) units.set(name, [...(units.get(name) ?? []), port]);
  }
  return [...containers, ...[...units].map(([name, ports]) => unit(name, ports))];
}

const isKilled = (host: SimulatedHost, { ports }: Container): boolean =>
  host.isKilled && modulePorts(host).some(([, , port]) => ports.includes(port));

const getState = (host: SimulatedHost, service: Container) =>
  isKilled(host, service) ? 'stopped' : (service.state ?? 'running');

function list(call: Call): ScriptResult {
  const { host } = call;
  const urls = listInput(call, 'URLS').map((_, at) => [`url.${at}`, 200] as const);
  const lines = findServices(host).map((service, at) => {
    const { name, image, ports, restarts = 0, stoppedSeconds = 0 } = service;
    const runtime = image === '-' ? 'systemd' : 'docker';
    const fields = [name, runtime, getState(host, service), restarts, stoppedSeconds, image, ports.join() || '-'];
    return [`service.${at + 1}`, fields.join(' ')] as const;
  });
  const adopted = [...(host.inherited?.adoptedPorts ?? [])].join();
  return facts([...urls, ...lines, ['services', lines.length], ['adopted', adopted]]);
}

/** The container or unit with the name that a person typed. */
export function findNamed(host: SimulatedHost, wanted: string): Container | undefined {
  return [...findServices(host), unit('docker', [])].find(({ name }) => [wanted, `${wanted}.service`].includes(name));
}

/** The ports of the services that are running. */
export function listOpenPorts(host: SimulatedHost): number[] {
  return findServices(host).flatMap((service) => (getState(host, service) === 'running' ? service.ports : []));
}

function withNamed(call: Call, play: (service: Container) => ScriptResult): ScriptResult {
  const wanted = textInput(call, 'SERVICE_NAME');
  const all = findServices(call.host);
  const found = findNamed(call.host, wanted);
  if (found !== undefined) return play(found);
  return refuse(`There is no service ${wanted}.`, `Choose from ${all.map(({ name }) => name).join(', ')}.`);
}

function restart({ host, mode }: Call, service: Container): ScriptResult {
  const { name, ports } = service;
  if (['docker.service', 'ssh.service'].includes(name)) {
    return refuse(`The whole host depends on ${name}, so KeyBuzz never stops it.`, 'Stop it on the host.');
  }
  const lines =
    getState(host, service) === 'stopped'
      ? [`::change service ${name} start`]
      : [`::fact interrupts ${ports.join() || '-'}`, `::change service ${name} restart`];
  if (mode === 'check') return { lines, exitCode: 0 };
  const onEnd = () => {
    if (isKilled(host, service)) host.isKilled = false;
    Object.assign(service, { state: 'running', restarts: 0 });
  };
  return { lines: [...lines, 1000, `::check started pass yes ${name} has started`], exitCode: 0, onEnd };
}

function readLog({ name, log = [`${name} has started (simulated fleet)`] }: Container): ScriptResult {
  return { lines: log.map((line) => ` ${line}`), exitCode: 0 };
}

const UPDATES = [
  '::change update libssl3t64 3.5.1-1 to 3.5.1-1+deb13u1',
  '::change update linux-image-amd64 6.12.43-1 to 6.12.48-1',
];

function restartNode(call: Call): string[] {
  const wanted = listInput(call, 'NODE_PORTS').map(Number);
  const services = findServices(call.host).filter(({ ports }) => ports.some((port) => wanted.includes(port)));
  return [
    ...services.map(({ name }) => `::change service ${name} restart`),
    `::fact interrupts ${services.flatMap(({ ports }) => ports).join() || '-'}`,
  ];
}

function planUpdate(call: Call): string[] {
  const { host } = call;
  const restarts = textInput(call, 'RESTARTS');
  if (restarts === 'node') return restartNode(call);
  if (host.updates === undefined)
    return host.isOut ? [`::change rejoin ${host.name} brought back after an unfinished run`] : [];
  const sparesVault = restarts === 'unless-vault' && findServices(host).some(({ name }) => name === 'vault');
  const when = sparesVault ? ' when you are ready to unseal Vault' : '';
  const reboot =
    restarts === 'none' || sparesVault
      ? [`::check remark warn - A reboot is still needed for linux-image-amd64: type update ${host.name}${when}`]
      : ['::fact reboots linux-image-amd64', `::fact interrupts ${listOpenPorts(host).join()}`];
  return [...(host.updates === 'offered' ? UPDATES : []), ...reboot];
}

function updateHost(call: Call): ScriptResult {
  const { host, mode } = call;
  if (host.isDiskFull) return failDiskFull(host, '/usr');
  if (mode === 'check') return { lines: planUpdate(call), exitCode: 0 };
  switch (textInput(call, 'ACTION')) {
    case 'install':
      return { lines: [500, ...UPDATES], exitCode: 0, onEnd: () => void (host.updates = 'installed') };
    case 'restart':
      return { lines: [200, ...restartNode(call)], exitCode: 0, onEnd: () => void (host.isOut = true) };
    case 'finish':
      return { lines: [], exitCode: 0, onEnd: () => void (host.isOut = false) };
    default:
      return { lines: [], exitCode: 0 };
  }
}

/** The scripts of the module `services`. */
export const SERVICES_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'services/status-host.sh': list,
  'services/status-log.sh': (call) => withNamed(call, readLog),
  'services/restart-service.sh': (call) => withNamed(call, (service) => restart(call, service)),
  'services/update-host.sh': updateHost,
};
