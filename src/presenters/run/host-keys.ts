import { count, listNames } from '../../core/text.ts';
import type { Change } from '../../jobs/run/events.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { paragraph, type Message, type Part } from '../message/message.ts';
import { bold, code, say, type Text } from '../message/rich-text.ts';
import type { Presenter } from './view.ts';

const USER_FILE = code('~/.ssh/known_hosts');
const COMPARE = code('ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub');
const WARNING: Text = [{ kind: 'mark', mark: 'degraded' }];
const CONFLICTING = 'conflicting-host-key';

/** The headings of the plan, by kind of change. Suspicious keys come first, because nobody compares 52 fingerprints. */
const HEADINGS: Readonly<Record<string, (keys: number) => Text[]>> = {
  [CONFLICTING]: (keys) => [
    say`${WARNING} ${bold(count(keys, 'key differs', 'keys differ'))} from the worker's ${USER_FILE}`,
    ['Unless the host was rebuilt, someone may be intercepting the connection.'],
  ],
  'new-host-key': (keys) => [say`${bold(count(keys, 'new key'))}: compare on the host's console`, [COMPARE]],
  'known-host-key': (keys) => [say`${bold(count(keys, 'key matches', 'keys match'))} the worker's ${USER_FILE}`],
};

function changesOfKind({ preview }: RunState, kind: string): Change[] {
  return (preview?.changes ?? []).filter((change) => change.kind === kind);
}

function leftOutParts({ preview }: RunState): Part[] {
  const reasons = (preview?.leftOut ?? []).map(({ reason }): Text => [`• ${reason}`]);
  return reasons.length === 0 ? [] : paragraph([bold(`${count(reasons.length, 'host')} left out`)], ...reasons);
}

/** The plan of `enroll`: every fingerprint in full, then the hosts that are left out. */
function hostKeyParts(state: RunState): Part[] {
  const groups = Object.entries(HEADINGS).flatMap(([kind, heading]): Part[] => {
    // The usual key type is omitted, so that a row fits in 80 columns.
    const rows = changesOfKind(state, kind).map(({ host, detail }) => [
      [host],
      [code(detail.replace('ssh-ed25519 ', ''))],
    ]);
    return rows.length === 0 ? [] : [...paragraph(...heading(rows.length)), { kind: 'table', columns: [], rows }];
  });
  return [...groups, ...leftOutParts(state)];
}

/** Warns approvers who don't open the plan if a host's key differs from the known key. */
function conflictLines(state: RunState): Text[] {
  const hosts = changesOfKind(state, CONFLICTING).map(({ host }) => host);
  return hosts.length === 0
    ? []
    : [say`${WARNING} The worker's ${USER_FILE} has a different key for ${listNames(hosts)}.`];
}

/** The result of `enroll all`. Undefined for a single host. */
function enrolledMessage({ plan, steps, preview }: RunState): Message | undefined {
  if (!plan.steps.some((step) => step.kind === 'enroll' && step.onlyNew)) return undefined;
  const enrolled = steps.flatMap(({ hosts }) => hosts).filter(({ status }) => status === 'ok').length;
  const title = bold(`Enrolled ${count(enrolled, 'host')}`);
  const leftOut = preview?.leftOut ?? [];
  const [first] = leftOut;
  if (first === undefined) return { mark: 'healthy', title: [enrolled === 0 ? bold('All hosts are enrolled') : title] };
  return {
    mark: 'degraded',
    title: say`${title}, left out ${listNames(leftOut.map(({ host }) => host))}`,
    lines: [[`${first.reason} ${first.fix}`]],
    actions: [{ id: 'retry', value: 'enroll all', label: 'Try again' }],
  };
}

/** The layout of `enroll`. */
export const HOST_KEYS: Omit<Presenter, 'words'> = {
  planParts: hostKeyParts,
  request: (run) => ({ lines: conflictLines(run) }),
  done: enrolledMessage,
};
