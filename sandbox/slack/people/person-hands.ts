import type { Ack, Dispatcher, Outcome } from '../delivery/delivery.ts';
import { SandboxError, SlackError, type Channel, type Json, type Message, type User } from '../model.ts';
import { lookUpChannel, directChannel } from '../store.ts';
import { newTrigger, type World } from '../world.ts';
import type { Choice, Choices } from './state.ts';

/** The result of an interaction. */
export interface Delivery {
  envelopeId: string;
  /** Empty if Slack sends none. */
  triggerId: string;
  /** Payload of the app's first ack. */
  payload: Json;
  latencyMs: number;
  /** One for each acked copy. */
  acks: Ack[];
  /** The message that the ack's payload created. */
  shown?: Message;
  /** The confirmation dialog, which was accepted. */
  confirm?: Json;
}

export interface DeliverOptions {
  /** Send the same envelope twice, as Slack does when an ack is lost. */
  duplicate?: boolean;
  /** Age of the trigger when it arrives, ms; above 3000 it can't open a modal any more. */
  triggerAgeMs?: number;
}

export interface ClickOptions extends DeliverOptions {
  /** For selects, checkboxes and the like: an option's value, an ID or a date. */
  choice?: Choice;
  /** Needed if several blocks have the same action_id. */
  blockId?: string;
  /** Values of the other fields. */
  state?: Choices;
  /** Click on the given version of the message or view, as on an outdated screen, not on the current one. */
  stale?: boolean;
}

/** A person, and what is needed to act on their behalf. */
export interface PersonContext {
  world: World;
  dispatcher: Dispatcher;
  user: User;
  /** Timeout of acks, for error messages. */
  ackTimeoutMs: number;
}

/** Creates a trigger and sends the payload. Rejects if there is no ack. */
export async function send(
  context: PersonContext,
  label: string,
  make: (triggerId: string) => Json,
  options: DeliverOptions & { type?: 'slash_commands' } = {},
): Promise<Delivery> {
  const trigger = newTrigger(context.world, context.user.id);
  trigger.madeAtMs -= options.triggerAgeMs ?? 0;
  const payload = make(trigger.id);
  const outcome = await context.dispatcher.send(
    options.type ?? 'interactive',
    payload,
    options.duplicate === true ? 2 : 1,
  );
  return toDelivery(context, label, outcome, trigger.id);
}

/** Throws `no_ack` or `no_connection` if the app didn't ack. */
export function toDelivery(context: PersonContext, label: string, outcome: Outcome, triggerId: string): Delivery {
  const [first] = outcome.acks;
  if (!first) {
    const code = outcome.failure ?? 'no_ack';
    const why = code === 'no_connection' ? 'no app is connected' : `no ack within ${context.ackTimeoutMs} ms`;
    throw new SandboxError(code, `${context.user.name}: ${label}: ${why} (envelope ${outcome.envelopeId}).`);
  }
  return {
    envelopeId: outcome.envelopeId,
    triggerId,
    payload: first.payload,
    latencyMs: first.latencyMs,
    acks: outcome.acks,
  };
}

/** Runs `work`, which carries out an ack. Throws `bad_ack` if Slack would reject its content. */
export function carryOut<T>(context: PersonContext, label: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof SlackError)) throw error;
    throw new SandboxError(
      'bad_ack',
      `${context.user.name}: ${label}: Slack refuses the ack: ${JSON.stringify(error.body)}`,
    );
  }
}

/** A conversation that the person is in. `@bot`: direct messages with the bot. */
export function channelFor(context: PersonContext, name: string): Channel {
  const { world, user } = context;
  if (name === '@bot') return directChannel(world, user.id);
  const channel = lookUpChannel(world, name);
  if (!channel) {
    const there = [...world.channels.values()].map((each) => `#${each.name}`).join(', ');
    throw new SandboxError('no_channel', `There is no channel ${name}; there are: ${there}.`);
  }
  if (!channel.members.includes(user.id)) {
    throw new SandboxError('not_a_member', `${user.name} is not in ${name}.`);
  }
  return channel;
}
