import type { ActionsBlock, Button, KnownBlock, Overflow } from '@slack/types';
import type { Action } from '../../presenters/message/actions.ts';
import type { Message, Part } from '../../presenters/message/message.ts';
import type { Mark, Text } from '../../presenters/message/rich-text.ts';
import { fitMessage } from './fit-message.ts';
import {
  code,
  context,
  fallback,
  headBlock,
  line,
  lineSections,
  mention,
  plain,
  section,
  tailBlock,
  time,
} from './mrkdwn.ts';

/** What `chat.postMessage` takes. */
export interface SlackMessage {
  text: string;
  blocks: KnownBlock[];
}

export const EMOJI: Readonly<Record<Mark, string>> = {
  healthy: ':white_check_mark:',
  degraded: ':warning:',
  down: ':red_circle:',
  failed: ':x:',
  unknown: ':grey_question:',
  'not-deployed': ':white_circle:',
  'needs-answer': ':raised_hand:',
  working: ':hourglass_flowing_sand:',
  waiting: ':lock:',
  stopped: ':black_square_for_stop:',
  seen: ':eyes:',
  silent: ':no_bell:',
};

/** More of one string is cut: a reason may quote the output of a program. */
const STRING_CHARS_MAX = 900;
/** Slack takes ten fields in a section. */
const FIELDS_MAX = 10;
const PARAGRAPH_BLOCKS_MAX = 4;

/** A text as mrkdwn. Strings are escaped, so none of them can mention, link or format anything. */
export function mrkdwn(text: Text): string {
  return text
    .map((part) => {
      if (typeof part === 'string') return spaced(part);
      switch (part.kind) {
        case 'bold':
          return `*${mrkdwn(part.text).replaceAll('*', '∗')}*`;
        case 'code':
          return code(part.text, 160);
        case 'mark':
          return EMOJI[part.mark];
        case 'person':
          return mention(part.person);
        case 'group':
          return /^S[A-Z0-9]{2,20}$/.test(part.id) ? `<!subteam^${part.id}>` : '';
        case 'channel':
          return /^[CGD][A-Z0-9]{2,20}$/.test(part.id) ? `<#${part.id}>` : '';
        case 'command':
          return code(`/keybuzz ${part.text}`, 200);
        case 'time':
          return time(part.iso);
        case 'link':
          return `<${part.url}|${line(part.text, 100).replaceAll('|', '/')}>`;
      }
    })
    .join('')
    .trim();
}

/** Escaped and cut, with the spaces at its ends that separate it from its neighbours. */
function spaced(text: string): string {
  const [before = ''] = /^\s*/.exec(text) ?? [];
  if (before.length === text.length) return text === '' ? '' : ' ';
  const after = /\s$/.test(text) ? ' ' : '';
  return `${before === '' ? '' : ' '}${line(text, STRING_CHARS_MAX)}${after}`;
}

function partBlocks(part: Part): KnownBlock[] {
  switch (part.kind) {
    case 'lines':
      return lineSections(part.lines.map(mrkdwn), PARAGRAPH_BLOCKS_MAX);
    case 'row':
      return [{ ...section(mrkdwn(part.text)), accessory: renderButton(part.action) }];
    case 'facts': {
      const fields = part.facts.slice(0, FIELDS_MAX).map(({ label, value }) => ({
        type: 'mrkdwn' as const,
        text: `*${line(label, 60)}*\n${mrkdwn(value)}`,
        verbatim: true,
      }));
      return fields.length === 0 ? [] : [{ type: 'section', fields }];
    }
    case 'table':
      return lineSections(
        part.rows.map((row) =>
          row
            .map(mrkdwn)
            .filter((cell) => cell !== '')
            .join(' · '),
        ),
        PARAGRAPH_BLOCKS_MAX,
      );
    case 'output': {
      const lines = part.text.trimEnd().split('\n');
      return [section(part.keep === 'end' ? tailBlock(lines, 2800) : headBlock(lines, 2800))];
    }
    case 'note':
      return [context(mrkdwn(part.text))];
  }
}

function renderButton({ id, value, label, style, confirm }: Action): Button {
  return {
    type: 'button',
    action_id: `keybuzz_${id}`,
    value,
    text: plain(label, 75),
    ...(style === undefined ? {} : { style }),
    ...(confirm === undefined
      ? {}
      : {
          confirm: {
            title: plain(confirm.question, 100),
            text: plain(confirm.text, 300),
            confirm: plain(confirm.yes, 30),
            deny: plain('Back', 30),
          },
        }),
  };
}

/** The menu behind the buttons; each choice carries the id of its action. */
function renderMenu(actions: readonly Action[]): Overflow {
  return {
    type: 'overflow',
    action_id: 'keybuzz_more',
    options: actions.slice(0, 5).map(({ id, value, label }) => ({ text: plain(label, 75), value: `${id} ${value}` })),
  };
}

function actionBlocks(actions: readonly Action[]): ActionsBlock[] {
  const major = actions.filter(({ isMinor }) => isMinor !== true);
  // Slack refuses a block with the same action ID twice, so repeats go into the menu.
  const buttons = major.filter((action) => action === major.find(({ id }) => id === action.id));
  const others = actions.filter((action) => !buttons.includes(action));
  const elements = [...buttons.map(renderButton), ...(others.length === 0 ? [] : [renderMenu(others)])];
  return elements.length === 0 ? [] : [{ type: 'actions', elements }];
}

/** A message as Slack takes it: lists are cut until it fits, the verdict and the buttons never. */
export function slackMessage({
  mark,
  title,
  to = [],
  notification = title,
  lines = [],
  parts = [],
  actions = [],
}: Message): SlackMessage {
  const emoji = mark === undefined ? '' : `${EMOJI[mark]} `;
  const first = [`${emoji}${mrkdwn(title)} ${mrkdwn(to)}`.trim(), ...lines.map(mrkdwn).filter((each) => each !== '')];
  return {
    text: fallback([mrkdwn(notification).replace(/[*`]/g, '')]),
    blocks: fitMessage([
      ...lineSections(first, PARAGRAPH_BLOCKS_MAX),
      ...parts.flatMap(partBlocks),
      ...actionBlocks(actions),
    ]),
  };
}
