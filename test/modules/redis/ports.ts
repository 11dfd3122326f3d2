import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout } from 'node:timers/promises';

/** Shell that makes the scripts and their Python use these ports. */
export function usePorts({ redis, sentinel }: { redis: number; sentinel: number }): string {
  return `PYTHON_FILES[resp.py]+='REDIS_PORT, SENTINEL_PORT = ${redis}, ${sentinel}'
    REDIS_PORT=${redis} SENTINEL_PORT=${sentinel}`;
}

/** Waits until the port accepts connections; throws after 10 s. */
export async function untilListening(address: string, port: number): Promise<void> {
  const deadline = performance.now() + 10_000;
  for (;;) {
    const socket = connect(port, address);
    try {
      await once(socket, 'connect');
      return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await setTimeout(20);
    } finally {
      socket.destroy();
    }
  }
}
