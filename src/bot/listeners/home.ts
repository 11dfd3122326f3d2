import type { AllMiddlewareArgs, App, BlockAction, SlackActionMiddlewareArgs } from '@slack/bolt';
import { MODULES } from '../../modules/index.ts';
import type { Homes } from '../reporters/home.ts';
import { HOME_ACTION_IDS } from '../views/home.ts';
import { RUN_MODAL, readRunForm, runModal, type RunKind } from '../views/modals.ts';
import { readClick } from './clicks.ts';
import { chosenIn, listenToModal, type Modal, type Modals } from './modals.ts';
import type { ListenerContext } from './persist-interaction.ts';

type Arguments = SlackActionMiddlewareArgs<BlockAction> & AllMiddlewareArgs;

/** The modules that a form can offer for this verb. */
function modulesWith(kind: RunKind): string[] {
  return MODULES.filter(({ operations }) => kind in operations).map(({ name }) => name);
}

/** The trigger expires after 3 s, so the form is opened before anything else. */
function listenToButton(app: App, parts: ListenerContext, modals: Modals, name: RunKind): void {
  app.action(HOME_ACTION_IDS[name], async ({ body, ack }: Arguments) => {
    const click = readClick(body, parts);
    await ack();
    try {
      await modals.open(click.triggerId, runModal(name, modulesWith(name)), click);
    } catch (error) {
      // The home tab has no message to reply to; the person can click again or type the command.
      parts.logger.warn({ err: error, form: name }, 'form of the home tab not opened');
    }
  });
}

const RUN_SUBMISSION: Modal = {
  callback: RUN_MODAL.callback,
  field: RUN_MODAL.how,
  read(view) {
    const kind = view.private_metadata;
    const modules = kind === 'deploy' || kind === 'failover' ? modulesWith(kind) : [];
    const given = { module: chosenIn(view, RUN_MODAL.module), how: chosenIn(view, RUN_MODAL.how) };
    return readRunForm(kind, given, modules);
  },
};

/** The home tab, which is published when somebody opens it, and its buttons, which open forms. */
export function listenToHome(app: App, parts: ListenerContext, modals: Modals, homes: Homes): void {
  app.event('app_home_opened', async ({ event, body }) => {
    if (event.tab === 'home') await homes.opened(event.user, body.team_id);
  });
  // Its button is a link, but Slack reports the click all the same.
  app.action(HOME_ACTION_IDS.review, ({ ack }: Arguments) => ack());
  app.action(HOME_ACTION_IDS.refresh, async ({ body, ack }: Arguments) => {
    await ack();
    const click = readClick(body, parts);
    await homes.opened(click.userId, click.teamId);
  });
  for (const name of ['deploy', 'failover'] as const) listenToButton(app, parts, modals, name);
  listenToModal(app, parts, modals, RUN_SUBMISSION);
}
