import fc from 'fast-check';
import { HOME_ACTION_IDS } from '../../src/bot/views/home.ts';
import { CONFIRM_MODAL, REJECT_MODAL, RUN_MODAL, SILENCE_MODAL } from '../../src/bot/views/modals.ts';
import { ACTION_IDS } from '../../src/presenters/message/actions.ts';
import { API_URL } from './bolt.ts';
import { hostile } from './inputs.ts';

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

const team = { id: 'T0KEYBUZZ', domain: 'keybuzz' };
const user = { id: 'U0OPERATOR', username: 'operator', team_id: 'T0KEYBUZZ' };
const origin = { api_app_id: 'A0KEYBUZZ', token: 'verification', team, user, trigger_id: '1.2.abc' };
const channel = { id: 'C0OPS', name: 'ops' };
const responseUrl = new URL('/actions/1', API_URL).toString();

const command: Json = {
  token: 'verification',
  team_id: 'T0KEYBUZZ',
  team_domain: 'keybuzz',
  channel_id: 'C0OPS',
  channel_name: 'ops',
  user_id: 'U0OPERATOR',
  user_name: 'operator',
  command: '/keybuzz',
  text: 'deploy redis',
  api_app_id: 'A0KEYBUZZ',
  is_enterprise_install: 'false',
  response_url: responseUrl,
  trigger_id: '1.2.abc',
};

const option = (value: string) => ({ text: { type: 'plain_text', text: value }, value });

/** A click on a button, or on a choice of a menu. */
export function click(action: string, type = 'button', value = 'lusab-babad lusab-babad-2'): Json {
  const chosen = { value, selected_option: option('silence redis-12 1h') };
  return {
    ...origin,
    type: 'block_actions',
    container: { type: 'message', message_ts: '1.000001', channel_id: 'C0OPS', is_ephemeral: false },
    channel,
    message: { type: 'message', ts: '1.000001', text: 'x', user: 'U0KEYBUZZ' },
    state: { values: {} },
    response_url: responseUrl,
    actions: [{ type, action_id: action, block_id: 'b', action_ts: '1.2', ...chosen }],
  };
}

const submission: Json = {
  ...origin,
  type: 'view_submission',
  view: {
    id: 'V0FORM',
    type: 'modal',
    callback_id: REJECT_MODAL.callback,
    private_metadata: 'lusab-babad',
    hash: 'h',
    state: { values: { [REJECT_MODAL.reason]: { [REJECT_MODAL.reason]: { type: 'plain_text_input', value: 'no' } } } },
    root_view_id: 'V0FORM',
  },
  response_urls: [],
};

/** A submitted form, with values for the fields of all our modals. */
function filled(callback: string, metadata: string): Json {
  return {
    ...(submission as object),
    view: {
      id: 'V0FORM',
      type: 'modal',
      callback_id: callback,
      private_metadata: metadata,
      hash: 'h',
      state: {
        values: {
          [RUN_MODAL.module]: { [RUN_MODAL.module]: { type: 'static_select', selected_option: option('redis') } },
          [RUN_MODAL.how]: { [RUN_MODAL.how]: { type: 'radio_buttons', selected_option: option('run') } },
          [SILENCE_MODAL.until]: {
            [SILENCE_MODAL.until]: { type: 'datetimepicker', selected_date_time: Math.floor(Date.now() / 1000) + 3600 },
          },
          [SILENCE_MODAL.reason]: { [SILENCE_MODAL.reason]: { type: 'plain_text_input', value: 'new disks' } },
          [CONFIRM_MODAL.code]: { [CONFIRM_MODAL.code]: { type: 'plain_text_input', value: '123 456' } },
          [CONFIRM_MODAL.name]: { [CONFIRM_MODAL.name]: { type: 'plain_text_input', value: 'redis' } },
        },
      },
      root_view_id: 'V0FORM',
    },
  };
}

function event(inner: Record<string, Json>): Json {
  return {
    type: 'event_callback',
    token: 'verification',
    team_id: 'T0KEYBUZZ',
    api_app_id: 'A0KEYBUZZ',
    event: inner,
    event_id: 'Ev1',
    event_time: 1,
    authorizations: [{ team_id: 'T0KEYBUZZ', user_id: 'U0KEYBUZZ' }],
  };
}

const mention = { user: 'U0OPERATOR', channel: 'C0OPS', text: '<@U0KEYBUZZ> deploy redis', ts: '1.1', event_ts: '1.1' };

/** One of each kind of payload that the bot handles, and some that it doesn't expect. */
export const ORDINARY: Json[] = [
  command,
  ...ACTION_IDS.map((id) => click(`keybuzz_${id}`)),
  click('keybuzz_approve', 'static_select'),
  click('keybuzz_more', 'overflow'),
  submission,
  ...Object.values(HOME_ACTION_IDS).map((action) => click(action)),
  filled(SILENCE_MODAL.callback, 'redis-12'),
  filled(SILENCE_MODAL.callback, ''),
  filled(RUN_MODAL.callback, 'deploy'),
  filled(CONFIRM_MODAL.callback, 'lusab-babad lusab-babad-2 redis'),
  { ...(submission as object), type: 'view_closed', is_cleared: false },
  { ...origin, type: 'block_suggestion', action_id: 'x', block_id: 'b', value: 'r' },
  event({ type: 'app_mention', ...mention }),
  event({ type: 'message', channel_type: 'im', ...mention }),
  event({ type: 'app_home_opened', user: 'U0OPERATOR', channel: 'D0', tab: 'home', event_ts: '1.1' }),
];

/** The paths of all values in a payload. */
function listPaths(value: Json, path: (string | number)[] = []): (string | number)[][] {
  if (typeof value !== 'object' || value === null) return [path];
  const children = Array.isArray(value) ? [...value.entries()] : Object.entries(value);
  return [path, ...children.flatMap(([key, child]) => listPaths(child, [...path, key]))];
}

const REMOVED = Symbol('gone');

function replaceAt(value: Json, [key, ...rest]: (string | number)[], replacement: Json | typeof REMOVED): Json {
  if (key === undefined) return replacement === REMOVED ? null : replacement;
  if (Array.isArray(value)) {
    const items = value.map((item, at) => (at === key ? replaceAt(item, rest, replacement) : item));
    return rest.length === 0 && replacement === REMOVED ? items.filter((_, at) => at !== key) : items;
  }
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).map(([name, child]): [string, Json] =>
    name === key ? [name, replaceAt(child, rest, replacement)] : [name, child],
  );
  const isRemoved = rest.length === 0 && replacement === REMOVED;
  return Object.fromEntries(isRemoved ? fields.filter(([name]) => name !== key) : fields);
}

const odd: fc.Arbitrary<Json> = fc.oneof(
  { weight: 4, arbitrary: hostile },
  { weight: 1, arbitrary: fc.constantFrom<Json>(null, true, 0, -1, 1e308, '', [], {}, [[]], [null], { id: null }) },
  // JSON.parse creates an own property named `__proto__`.
  {
    weight: 1,
    arbitrary: fc.constant(JSON.parse('{"__proto__":{"id":"U0ADMIN"},"constructor":{"prototype":{}}}') as Json),
  },
  { weight: 1, arbitrary: fc.jsonValue({ maxDepth: 2 }) as fc.Arbitrary<Json> },
);

/** A valid payload with one to three parts replaced or removed; sometimes arbitrary JSON. */
export const payload: fc.Arbitrary<Json> = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom(...ORDINARY).chain(corrupt) },
  { weight: 1, arbitrary: odd },
);

function corrupt(ordinary: Json): fc.Arbitrary<Json> {
  const paths = listPaths(ordinary).slice(1);
  const change = fc.tuple(fc.nat(paths.length - 1), fc.oneof(odd, fc.constant(REMOVED)));
  return fc
    .array(change, { minLength: 1, maxLength: 3 })
    .map((changes) =>
      changes.reduce((value, [at, replacement]) => replaceAt(value, paths[at] ?? [], replacement as Json), ordinary),
    );
}
