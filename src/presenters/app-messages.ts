import { count } from '../core/text.ts';
import { readFacts } from '../jobs/run/any-host.ts';
import { measured } from '../jobs/run/results.ts';
import type { RunState } from '../jobs/run/state.ts';
import { AppDetails, nameVersion, splitImage, splitName, type AppSummary, type Pod } from '../modules/contract/apps.ts';
import { isPassing, type CheckResult } from '../modules/contract/checks.ts';
import { json } from '../modules/shared/facts.ts';
import type { Action } from './message/actions.ts';
import { paragraph, smallPrint, type Message } from './message/message.ts';
import { bold, code, command, join, mark, quoted, say, time, type Text } from './message/rich-text.ts';
import { firstProblem } from './run/health.ts';
import { describeUrls, excerptParts } from './run/release.ts';

const getImage = ({ images, container }: AppSummary): string => images[container] ?? '';

const countRestarts = (restarts: number): string => (restarts === 0 ? '' : count(restarts, 'restart'));

const hasProblem = ({ ready, wanted, failure }: AppSummary): boolean => ready < wanted || failure !== '';

function describeReadiness({ kind, ready, wanted, schedule, failure }: AppSummary): Text {
  if (kind !== 'CronJob') return [`${ready} of ${wanted} ready`];
  return [failure === '' ? `CronJob${schedule === 'suspended' ? ', suspended' : ''}` : 'last run failed'];
}

/** Returns the button that shows the logs of the app which these results name, or no button if they name no app. */
export function logActions(results: readonly CheckResult[]): Action[] {
  const app = results.find(({ log }) => log !== undefined)?.log?.app ?? '';
  return app === '' ? [] : [{ id: 'logs', value: app, label: 'Show logs' }];
}

/**
 * The answer to `apps`. Slack cuts a long list, so apps with a problem come first, and Kubernetes' own apps come last.
 */
export function appsMessage(checks: readonly CheckResult[]): Message {
  const apps = checks.find((one) => one.apps !== undefined)?.apps;
  const failing = checks.filter(({ answer }) => !isPassing(answer));
  const problems = [...new Set(failing.map(({ text }) => firstProblem(text)))].slice(0, 3);
  if (apps === undefined) {
    const lines = [[problems[0] ?? ''], say`Type ${command('status k3s')} to find the cause.`];
    return { mark: 'unknown', title: [bold("Can't list the apps")], lines };
  }
  const rank = (app: AppSummary) => (hasProblem(app) ? 0 : app.name.startsWith('kube-') ? 2 : 1);
  const rows = apps
    .toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name))
    .map((app): Text[] => [
      [bold(app.name)],
      describeReadiness(app),
      [nameVersion(getImage(app))],
      [countRestarts(app.restarts)],
      [app.owner],
    ]);
  const namespaces = new Set(apps.map(({ name }) => splitName(name).namespace));
  const next = ['status <app>', 'logs <app>', 'release <app> <tag>'].map((text) => [command(text)]);
  return {
    mark: failing.length > 0 || apps.some(hasProblem) ? 'degraded' : 'healthy',
    title: [bold(`${count(apps.length, 'app')} in ${count(namespaces.size, 'namespace')}`)],
    lines: problems.map((problem) => [problem]),
    parts: [
      { kind: 'table', columns: ['APP', 'READY', 'TAG', 'RESTARTS', 'OWNER'], rows },
      smallPrint(join(next, ' · ')),
    ],
    actions: logActions(failing),
  };
}

function podLine({ name, node, isReady, reason, restarts }: Pod): Text {
  const details = [splitName(name).name, isReady ? 'ready' : reason || 'not ready', node, countRestarts(restarts)];
  return say`${mark(isReady ? 'healthy' : 'down')} ${details.filter(Boolean).join(' · ')}`;
}

function releaseLine({ image, at }: AppDetails['releases'][number]): Text {
  const digest = splitImage(image).digest.slice(0, 19);
  return join([[nameVersion(image)], digest === '' ? [] : [code(digest)], [time(at)]], ' · ');
}

const section = (title: string, lines: Text[]) => (lines.length === 0 ? [] : paragraph([bold(title)], ...lines));

function statusMessage(app: AppDetails, { answer, text }: CheckResult, facts: Record<string, string>): Message {
  const { name, kind, pods, podCount, owner, schedule } = app;
  const state = isPassing(answer) ? 'healthy' : app.ready === 0 && app.wanted > 0 ? 'down' : 'degraded';
  const isIdle = kind === 'CronJob' ? schedule === 'suspended' : app.wanted === 0;
  const more = podCount > pods.length ? [[`and ${podCount - pods.length} more`]] : [];
  const about = [
    [kind],
    [code(getImage(app).replace(/@.*/, ''))],
    schedule === '' ? [] : [code(schedule)],
    owner === '' ? [] : [owner],
  ];
  return {
    mark: isIdle ? 'stopped' : state,
    title: say`${bold(`${name} is ${isIdle ? 'stopped' : state}`)}${text === '' ? '' : `: ${text}`}`,
    lines: [join(about, ' · '), ...describeUrls(app.urls)],
    parts: [
      ...section('Pods', [...pods.map(podLine), ...more]),
      ...excerptParts(facts),
      ...section('Releases', app.releases.map(releaseLine)),
    ],
    actions: [{ id: 'logs', value: name, label: 'Show logs' }],
  };
}

/** The answer to `logs <app>`. */
export function appLogsMessage({ plan, steps }: RunState): Message {
  const facts = readFacts(steps[0]);
  const parts = excerptParts(facts);
  const more = Number(facts['more-pods']);
  return {
    title: [bold(`Logs of ${plan.subject}`)],
    lines: parts.length === 0 ? [['None of its pods has started.']] : [],
    parts: [...parts, ...paragraph(more > 0 ? [`Not shown: ${count(more, 'more pod')}`] : [])],
  };
}

/** The answer to a read that has failed, with the reason. For the `action` "check", the title is "Can't check shop/api". */
export function failedReadMessage({ plan, ending }: RunState, action: string): Message {
  return {
    mark: 'failed',
    title: [bold(`Can't ${action} ${plan.subject}`)],
    lines: [quoted(`${ending?.reason ?? ''} ${ending?.fix ?? ''}`)],
  };
}

/** The answer to `status <app>`, however the run has ended. */
export function appMessage(state: RunState): Message {
  const facts = readFacts(state.steps[0]);
  const [app, [check]] = [json(AppDetails).safeParse(facts.app).data, measured(state.steps)];
  return app && check ? statusMessage(app, check, facts) : failedReadMessage(state, 'check');
}
