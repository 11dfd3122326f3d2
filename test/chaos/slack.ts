import { SandboxError, type Message } from '../../sandbox/slack/index.ts';
import type { ActionId } from '../../src/presenters/message/actions.ts';
import { until } from '../fleet/host/process.ts';
import { messageWith } from '../helpers/slack/messages.ts';
import type { Shard } from './shard.ts';
import type { Approving } from './scenario.ts';

const TIMEOUT_MS = 240_000;

/** Waits until a message of the run has the button. */
function untilButton({ deployment }: Shard, runId: string, action: ActionId): Promise<Message> {
  const { slack } = deployment;
  const find = () => messageWith(slack, runId, action);
  return slack.waitFor(find, TIMEOUT_MS, `the button ${action} of run ${runId}`);
}

interface Click {
  runId: string;
  action: ActionId;
  isTwice?: boolean;
}

/**
 * Clicks until there is an ack, as a person does who sees Slack's warning sign. False if the button has disappeared.
 */
export async function clickUntilAcked(shard: Shard, who: string, click: Click): Promise<boolean> {
  const { slack } = shard.deployment;
  const message = await untilButton(shard, click.runId, click.action);
  for (;;) {
    try {
      await slack.person(who).click(message, `keybuzz_${click.action}`, { duplicate: click.isTwice === true });
      return true;
    } catch (error) {
      if (!(error instanceof SandboxError)) throw error;
      if (error.code === 'no_element') return false;
      if (error.code !== 'no_ack' && error.code !== 'no_connection') throw error;
      await until('a bot that is connected', TIMEOUT_MS, () => slack.connections() > 0 || undefined);
    }
  }
}

/** Approves the run as the scenario demands. Returns the Slack IDs of those whose click was acked. */
export async function approve(shard: Shard, runId: string, approving: Approving): Promise<string[]> {
  const click: Click = { runId, action: 'approve' };
  const { slack } = shard.deployment;
  const [anne, aldo] = [slack.person('approver').id, slack.person('approver2').id];
  const message = await untilButton(shard, runId, click.action);
  switch (approving) {
    case 'click':
      await clickUntilAcked(shard, anne, click);
      return [anne];
    case 'delivered-twice':
      await clickUntilAcked(shard, anne, { ...click, isTwice: true });
      return [anne];
    case 'two-people': {
      const both = [anne, aldo].map((who) => slack.person(who).click(message, 'keybuzz_approve'));
      const results = await Promise.allSettled(both);
      // Neither click was acked, because the bot died, so one of them tries again. A click may count without an ack.
      if (results.every(({ status }) => status === 'rejected')) await clickUntilAcked(shard, anne, click);
      return [anne, aldo];
    }
    case 'bot-killed-before':
      await shard.replaceBot();
      await clickUntilAcked(shard, anne, click);
      return [anne];
    case 'bot-killed-after':
      await clickUntilAcked(shard, anne, click);
      await shard.replaceBot();
      return [anne];
  }
}
