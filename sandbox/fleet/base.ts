import { MODULES } from '../../src/modules/index.ts';
import { listOpenPorts } from './services.ts';
import { contentHash, deployment, listInput, textInput } from './world.ts';
import type { Call, ChangeLine, ScriptResult } from './world.ts';

const DEPLOY = 'base/deploy-host.sh';

/** What is deployed on a host with base. */
export const BASE_DEPLOYED: readonly string[] = [DEPLOY];

type Fact = readonly [key: string, value: string | number];

function facts(pairs: readonly Fact[]): ScriptResult {
  const lines = [['simulated', 'yes'] as const, ...pairs].map(([key, value]) => `::fact ${key} ${value}`.trimEnd());
  return { lines, exitCode: 0 };
}

function deployHost(call: Call): ScriptResult {
  const file = (target: string): ChangeLine => ['file', target, contentHash(call.host, target)];
  const rules = listInput(call, 'RULES').map((rule): ChangeLine => {
    const [name = '', protocol = '', port = '', from = ''] = rule.split(' ');
    return ['rule', `${name}:${protocol}/${port}`, `allow from ${from}`];
  });
  return deployment(call, [
    {
      text: 'installing packages',
      changes: [
        ['package', 'ufw', 'newest, predicted', '0.36.2-9'],
        ['package', 'fail2ban', 'newest, predicted', '1.1.0-8'],
        ['package', 'docker.io', 'newest, predicted', '26.1.5+dfsg1-9+b9'],
      ],
    },
    {
      text: 'configuring the system',
      changes: [file('/etc/sysctl.d/60-keybuzz-base.conf'), file('/etc/fail2ban/jail.d/keybuzz.local')],
    },
    {
      text: 'configuring Docker',
      changes: [file('/etc/docker/daemon.json'), ['service', 'docker.service', 'start']],
    },
    {
      text: 'configuring sshd and firewall',
      changes: [
        ...rules,
        ['firewall', 'ufw', 'enabled'],
        file('/etc/ssh/sshd_config.d/00-keybuzz.conf'),
        ['service', 'ssh.service', 'reload'],
      ],
    },
  ]);
}

/** Fails like confirm-host.sh when new connections can't get in. */
function confirmHost({ host }: Call): ScriptResult {
  if (!host.isLockedOut) return facts([['access', 'confirmed']]);
  const reason = 'New SSH connections failed, so the host reverted its sshd and firewall settings.';
  const fix = 'Find the cause with ufw show added and sshd -T, then resume.';
  const revert = () => void host.deployed.delete(DEPLOY);
  return { lines: [`::fact reason ${reason}`, `::fact fix ${fix}`], exitCode: 1, onEnd: revert };
}

/** Without base, a host is as the image left it: no Docker, no firewall, default sshd. */
function statusHost(call: Call): ScriptResult {
  const isDeployed = call.host.deployed.has(DEPLOY);
  const pairs = (kind: string, otherwise: string): Fact[] =>
    listInput(call, kind.toUpperCase()).map((setting) => {
      const [key = '', value = ''] = setting.split('=');
      return [`${kind}.${key}`, isDeployed ? value : otherwise];
    });
  const names = listInput(call, 'RULES').map((rule) => rule.split(' ')[0] ?? '');
  return facts([
    ['docker', isDeployed ? 'answers' : 'stopped'],
    ['docker.driver', 'json-file'],
    ['docker.options', 'read'],
    ['fail2ban', isDeployed ? 'active' : 'inactive'],
    ['auditd', isDeployed ? 'active' : 'inactive'],
    ['swap.on', 0],
    ['swap.fstab', 0],
    ['firewall', isDeployed ? 'on' : 'absent'],
    ['firewall.policy', isDeployed ? 'DROP' : 'ACCEPT'],
    ['firewall.missing', isDeployed ? '' : names.join(',')],
    ['sshd', 'ok'],
    ...pairs('sshd', 'unset'),
    ['resolver', isDeployed ? 'active' : 'inactive'],
    ['resolver.servers', listInput(call, 'RESOLVERS').join(' ')],
    ['resolver.used', 'yes'],
    ['resolver.answers', 'yes'],
    ['clock', isDeployed ? 'yes' : 'no'],
    ['clock.offset', 3],
    ['clock.zone', isDeployed ? textInput(call, 'TIME_ZONE') : 'Etc/UTC'],
    ...pairs('sysctl', 'default'),
    ['reboot', 'no'],
    ['memory.total', 8 * 1024 ** 2],
    ['memory.available', 5 * 1024 ** 2],
    ['disk', call.host.isDiskFull ? '100 /' : '31 /'],
    ['disk.inodes', '4 /'],
    ['updates.security', call.host.updates === 'offered' ? 2 : 0],
    ...(call.host.updates === 'offered' ? [['updates.days', 3] as const] : []),
    ['updates.held', ''],
    ['updates.lists', 0],
    ['updates.last-run', 0],
  ]);
}

function statusInventory(call: Call): ScriptResult {
  const { world, host } = call;
  const peers = listInput(call, 'PEER_ADDRESSES');
  const isUp = (address: string) => [...world.values()].some((one) => one.address === address);
  return facts([
    ['name', host.name],
    ['address', 'yes'],
    ['route.source', textInput(call, 'ADDRESS')],
    ['peers.unreachable', peers.filter((address) => !isUp(address)).join(',')],
  ]);
}

/** A host without base has no firewall, so every port of a running service is open. */
function statusPorts(call: Call): ScriptResult {
  const hosts = [...call.world.values()];
  return facts(
    listInput(call, 'TARGETS').map((target) => {
      const [address = '', ports = ''] = target.split('=');
      const host = hosts.find((one) => one.address === address);
      const open = host === undefined || host.deployed.has(DEPLOY) ? [] : listOpenPorts(host);
      return [`open.${address}`, open.filter((port) => ports.split(',').includes(String(port))).join()];
    }),
  );
}

/** A service is installed where its module was deployed; applications are in K3s, so any host will do. */
function statusService(call: Call): ScriptResult {
  const { world, host } = call;
  const module = MODULES.find(({ traces }) => traces?.join() === listInput(call, 'TRACES').join());
  const hosts = module?.name === 'apps' ? [...world.values()] : [host];
  const isInstalled = hosts.some(({ deployed }) => [...deployed].some((one) => one.startsWith(`${module?.name}/`)));
  return facts([['installed', isInstalled ? 'yes' : 'no']]);
}

function adoptServices(call: Call): ScriptResult {
  const { host, mode } = call;
  const { inherited, containers = [] } = host;
  if (inherited === undefined) {
    const lines = ['::fact reason No container runs this service.', '::fact fix Start the demo with --running.'];
    return { lines, exitCode: 69 };
  }
  const isUndo = textInput(call, 'ACTION') === 'undo';
  const ports = listInput(call, 'PORTS')
    .map((port) => Number.parseInt(port))
    .filter((port) => inherited.adoptedPorts.has(port) === isUndo);
  const lines = ports.flatMap((port) => {
    const found = containers.find((container) => container.ports.includes(port));
    if (found === undefined) return [];
    return `::change adoption ${found.name} ${isUndo ? 'no longer adopted' : `container on port ${port}, image ${found.image}`}`;
  });
  const onEnd = () => {
    for (const port of ports) inherited.adoptedPorts[isUndo ? 'delete' : 'add'](port);
  };
  return { lines, exitCode: 0, ...(mode === 'check' ? {} : { onEnd }) };
}

function bootHost({ host }: Call): ScriptResult {
  return facts([
    ['boot', host.bootId],
    ['uptime', Math.floor((Date.now() - host.bootedMs) / 1000)],
  ]);
}

function rebootHost({ host, mode }: Call): ScriptResult {
  const change = `::change host ${host.name} rebooted`;
  if (mode === 'check') return { lines: [change, `::fact interrupts ${listOpenPorts(host).join()}`], exitCode: 0 };
  return { lines: [change], exitCode: 0, onEnd: () => host.reboot?.() };
}

function statusBoot({ host }: Call): ScriptResult {
  if (host.isRebooting !== true) return { lines: [], exitCode: 0 };
  return { lines: [`::fact reason ${host.name} has not rebooted.`], exitCode: 1 };
}

/** Simulates the scripts of base and inventory. */
export const BASE_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [DEPLOY]: deployHost,
  'base/adopt-services.sh': adoptServices,
  'base/boot-id.sh': bootHost,
  'base/confirm-host.sh': confirmHost,
  'base/reboot-host.sh': rebootHost,
  'base/status-boot.sh': statusBoot,
  'base/status-host.sh': statusHost,
  'base/status-service.sh': statusService,
  'base/status-ports.sh': statusPorts,
  'inventory/status-host.sh': statusInventory,
};
