import { repeat } from '../../core/repeat.ts';
import type { Engine } from '../../jobs/engine.ts';
import type { Closer } from '../../jobs/store/types.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import { freezeSource, policySource, totpSource } from '../../monitoring/sources/conditions.ts';
import { policyErrorSentence, type PolicyFile } from './file.ts';
import { shownNames } from './rules.ts';
import type { Policy } from './schema.ts';

const EVERY_MS = 5_000;

/** Alerts while the one-time codes of a person in the policy are locked, until the returned function is called. */
export function pollCodes({ alerts, totp }: MonitoredEngine, policy: () => Policy, everyMs: number): Closer {
  const listLocked = async () => shownNames(policy(), await totp.listLocked(Object.keys(policy().people)));
  return alerts.poll(totpSource, listLocked, everyMs);
}

/** Alerts while policy.yaml on this machine is invalid or changes are frozen, until the returned function is called. */
export function pollPolicyAndFreeze(engine: MonitoredEngine, policyFile: PolicyFile, machine: string): Closer {
  const findPolicyError = () => policyErrorSentence(policyFile.error());
  const closers = [
    engine.alerts.poll(freezeSource, engine, EVERY_MS),
    engine.alerts.poll(policySource, { machine, findPolicyError }, EVERY_MS),
  ];
  return async () => {
    await Promise.all(closers.map((close) => close()));
  };
}

/** Enters the policy into the audit log, unless it was entered last. Throws ExternalError when Redis does not answer. */
export async function auditPolicy(engine: Pick<Engine, 'recordPolicy'>, { fileHash, people }: Policy): Promise<void> {
  if (fileHash === undefined) return;
  const accounts = Object.entries(people).flatMap(([id, { logins, slack }]) => [
    ...logins.map((login) => `login ${login} as ${id}`),
    ...slack.map((user) => `Slack ID ${user} as ${id}`),
  ]);
  await engine.recordPolicy({ hash: fileHash, accounts });
}

/** Enters each new policy into the audit log within seconds, even if nobody gives a command under it. */
export function watchPolicyVersions(
  engine: Pick<Engine, 'recordPolicy'>,
  policy: () => Policy,
  { warn, everyMs }: { warn: (what: string, error: unknown) => void; everyMs: number },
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
