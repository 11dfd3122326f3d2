import { redactText } from '../../core/secret-shapes.ts';
import type { CheckResult, Explanation } from './checks.ts';

type Explained = Explanation & { text: string };

/** Applies an edit to a result, and to each of the result's separate failures. */
function editEach(result: CheckResult, edit: (one: Explained) => Partial<Explanation>): CheckResult {
  const separate = result.separate?.map((one) => ({ ...one, ...edit(one) }));
  return { ...result, ...edit(result), ...(separate && { separate }) };
}

/** Redacts every text of a result that looks like a secret. A check may quote any fact, and so any reply of a service. */
export function redactResult(result: CheckResult): CheckResult {
  const findings = result.findings?.map(redactText);
  const apps = result.apps?.map((app) => ({ ...app, failure: redactText(app.failure) }));
  const unreplicated = result.unreplicated?.map((one) => ({
    ...one,
    name: redactText(one.name),
    text: redactText(one.text),
  }));
  const lists = { ...(findings && { findings }), ...(apps && { apps }), ...(unreplicated && { unreplicated }) };
  return editEach({ ...result, ...lists }, ({ text, cause }) => ({
    text: redactText(text),
    ...(cause !== undefined && { cause: redactText(cause) }),
  }));
}

/** Removes the log lines that a result quotes. The run log is kept for good, so it must not contain the log of an app. */
export function withoutLog(result: CheckResult): CheckResult {
  return editEach(result, ({ log }) => (log === undefined ? {} : { log: { ...log, text: '' } }));
}
