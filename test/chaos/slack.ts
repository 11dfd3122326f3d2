import { SandboxError, type Message } from '../../sandbox/slack/index.ts';
import type { ActionId } from '../../src/presenters/message/actions.ts';
import { until } from '../fleet/host/process.ts';
import { messageWith, readable } from '../helpers/slack/messages.ts';
import type { Shard } from './shard.ts';
import type { Approving } from './scenario.ts';
import type { RunWatcher } from './watching.ts';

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
  return clickOn(await untilButton(shard, click.runId, click.action), shard, who, click);
}

async function clickOn(message: Message, shard: Shard, who: string, click: Click): Promise<boolean> {
  const { slack } = shard.deployment;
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

/** What the bot replies to a click that it has acked, but could not save while its Redis was away. */
const NOT_SAVED = /can't reach its database|Not sure this was saved|did not confirm the change/;

/**
 * Approves the run as the scenario demands, and clicks again whenever the bot replies that it could not save a click. One
 * that it loses silently is not repeated. Returns the Slack IDs of those whose click was acked.
 */
export async function approve(shard: Shard, watcher: RunWatcher, approving: Approving): Promise<string[]> {
  const { slack } = shard.deployment;
  const click: Click = { runId: watcher.runId, action: 'approve' };
  const countNotSaved = () =>
    ['approver', 'approver2'].flatMap((who) => slack.ephemerals(who)).filter((reply) => NOT_SAVED.test(readable(reply)))
      .length;
  const isPending = () =>
    watcher.state?.status !== 'ended' && watcher.events.every(({ body }) => body.type !== 'approval.given');

  const message = await untilButton(shard, click.runId, click.action);
  let notSaved = countNotSaved();
  const approvers = await clickApprove(message, shard, click, approving);
  for (;;) {
    await until('the answer to a click', TIMEOUT_MS, () => !isPending() || countNotSaved() > notSaved || undefined);
    if (!isPending()) return approvers;
    notSaved = countNotSaved();
    await clickOn(message, shard, 'approver', click);
  }
}

async function clickApprove(message: Message, shard: Shard, click: Click, approving: Approving): Promise<string[]> {
  const { slack } = shard.deployment;
  const [anne, aldo] = [slack.person('approver').id, slack.person('approver2').id];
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
