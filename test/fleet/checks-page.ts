import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { Answer } from '../../src/modules/contract/checks.ts';

export const CHECKS_PAGE = join(import.meta.dirname, '../../docs/checks.md');

/** A check that can't be made to fail on test hosts, with the unit test that covers it. */
export interface Fixture {
  check: string;
  /** Path from the root of the repository. */
  test: string;
  /** The reason, in a few words. */
  because: string;
}

/** A module's checks and the faults that change them. */
export interface SeenFaults {
  /** `redis`, `postgresql with etcd3`. */
  section: string;
  /** A note for readers on how it was tested. */
  note?: string | undefined;
  /** IDs, in the module's order. */
  checks: readonly string[];
  /** The results without any fault. */
  healthy: Readonly<Record<string, Answer>>;
  seen: readonly { title: string; turned: Readonly<Record<string, Answer>> }[];
  fixtures: readonly Fixture[];
}

const ANSWERS: readonly Answer[] = ['fail', 'warn', 'unknown', 'pass'];

/**
 * The section's text: a line for each fault with the checks it changes, and one for each check that no fault can
 * change.
 */
export function formatSection({ section, note, checks, healthy, seen, fixtures }: SeenFaults): string {
  /** "fail `a`, `b`; unknown `c`" */
  const formatAnswers = (answers: Readonly<Record<string, Answer>>) =>
    ANSWERS.flatMap((answer) => {
      const ids = checks.filter((check) => answers[check] === answer).map((check) => `\`${check}\``);
      return ids.length === 0 ? [] : [`${answer} ${ids.join(', ')}`];
    }).join('; ');
  const unusual = formatAnswers(Object.fromEntries(Object.entries(healthy).filter(([, answer]) => answer !== 'pass')));
  const shownElsewhere = checks.flatMap((check) => fixtures.filter((fixture) => fixture.check === check));
  const lines = [
    ...seen.map(({ title, turned }) => `- ${title}: ${formatAnswers(turned)}`),
    ...shownElsewhere.map(({ check, test, because }) => `- \`${check}\`: shown by ${test} (${because})`),
  ];
  const parts = [
    `## ${section}`,
    note,
    unusual === '' ? undefined : `On healthy test hosts: ${unusual}.`,
    lines.join('\n'),
  ];
  return parts.filter((part) => part !== undefined).join('\n\n');
}

/** The committed text of a section; undefined if there is none. */
export function committedSection(page: string, section: string): string | undefined {
  return page
    .split(/^(?=## )/m)
    .find((text) => text.startsWith(`## ${section}\n`))
    ?.trimEnd();
}

/** The checks that are described in any of the module's sections. */
export function describedChecks(page: string, module: string): Set<string> {
  const sections = page.split(/^## /m).filter((text) => new RegExp(`^${module}(?: with [a-z0-9-]+)?\n`).test(text));
  const lines = sections.flatMap((text) => text.split('\n').filter((line) => line.startsWith('- ')));
  return new Set(lines.flatMap((line) => [...line.matchAll(/`([a-z0-9-]+)`/g)].map(([, check = '']) => check)));
}

/** Compares the section of docs/checks.md with the results; with KEYBUZZ_WRITE_CHECKS it writes the section instead. */
export function publishFaults(seen: SeenFaults): void {
  const page = readFileSync(CHECKS_PAGE, 'utf8');
  const text = formatSection(seen);
  const committed = committedSection(page, seen.section);
  if (process.env.KEYBUZZ_WRITE_CHECKS === undefined) {
    // If this fails, either a check doesn't behave as documented, or the section must be written again.
    expect(committed).toBe(text);
    return;
  }
  const changed = committed === undefined ? `${page.trimEnd()}\n\n${text}\n` : page.replace(committed, () => text);
  writeFileSync(CHECKS_PAGE, changed);
}
