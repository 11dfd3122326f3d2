import { startAction } from './actions.ts';
import { notFound, type Action, type Server, type World } from './model.ts';

export function findServer(world: World, id: number): Server {
  const found = world.servers.get(id);
  if (found === undefined) throw notFound(`server with ID '${id}'`);
  return found;
}

function turnOff(world: World, server: Server): void {
  if (server.status === 'off') return;
  server.status = 'off';
  world.onPower(server, 'off');
}

/** Sends an ACPI signal. The action ends once it is sent; the system reacts later, or never. */
function signal(world: World, server: Server, effect: () => void): () => void {
  return () => {
    if (server.isDeaf || server.status === 'off') return;
    world.defer(world.actionMs, effect);
  };
}

const POWER: Readonly<Record<string, { command: string; createEffect: (world: World, server: Server) => () => void }>> =
  {
    // Hetzner shows a rebooting server as running all the time.
    reboot: {
      command: 'reboot_server',
      createEffect: (world, server) => signal(world, server, () => world.onPower(server, 'reboot')),
    },
    shutdown: {
      command: 'shutdown_server',
      createEffect: (world, server) => signal(world, server, () => turnOff(world, server)),
    },
    reset: {
      command: 'reset_server',
      createEffect: (world, server) => () => {
        if (server.status === 'running') world.onPower(server, 'reset');
      },
    },
    poweroff: { command: 'stop_server', createEffect: (world, server) => () => turnOff(world, server) },
    poweron: {
      command: 'start_server',
      createEffect: (world, server) => () => {
        if (server.status === 'running') return;
        server.status = 'running';
        world.onPower(server, 'on');
      },
    },
  };

/** Starts a power action, named as in its path; throws 423 while another action is running. */
export function actOnServer(world: World, server: Server, name: string): Action {
  const power = Object.hasOwn(POWER, name) ? POWER[name] : undefined;
  if (power === undefined) throw notFound(`action ${name}`);
  return startAction(world, power.command, { type: 'server', id: server.id }, power.createEffect(world, server));
}
