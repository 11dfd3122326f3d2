import { repeat } from '../../core/repeat.ts';
import type { Closer } from '../../jobs/store/types.ts';
import type { Alerts } from './alerts.ts';
import type { Severity } from './state.ts';

/** With `gone`, a condition that persists is reported again after this many looks. */
const LOOKS_TO_REPEAT = 12;
/** With `gone`, a condition that was not reported again within this many looks is over. */
const LOOKS_TO_BE_GONE = 60;

/** A condition to watch, and where to report it. */
export interface ConditionWatch {
  alerts: Pick<Alerts, 'subject' | 'report' | 'forget'>;
  /** What the alert is about: `policy`, `freeze`. */
  subject: string;
  /** Unique within the subject: `policy.yaml on install-01`. */
  name: string;
  severity: Severity;
  /** Returns the problem as a sentence of at most 300 characters; empty: there is none. */
  look: () => string | Promise<string>;
  everyMs: number;
  warn: (what: string, error: unknown) => void;
  /** Set when each machine reports its own condition: the reason given when one of them stops reporting. */
  gone?: string;
}

/** Reports the condition if it has changed; with `isRepeat` also if it persists. */
export async function reportCondition(
  watch: Omit<ConditionWatch, 'everyMs' | 'warn'>,
  isRepeat = false,
): Promise<void> {
  const { alerts, subject, name, severity, look } = watch;
  const text = await look();
  const { watches } = await alerts.subject(subject);
  const known = watches[name];
  const isKnown = text === '' ? known?.answer !== 'fail' : known?.answer === 'fail' && known.text === text;
  if (isKnown && !(isRepeat && text !== '')) return;
  const answer = text === '' ? ('pass' as const) : ('fail' as const);
  await alerts.report(subject, { observations: [{ key: name, answer, value: '', text, severity }], isWhole: false });
}

/**
 * Returns a function that looks and reports. With `gone` it also repeats its own report now and then, and removes what
 * other machines no longer report. It counts looks, not time: while Redis is unreachable nobody can report.
 */
function createLook(watch: ConditionWatch): () => Promise<void> {
  const { alerts, subject, name, gone } = watch;
  let looks = 0;
  let others: ReadonlyMap<string, { countedAt: string; looks: number }> = new Map();

  async function forgetGone(why: string): Promise<void> {
    const { watches } = await alerts.subject(subject);
    const failing = Object.entries(watches).filter(([other, { answer }]) => other !== name && answer === 'fail');
    others = new Map(
      failing.map(([other, { countedAt }]) => {
        const known = others.get(other);
        return [other, { countedAt, looks: known?.countedAt === countedAt ? known.looks + 1 : 0 }];
      }),
    );
    const keys = [...others].flatMap(([other, seen]) => (seen.looks >= LOOKS_TO_BE_GONE ? [other] : []));
    if (keys.length > 0) await alerts.forget(subject, { keys, why });
  }

  return async () => {
    looks += 1;
    await reportCondition(watch, gone !== undefined && looks % LOOKS_TO_REPEAT === 0);
    if (gone !== undefined) await forgetGone(gone);
  };
}

/**
 * Keeps an alert open while there is a problem, with its latest text. Several processes may watch the same condition
 * under one name: it is reported once.
 */
export function watchCondition(watch: ConditionWatch): Closer {
  return repeat(watch.everyMs, createLook(watch), (error) => watch.warn(`could not watch ${watch.subject}`, error));
}
