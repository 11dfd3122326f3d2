import { repeat } from '../../core/repeat.ts';
import { listNames } from '../../core/text.ts';
import { reportCondition, watchCondition, type ConditionWatch } from '../../monitoring/alerts/condition-alerts.ts';
import { FREEZE_SUBJECT, POLICY_SUBJECT, TOTP_SUBJECT } from '../../monitoring/alerts/state.ts';
import { freezeSentence } from '../../jobs/approvals/change-freeze.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import type { Closer } from '../../jobs/store/types.ts';
import { policyErrorSentence, type PolicyFile } from './file.ts';
import { shownNames } from './rules.ts';
import type { Policy } from './schema.ts';

const EVERY_MS = 5_000;

export interface PolicyAndFreezeWatch {
  engine: Pick<MonitoredEngine, 'alerts' | 'frozen'>;
  policyFile: PolicyFile;
  /** This machine's name: another one may have another policy.yaml. */
  machine: string;
  warn: (what: string, error: unknown) => void;
  everyMs?: number;
}

const freezeWatch = ({ alerts, frozen }: PolicyAndFreezeWatch['engine']) => ({
  alerts,
  subject: FREEZE_SUBJECT,
  name: 'freeze',
  severity: 'warning' as const,
  async look() {
    const freeze = await frozen();
    return freeze === undefined ? '' : freezeSentence(freeze).slice(0, 300);
  },
});

/** Reports the start or the end of a freeze at once. */
export function reportFreeze(engine: PolicyAndFreezeWatch['engine']): Promise<void> {
  return reportCondition(freezeWatch(engine));
}

/** Alerts while somebody's one-time codes are locked: a thief may be guessing them. */
export function watchCodes(
  { alerts, totp }: Pick<MonitoredEngine, 'alerts' | 'totp'>,
  policy: () => Policy,
  { warn, everyMs }: Pick<ConditionWatch, 'warn' | 'everyMs'>,
): Closer {
  async function look(): Promise<string> {
    const locked = await totp.listLocked(Object.keys(policy().people));
    const names = listNames(shownNames(policy(), locked));
    return locked.length === 0 ? '' : `Too many wrong codes for ${names}. Type \`audit\` to see the attempts.`;
  }
  return watchCondition({ alerts, subject: TOTP_SUBJECT, name: 'codes', severity: 'critical', look, everyMs, warn });
}

/** Enters the policy into the audit log, unless it was entered last. Throws ExternalError when Redis does not answer. */
export async function auditPolicy(
  engine: Pick<MonitoredEngine, 'recordPolicy'>,
  { fileHash, people }: Policy,
): Promise<void> {
  if (fileHash === undefined) return;
  const accounts = Object.entries(people).flatMap(([id, { logins, slack }]) => [
    ...logins.map((login) => `login ${login} as ${id}`),
    ...slack.map((user) => `Slack ID ${user} as ${id}`),
  ]);
  await engine.recordPolicy({ hash: fileHash, accounts });
}

/** Enters each new policy into the audit log within seconds, even if nobody gives a command under it. */
export function watchPolicyVersions(
  engine: Pick<MonitoredEngine, 'recordPolicy'>,
  policy: () => Policy,
  { warn, everyMs }: Pick<ConditionWatch, 'warn' | 'everyMs'>,
): Closer {
  // Without this, two workers with different files would enter them in turn for ever.
  let entered: string | undefined;
  async function enterIfNew(): Promise<void> {
    const current = policy();
    if (current.fileHash !== entered) await auditPolicy(engine, current);
    entered = current.fileHash;
  }
  return repeat(everyMs, enterIfNew, (error) => warn('could not enter the policy into the audit log', error));
}

/** Alerts while policy.yaml is invalid. */
export function watchPolicy(watch: Omit<PolicyAndFreezeWatch, 'engine'> & Pick<ConditionWatch, 'alerts'>): Closer {
  const { alerts, policyFile, machine, warn, everyMs = EVERY_MS } = watch;
  return watchCondition({
    alerts,
    subject: POLICY_SUBJECT,
    name: `policy.yaml on ${machine}`,
    severity: 'critical',
    look: () => policyErrorSentence(policyFile.error()),
    everyMs,
    warn,
    // A recreated container has another name, and would never resolve the alert of the old one.
    gone: 'no bot or worker runs on that machine any more',
  });
}

/** Alerts while policy.yaml is invalid or changes are frozen. */
export function watchPolicyAndFreeze({
  engine,
  policyFile,
  machine,
  warn,
  everyMs = EVERY_MS,
}: PolicyAndFreezeWatch): Closer {
  const { alerts } = engine;
  const closers = [
    watchCondition({ ...freezeWatch(engine), everyMs, warn }),
    watchPolicy({ alerts, policyFile, machine, warn, everyMs }),
  ];
  return async () => {
    await Promise.all(closers.map((close) => close()));
  };
}
