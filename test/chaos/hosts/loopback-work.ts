import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { textInput } from '../../../sandbox/fleet/world.ts';
import type { Inputs } from '../../../src/ssh/index.ts';
import type { LedgerLine } from './ledger.ts';

/** The state of a simulated host. */
export interface LoopbackHost {
  name: string;
  address: string;
  boot: string;
  ledger: LedgerLine[];
  marks: Set<string>;
  /** Services, and whether each one is running. */
  services: Map<string, boolean>;
}

export function newLoopbackHost(name: string, address: string): LoopbackHost {
  return { name, address, boot: randomUUID(), ledger: [], marks: new Set(), services: new Map() };
}

/** A call of work.sh. */
export interface WorkCall {
  mode: 'check' | 'apply';
  inputs: Inputs;
  /** `<run>.<step>.<attempt>`; empty in check mode. */
  unit: string;
  write: (text: string) => void;
  signal: AbortSignal;
}

function record(host: LoopbackHost, kind: LedgerLine['kind'], unit: string): void {
  host.ledger.push({ host: host.name, kind, unit, atMs: Date.now(), boot: host.boot });
}

/** What work.sh would change: its mark file or its service. */
function changes(host: LoopbackHost, call: WorkCall): string[] {
  const mark = textInput(call, 'MARK');
  const service = textInput(call, 'SERVICE');
  if (service === '') return host.marks.has(mark) ? [] : [`::change mark /var/lib/keybuzz-chaos/${mark} done\n`];
  if (call.inputs.ACTION === 'start')
    return [`::change service ${service}.service started again, should it be stopped\n`];
  return host.services.get(service) === true ? [`::change service ${service}.service stopped\n`] : [];
}

/** Simulates work.sh line by line. Returns its exit status. */
export async function performWork(host: LoopbackHost, call: WorkCall): Promise<number> {
  const { mode, inputs, unit, write, signal } = call;
  if (mode === 'check') {
    for (const change of changes(host, call)) write(change);
    return 0;
  }
  record(host, 'begin', unit);
  const pieces = Number(inputs.PIECES);
  for (let piece = 1; piece <= pieces; piece += 1) {
    await delay(Number(inputs.PIECE_SECONDS) * 1000, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return 143;
    write(`::progress ${piece}/${pieces} piece ${piece}\n`);
  }
  for (const change of changes(host, call)) write(change);
  if (inputs.SERVICE === undefined) host.marks.add(textInput(call, 'MARK'));
  else host.services.set(textInput(call, 'SERVICE'), inputs.ACTION === 'start');
  record(host, 'end', unit);
  return 0;
}
