import { appendFileSync } from 'node:fs';
import { Redis } from 'ioredis';

// For `node --import`: wraps every append to a run's log. Events are numbered from `locks.taken` on.
// KEYBUZZ_TEST_DIE, `before:7` or `after:7`: the process kills itself right before the append with the 7th event is sent to
// Redis, or right after Redis took it. KEYBUZZ_TEST_POINTS, a file: the last number of each append that Redis took.

const { KEYBUZZ_TEST_DIE: order = '', KEYBUZZ_TEST_POINTS: file } = process.env;
const [when, number] = order.split(':');
/** The key of the run's log and the sequence number of locks.taken, once this process has written that event. */
let first;

/** The first and last number of what a command appends; undefined: nothing that is numbered. */
function listEventNumbers({ name, args }) {
  if (name !== 'eval') return undefined;
  const texts = args.filter((value) => typeof value === 'string' && value.startsWith('{"seq":'));
  const events = texts.map((text) => JSON.parse(text));
  const key = args[2];
  for (const { seq, body } of events) if (body.type === 'locks.taken') first = { key, seq };
  // The entries of the audit log have sequence numbers too.
  if (first === undefined || key !== first.key) return undefined;
  const [from, to] = [events[0], events.at(-1)].map((event) => event?.seq - first.seq + 1);
  return to >= 1 ? { from, to } : undefined;
}

const dieNow = () => process.kill(process.pid, 'SIGKILL');

const send = Redis.prototype.sendCommand;
Redis.prototype.sendCommand = function (command, stream) {
  const numbers = listEventNumbers(command);
  const isIt = numbers !== undefined && numbers.from <= Number(number) && Number(number) <= numbers.to;
  if (isIt && when === 'before') dieNow();
  const sending = send.call(this, command, stream);
  // This handler runs first, so the worker never acts on the events.
  const heard = (taken) => {
    if (taken === 0) return;
    if (isIt && when === 'after') dieNow();
    if (file !== undefined) appendFileSync(file, `${numbers.to}\n`);
  };
  if (numbers !== undefined) command.promise.then(heard, () => undefined);
  return sending;
};
