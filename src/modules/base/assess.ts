import type { Host, Inventory, Platform } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import { readStatus } from '../shared/assess.ts';
import { expectFact, assessHosts, type Finding, type HostCheck } from '../shared/assess-hosts.ts';
import { CLOCK_OFFSET_MAX, DISK_MAX, DISK_WARN, UPDATES_DAYS_MAX } from './checks.ts';

type Facts = Readonly<Record<string, string>>;

const fail = (text: string): Finding => ({ answer: 'fail', text });
const warn = (text: string): Finding => ({ answer: 'warn', text });
const unknown = (text: string): Finding => ({ answer: 'unknown', text });

/** A fact as a whole number; undefined when it is missing or anything else. */
function readNumber(facts: Facts, key: string): number | undefined {
  const text = facts[key];
  return text !== undefined && /^-?\d{1,15}$/.test(text) ? Number(text) : undefined;
}

function assessServices(facts: Facts): Finding[] {
  const isRunning = (key: string, what: string) =>
    expectFact(facts, { key, wanted: 'active', what, broken: `${what} is not running` });
  const findings = expectFact(facts, {
    key: 'docker',
    wanted: 'answers',
    what: 'Docker',
    broken: 'Docker is not running',
  });
  if (facts.docker === 'answers') {
    findings.push(...expectFact(facts, { key: 'docker.driver', wanted: 'json-file', what: "Docker's log driver" }));
    if (facts['docker.options'] !== 'read') findings.push(warn('Docker needs a restart to apply its log limits'));
  }
  findings.push(...isRunning('fail2ban', 'fail2ban'));
  if (facts.auditd !== 'container') findings.push(...isRunning('auditd', 'auditd'));
  return findings;
}

function assessSwap(facts: Facts): Finding[] {
  const findings = expectFact(facts, {
    key: 'swap.fstab',
    wanted: '0',
    what: '/etc/fstab',
    broken: '/etc/fstab has swap',
  });
  if (facts['swap.on'] === 'container') return findings;
  return [
    ...expectFact(facts, { key: 'swap.on', wanted: '0', what: '/proc/swaps', broken: 'Swap is on' }),
    ...findings,
  ];
}

function assessFirewall(facts: Facts): Finding[] {
  const findings = expectFact(facts, { key: 'firewall', wanted: 'on', what: 'UFW', broken: 'The firewall is off' });
  if (facts.firewall !== 'on') return findings;
  findings.push(...expectFact(facts, { key: 'firewall.policy', wanted: 'DROP', what: 'The INPUT policy' }));
  const missing = facts['firewall.missing'];
  if (missing === undefined) findings.push(unknown('Firewall rules not reported'));
  else if (missing !== '') findings.push(fail(`No firewall rule for ${[...new Set(missing.split(','))].join(', ')}`));
  for (const port of new Set(facts['firewall.blocked']?.split(','))) {
    findings.push(fail(`In UFW, an earlier rule blocks ${port === 'any' ? 'all ports' : `port ${port}`}`));
  }
  return findings;
}

function assessSshd({ hosts: { sshd } }: Platform): HostCheck['assess'] {
  return (facts) => {
    if (facts.sshd !== 'ok') {
      return expectFact(facts, { key: 'sshd', wanted: 'ok', what: 'sshd', broken: 'The sshd settings are invalid' });
    }
    const lockout = facts['sshd.lockout'];
    if (lockout !== undefined) return [fail(`A reload of sshd would lock out KeyBuzz: ${lockout}`)];
    const untried = facts['sshd.untried'];
    if (untried !== undefined) return [unknown(untried)];
    return Object.entries(sshd).flatMap(([key, wanted]) =>
      expectFact(facts, { key: `sshd.${key}`, wanted, what: key }),
    );
  };
}

function assessResolver({ domain, hosts: { resolvers } }: Platform): HostCheck['assess'] {
  const wanted = resolvers.join(' ');
  return (facts) => {
    const what = 'systemd-resolved';
    if (facts.resolver !== 'active') {
      return expectFact(facts, { key: 'resolver', wanted: 'active', what, broken: `${what} is not running` });
    }
    // The resolvers of the network interfaces follow ours, and are never used.
    const first = facts['resolver.servers']?.split(' ').slice(0, resolvers.length).join(' ');
    return [
      ...expectFact(first === undefined ? {} : { first }, { key: 'first', wanted, what: 'The list of DNS servers' }),
      ...expectFact(facts, { key: 'resolver.used', wanted: 'yes', what, broken: `${what} is not in use` }),
      ...expectFact(facts, { key: 'resolver.answers', wanted: 'yes', what, broken: `${domain} does not resolve` }),
    ];
  };
}

function assessClock({ hosts: { timeZone } }: Platform): HostCheck['assess'] {
  return (facts) => {
    const zone = facts['clock.zone'];
    const findings = zone !== undefined && zone !== timeZone ? [warn(`The time zone is ${zone}, not ${timeZone}`)] : [];
    if (facts.clock === 'container') return [...findings, warn('Not checked: a container has no clock of its own')];
    const broken = 'The clock is not synchronised';
    findings.push(...expectFact(facts, { key: 'clock', wanted: 'yes', what: 'NTP', broken }));
    const offset = readNumber(facts, 'clock.offset');
    if (offset !== undefined && offset > CLOCK_OFFSET_MAX) findings.push(fail(`The clock is ${offset} ms off`));
    if (offset === undefined && facts.clock === 'yes') findings.push(unknown('Clock offset not reported'));
    return findings;
  };
}

function assessSysctl({ hosts: { sysctl } }: Platform): HostCheck['assess'] {
  return (facts) =>
    Object.entries(sysctl).flatMap(([key, wanted]) => expectFact(facts, { key: `sysctl.${key}`, wanted, what: key }));
}

function assessReboot({ reboot }: Facts): Finding[] {
  if (reboot === undefined) return [unknown('Pending reboots not reported')];
  return reboot === 'no' ? [] : [warn(`Reboot pending: ${reboot}`)];
}

function assessDisk(facts: Facts, { name }: Host): Finding[] {
  const unmounted = facts['disk.unmounted'];
  if (unmounted !== undefined) return [fail(`${unmounted} is not mounted on ${name}`)];
  const readOnly = facts['disk.read-only'];
  if (readOnly !== undefined) return [fail(`${readOnly} is read-only`)];
  return (['disk', 'disk.inodes'] as const).flatMap((key) => {
    const [, percent, path] = /^(\d{1,3}) (\/.*)$/.exec(facts[key] ?? '') ?? [];
    if (percent === undefined || path === undefined) return [unknown('Disk usage not reported')];
    const text = key === 'disk' ? `${path} is ${percent}% full` : `${path} uses ${percent}% of its inodes`;
    if (Number(percent) > DISK_MAX) return [fail(text)];
    return Number(percent) > DISK_WARN ? [warn(text)] : [];
  });
}

function assessUpdates(facts: Facts): Finding[] {
  const [waiting, lists, lastRun] = ['updates.security', 'updates.lists', 'updates.turn'].map((key) =>
    readNumber(facts, key),
  );
  if (waiting === undefined || lists === undefined || lastRun === undefined) return [unknown('Updates not reported')];
  const held = facts['updates.held'] ?? '';
  const findings: Finding[] = [];
  if (lists < 0 || lists > UPDATES_DAYS_MAX) findings.push(warn('Package lists are out of date'));
  if (held !== '') findings.push(warn(`Security updates that need their module: ${held}`));
  if (waiting > 0 && (lastRun < 0 || lastRun > UPDATES_DAYS_MAX)) {
    findings.push(warn('Security updates are waiting, but unattended-upgrades has not run for days'));
  }
  return findings;
}

/** One result per check, in the order of CHECKS, each for all hosts of the inventory. */
export function assessBase(inventory: Inventory, answers: readonly HostAnswer[]): CheckResult[] {
  const { platform } = inventory;
  const hosts = inventory.hosts.map((host) => readStatus(host, answers));
  const checks: HostCheck[] = [
    { check: 'services', passText: (on) => `Docker, fail2ban and auditd are running on ${on}`, assess: assessServices },
    { check: 'swap', passText: (on) => `Swap is off on ${on}`, assess: assessSwap },
    { check: 'firewall', passText: (on) => `The firewall has all rules on ${on}`, assess: assessFirewall },
    { check: 'sshd', passText: (on) => `Correct on ${on}`, assess: assessSshd(platform) },
    { check: 'resolver', passText: (on) => `${platform.domain} resolves on ${on}`, assess: assessResolver(platform) },
    { check: 'clock', passText: (on) => `Synchronised on ${on}`, assess: assessClock(platform) },
    { check: 'sysctl', passText: (on) => `Correct on ${on}`, assess: assessSysctl(platform) },
    { check: 'reboot', passText: (on) => `None pending on ${on}`, assess: assessReboot },
    { check: 'disk', passText: (on) => `At most ${DISK_WARN}% full on ${on}`, assess: assessDisk },
    { check: 'updates', passText: (on) => `None overdue on ${on}`, assess: assessUpdates },
  ];
  return checks.map((check) => assessHosts(hosts, check));
}
