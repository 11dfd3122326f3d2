import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { must, withNiceness } from '../host/process.ts';
import {
  describeRecord,
  objectionsTo,
  type Application,
  type Claim,
  type WitnessRecord,
  type Writes,
} from './record.ts';

const PROGRAM = join(import.meta.dirname, 'program.ts');

/** Witnesses started so far; each has an address of its own. */
let started = 0;

/** An application that is writing. */
export interface Witness {
  /** What it has written so far. */
  look(): Promise<Writes>;
  /** Waits for one more write of each client, reads everything back, and removes it. */
  stop(): Promise<WitnessRecord>;
  /** Ends it at once, and leaves its data. Does nothing after `stop`. */
  kill(): Promise<void>;
}

/**
 * Connects the network namespace of a process to the fleet's bridge, in the /16 of the application's service. The link
 * disappears with the process.
 */
async function plugIn(pid: number, { addresses }: Application): Promise<void> {
  started += 1;
  const port = `witness-${pid}`;
  const address = addresses[0]?.host.replace(/\d+\.\d+$/, `250.${started}`) ?? '';
  const ip = (commands: string[], inside: string[] = []) =>
    must([...inside, 'ip', '-batch', '-'], { input: commands.join('\n') });
  await ip([`link add ${port} type veth peer name enp7s0 netns ${pid}`, `link set ${port} master br0 up`]);
  await ip([`address add ${address}/16 dev enp7s0`, 'link set enp7s0 up'], ['nsenter', '-n', '-t', `${pid}`]);
}

/**
 * Starts the witness on a host of its own, from inside a fleet's network. Resolves once all its clients write; rejects
 * with their errors if they can't.
 */
export async function startWitness(application: Application): Promise<Witness> {
  // With a higher priority, a pause is the service's and not that of a busy machine.
  const child = spawn('unshare', ['--net', ...withNiceness(-10, [process.execPath, '--import', 'tsx', PROGRAM])]);
  const ended = once(child, 'close');
  const errors = text(child.stderr);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const nextLine = async () => {
    const next = await lines.next();
    if (next.done === true) throw new Error(`The witness of ${application.service} failed: ${await errors}`);
    return next.value;
  };
  const kill = async () => {
    child.kill('SIGKILL');
    await ended;
  };
  try {
    await nextLine();
    await plugIn(child.pid ?? 0, application);
    child.stdin.write(`${JSON.stringify(application)}\n`);
    await nextLine();
  } catch (error) {
    await kill();
    throw error;
  }
  const clients: Writes['clients'] = {};
  return {
    kill,
    async look() {
      child.stdin.write('\n');
      const news = JSON.parse(await nextLine()) as Writes;
      for (const [client, writes] of Object.entries(news.clients))
        clients[client] = (clients[client] ?? []).concat(writes);
      return { clients: { ...clients }, end: news.end };
    },
    async stop() {
      child.stdin.end();
      const record = JSON.parse(await nextLine()) as WitnessRecord;
      await ended;
      if (child.exitCode !== 0) {
        throw new Error(`The witness could not remove its data.\n${describeRecord(record)}\n${await errors}`);
      }
      return record;
    },
  };
}

/**
 * Does `work` while the witness writes, and prints what each client went through. Throws if a write was lost, a client
 * can't write in the end, or the record contradicts `readClaim`; that returns undefined if the work promised nothing.
 */
export async function witnessed<T>(
  application: Application,
  work: () => Promise<T>,
  readClaim: (result: T) => Claim | undefined = () => ({}),
): Promise<T> {
  const witness = await startWitness(application);
  try {
    const result = await work();
    const claim = readClaim(result);
    if (claim === undefined) return result;
    const record = await witness.stop();
    const reported = claim.outageSeconds === undefined ? '' : ` (reported outage: ${claim.outageSeconds} s)`;
    const seen = `The witness of ${application.service}${reported}:\n${describeRecord(record)}`;
    const objections = objectionsTo(claim, record);
    if (objections.length > 0) throw new Error(`${objections.join('\n')}\n${seen}`);
    process.stdout.write(`${seen}\n`);
    return result;
  } finally {
    await witness.kill();
  }
}
