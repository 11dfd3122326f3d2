import type { HostState, RunState } from '../../jobs/run/state.ts';
import { isExcerpt } from '../../modules/contract/facts.ts';
import { parseLine, type ProtocolLine } from '../../ssh/protocol/lines.ts';

function describeLine(line: ProtocolLine): string {
  switch (line.kind) {
    case 'check':
      return `Check ${line.id}: ${line.answer}, ${line.text || line.value}`;
    case 'change': {
      const detail = line.detail.replace(/ ?sha256:\S+/, '');
      return `Changed ${line.changeKind} ${line.target}${detail === '' ? '' : `: ${detail}`}`;
    }
    case 'progress':
      return `[${line.done}/${line.total}] ${line.text}`;
    case 'fact':
      return `${line.key}: ${line.value}`;
    default:
      return line.text;
  }
}

/** Makes a script's output readable. Protocol lines are put into words, and all other lines stay as they are. */
export function readableOutput(output: string): string {
  return output
    .split('\n')
    .map((line) => describeLine(parseLine(line)))
    .join('\n');
}

/** Returns a run's state without the scripts' output and log excerpts, for a person who may not read them. */
export function withoutOutput(state: RunState): RunState {
  const clear = (host: HostState): HostState => ({
    ...host,
    tail: [],
    facts: Object.fromEntries(Object.entries(host.facts).filter(([key]) => !isExcerpt(key))),
  });
  return { ...state, steps: state.steps.map((step) => ({ ...step, hosts: step.hosts.map(clear) })) };
}
