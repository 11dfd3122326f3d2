import { explainError } from '../../core/errors.ts';
import { listNames } from '../../core/text.ts';
import { freezeSentence, readFreeze, type FreezeSwitch } from '../../jobs/approvals/change-freeze.ts';
import type { LogStore } from '../../jobs/store/run-log.ts';
import type { KnownHostsFile } from '../../ssh/index.ts';
import { REPORTED_RULE } from '../alerts/alarm-rules.ts';
import { failure, type AlertSource, type Report } from '../alerts/source.ts';
import { DATABASE_SUBJECT, type Severity } from '../alerts/state.ts';

// The sources of alerts about KeyBuzz's own files, settings and data.

/** What a worker offers to the sources that it polls. */
export interface WorkerInput {
  store: LogStore;
  /** The name of this machine. Another machine may have other files. */
  machine: string;
  knownHosts: KnownHostsFile;
  /** Returns why policy.yaml is invalid as a sentence, or an empty text if the file is valid. */
  findPolicyError: () => string;
}

/** The report of one check that alerts at once. An empty `problem` ends the check. */
function reportProblem(key: string, problem: string, severity?: Severity): Report {
  const observations = problem === '' ? [] : [failure(key, problem, severity)];
  return { observations, rule: REPORTED_RULE, covers: (other) => other === key };
}

/** Alerts while policy.yaml is invalid on the machine of any bot or worker. */
export const policySource: AlertSource<Pick<WorkerInput, 'machine' | 'findPolicyError'>> = {
  subject: 'policy',
  title: 'policy.yaml is invalid; the previous version still applies',
  pages: 'on-request',
  // A recreated container has another name, and would never resolve the alert of the old container.
  abandonedBecause: 'no bot or worker runs on that machine any more',
  observe: ({ machine, findPolicyError }) => [reportProblem(`policy.yaml on ${machine}`, findPolicyError())],
};

/** Alerts while known_hosts is invalid on the machine of any worker. */
export const knownHostsSource: AlertSource<WorkerInput> = {
  subject: 'known-hosts',
  title: 'known_hosts is invalid; the previous version still applies',
  pages: 'on-request',
  abandonedBecause: 'no worker runs on that machine any more',
  observe({ machine, knownHosts }) {
    const error = knownHosts.error();
    // An alert holds 300 characters. We cut the start, which has the file's path, to keep the fix.
    return [reportProblem(`known_hosts on ${machine}`, error === undefined ? '' : explainError(error).slice(-300))];
  },
};

const LOSS =
  'Runs, locks, one-time codes and the audit log are gone, and modules raise no alerts. Changes are frozen. ' +
  'Get the data back with `restore keybuzz`, or type `unfreeze` and adopt or deploy each module again.';

/** Alerts from when a worker notices that Redis has lost its data until the resulting change freeze ends. */
export const databaseSource: AlertSource<WorkerInput> = {
  subject: DATABASE_SUBJECT,
  title: "KeyBuzz's database has lost its data",
  pages: 'always',
  async *observe({ store }, { state }) {
    const { dataLoss } = store.keys;
    // Version 1.0.0 recorded a loss only in the alert.
    if (state.alert === undefined && (await store.redis.exists(dataLoss)) === 0) return;
    const isFrozen = (await readFreeze(store)) !== undefined;
    if (!isFrozen) await store.redis.del(dataLoss);
    yield reportProblem('data', isFrozen ? LOSS : '');
  },
};

/** Alerts while changes are frozen. */
export const freezeSource: AlertSource<Pick<FreezeSwitch, 'frozen'>> = {
  subject: 'freeze',
  title: 'Change freeze is on',
  pages: 'on-request',
  async *observe({ frozen }) {
    const freeze = await frozen();
    yield reportProblem('freeze', freeze === undefined ? '' : freezeSentence(freeze), 'warning');
  },
};

/** Alerts while somebody's one-time codes are locked, since a thief may be guessing them. The input names these people. */
export const totpSource: AlertSource<() => Promise<string[]>> = {
  subject: 'totp',
  title: 'One-time codes are locked',
  pages: 'on-request',
  async *observe(listLocked) {
    const names = await listLocked();
    const problem = `Too many wrong codes for ${listNames(names)}. Type \`audit\` to see the attempts.`;
    yield reportProblem('codes', names.length === 0 ? '' : problem);
  },
};

/** Alerts while the URL in a variable refuses pages or heartbeats. `refusal` is "HTTP 404", or empty after a success. */
export const pagerSource: AlertSource<{ variable: string; refusal: string }> = {
  subject: 'paging',
  title: 'Paging is broken',
  pages: 'never',
  observe({ variable, refusal }) {
    const problem = `${variable} is refused (${refusal}). Correct it, restart the bot, then type \`alerts --test\`.`;
    return [reportProblem(variable, refusal === '' ? '' : problem, 'warning')];
  },
};

/** The alert of `alerts --test`. The input is the tester's name. Bots poll without a name, to notice the acknowledgement. */
export const testSource: AlertSource<string | undefined> = {
  subject: 'test',
  title: 'Test alert',
  pages: 'at-once',
  endsOnAck: () => true,
  *observe(name) {
    if (name === undefined) return;
    // Each test is a new event, even if the previous test was acknowledged a moment ago.
    yield {
      ...reportProblem('test', `${name} is testing paging. Acknowledge this alert to end it.`),
      covers: 'listed',
    };
  },
};
