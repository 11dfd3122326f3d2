import { BusyError, ExternalError, HostError, KeybuzzError, explainError } from '../core/errors.ts';
import { capitalise, count, withoutFullStop } from '../core/text.ts';
import type { LockInfo } from '../jobs/locks/locks.ts';
import type { RunState } from '../jobs/run/state.ts';
import { alertLine, alertsMessage } from './alert-messages.ts';
import { auditMessage, verifiedMessage } from './audit-messages.ts';
import { choiceRows, VALUE_CHARS_MAX } from './choices.ts';
import { paragraph, smallPrint, type Message, type Part } from './message/message.ts';
import { platformMessage } from './platform-message.ts';
import type { Reply, UsageLine } from './reply.ts';
import { bold, code, command as typed, join, person, quoted, say, time, type Text } from './message/rich-text.ts';
import { groupBy } from './run/changes.ts';
import { runDetails } from './run/details.ts';
import { readableOutput } from './run/output.ts';
import { describeCancel } from './run/progress.ts';
import type { RunView } from './run/view.ts';

type Of<Kind extends Reply['kind']> = Extract<Reply, { kind: Kind }>;

const usageRows = (lines: readonly UsageLine[]): Part => ({
  kind: 'table',
  columns: [],
  rows: lines.map(({ usage, summary }) => [[bold(quoted(summary))], [typed(usage)]]),
});

function helpMessage({ title, lines, notes }: Of<'help'>): Message {
  const sections = [...groupBy(lines, ({ section = '' }) => section)].flatMap(([section, own]) =>
    section === ''
      ? usageRows(own)
      : paragraph([bold(section)], ...own.map(({ usage, summary }) => say`• ${quoted(summary)}: ${typed(usage)}`)),
  );
  return {
    title: [bold(title)],
    parts: [...sections, ...notes.map((note) => smallPrint(quoted(note)))],
  };
}

function accessMessage({ person: who, mapped, roles, may }: Of<'access'>): Message {
  const known = mapped
    ? join(roles.length === 0 ? [['no roles']] : roles.map((role) => [code(role)]), ', ')
    : ['not in policy.yaml'];
  return {
    title: say`${bold(who.name)}: ${known}`,
    lines: [[may.length === 0 ? "You can't use any commands" : 'You can use:']],
    parts: may.length === 0 ? [] : [usageRows(may)],
  };
}

function inventoryMessage({ hosts, unmanaged = [] }: Of<'inventory'>): Message {
  const rows = hosts.map(({ name, env, privateIp, role, subrole, stack }): Text[] => [
    [unmanaged.includes(name) ? `${name} (${env})` : name],
    [privateIp],
    [subrole === '' ? role : `${role}/${subrole}`],
    [stack],
  ]);
  return {
    title: [bold(count(hosts.length, 'host'))],
    parts: [{ kind: 'table', columns: ['HOST', 'ADDRESS', 'ROLE', 'STACK'], rows }],
  };
}

const STATUS: Readonly<Record<RunState['status'], string>> = {
  previewing: 'planning',
  'waiting-approval': 'needs approval',
  'waiting-locks': 'waiting',
  running: 'running',
  paused: 'paused',
  ended: 'done',
};

/** Formats a run as a row of a table. */
function runRow(state: RunState): Text[] {
  const { runId, command: text, person: who, requestedAt, status, ending } = state;
  const result = ending === undefined || ending.ending === 'ok' ? STATUS[status] : ending.ending;
  return [[bold(text)], [result], [person(who)], [time(requestedAt)], [code(runId)]];
}

function runsMessage({ runs }: Of<'runs'>): Message {
  if (runs.length === 0) return { title: ['No runs'] };
  const columns = ['COMMAND', 'STATUS', 'REQUESTED BY', 'AT', 'RUN'];
  return { title: [bold(count(runs.length, 'run'))], parts: [{ kind: 'table', columns, rows: runs.map(runRow) }] };
}

function describeHolder({ run, owner }: LockInfo): Text {
  if (run !== '') return say`${owner}'s run ${code(run)}`;
  return [owner === '' ? 'free for the next run' : owner];
}

function locksMessage({ locks, changeFreeze }: Of<'locks'>): Message {
  const frozen = changeFreeze === undefined ? [] : [quoted(changeFreeze)];
  if (locks.length === 0) return { title: ['No locks'], lines: frozen };
  const rows = locks.map((lock): Text[] => [
    [code(lock.lock)],
    describeHolder(lock),
    lock.since === '' ? [] : say`since ${time(lock.since)}`,
    [lock.reason],
    lock.queue.length === 0 ? [] : [`waiting: ${lock.queue.join(', ')}`],
  ]);
  return {
    title: [bold(count(locks.length, 'lock'))],
    lines: frozen,
    parts: [
      { kind: 'table', columns: ['LOCK', 'HELD BY', '', 'REASON', ''], rows },
      smallPrint(say`Released when the run ends. To take one away: ${typed('unlock <lock> --force <reason>')}`),
    ],
  };
}

function lockedMessage({ lock: { lock, queue } }: Of<'locked'>): Message {
  const waiting = queue.length === 0 ? [] : [[`Waiting: ${queue.join(', ')}`]];
  return {
    title: say`You have locked ${code(lock)}`,
    lines: [say`Runs that need it wait until you type ${typed(`unlock ${lock}`)}`, ...waiting],
  };
}

function reviewsMessage({ runs }: Of<'reviews'>): Message {
  if (runs.length === 0) return { title: ['Nothing to review'] };
  const rows = runs.map((run): Text[] => [
    [bold(run.command)],
    [person(run.person)],
    [run.breakGlass?.reason ?? ''],
    [code(run.runId)],
  ]);
  return {
    title: [bold(`${count(runs.length, 'run')} without approval to review`)],
    parts: [
      { kind: 'table', columns: ['COMMAND', 'BY', 'REASON', 'RUN'], rows },
      smallPrint(say`Another approver reviews it with ${typed('review <run> [note]')}`),
    ],
  };
}

function decidedMessage({ state, decision }: Of<'decided'>): Message {
  const { command, status, approval, plan } = state;
  if (decision === 'cancelled' && status === 'running') {
    const effect = plan.app === undefined ? 'Running steps finish. Nothing new starts.' : describeCancel(state);
    return { title: [`Cancelling ${command}`], lines: [[effect]] };
  }
  const missing = decision === 'approved' && approval !== undefined ? approval.needed - approval.given.length : 0;
  return {
    title: [`${capitalise(decision)} ${command}`],
    lines: missing > 0 ? [[`${count(missing, 'more approval')} needed`]] : [],
  };
}

function permissionMessage({ explanation }: Of<'permission'>): Message {
  const { decision, sentence, fix } = explanation;
  const mark = { allowed: 'healthy', approval: 'needs-answer', refused: 'failed' } as const;
  return { mark: mark[decision], title: quoted(sentence), lines: [quoted(fix)] };
}

function secretMessage({ uri, secret }: Of<'totp-enroll'>): Message {
  return {
    title: ['Enter this secret in your authenticator app. It is shown only once.'],
    lines: [[code(secret)], [code(uri)], say`Then, within 10 minutes: ${typed('totp confirm <code>')}`],
  };
}

/** Confirms that a run has started. The run's own messages follow, so this message only adds warnings. */
function startedMessage({ state, duplicate, warnings = [] }: Of<'started'>): Message {
  const did = state.proposal === undefined ? 'Started' : duplicate ? 'Already proposed' : 'Proposed';
  return { title: say`${did} ${state.command} (${code(state.runId)})`, lines: warnings.map(quoted) };
}

function logsMessage({ state, step, host, text }: Of<'logs'>): Message {
  const { title = step, hosts = [] } = state.steps.find(({ id }) => id === step) ?? {};
  const hasExpired = text === '' && hosts.some((one) => one.host === host && one.outputBytes > 0);
  return {
    title: say`${bold(host)}: ${title}`,
    parts:
      text.trim() === ''
        ? paragraph([hasExpired ? 'This output has expired' : 'No output'])
        : [{ kind: 'output', text: readableOutput(text), keep: 'end' }],
  };
}

/** The answer to a command. `viewRun` adds its command's presenter to a run that the reply shows. */
export function replyMessage(reply: Reply, viewRun: (state: RunState) => RunView): Message {
  switch (reply.kind) {
    case 'help':
      return helpMessage(reply);
    case 'access':
      return accessMessage(reply);
    case 'inventory':
      return inventoryMessage(reply);
    case 'runs':
      return runsMessage(reply);
    case 'run':
      return runDetails(viewRun(reply.state), reply.events);
    case 'locks':
      return locksMessage(reply);
    case 'locked':
      return lockedMessage(reply);
    case 'unlocked':
      return { title: say`Unlocked ${code(reply.lock)}` };
    case 'alerts':
      return alertsMessage(reply.subjects, reply.asked);
    case 'alert':
      return { title: alertLine(reply.subject), lines: reply.warning ? [[reply.warning]] : [] };
    case 'platform':
      return platformMessage(reply.platform);
    case 'logs':
      return logsMessage(reply);
    case 'started':
      return startedMessage(reply);
    case 'decided':
      return decidedMessage(reply);
    case 'audit':
      return auditMessage(reply);
    case 'audit-export':
      return {
        title: say`Exported ${count(reply.lines.length, 'event')} since ${time(reply.since)}`,
        lines: reply.isCut ? [['There are more events than one export can hold. Narrow it down.']] : [],
      };
    case 'audit-verified':
      return verifiedMessage(reply.verified);
    case 'permission':
      return permissionMessage(reply);
    case 'frozen':
      return {
        title: say`${bold('Change freeze is on')}: ${reply.freeze.reason}`,
        lines: [
          say`Started by ${person(reply.freeze.person)}, ${time(reply.freeze.at)}. To end it: ${typed('unfreeze')}`,
        ],
      };
    case 'unfrozen':
      return {
        title: ['Change freeze is off'],
        lines: reply.paused.map((run) => say`Paused: ${typed(`resume ${run}`)}`),
      };
    case 'hello':
      return { title: ['Code accepted'], lines: [say`The terminal shows the result. Then try ${typed('status')}.`] };
    case 'totp-enroll':
      return secretMessage(reply);
    case 'totp':
      return {
        title:
          reply.did === 'confirm'
            ? ['Your one-time codes are active']
            : say`The one-time codes of ${person(reply.person)} are reset`,
      };
    case 'reviews':
      return reviewsMessage(reply);
  }
}

/**
 * Shows an error with its cause and one next action. If the error may be temporary, a button offers to run `command`
 * again.
 */
export function errorMessage(error: unknown, command = ''): Message {
  if (!(error instanceof KeybuzzError)) return { mark: 'failed', title: quoted(explainError(error)) };
  const { message, fix, choices, group } = error;
  const mayPass = error instanceof ExternalError || error instanceof HostError || error instanceof BusyError;
  const next = mayPass ? command : '';
  return {
    mark: choices.length === 0 ? 'failed' : 'needs-answer',
    title: [bold(quoted(withoutFullStop(message)))],
    lines: [group === undefined ? quoted(fix) : say`Ask ${{ kind: 'group', id: group }}`],
    parts: choiceRows(choices),
    actions: next === '' || next.length > VALUE_CHARS_MAX ? [] : [{ id: 'retry', value: next, label: 'Try again' }],
  };
}
