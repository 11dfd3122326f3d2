import { expect } from '@jest/globals';
import { findRemedy } from '../../../src/modules/contract/remedy.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';

export const WAL_IS_GONE = "can't catch up: the primary no longer has the WAL it needs";

/** SQL that makes the primary use up this many WAL files of 16 MB. */
export const switchWal = (times: number): string =>
  `select pg_logical_emit_message(false, 'test', ''), pg_switch_wal() from generate_series(1, ${times})`;

/** Waits until what people read includes all of these: `<state>: <headline>`, the remedy, and each check. */
export async function expectStatus(real: LiveDeployment, ...wanted: (string | RegExp)[]): Promise<void> {
  let text = '';
  const isThere = async () => {
    const results = await real.ask(postgresql);
    const { state, cause } = assessHealth(postgresql, { results, unreachable: [] });
    const { command: button = 'none', fix = 'none' } = findRemedy(postgresql, results);
    const checks = results.map((result) => `${result.check} ${result.answer}: ${result.text}`);
    text = [`${state}: ${cause}`, `button: ${button}`, `fix: ${fix}`, ...checks].join('\n');
    return wanted.every((one) => (typeof one === 'string' ? text.includes(one) : one.test(text))) || undefined;
  };
  await until('the expected status', 90_000, isThere, 2_000).catch((error: unknown) => {
    if (text === '') throw error;
  });
  for (const one of wanted) expect(text).toMatch(one);
}

/** Runs a command while the witness writes. It must end without a failed check. */
export async function expectRepair(real: LiveDeployment, text: string): Promise<void> {
  await witnessed(await describeApplication(real, 'postgresql'), async () => {
    expect(describeOutcome(await command(real, text))).toMatch(/^ok: \d+ pass(?:, \d+ warn)?$/);
  });
}

/** The command is refused for this reason. */
export async function expectRefusal(real: LiveDeployment, text: string, reason: string): Promise<void> {
  expect(describeOutcome(await command(real, text))).toMatch(new RegExp(`^refused: .*${reason}`));
}
