import * as payloads from '../delivery/payloads.ts';
import { SandboxError, type Json, type View } from '../model.ts';
import { directChannel } from '../store.ts';
import { actionIds, asJson, findElement } from '../validation/blocks.ts';
import {
  toDelivery,
  send,
  carryOut,
  type ClickOptions,
  type DeliverOptions,
  type Delivery,
  type PersonContext,
} from './person-hands.ts';
import { formErrors, readState, type Choices } from './state.ts';
import { applySubmission, closeView, type SubmissionResult } from './view-stack.ts';

/** The current version of a view that the person has open. */
function currentView(context: PersonContext, view: View): View {
  const { world, user } = context;
  const stack = world.modals.get(user.id) ?? [];
  const now = view.type === 'home' ? world.homes.get(user.id) : stack.find((each) => each.id === view.id);
  if (now) return now;
  const open = stack.map((each) => each.callback_id).join(', ') || 'none';
  throw new SandboxError(
    'view_gone',
    `${user.name} has no ${view.type} ${view.callback_id} (${view.id}); open: ${open}.`,
  );
}

/** Clicks an element of a modal or of the home tab. */
export async function clickInView(
  context: PersonContext,
  view: View,
  actionId: string,
  options: ClickOptions = {},
): Promise<Delivery> {
  const { world, user } = context;
  const now = options.stale === true ? view : currentView(context, view);
  const target = findElement(now.blocks, actionId, options.blockId);
  if (!target) {
    const there = actionIds(now.blocks).join(', ') || 'nothing to click';
    throw new SandboxError('no_element', `The view ${now.callback_id} has no ${actionId}; it has: ${there}.`);
  }
  const shown = { ...now, state: readState(now.blocks, options.state) };
  const interaction = { view: shown, target, choice: options.choice };
  const make = (triggerId: string): Json => payloads.viewActionPayload(world, { user, triggerId }, interaction);
  const delivery = await send(context, `click ${actionId} in ${now.callback_id}`, make, options);
  const confirm = asJson(target.element.confirm);
  return { ...delivery, ...(confirm ? { confirm } : {}) };
}

/** Fills in a form and submits it. Throws if Slack's own client wouldn't send it. */
export async function submitView(
  context: PersonContext,
  view: View,
  values: Choices = {},
  options: DeliverOptions = {},
): Promise<Delivery & SubmissionResult> {
  const { world, user } = context;
  const now = currentView(context, view);
  const state = readState(now.blocks, values);
  const faults = formErrors(now.blocks, state);
  if (faults.length > 0) {
    throw new SandboxError('form_incomplete', `${now.callback_id} can't be submitted: ${faults.join('; ')}.`);
  }
  const label = `submit ${now.callback_id}`;
  const make = (triggerId: string): Json => payloads.submissionPayload(world, { user, triggerId }, { ...now, state });
  const delivery = await send(context, label, make, options);
  return { ...delivery, ...carryOut(context, label, () => applySubmission(world, now, delivery.payload)) };
}

/** Closes a modal; undefined if the app doesn't want to be notified (`notify_on_close`). */
export async function close(context: PersonContext, view: View): Promise<Delivery | undefined> {
  const now = currentView(context, view);
  closeView(context.world, now);
  if (!now.notify_on_close) return undefined;
  return send(context, `close ${now.callback_id}`, () => payloads.closedPayload(context.world, context.user, now));
}

/** Opens the app's home tab; the app receives `app_home_opened`. */
export async function openHome(context: PersonContext): Promise<Delivery> {
  const { world, user } = context;
  const channel = directChannel(world, user.id).id;
  const view = world.homes.get(user.id);
  const event_ts = world.nextTs();
  const event = { type: 'app_home_opened', user: user.id, channel, tab: 'home', event_ts, ...(view ? { view } : {}) };
  return toDelivery(context, 'open the home tab', await context.dispatcher.sendEvent(event), '');
}
