import type { ActionsBlock, Button, HomeView, KnownBlock, SectionBlock } from '@slack/types';
import { capitalise } from '../../core/text.ts';
import { viewRun } from '../../commands/index.ts';
import type { RunState } from '../../jobs/index.ts';
import type { SubjectState } from '../../monitoring/index.ts';
import { causeOfAlert } from '../../presenters/alert-messages.ts';
import type { ModuleStatus } from '../../presenters/platform.ts';
import { bold, link, say, time } from '../../presenters/message/rich-text.ts';
import { context, line, lineSections, plain, section } from './mrkdwn.ts';
import { EMOJI, mrkdwn } from './slack-message.ts';

export const HOME_ACTION_IDS = {
  deploy: 'keybuzz_home_deploy',
  failover: 'keybuzz_home_failover',
  refresh: 'keybuzz_home_refresh',
  review: 'keybuzz_home_review',
} as const;

/** A run and the URL of its message. The URL is empty if the run has no message. */
export interface LinkedRun {
  run: RunState;
  link: string;
}

/** The data of one person's home tab. It contains nothing that the person couldn't get with a command. */
export interface Home {
  /** Runs that wait for this person's approval, and paused runs that they may see. */
  waiting: LinkedRun[];
  /** Open alerts that nobody has acknowledged. */
  alerts: SubjectState[];
  services: ModuleStatus[];
  lastChange: LinkedRun | undefined;
  /** Which buttons the person gets. */
  may: { deploy: boolean; failover: boolean; acknowledge: boolean };
  /** How the person can be added to policy.yaml. It is undefined if the policy already lists the person. */
  howToBeMapped?: string | undefined;
}

const header = (text: string): KnownBlock => ({ type: 'header', text: plain(text, 150) });

/** The row of a run that waits for the person. Its button leads to the question in the run's thread. */
function waitingRow({ run, link: url }: LinkedRun): SectionBlock {
  const isPaused = run.status === 'paused';
  const { noun } = viewRun(run).words;
  const question = isPaused ? `${capitalise(noun)} is paused` : `Approve ${noun}?`;
  const until = run.approval === undefined || isPaused ? [] : say`, expires ${time(run.approval.expiresAt)}`;
  const text = section(
    `${isPaused ? ':warning:' : ':raised_hand:'} ${mrkdwn([bold(question)])}\n${mrkdwn(say`${run.person.name}${until}`)}`,
  );
  if (url === '') return text;
  const accessory: Button = {
    type: 'button',
    action_id: HOME_ACTION_IDS.review,
    url,
    style: 'primary',
    text: plain('Review', 75),
  };
  return { ...text, accessory };
}

function alertRow({ alert }: SubjectState, mayAcknowledge: boolean): SectionBlock[] {
  if (alert === undefined) return [];
  const row = section(`:warning: ${mrkdwn([bold(causeOfAlert(alert).headline)])}\nNot acknowledged`);
  if (!mayAcknowledge) return [row];
  const accessory: Button = {
    type: 'button',
    action_id: 'keybuzz_alert_ack',
    value: alert.id,
    text: plain('Acknowledge', 75),
  };
  return [{ ...row, accessory }];
}

const NEEDS_MAX = 20;

function serviceLine({ title, state, cause }: ModuleStatus): string {
  const why = state === 'healthy' ? '' : `: ${cause || (state === 'not-deployed' ? 'not deployed' : state)}`;
  return `${EMOJI[state]} ${line(`${title}${why}`, 120)}`;
}

function services(all: readonly ModuleStatus[]): KnownBlock[] {
  if (all.length === 0) return [];
  const fields = all.map((one) => ({ type: 'mrkdwn' as const, text: serviceLine(one), verbatim: true }));
  const rows = Array.from({ length: Math.ceil(fields.length / 10) }, (_, at) => fields.slice(at * 10, at * 10 + 10));
  return [header('Services'), ...rows.map((row): SectionBlock => ({ type: 'section', fields: row }))];
}

function actions({ may }: Home): ActionsBlock {
  const button = (action: 'deploy' | 'failover' | 'refresh', label: string): Button => ({
    type: 'button',
    action_id: HOME_ACTION_IDS[action],
    value: action,
    text: plain(label, 75),
  });
  return {
    type: 'actions',
    elements: [
      ...(may.deploy ? [button('deploy', 'Deploy…')] : []),
      ...(may.failover ? [button('failover', 'Fail over…')] : []),
      button('refresh', 'Refresh'),
    ],
  };
}

/**
 * Draws one person's home tab. The runs and alerts that wait for the person come first. Empty sections are left out.
 */
export function homeView(home: Home): HomeView {
  const { waiting, alerts, lastChange, howToBeMapped, may } = home;
  const needs = [...waiting.map(waitingRow), ...alerts.flatMap((alert) => alertRow(alert, may.acknowledge))].slice(
    0,
    NEEDS_MAX,
  );
  const change =
    lastChange === undefined
      ? []
      : [
          context(
            mrkdwn(say`Last change: ${link(lastChange.link, lastChange.run.command)}, ${lastChange.run.person.name}`),
          ),
        ];
  return {
    type: 'home',
    callback_id: 'keybuzz_home',
    blocks: [
      ...(howToBeMapped === undefined ? [] : lineSections([line(howToBeMapped, 900)], 1)),
      ...(needs.length === 0 ? [] : [header('Needs you'), ...needs]),
      ...services(home.services),
      actions(home),
      ...change,
    ],
  };
}
