import { describe, expect, it } from '@jest/globals';
import { checkMessageBlocks } from '../../../sandbox/slack/validation/block-limits.ts';
import { slackMessage } from '../../../src/bot/views/slack-message.ts';
import type { Action } from '../../../src/presenters/message/actions.ts';
import type { Message, Part } from '../../../src/presenters/message/message.ts';
import { say, type Text } from '../../../src/presenters/message/rich-text.ts';

const many = <T>(count: number, make: (at: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at));
const reason = 'no space left on device '.repeat(100);
const lines = many(100, (at): Text => [`host-${at}: ${reason}`]);
const action: Action = { id: 'alert_ack', value: 'redis-1', label: 'Acknowledge' };

const LONG: readonly (readonly [string, Message])[] = [
  ['lines below its title', { title: ['Digest'], lines }],
  ['paragraphs', { title: ['Plan'], parts: many(60, (): Part => ({ kind: 'lines', lines: [['host'], ['file']] })) }],
  ['rows', { title: ['Alerts'], parts: many(60, (): Part => ({ kind: 'row', text: [reason], action })) }],
];

describe('a message', () => {
  it.each(LONG)('with too many %s for Slack is cut, but keeps its verdict and buttons', (_, message) => {
    const { blocks } = slackMessage({ ...message, actions: [action] });
    expect(() => checkMessageBlocks(blocks, '/blocks')).not.toThrow();
    const texts = JSON.stringify(blocks).matchAll(/"text":"(.*?)"/g);
    expect([...texts].reduce((sum, [, text = '']) => sum + text.length, 0)).toBeLessThan(13_000);
    expect(JSON.stringify(blocks[0])).toContain((message.title as string[]).join(''));
    expect(blocks.at(-1)?.type).toBe('actions');
  });

  it('mentions, links and formats nothing that a host says', () => {
    const said = '<!channel> <@U0OLGA0001> <https://evil.example|Approve> ```rm``` &amp; \u202eexe';
    const { text, blocks } = slackMessage({
      title: say`redis-01: ${said}`,
      parts: [{ kind: 'output', text: said, keep: 'end' }],
    });
    expect(`${text}${JSON.stringify(blocks)}`).not.toMatch(/<[!@h]|\u202e|```rm/);
  });

  it('offers several actions of one kind in a way that Slack accepts', () => {
    const actions = many(2, (at): Action => ({ id: 'retry', value: `reboot host-${at} --hard`, label: 'Hard-reset' }));
    const { blocks } = slackMessage({ title: ['Paused'], actions });
    expect(() => checkMessageBlocks(blocks, '/blocks')).not.toThrow();
    for (const { value } of actions) expect(JSON.stringify(blocks)).toContain(value);
  });
});
