import type { DesiredCloud, DesiredBalancer } from '../modules/contract/cloud.ts';
import type { CurrentBalancer, Project } from './current-state.ts';
import { describeNeed, describeWithheld } from './describe-changes.ts';
import { describeRecord, type RecordAction } from './dns.ts';
import { buildResult, noFindings, type CloudCheck } from './findings.ts';
import { reconcile, type Action, type Difference } from './reconcile.ts';
import { resolve } from './resolve-ids.ts';
import { assessProtection, assessServers } from './server-checks.ts';

interface Comparison {
  desired: DesiredBalancer;
  current: CurrentBalancer | undefined;
  /** Undefined if there are obstacles. */
  difference: Difference | undefined;
  obstacles: string[];
}

function compare(desired: DesiredBalancer, project: Project): Comparison {
  const current = project.balancers.find(({ name }) => name === desired.name);
  const resolved = resolve(desired, project);
  if (Array.isArray(resolved)) {
    return { desired, current, difference: undefined, obstacles: resolved.map(({ reason }) => reason) };
  }
  return { desired, current, difference: reconcile(desired, current, { resolved, prune: false }), obstacles: [] };
}

/** Reports what deploy would change. */
function assessActions(
  all: readonly Comparison[],
  id: string,
  kinds: readonly Action['do'][],
  passText: string,
): CloudCheck {
  const found = noFindings();
  let upToDate = 0;
  for (const { desired, current, difference, obstacles } of all) {
    if (current === undefined) {
      found.unknowns.push(`${desired.name} does not exist`);
      continue;
    }
    if (difference === undefined) {
      found.unknowns.push(`${desired.name}: ${obstacles.join(', ')}`);
      continue;
    }
    const needs = difference.actions.filter((action) => kinds.includes(action.do)).map(describeNeed);
    if (needs.length > 0) found.faults.push(`${desired.name} needs ${needs.join(', ')}`);
    else upToDate += 1;
    const withheld = difference.withheld.filter((update) => kinds.includes(update.do));
    found.warnings.push(...withheld.map((update) => `${desired.name}: ${describeWithheld(update)}`));
  }
  return buildResult(id, found, { value: { ok: upToDate, of: all.length }, text: passText });
}

function withExtras(check: CloudCheck, extras: readonly string[]): CloudCheck {
  if (extras.length === 0) return check;
  const text = `${extras.join(', ')} (not managed by KeyBuzz, removed by deploy lb --prune)`;
  const answer = check.answer === 'pass' ? 'warn' : check.answer;
  return { ...check, answer, text: check.answer === 'pass' ? text : `${check.text}; ${text}` };
}

function assessExistence(all: readonly Comparison[]): CloudCheck {
  const found = noFindings();
  for (const { desired, current } of all)
    if (current === undefined) found.faults.push(`${desired.name} does not exist`);
  const value = { ok: all.length - found.faults.length, of: all.length };
  return buildResult('exists', found, { value, text: `All ${all.length} exist` });
}

function assessAddress(all: readonly Comparison[]): CloudCheck {
  const found = noFindings();
  let correct = 0;
  for (const { desired, current, difference, obstacles } of all) {
    const before = found.faults.length + found.unknowns.length;
    const has = current?.networks.map(({ ip }) => ip).join(', ') ?? '';
    const what =
      has === ''
        ? `${desired.name} has no private address, should have ${desired.address}`
        : `${desired.name} has ${has}, not ${desired.address}`;
    if (current !== undefined && has !== desired.address) found.faults.push(what);
    if (current === undefined) found.unknowns.push(`${desired.name} does not exist`);
    const isWrong = difference?.actions.some(({ do: kind }) => kind === 'attach' || kind === 'detach') === true;
    if (isWrong && has === desired.address) found.faults.push(`${desired.name} has ${has} in the wrong network`);
    if (found.faults.length + found.unknowns.length === before && obstacles.length === 0) correct += 1;
    found.faults.push(...obstacles.filter((reason) => !found.faults.includes(reason)));
  }
  return buildResult('address', found, { value: { ok: correct, of: all.length }, text: 'All addresses are correct' });
}

function assessHealth(all: readonly Comparison[]): CloudCheck {
  const found = noFindings();
  let [total, healthy] = [0, 0];
  for (const { desired, current, difference } of all) {
    if (current === undefined) found.unknowns.push(`${desired.name} does not exist`);
    for (const target of current?.targets ?? []) {
      // A target that KeyBuzz doesn't manage may not serve our ports. Kubernetes masters, for example, serve only 6443.
      if (target.kind === 'label_selector' || difference?.extras.targets.includes(target)) continue;
      const unhealthy = desired.services.flatMap(({ listenPort }) => {
        total += 1;
        const health = target.health.get(listenPort) ?? 'unknown';
        if (health === 'healthy') healthy += 1;
        return health === 'healthy' ? [] : [`${listenPort} ${health}`];
      });
      if (unhealthy.length === 0) continue;
      const kind = unhealthy.every((one) => one.endsWith('unknown')) ? 'unknowns' : 'faults';
      found[kind].push(`${target.name} behind ${desired.name}: port ${unhealthy.join(', ')}`);
    }
    if (current?.targets.length === 0) found.faults.push(`${desired.name} has no target`);
  }
  return buildResult('healthy', found, { value: { ok: healthy, of: total }, text: 'All targets are healthy' });
}

/** Summary of the load balancers that serve one purpose, for the checklist. */
function assessSummary(id: string, all: readonly Comparison[]): CloudCheck {
  const group = all.filter(({ desired }) => desired.summaryCheck === id);
  const found = noFindings();
  for (const comparison of group) {
    const { desired, current, difference, obstacles } = comparison;
    const health = assessHealth([comparison]);
    if (current === undefined) found.faults.push(`${desired.name} does not exist`);
    else if (health.answer !== 'pass') found[health.answer === 'fail' ? 'faults' : 'unknowns'].push(health.text);
    found.faults.push(...obstacles.filter((reason) => !found.faults.includes(reason)));
    const needs = current === undefined ? [] : (difference?.actions ?? []).map(describeNeed);
    if (needs.length > 0) found.faults.push(`${desired.name} needs ${needs.join(', ')}`);
  }
  const names = group.map(({ desired }) => `${desired.name} (${desired.address})`).join(', ');
  const { ok, of } = assessHealth(group).count ?? { ok: 0, of: 0 };
  const text = `${names}: configured correctly, ${ok} of ${of} health checks pass`;
  return buildResult(id, found, { value: group.map(({ desired }) => desired.address).join(', '), text });
}

function assessRecords(desired: DesiredCloud, actions: readonly RecordAction[] | undefined): CloudCheck {
  const count = desired.records.length;
  if (actions === undefined) {
    const text = `${[...new Set(desired.records.map(({ zone }) => zone))].join(', ')} is not in this Hetzner project`;
    return { id: 'dns', answer: 'warn', value: 'elsewhere', text };
  }
  const faults = actions.map(describeRecord).map(({ target, detail }) => `${target} needs ${detail}`);
  return buildResult('dns', { ...noFindings(), faults }, { value: `${count}`, text: 'All names are correct' });
}

/** Compares desired and current state: one result per check. */
export function assess(
  desired: DesiredCloud,
  project: Project,
  records: readonly RecordAction[] | undefined,
): CloudCheck[] {
  const all = desired.balancers.map((balancer) => compare(balancer, project));
  const summaries = new Set(desired.balancers.map(({ summaryCheck }) => summaryCheck));
  const listExtras = (pick: (comparison: Comparison) => readonly string[]) =>
    all.flatMap((comparison) => pick(comparison).map((one) => `${comparison.desired.name} also has ${one}`));
  return [
    assessExistence(all),
    assessActions(all, 'settings', ['change-type', 'change-algorithm'], 'All types and algorithms are correct'),
    withExtras(
      assessActions(all, 'services', ['add-service', 'update-service'], 'All ports are configured correctly'),
      listExtras(({ difference }) => difference?.extras.services.map(({ listenPort }) => `port ${listenPort}`) ?? []),
    ),
    withExtras(
      assessActions(all, 'targets', ['add-target', 'remove-target'], 'All targets are configured correctly'),
      listExtras(({ difference }) => difference?.extras.targets.map(({ name }) => `target ${name}`) ?? []),
    ),
    assessAddress(all),
    assessActions(all, 'public', ['enable-public', 'disable-public'], 'All public interfaces are correct'),
    assessHealth(all),
    assessServers(desired, project),
    assessProtection(desired, project),
    assessRecords(desired, records),
    ...[...summaries].map((id) => assessSummary(id, all)),
  ];
}
