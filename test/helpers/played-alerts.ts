import { reduceAlerts, type AlertInput } from '../../src/monitoring/alerts/reduce.ts';
import { CHECK_RULE, type Observation } from '../../src/monitoring/alerts/alarm-rules.ts';
import { newSubject, type AlertEvent, type SubjectState } from '../../src/monitoring/alerts/state.ts';

/** The person who handles the alerts. */
export const person = { id: 'olga', name: 'Olga' };
/** The time this many minutes after the start. */
export const at = (minute: number) => new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString();

export type Answer = Observation['answer'];
export const observation = (key: string, answer: Answer): Observation => ({
  key,
  answer,
  value: '',
  text: answer,
  severity: 'critical',
});

/** All states, starting with that of a new subject, and all events. */
export interface Played {
  states: SubjectState[];
  events: AlertEvent[];
}

/** Applies inputs to a new subject. */
export function play(all: readonly AlertInput[]): Played {
  const played: Played = { states: [newSubject('redis')], events: [] };
  for (const input of all) {
    const { state, events } = reduceAlerts(played.states.at(-1) ?? newSubject('redis'), input);
    played.states.push(state);
    played.events.push(...events);
  }
  return played;
}

/** Results of the check `one`, a minute apart. */
export const observed = (answers: readonly Answer[], rest: Partial<Extract<AlertInput, { type: 'observed' }>> = {}) =>
  answers.map((one, minute): AlertInput => ({
    type: 'observed',
    at: at(minute),
    observations: [observation('one', one)],
    isWhole: true,
    rule: CHECK_RULE,
    unreachable: [],
    suppressedBy: '',
    ...rest,
  }));
/** Types of all events in order, without changed results. */
export const types = (all: readonly AlertInput[]) =>
  play(all)
    .events.map(({ type }) => type)
    .filter((type) => type !== 'turned');
export const times = (count: number, one: Answer): Answer[] => Array.from({ length: count }, () => one);
