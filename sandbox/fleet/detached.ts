import { EventEmitter, once } from 'node:events';
import type { Inputs } from '../../src/ssh/protocol/target.ts';
import { loadScripts } from '../../src/ssh/protocol/transport.ts';
import { inputsIn, variableIn } from './ssh/shell.ts';
import type { Program } from './ssh/shell.ts';
import type { Execution } from './ssh/ssh-server.ts';

/** A script that runs in a systemd unit on a host. */
export interface Work {
  /** Name of its directory: run, step and attempt. */
  name: string;
  /** The whole script. */
  text: string;
  inputs: Inputs;
  write: (text: string) => void;
  /** Aborted when the host goes down. */
  signal: AbortSignal;
}

/** Resolves to the exit status. */
export type RunWork = (work: Work) => Promise<number>;

interface Unit {
  script: string;
  output: Buffer;
  /** As ExecStopPost would have written it; empty while it runs. */
  result: string;
  /** The host went down while it ran. */
  isLost: boolean;
  stop: AbortController;
  /** Emits `news` when the unit prints or ends. */
  events: EventEmitter;
}

/** The worker's control scripts, recognized by their text. */
const SCRIPTS = {
  start: loadScripts('start.sh'),
  follow: loadScripts('follow.sh'),
  inspect: loadScripts('inspect.sh'),
};

/** A host's /var/lib/keybuzz/runs and systemd, in memory. It outlives every connection. */
export interface Runs {
  /** Answers one of the worker's control scripts; undefined for any other program. */
  answer(program: Program, execution: Execution): Promise<number> | undefined;
  /** Reboots the host: running units are lost without a result, their directories stay. */
  reboot(): void;
}

/** What forbid_start writes: this unit never started and never will. */
const REFUSED = 'refused none 0 none';

function getOutputSize(unit: Unit | undefined): number {
  return unit?.output.length ?? 0;
}

function describeState(unit: Unit | undefined): string {
  if (unit === undefined) return 'absent';
  if (unit.result !== '') return 'done';
  return unit.isLost ? 'rebooted' : 'running';
}

/** Resolves when the unit prints or ends, after `waitMs`, or when the client disconnects. */
async function untilNews(unit: Unit, waitMs: number, signal: AbortSignal): Promise<void> {
  const ended = AbortSignal.any([signal, AbortSignal.timeout(waitMs)]);
  await once(unit.events, 'news', { signal: ended }).catch(() => undefined);
}

function newUnit(script: string): Unit {
  const events = new EventEmitter();
  return { script, output: Buffer.alloc(0), result: '', isLost: false, stop: new AbortController(), events };
}

async function run(unit: Unit, asked: { name: string; inputs: Inputs }, runWork: RunWork): Promise<void> {
  const write = (text: string) => {
    unit.output = Buffer.concat([unit.output, Buffer.from(text)]);
    unit.events.emit('news');
  };
  const work = { ...asked, text: unit.script, write, signal: unit.stop.signal };
  const status = await runWork(work).catch((error: unknown) => {
    write(`simulated fleet: ${error instanceof Error ? error.message : String(error)}\n`);
    return 1;
  });
  if (unit.isLost) return;
  unit.result = status === 0 ? 'success exited 0 running' : `exit-code exited ${status} running`;
  unit.events.emit('news');
}

async function follow(unit: Unit | undefined, args: string[], execution: Execution): Promise<string> {
  const [offset = 0, bytesMax = 0, waitSeconds = 0, tailBytes = 0] = args.map(Number);
  const deadlineMs = Date.now() + waitSeconds * 1000;
  while (
    describeState(unit) === 'running' &&
    unit !== undefined &&
    getOutputSize(unit) <= offset &&
    Date.now() < deadlineMs &&
    !execution.signal.aborted
  ) {
    await untilNews(unit, deadlineMs - Date.now(), execution.signal);
  }
  const size = getOutputSize(unit);
  let from = Math.min(offset, size);
  if (tailBytes > 0 && size - from > bytesMax) from = size - tailBytes;
  const text = unit?.output.subarray(from, Math.min(size, from + bytesMax)) ?? Buffer.alloc(0);
  const result = unit === undefined || unit.result === '' ? 'none none none none' : unit.result;
  return `${describeState(unit)} ${size} ${from} ${text.length} ${result}\n${text.toString('latin1')}`;
}

/** The host went down while it ran. */
function lose(unit: Unit): void {
  unit.isLost = true;
  unit.stop.abort();
  unit.events.emit('news');
}

/** `runWork` simulates the scripts. */
export function createRuns(runWork: RunWork): Runs {
  const units = new Map<string, Unit>();
  const fences = new Map<string, number>();

  function start(directory: string, program: Program, locks: string[]): string {
    for (let at = 0; at < locks.length; at += 2) {
      const [lock = '', number = '0'] = locks.slice(at, at + 2);
      const newest = fences.get(lock) ?? 0;
      if (Number(number) < newest) return `fenced ${lock} ${newest}`;
      fences.set(lock, Number(number));
    }
    const script = variableIn(program.text, 'SCRIPT');
    const earlier = units.get(directory);
    if (earlier !== undefined) {
      const isSame = earlier.script === script || earlier.result === REFUSED;
      return isSame ? 'attached' : 'refused KEYBUZZ_RUN_KEY_REUSED other work is there';
    }
    const unit = newUnit(script);
    units.set(directory, unit);
    const name = directory.slice(directory.lastIndexOf('/') + 1);
    void run(unit, { name, inputs: inputsIn(variableIn(program.text, 'WORK')) }, runWork);
    return 'started';
  }

  /** Makes sure that a unit that hasn't started never will. */
  function forbid(directory: string): void {
    if (!units.has(directory)) units.set(directory, { ...newUnit(''), result: REFUSED });
  }

  function inspect(directory: string, how: string | undefined): string {
    if (how === 'forbid') forbid(directory);
    const unit = units.get(directory);
    return unit?.result === REFUSED ? 'refused' : describeState(unit);
  }

  async function respond(program: Program, execution: Execution): Promise<string> {
    const directory = variableIn(program.text, 'DIR');
    if (program.text.includes(SCRIPTS.start)) return `${start(directory, program, program.args.slice(2))}\n`;
    if (program.text.includes(SCRIPTS.follow)) return follow(units.get(directory), program.args, execution);
    return `${inspect(directory, program.args[0])}\n`;
  }

  return {
    answer(program, execution) {
      if (!Object.values(SCRIPTS).some((script) => program.text.includes(script))) return undefined;
      return respond(program, execution).then((text) => {
        execution.write(Buffer.from(`::answer ${text}`, 'latin1'));
        return 0;
      });
    },
    reboot() {
      for (const unit of units.values()) if (describeState(unit) === 'running') lose(unit);
    },
  };
}
