import { randomBytes } from 'node:crypto';
import { SlackError, type Json, type View } from '../model.ts';
import { asJson, asText, withIds } from '../validation/blocks.ts';
import { checkView } from '../validation/view-limits.ts';
import { announce, newId, type World } from '../world.ts';
import { readState } from './state.ts';

/** Slack's limit of stacked modals. */
const STACK_MAX = 3;

/** Creates the stored version of a view. With `old`, it replaces that view and keeps its ID and place in the stack. */
export function makeView(world: World, given: Json, old?: View): View {
  const id = old?.id ?? newId('V');
  const { team, app } = world;
  const part = (name: 'title' | 'submit' | 'close'): Json => {
    const text = asJson(given[name]);
    return text ? { [name]: text } : {};
  };
  const blocks = withIds(given.blocks);
  return {
    id,
    type: given.type === 'home' ? 'home' : 'modal',
    hash: `${Math.floor(world.nowMs() / 1000)}.${randomBytes(4).toString('hex')}`,
    callback_id: asText(given.callback_id),
    external_id: asText(given.external_id),
    private_metadata: asText(given.private_metadata),
    blocks,
    state: readState(blocks),
    root_view_id: old?.root_view_id ?? id,
    previous_view_id: old?.previous_view_id ?? null,
    app_id: app.appId,
    bot_id: app.botId,
    team_id: team.id,
    clear_on_close: given.clear_on_close === true,
    notify_on_close: given.notify_on_close === true,
    ...part('title'),
    ...part('submit'),
    ...part('close'),
  };
}

/** The stack that contains this view, and whose it is. */
function findStack(world: World, viewId: string): { userId: string; stack: View[] } | undefined {
  for (const [userId, stack] of world.modals) {
    if (stack.some((view) => view.id === viewId)) return { userId, stack };
  }
  return undefined;
}

/** Opens a modal, replacing the person's stack. */
export function openView(world: World, userId: string, given: Json): View {
  const view = makeView(world, checkView(given, 'modal'));
  if (view.external_id !== '' && findView(world, { external: view.external_id })) {
    throw new SlackError('duplicate_external_id');
  }
  world.modals.set(userId, [view]);
  announce(world, 'view', view, 'opened');
  return view;
}

/** Puts a modal on top of the others. */
function pushView(world: World, userId: string, given: Json): View {
  const stack = world.modals.get(userId) ?? [];
  const below = stack.at(-1);
  if (!below) throw new SlackError('not_found');
  if (stack.length >= STACK_MAX) throw new SlackError('push_limit_reached');
  const made = makeView(world, checkView(given, 'modal'));
  const view = { ...made, root_view_id: below.root_view_id, previous_view_id: below.id };
  world.modals.set(userId, [...stack, view]);
  announce(world, 'view', view, 'pushed');
  return view;
}

/** An open modal by id or external id. */
function findView(world: World, by: { id?: string | undefined; external?: string | undefined }): View | undefined {
  const all = [...world.modals.values()].flat();
  return all.find((view) => view.id === by.id || (by.external !== undefined && view.external_id === by.external));
}

/** Replaces an open modal. */
function replaceView(world: World, old: View, given: Json): View {
  const place = findStack(world, old.id);
  if (!place) throw new SlackError('not_found');
  const view = makeView(world, checkView(given, 'modal'), old);
  world.modals.set(
    place.userId,
    place.stack.map((each) => (each.id === old.id ? view : each)),
  );
  announce(world, 'view', view, 'updated');
  return view;
}

/** Closes this modal or, with `all`, the whole stack. */
export function closeView(world: World, view: View, all = false): void {
  const place = findStack(world, view.id);
  if (!place) return;
  const rest = all ? [] : place.stack.filter((each) => each.id !== view.id);
  world.modals.set(place.userId, rest);
  announce(world, 'view', view, 'closed');
}

/** The effect of the app's ack on a submitted form. */
export interface SubmissionResult {
  responseAction: 'close' | 'errors' | 'update' | 'push' | 'clear';
  /** Errors by block_id, if the form stays open. */
  errors: Record<string, string>;
  /** The view on top afterwards. */
  view?: View;
}

/** Carries out the ack of a submission; throws SlackError if Slack would reject it. */
export function applySubmission(world: World, view: View, payload: Json): SubmissionResult {
  const userId = findStack(world, view.id)?.userId ?? '';
  const resultWith = (responseAction: SubmissionResult['responseAction'], errors = {}): SubmissionResult => {
    const top = world.modals.get(userId)?.at(-1);
    return { responseAction, errors, ...(top ? { view: top } : {}) };
  };
  switch (payload.response_action) {
    case undefined:
      closeView(world, view);
      return resultWith('close');
    case 'clear':
      closeView(world, view, true);
      return resultWith('clear');
    case 'update':
      replaceView(world, view, asJson(payload.view) ?? {});
      return resultWith('update');
    case 'push':
      pushView(world, userId, asJson(payload.view) ?? {});
      return resultWith('push');
    case 'errors':
      return resultWith('errors', checkErrors(view, asJson(payload.errors) ?? {}));
    default:
      throw new SlackError('invalid_response_action', { given: payload.response_action });
  }
}

function checkErrors(view: View, errors: Json): Record<string, string> {
  const entries = Object.entries(errors);
  if (entries.length === 0) throw new SlackError('missing_errors');
  for (const [blockId, text] of entries) {
    const block = view.blocks.find((each) => each.block_id === blockId);
    if (block?.type !== 'input' || typeof text !== 'string')
      throw new SlackError('invalid_errors', { block_id: blockId });
  }
  return errors as Record<string, string>;
}
