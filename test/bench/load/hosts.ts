import { setTimeout as delay } from 'node:timers/promises';
import { createRuns, type Work } from '../../../sandbox/fleet/detached.ts';
import { readProgram } from '../../../sandbox/fleet/ssh/shell.ts';
import { startSshServer, type Execution, type SshServer } from '../../../sandbox/fleet/ssh/ssh-server.ts';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import type { HostsOrder } from './processes.ts';

// Hosts in their own process: an SSH server per address, all with one key. Started by processes.ts.

/** How many servers start at the same time. */
const LISTEN_AT_ONCE = 200;

async function work({ inputs, write, signal }: Work): Promise<number> {
  const pieces = Number(inputs.PIECES);
  const pieceMs = Number(inputs.PIECE_MS);
  for (let piece = 1; piece <= pieces; piece += 1) {
    await delay(pieceMs, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return 143;
    write(`::progress ${piece}/${pieces} piece ${piece}\n`);
  }
  write('::change mark work done\n');
  return 0;
}

function startHost(address: string, port: number, order: HostsOrder, hostKey: string): Promise<SshServer> {
  const runs = createRuns(work);
  return startSshServer({
    address,
    port,
    hostKey,
    authorizedKey: order.authorizedKey,
    execute(execution: Execution) {
      const program = readProgram(execution.stdin);
      const answer = runs.answer(program, execution);
      if (answer !== undefined) return answer;
      execution.write(
        program.mode === 'check' ? '::change mark work planned\n' : '::check answers pass 1 it answers\n',
      );
      return Promise.resolve(0);
    },
  });
}

process.once('message', (order: HostsOrder) => {
  const open = async () => {
    const key = generateSshKey();
    const [first = '', ...rest] = order.addresses;
    const { port } = await startHost(first, 0, order, key.private);
    for (let at = 0; at < rest.length; at += LISTEN_AT_ONCE) {
      await Promise.all(rest.slice(at, at + LISTEN_AT_ONCE).map((one) => startHost(one, port, order, key.private)));
    }
    process.send?.({ port, hostKey: key.public });
  };
  void open();
});
process.once('disconnect', () => process.exit(0));
