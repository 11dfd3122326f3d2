import { describe, expect, it } from '@jest/globals';
import { viewRun } from '../../src/commands/index.ts';
import { homeView } from '../../src/bot/views/home.ts';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { TASKS } from '../../src/commands/verbs/help.ts';
import { CommandError, HostError } from '../../src/core/errors.ts';
import type { Alert, SubjectState } from '../../src/monitoring/index.ts';
import { toValue, type CheckResult, type Count } from '../../src/modules/contract/checks.ts';
import { findModule, MODULES } from '../../src/modules/index.ts';
import { alertMessage, failedChecksMessage, alertsMessage } from '../../src/presenters/alert-messages.ts';
import { digestMessage } from '../../src/presenters/digest.ts';
import { toCommand } from '../../src/presenters/message/actions.ts';
import type { Message } from '../../src/presenters/message/message.ts';
import { platformMessage } from '../../src/presenters/platform-message.ts';
import type { ModuleStatus, Platform } from '../../src/presenters/platform.ts';
import { errorMessage, replyMessage } from '../../src/presenters/reply-messages.ts';
import { runMessage } from '../../src/presenters/run/messages.ts';
import { statusMessage } from '../../src/presenters/status-message.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { known, POLICY } from '../commands/fakes.ts';
import { open } from '../commands/slack-and-terminal.ts';
import { ASKED, DONE, buildRequest, RUN, stateAfter } from './deploy-redis.ts';
import { LAYOUTS, toLayout } from './layouts.ts';

function moduleNamed(name: string) {
  const module = findModule(name);
  if (module === undefined) throw new Error(`no module ${name}`);
  return module;
}

const redis = moduleNamed('redis');
const VALUES: Readonly<Record<string, string | Count>> = {
  'one-primary': 'redis-02',
  'replica-links': { ok: 1, of: 2 },
};
/** Redis is down on redis-01, which the checks of replicas notice. */
const DEGRADED: CheckResult[] = redis.checks.map(({ id }) => ({
  check: id,
  answer: 'pass',
  ...toValue(VALUES[id] ?? (id.startsWith('haproxy') ? { ok: 2, of: 2 } : { ok: 3, of: 3 })),
  text: '',
  ...(id === 'replica-links' ? { answer: 'fail', stopped: [{ service: 'Redis', host: 'redis-01' }] } : {}),
}));

const at = '2026-12-01T10:38:00Z';
const alert: Alert = {
  id: 'rabbitmq-1',
  subject: 'rabbitmq',
  openedAt: at,
  alarmedAt: at,
  voided: [],
  escalatedAt: [],
  wasSilenced: false,
  checks: Object.fromEntries(
    ['nodes-agree', 'partitions', 'entry'].map((check) => [
      check,
      {
        answer: 'fail',
        ...toValue({ ok: 2, of: 3 }),
        text: 'RabbitMQ is not running on queue-02',
        severity: 'critical',
        since: at,
        isFlapping: false,
        turns: 0,
        stopped: [{ service: 'RabbitMQ', host: 'queue-02' }],
      },
    ]),
  ),
};
const subject: SubjectState = { subject: 'rabbitmq', opened: 1, watches: {}, unreachable: {}, suppressedBy: '', alert };

const platformWith = (states: Readonly<Record<string, Partial<ModuleStatus>>>): Platform => ({
  at,
  checkedAt: at,
  hosts: { reachable: 52, all: 52 },
  modules: MODULES.filter(({ name, partOf }) => name !== 'inventory' && !partOf).map(({ name, title }) => ({
    module: name,
    title,
    state: 'healthy',
    cause: '',
    checkedAt: at,
    ...states[name],
  })),
});

const lastChange = {
  run: { ...stateAfter(DONE), command: 'deploy rabbitmq', endedAt: '2026-12-01T10:36:00Z' },
  link: 'https://kb.slack.com/p1',
};

const MESSAGES: readonly (readonly [string, () => Message])[] = [
  ['Status', () => statusMessage(redis, { runId: RUN, checks: DEGRADED, hosts: [] })],
  [
    'Status 2',
    () =>
      platformMessage(
        platformWith({
          rabbitmq: { state: 'degraded', cause: 'RabbitMQ is down on queue-02' },
          minio: { state: 'not-deployed' },
          apps: { state: 'not-deployed' },
        }),
      ),
  ],
  ['Alert', () => alertMessage({ alert, subject, lastChange })],
  [
    'Error',
    () =>
      errorMessage(
        new HostError("Can't deploy redis: the disk of redis-02 is full (97%).", {
          code: 'KEYBUZZ_X',
          fix: 'Nothing was changed. Free some space on `/`, then try again.',
        }),
        'deploy redis',
      ),
  ],
];

describe('messages', () => {
  it.each(MESSAGES)('%s looks as agreed', (name, message) => {
    expect(toLayout(slackMessage(message()))).toEqual(LAYOUTS[name]);
  });

  it.each([
    ['a typo', 'Did you mean `status redis`?', { choices: [{ command: 'status redis', summary: 'Check' }] }, 'Run it'],
    ['a missing right', 'Ask <!subteam^S0614TZR7>', { group: 'S0614TZR7' }, undefined],
  ])('%s has its own next action', (_, fix, more, label) => {
    const message = errorMessage(new CommandError('No.', { code: 'KEYBUZZ_X', fix, ...more }), 'stauts redis');
    expect(JSON.stringify(slackMessage(message).blocks[0])).toContain(fix);
    const inRows = message.parts?.flatMap((part) => (part.kind === 'row' ? part.action : [])) ?? [];
    expect([...inRows, ...(message.actions ?? [])].map((action) => action.label)).toEqual(
      label === undefined ? [] : [label],
    );
  });

  it('a run that lacks base offers to deploy it', () => {
    const refused = stateAfter([
      buildRequest(),
      {
        type: 'checks.answered',
        step: 'base',
        hosts: [],
        results: [{ check: 'services', answer: 'fail', value: '', text: 'Docker is not running on redis-02' }],
      },
      { type: 'step.finished', step: 'base', outcome: 'failed', reason: '', fix: 'Deploy base first.' },
      { type: 'run.ended', ending: 'refused', reason: '', fix: 'Deploy base first.' },
    ]);
    const { actions = [] } = runMessage(viewRun(refused));
    expect(actions.map((action) => `${action.label}: ${toCommand(action)}`)).toEqual(['Plan deploy: deploy base']);
  });

  it('Daily digest looks as agreed', () => {
    const waiting = stateAfter(ASKED);
    const links: Readonly<Record<string, string>> = { [waiting.runId]: 'p2', 'rabbitmq-1': 'p3', lb: 'p4' };
    const digest = {
      platform: platformWith({ rabbitmq: { state: 'degraded', cause: 'RabbitMQ is down on queue-02' } }),
      approvals: [viewRun(waiting)],
      paused: [],
      unreviewed: [],
      alerts: [subject],
      backups: [],
      due: ['K3s: certificates expire in 21 days', 'MariaDB: no failover in 90 days'],
      changes: [{ ...stateAfter(DONE), runId: 'lb', command: 'deploy lb' }],
    };
    const message = digestMessage(digest, (id) => `https://kb.slack.com/${links[id] ?? ''}`);
    expect(toLayout(slackMessage(message))).toEqual(LAYOUTS['Daily digest']);
  });

  it.each([
    ['healthy', 'healthy'],
    ['down', undefined],
    ['unknown', undefined],
  ] as const)('A digest that needs nobody is only green if all is well: %s', (state, mark) => {
    const platform = platformWith({ rabbitmq: { state, cause: '' } });
    const digest = {
      platform,
      approvals: [],
      paused: [],
      unreviewed: [],
      alerts: [],
      backups: [],
      due: [],
      changes: [],
    };
    expect(digestMessage(digest, () => '').mark).toBe(mark);
  });

  it('"No open alerts" is only green once something was checked', () => {
    expect(alertsMessage([], []).mark).toBe('unknown');
    expect(alertsMessage([], [{ module: 'redis', at: '2026-12-30T11:37:00Z' }]).mark).toBe('healthy');
  });

  it('Help looks as agreed', async () => {
    const mayDoAll = parsePolicy(POLICY.replace('verbs: [status,', "verbs: ['*', status,"), 'policy.yaml', known);
    const help = await open(MODULES, mayDoAll).slack('U0ANDRE', 'help');
    expect(toLayout(slackMessage(replyMessage(help, viewRun)))).toEqual(LAYOUTS.Help);
  });

  it("help's tasks fit on a phone: ten lines of 42 characters", () => {
    expect(TASKS.length).toBeLessThanOrEqual(10);
    expect(TASKS.filter(({ usage, summary }) => `${summary} · /keybuzz ${usage}`.length > 42)).toEqual([]);
  });

  it('Home tab looks as agreed', () => {
    const home = homeView({
      waiting: [{ run: stateAfter(ASKED), link: 'https://kb.slack.com/p2' }],
      alerts: [subject],
      services: platformWith({
        rabbitmq: { state: 'degraded', cause: '1 node down' },
        minio: { state: 'degraded', cause: 'end of life' },
        apps: { state: 'not-deployed' },
      }).modules,
      lastChange: { run: { ...stateAfter(DONE), command: 'deploy lb' }, link: 'https://kb.slack.com/p4' },
      may: { deploy: true, failover: true, acknowledge: true },
    });
    expect(toLayout(home)).toEqual(LAYOUTS['Home tab']);
  });

  it('fit into a terminal of 80 columns', () => {
    const style = { columns: 80, isColour: false, timeZone: 'UTC' };
    const lines = MESSAGES.flatMap(([, message]) => renderMessage(message(), style));
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  });

  it.each([
    ['2026-12-01T10:36:00Z', '2 min before'],
    ['2026-12-01T10:41:00Z', '3 min after'],
    [undefined, 'still running'],
  ])('say when the last change before or during an alert ended: %s is %s', (endedAt, when) => {
    const message = alertMessage({
      alert,
      subject,
      lastChange: { ...lastChange, run: { ...lastChange.run, endedAt } },
    });
    expect(JSON.stringify(message)).toContain(when);
  });

  it('name the checks that failed in the first reply to an alert', () => {
    expect(slackMessage(failedChecksMessage(alert)).text).toBe('3 of 15 checks failed, each involving queue-02');
  });

  it('name the stopped node in the first reply to an outage', () => {
    const checks = Object.values(alert.checks).map(
      (check) => ['virtual-hosts', { ...check, ...toValue({ ok: 0, of: 3 }) }] as const,
    );
    const outage = { ...alert, checks: Object.fromEntries(checks) };
    expect(alertMessage({ alert: outage, subject, lastChange }).notification?.[0]).toMatch(/^RabbitMQ is down\./);
    expect(failedChecksMessage(outage).lines).toEqual([['RabbitMQ is down on queue-02']]);
  });
});
