import { formatDuration } from '../../core/text.ts';
import { redactTokens } from '../../core/secret-shapes.ts';
import type { Engine, RunState } from '../../jobs/index.ts';
import { plainText } from '../../presenters/message/rich-text.ts';
import { readableOutput } from '../../presenters/run/output.ts';
import { approvedBy, joinDiffs } from '../../presenters/run/plan.ts';
import { STATUS_WORDS, stepMs } from '../../presenters/run/progress.ts';

/** The size limit of a file. People don't scroll through more, and Slack's clients don't show more inline. */
const FILE_BYTES_MAX = 2 * 1024 * 1024;

/** A file that is posted with a reply in a run's thread. Its text is read only when it is uploaded. */
export interface Attachment {
  name: string;
  read: (engine: Pick<Engine, 'output'>) => Promise<string>;
}

/** Removes control characters and tokens. A lone carriage return becomes a line break. */
function clean(text: string): string {
  return redactTokens(text)
    .replace(/\r\n?/g, '\n')
    .replace(/[^\P{Cc}\n\t]/gu, '');
}

/** Cuts the middle out of a text that is too long, and inserts a line that says what is missing. */
function cutMiddle(text: string, bytesMax: number): string {
  const bytes = Buffer.from(text, 'utf8');
  if (bytes.length <= bytesMax) return text;
  const whole = (part: Buffer) => part.toString('utf8').replace(/^\ufffd{1,3}|\ufffd{1,3}$/g, '');
  const head = whole(bytes.subarray(0, Math.floor(bytesMax / 4)));
  const tail = whole(bytes.subarray(bytes.length - Math.floor((bytesMax * 3) / 4)));
  const [start, end] = [head.slice(0, head.lastIndexOf('\n') + 1), tail.slice(tail.indexOf('\n') + 1)];
  const cut = bytes.length - Buffer.byteLength(start) - Buffer.byteLength(end);
  return `${start}[${cut} bytes omitted]\n${end}`;
}

const fileName = ({ plan, runId }: RunState, ending: string): string =>
  `${plan.title.replace(/[^a-z0-9]+/gi, '-').slice(0, 60)}-${runId}${ending}`;

/**
 * The file with the diffs of a plan, such as `deploy-redis-gomaz-zihos.diff`. `suffix` tells the later plans of a run
 * apart.
 */
export function planFile(state: RunState, suffix: string): Attachment {
  return {
    name: fileName(state, `${suffix}.diff`),
    read: () => Promise.resolve(cutMiddle(clean(joinDiffs(state)), FILE_BYTES_MAX)),
  };
}

/** Returns the text of the log file, which lists each step with the output of its hosts. */
async function readLog(engine: Pick<Engine, 'output'>, state: RunState): Promise<string> {
  const { runId, command, person, requestedAt, approval, steps, head } = state;
  const outputs = steps.flatMap((step) => step.hosts.filter(({ outputBytes }) => outputBytes > 0)).length;
  const share = Math.floor(FILE_BYTES_MAX / Math.max(outputs, 1));
  const parts = [
    `${command}, requested by ${person.name}, ${requestedAt.slice(0, 16).replace('T', ' ')} UTC (${runId})`,
    ...(approval?.decision === 'approved' ? [plainText(approvedBy(state))] : []),
  ];
  for (const step of steps) {
    const lastedMs = stepMs(step);
    const took = Number.isNaN(lastedMs) ? '' : ` in ${formatDuration(lastedMs)}`;
    parts.push('', `## ${step.title}: ${STATUS_WORDS[step.status]}${took}`);
    for (const { check, answer, value, text } of step.checks)
      parts.push(`${answer.padEnd(7)} ${check} ${value} ${text}`);
    for (const host of step.hosts) {
      if (host.status === 'pending') continue;
      parts.push(`# ${host.host}: ${STATUS_WORDS[host.status]}${host.reason === '' ? '' : `. ${host.reason}`}`);
      if (host.outputBytes === 0) continue;
      const output = readableOutput(await engine.output(runId, step.id, host.host));
      parts.push(cutMiddle(output, share).trimEnd());
    }
  }
  return clean(`${[...parts, '', `Newest hash of the log: ${head}`].join('\n')}\n`);
}

/** The file with the log of an ended run, such as `deploy-redis-gomaz-zihos.log`. */
export function logFile(state: RunState): Attachment {
  return { name: fileName(state, '.log'), read: (engine) => readLog(engine, state) };
}
