import { findServices, listOpenPorts } from './services.ts';
import { failDiskFull, listInput, textInput, type Call, type ScriptResult } from './world.ts';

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

function plan(call: Call): string[] {
  const { host } = call;
  const restarts = textInput(call, 'RESTARTS');
  if (restarts === 'node') return restartNode(call);
  if (host.updates === undefined) return [];
  const reboot =
    restarts === 'none'
      ? ['::check remark warn - A reboot is still needed for linux-image-amd64: update the host by its name']
      : ['::fact reboots linux-image-amd64', `::fact interrupts ${listOpenPorts(host).join()}`];
  return [...(host.updates === 'offered' ? UPDATES : []), ...reboot];
}

/** Simulates services/update-host.sh. */
export function updateHost(call: Call): ScriptResult {
  const { host, mode } = call;
  if (host.isDiskFull) return failDiskFull(host, '/usr');
  if (mode === 'check') return { lines: plan(call), exitCode: 0 };
  switch (textInput(call, 'ACTION')) {
    case 'install':
      return { lines: [500, ...UPDATES], exitCode: 0, then: () => void (host.updates = 'installed') };
    case 'restart':
      return { lines: [200, ...restartNode(call)], exitCode: 0 };
    default:
      return { lines: [], exitCode: 0 };
  }
}
