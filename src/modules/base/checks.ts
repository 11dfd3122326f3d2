import type { Check } from '../shared/checks.ts';
import { DAYS_LEFT_WARN, describeDaysLeft } from '../shared/disk.ts';
import { eachHost, expectFact, expectSetting } from '../shared/each-host.ts';
import { attempt, fail, toCheckResult, unknown, warn, type Findings } from '../shared/findings.ts';
import { describePorts } from '../shared/ports.ts';
import { readVitals, type Fleet, type Settings } from './state.ts';

/** Percent of a file system, or of its inodes, above which a check warns and fails. */
const DISK_WARN = 85;
const DISK_MAX = 95;

/** Largest offset of a clock, ms. */
const CLOCK_OFFSET_MAX = 500;

/** Most days that a security update may wait, and the largest age of package lists. */
const UPDATES_DAYS_MAX = 7;

const isOverdue = (days: number): boolean => days < 0 || days > UPDATES_DAYS_MAX;

/** The items of a list with commas, each once. */
const splitList = (list: string | undefined): string[] => [...new Set(list?.split(','))];

function expectSettings(actual: Settings, wanted: Settings): Findings {
  return Object.entries(wanted).map(([name, value]) => expectSetting(name, () => actual[name], value));
}

/** Rules that somebody else has added, and that open ports of a cluster to a whole network. */
function describeWidened(widened: readonly { port: string; from: string }[]): Findings {
  return [...new Set(widened.map(({ from }) => from))].map((network) => {
    const ports = describePorts(widened.filter(({ from }) => from === network).map(({ port }) => port));
    return fail(`A rule that KeyBuzz did not add opens the cluster's ${ports} to ${network}`, {
      fix: 'Narrow that rule as docs/ports.md describes, but only after `deploy base` has added the rules for the nodes.',
    });
  });
}

/** Our own rules that admit more than the inventory needs. They block no needed traffic, so the check only warns. */
function describeOutdated(ports: readonly string[]): Findings {
  if (ports.length === 0) return [];
  return warn(`Outdated rules admit too many hosts to ${describePorts(ports)}`, {
    fix: 'Type `deploy base` to replace them.',
  });
}

/** Adds what the digest says about security updates. */
function withWaitingHosts(check: Check<Fleet>): Check<Fleet> {
  return {
    ...check,
    assess(fleet) {
      const days = fleet.hosts.flatMap(({ known }) => known['updates.days'] ?? []);
      const details = days.length === 0 ? undefined : { updates: { hosts: days.length, days: Math.max(...days) } };
      return { ...check.assess(fleet), details };
    },
  };
}

/** Adds the figures of each host. */
function withVitals(check: Check<Fleet>): Check<Fleet> {
  return {
    ...check,
    assess(fleet) {
      const failsOn = (report: Fleet['hosts'][number]) =>
        toCheckResult(check, check.assess({ ...fleet, hosts: [report] })).answer === 'fail';
      const vitals = Object.fromEntries(
        fleet.hosts.map((report) => [report.host.name, readVitals(report, failsOn(report))]),
      );
      return { ...check.assess(fleet), details: { vitals } };
    },
  };
}

/** The module's checks, in the order of their results. */
export const CHECKS: Check<Fleet>[] = [
  // docs.docker.com, JSON File logging driver: options count for new containers after a restart
  eachHost({
    id: 'services',
    title: 'Base services are running',
    failure: 'Docker, fail2ban or auditd is not running',
    criterion: 'Docker responds and logs to json-file with our limits, fail2ban and auditd are active',
    passText: (hosts) => `Docker, fail2ban and auditd are running on ${hosts}`,
    test: ({ facts, known }) => [
      expectFact(facts, 'docker', 'answers', 'Docker is not running'),
      known.docker === 'answers' && [
        expectSetting("Docker's log driver", () => facts['docker.driver'], 'json-file'),
        facts['docker.options'] !== 'read' && warn('Docker needs a restart to apply its log limits'),
      ],
      expectFact(facts, 'fail2ban', 'active', 'fail2ban is not running'),
      known.auditd !== 'container' && expectFact(facts, 'auditd', 'active', 'auditd is not running'),
    ],
  }),
  // kernel.org, proc(5): /proc/swaps
  eachHost({
    id: 'swap',
    title: 'Swap is off',
    failure: 'Swap is on',
    criterion: 'neither /proc/swaps nor /etc/fstab has any swap',
    passText: (hosts) => `Swap is off on ${hosts}`,
    test: ({ facts, known }) => [
      known['swap.on'] !== 'container' && expectFact(facts, 'swap.on', '0', 'Swap is on'),
      expectFact(facts, 'swap.fstab', '0', '/etc/fstab has swap'),
    ],
  }),
  // iptables(8): -S, -C
  eachHost({
    id: 'firewall',
    title: 'Firewall is on with all rules',
    failure: 'The firewall is off or lacks rules',
    criterion:
      "UFW is on, drops incoming packets by default (IPv6 too) and has every rule of the host's role, unblocked; neither Docker nor another rule opens a port past them; an outdated rule of ours is a warning",
    passText: (hosts) => `The firewall has all rules on ${hosts}`,
    test({ facts }) {
      if (facts.firewall !== 'on') return fail('The firewall is off');
      return [
        expectSetting('The INPUT policy', () => facts['firewall.policy'], 'DROP'),
        attempt(() => {
          const missing = facts['firewall.missing'];
          return missing !== '' && fail(`No firewall rule for ${splitList(missing).join(', ')}`);
        }),
        splitList(facts['firewall.blocked']).map((port) =>
          fail(`In UFW, an earlier rule blocks ${port === 'any' ? 'all ports' : `port ${port}`}`),
        ),
        attempt(() =>
          facts['firewall.published'].map(({ container, port }) =>
            fail(`Container ${container} publishes port ${port} to everyone`),
          ),
        ),
        attempt(() => describeWidened(facts['firewall.widened'])),
        describeOutdated(splitList(facts['firewall.outdated'])),
      ];
    },
  }),
  // sshd(8): -T
  eachHost({
    id: 'sshd',
    title: 'SSH settings are correct',
    failure: 'SSH settings are wrong',
    criterion:
      'sshd -T shows our settings for our own connection; with settings that sshd has not loaded yet, a trial login works',
    passText: (hosts) => `Correct on ${hosts}`,
    test({ facts, sshd }, { platform }) {
      const { 'sshd.lockout': lockout, 'sshd.untried': untried } = facts;
      if (facts.sshd !== 'ok') return fail('The sshd settings are invalid');
      if (lockout !== undefined) return fail(`A reload of sshd would lock out KeyBuzz: ${lockout}`);
      return untried === undefined ? expectSettings(sshd, platform.hosts.sshd) : unknown(untried);
    },
  }),
  // resolvectl(1): query
  eachHost({
    id: 'resolver',
    title: 'DNS works',
    failure: 'DNS does not work',
    criterion: 'systemd-resolved is in use, has the DNS servers of platform.yaml and resolves the domain',
    passText: (hosts, { platform }) => `${platform.domain} resolves on ${hosts}`,
    test({ facts }, { platform }) {
      if (facts.resolver !== 'active') return fail('systemd-resolved is not running');
      const { resolvers } = platform.hosts;
      // The resolvers of the network interfaces follow ours, and are never used.
      const readFirst = () => facts['resolver.servers'].split(' ').slice(0, resolvers.length).join(' ');
      return [
        expectSetting('The list of DNS servers', readFirst, resolvers.join(' ')),
        expectFact(facts, 'resolver.used', 'yes', 'systemd-resolved is not in use'),
        expectFact(facts, 'resolver.answers', 'yes', `${platform.domain} does not resolve`),
      ];
    },
  }),
  // timedatectl(1): NTPSynchronized
  eachHost({
    id: 'clock',
    title: 'Clocks are synchronised',
    failure: 'A clock is not synchronised',
    criterion: `NTP is synchronised and the clock at most ${CLOCK_OFFSET_MAX} ms off; another time zone is a warning`,
    isCause: true,
    isBeyondDeploy: true,
    passText: (hosts) => `Synchronised on ${hosts}`,
    test({ facts, known }, { platform }) {
      const { timeZone } = platform.hosts;
      const zone = facts['clock.zone'] ?? timeZone;
      const wrongZone = zone !== timeZone && warn(`The time zone is ${zone}, not ${timeZone}`);
      if (known.clock === 'container') return [wrongZone, warn('Not checked: a container has no clock of its own')];
      return [
        wrongZone,
        expectFact(facts, 'clock', 'yes', 'The clock is not synchronised'),
        attempt(() => {
          // A clock that was never synchronised has no offset.
          const offset = known.clock === 'yes' ? facts['clock.offset'] : (known['clock.offset'] ?? 0);
          return offset > CLOCK_OFFSET_MAX && fail(`The clock is ${offset} ms off`);
        }),
      ];
    },
  }),
  // sysctl(8)
  eachHost({
    id: 'sysctl',
    title: 'Kernel settings are correct',
    failure: 'Kernel settings are wrong',
    criterion: '/proc/sys has our values and those of platform.yaml',
    passText: (hosts) => `Correct on ${hosts}`,
    test: ({ sysctl }, { platform }) => expectSettings(sysctl, platform.hosts.sysctl),
  }),
  // Debian policy: /run/reboot-required
  eachHost({
    id: 'reboot',
    title: 'No reboot pending',
    failure: 'A reboot is pending',
    criterion: 'no package requires a reboot and the newest kernel is running; otherwise a warning',
    isBeyondDeploy: true,
    passText: (hosts) => `None pending on ${hosts}`,
    test: ({ facts }) => facts.reboot !== 'no' && warn(`Reboot pending: ${facts.reboot}`),
  }),
  // df(1)
  withVitals(
    eachHost({
      id: 'disk',
      title: 'Enough disk space',
      failure: 'A disk is almost full or read-only',
      criterion: `Docker's volume is mounted, and no file system has become read-only or uses more than ${DISK_MAX}% of its space or inodes; above ${DISK_WARN}% is a warning`,
      isCause: true,
      isBeyondDeploy: true,
      passText: (hosts) => `At most ${DISK_WARN}% full on ${hosts}`,
      test({ label, facts, known }) {
        const { 'disk.unmounted': unmounted, 'disk.read-only': readOnly } = facts;
        if (unmounted !== undefined) return fail(`${unmounted} is not mounted on ${label}`);
        if (readOnly !== undefined) return fail(`${readOnly} is read-only`);
        const { days = Infinity, path: filling } = facts['disk.forecast'] ?? {};
        const usages = (['disk', 'disk.inodes'] as const).map((name) =>
          attempt(() => {
            const { percent, path } = facts[name];
            const usage =
              name === 'disk'
                ? `${path} is ${percent}% full${path === filling ? describeDaysLeft(days) : ''}`
                : `${path} uses ${percent}% of its inodes`;
            return percent > DISK_MAX ? fail(usage) : percent > DISK_WARN && warn(usage);
          }),
        );
        const isNamed = known.disk !== undefined && known.disk.path === filling && known.disk.percent > DISK_WARN;
        return [usages, days < DAYS_LEFT_WARN && !isNamed && warn(`${filling} is filling up${describeDaysLeft(days)}`)];
      },
    }),
  ),
  // wiki.debian.org, UnattendedUpgrades
  withWaitingHosts(
    eachHost({
      id: 'updates',
      title: 'Security updates are installed',
      failure: 'Security updates are missing',
      criterion: `none waits for more than ${UPDATES_DAYS_MAX} days or for a rolling update; otherwise a warning`,
      isBeyondDeploy: true,
      passText: (hosts) => `None overdue on ${hosts}`,
      test({ facts }) {
        const { 'updates.security': waiting, 'updates.last-run': lastRun, 'updates.held': held = '' } = facts;
        return [
          isOverdue(facts['updates.lists']) && warn('Package lists are out of date'),
          held !== '' && warn(`Security updates that need a rolling update: ${held}`),
          waiting > 0 &&
            isOverdue(lastRun) &&
            warn('Security updates are waiting, but unattended-upgrades has not run for days'),
        ];
      },
    }),
  ),
];
