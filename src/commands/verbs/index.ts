import type { Host } from '../../inventory/index.ts';
import { lockNames } from '../../jobs/locks/names.ts';
import type { RunState } from '../../jobs/run/state.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { RunView } from '../../presenters/run/view.ts';
import { wordsFor } from '../define/run-verbs.ts';
import type { Verb } from '../define/verb.ts';
import type { Grammar } from '../grammar/parse.ts';
import { access, hello } from './access.ts';
import * as alerts from './alerts.ts';
import { apps, release, rollback } from './apps.ts';
import { audit } from './audit.ts';
import { backup, restore } from './backups.ts';
import * as decisions from './decisions.ts';
import * as freeze from './freeze.ts';
import { help } from './help.ts';
import * as hosts from './hosts.ts';
import * as locks from './locks.ts';
import * as modules from './modules.ts';
import * as runs from './runs.ts';
import { restart, services } from './services.ts';
import { disk, status } from './status.ts';
import { totp } from './totp.ts';

/** Every command, in the order in which `access` shows it. */
export const VERBS: readonly Verb[] = [
  help,
  status,
  modules.plan,
  modules.deploy,
  decisions.approve,
  decisions.reject,
  runs.runs,
  runs.logs,
  decisions.cancel,
  alerts.alerts,
  alerts.ack,
  alerts.silence,
  alerts.unsilence,
  apps,
  release,
  rollback,
  modules.repair,
  modules.failover,
  modules.drill,
  modules.validate,
  backup,
  restore,
  decisions.resume,
  decisions.abandon,
  disk,
  services,
  restart,
  hosts.reboot,
  hosts.update,
  locks.lock,
  locks.unlock,
  freeze.freeze,
  freeze.unfreeze,
  hosts.inventory,
  hosts.enroll,
  modules.adopt,
  modules.migrate,
  modules.remove,
  decisions.review,
  access,
  audit,
  totp,
  hello,
];

/** Returns the command with this name, if there is one. */
export function findVerb(name: string | undefined): Verb | undefined {
  return VERBS.find((one) => one.name === name);
}

/** Every command as policy.yaml names it. */
export const POLICY_VERBS = VERBS.flatMap(({ policy }) => policy);

/** All commands, with these hosts and modules as the known names. */
export function buildGrammar(
  hosts: readonly Host[],
  modules: readonly Pick<Module, 'name' | 'aliases' | 'locks'>[],
  otherHosts: readonly Host[] = [],
): Grammar<Verb> {
  const aliases = new Map(modules.flatMap((module) => module.aliases?.map((one) => [one, module.name] as const) ?? []));
  const names = { hosts, otherHosts, modules: modules.map(({ name }) => name), aliases, locks: lockNames(modules) };
  return { verbs: VERBS, help, names };
}

/**
 * Adds the presenter of its command to a run. The log may hold runs of a command that this version lacks, which get
 * neutral words.
 */
export function viewRun(state: RunState): RunView {
  const { plan, previewOnly } = state;
  // The policy's name for a command may include a flag, as in `reboot --hard`.
  const [name] = plan.verb.split(' ');
  const command = findVerb(name);
  const presenter = command?.presenterOf?.(plan) ?? {
    words: wordsFor(`${name} of`, `Running ${name} on`, `Ran ${name} on`, `Run ${name} on`),
  };
  const isQuestion = previewOnly || command?.risk === 'none';
  return { ...state, presenter, words: presenter.words(plan.subject), isQuestion };
}
