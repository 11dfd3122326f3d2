import { andMore, count, listNames } from '../core/text.ts';
import type { HostState, RunState, StepState } from '../jobs/run/state.ts';
import type { HostService, StoppedService } from '../modules/contract/checks.ts';
import {
  adviseOnService,
  describeService,
  isDown,
  isSystemUnit,
  toStopped,
  URLS_CHECK,
} from '../modules/contract/services.ts';
import { failedReadMessage } from './app-messages.ts';
import { choiceRows } from './choices.ts';
import type { Action } from './message/actions.ts';
import { paragraph, smallPrint, type Message, type Part } from './message/message.ts';
import { bold, command, mark, quoted, say, type Text } from './message/rich-text.ts';
import { groupBy } from './run/changes.ts';

/** The overview names at most this many services of a host. */
const NAMED_MAX = 8;

/** The buttons for a container or systemd unit that is down. A restart is only offered if it is not dangerous. */
export function serviceActions({ host, service, danger }: StoppedService): Action[] {
  const value = `${host} ${service}`;
  const log: Action = { id: 'logs', value, label: 'Show log' };
  return danger === undefined ? [log, { id: 'restart', value, label: 'Plan restart' }] : [log];
}

/** Advises on the first of these services that a restart would not fix. */
export function serviceAdvice(services: readonly HostService[]): Text[] {
  return services
    .flatMap((service) => adviseOnService(service) ?? [])
    .slice(0, 1)
    .map(quoted);
}

function downLine(service: HostService): Text {
  return say`${mark(service.isStale ? 'stopped' : 'down')} ${describeService(service)}${service.isStale ? ', for over a week' : ''}`;
}

function hostTable(services: readonly HostService[]): Part {
  const rows = services.map(({ name, state, runtime, image, ports, restarts }): Text[] => [
    [bold(name)],
    [state],
    [runtime],
    [image],
    [ports.join(', ')],
    [restarts === 0 ? '' : count(restarts, 'restart')],
  ]);
  return { kind: 'table', columns: ['SERVICE', 'STATE', 'RUNTIME', 'IMAGE', 'PORTS', 'RESTARTS'], rows };
}

/** The names of a host's running services, on one line. */
export function listRunning(services: readonly HostService[]): string {
  const names = services
    .filter((service) => service.state === 'running' && !isSystemUnit(service))
    .map(({ name }) => name.replace(/\.service$/, ''));
  return andMore(names.slice(0, NAMED_MAX).join(', '), names.length - NAMED_MAX) || 'only system services';
}

/** Lists the running services of all hosts. Hosts that run the same services share a line. */
function overview(byHost: Readonly<Record<string, HostService[]>>): Part[] {
  const groups = groupBy(Object.keys(byHost), (host) => listRunning(byHost[host] ?? []));
  return paragraph(...[...groups].map(([text, hosts]) => say`${bold(hosts.join(', '))}: ${text}`));
}

function unknownLines(hosts: readonly HostState[]): Text[] {
  const [first] = hosts;
  if (first === undefined) return [];
  const names = listNames(hosts.map(({ host }) => host));
  return [say`${mark('unknown')} Not checked: ${names}. ${quoted(`${first.reason} ${first.fix}`.trim())}`];
}

/**
 * The answer to `services`. The services that are down come first. The details of one host or an overview of all hosts
 * follow.
 */
export function servicesMessage({ checks, hosts }: Pick<StepState, 'checks' | 'hosts'>): Message {
  const byHost = checks[0]?.services ?? {};
  const all = Object.values(byHost).flat();
  const unknown = hosts.filter(({ host }) => !(host in byHost));
  const lines = unknownLines(unknown);
  if (unknown.length === hosts.length) return { mark: 'unknown', title: [bold('Services: status unknown')], lines };
  const down = all.filter(isDown).sort((a, b) => Number(a.isStale) - Number(b.isStale));
  const [first] = down;
  const urls = checks
    .filter(({ check, answer }) => check === URLS_CHECK && answer === 'fail')
    .flatMap(({ text, findings }) => findings ?? text);
  const only = hosts.length === 1 ? hosts[0]?.host : undefined;
  const running = count(all.filter(({ state }) => state === 'running').length, 'service');
  const where = only ?? count(hosts.length - unknown.length, 'host');
  const next =
    only === undefined
      ? say`Details, logs and restart: ${command('services <host>')}`
      : say`${command(`logs ${only} <service>`)} · ${command(`restart ${only} <service>`)}`;
  return {
    mark: first?.isStale === false || urls.length > 0 ? 'degraded' : unknown.length > 0 ? 'unknown' : 'healthy',
    title: [bold(`${running} running on ${where}${first === undefined ? '' : `, ${down.length} down`}`)],
    lines: [
      ...down.map(downLine),
      ...serviceAdvice(down),
      ...urls.map((text) => say`${mark('down')} ${text}`),
      ...lines,
    ],
    parts: [...(only === undefined ? overview(byHost) : [hostTable(all)]), smallPrint(next)],
    actions: first === undefined ? [] : serviceActions(toStopped(first)),
  };
}

/** The answer to `logs <host> <service>`. */
export function serviceLogMessage(state: RunState): Message {
  const others = choiceRows(state.plan.alternatives ?? []);
  if (state.ending?.ending !== 'ok') return { ...failedReadMessage(state, 'read the log of'), parts: others };
  const { tail = [] } = state.steps[0]?.hosts[0] ?? {};
  const text = tail.map((line) => line.replace(/^ /, '')).join('\n');
  const log: Part[] = text.trim() === '' ? paragraph(['No output']) : [{ kind: 'output', text, keep: 'end' }];
  const extent = tail.length > 1 ? ` · last ${tail.length} lines` : '';
  return { title: say`${bold(`Log of ${state.plan.subject}`)}${extent}`, parts: [...log, ...others] };
}
