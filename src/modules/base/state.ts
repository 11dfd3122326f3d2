import * as z from 'zod';
import type { Inventory, Platform } from '../../inventory/index.ts';
import type { HostReport, Vitals } from '../contract/checks.ts';
import { forecast } from '../shared/disk.ts';
import { groups, readReport, text, wholeNumber, type ReportOn } from '../shared/facts.ts';

const integer = text.regex(/^-?\d{1,15}$/).transform(Number);

/** The fullest file system: `<percent> <mount point>`. */
const usage = text.regex(/^\d{1,3} \/.*$/).transform((fact) => ({
  percent: Number.parseInt(fact, 10),
  path: fact.slice(fact.indexOf('/')),
}));

/** What status-host.sh reports. `auditd`, `swap.on` and `clock` are `container` where they belong to the machine. */
const HOST = {
  facts: {
    docker: text,
    'docker.driver': text,
    'docker.options': text.optional(),
    fail2ban: text,
    auditd: text,
    'swap.on': text,
    'swap.fstab': text,
    firewall: text,
    'firewall.policy': text,
    'firewall.missing': text,
    'firewall.blocked': text.optional(),
    'firewall.outdated': text.optional(),
    'firewall.widened': groups(z.object({ port: text, from: text })).default([]),
    'firewall.published': groups(z.object({ container: text, port: text })).default([]),
    sshd: text,
    'sshd.lockout': text.optional(),
    'sshd.untried': text.optional(),
    resolver: text,
    'resolver.servers': text,
    'resolver.used': text,
    'resolver.answers': text,
    clock: text,
    /** ms. */
    'clock.offset': integer,
    'clock.zone': text.optional(),
    reboot: text,
    /** This and the next are KiB. */
    'memory.total': wholeNumber,
    'memory.available': wholeNumber,
    disk: usage,
    'disk.inodes': usage,
    'disk.forecast': forecast,
    'disk.unmounted': text.optional(),
    'disk.read-only': text.optional(),
    'updates.security': integer,
    'updates.held': text.optional(),
    'updates.days': integer.optional(),
    /** Days since the package lists were updated; negative: never. */
    'updates.lists': integer,
    /** Days since unattended-upgrades ran; negative: never. */
    'updates.last-run': integer,
  },
};

/** The values in effect of the settings that platform.yaml names. */
export type Settings = Readonly<Record<string, string>>;

export interface Fleet {
  hosts: (ReportOn<typeof HOST> & { sshd: Settings; sysctl: Settings })[];
  platform: Platform;
}

/** Parses the hosts' answers for the checks. */
export function readFleet({ hosts, platform }: Inventory, reports: readonly HostReport[]): Fleet {
  const settings = (key: 'sshd' | 'sysctl') => ({
    key,
    facts: Object.fromEntries(Object.keys(platform.hosts[key]).map((name) => [name, text])),
  });
  return {
    hosts: hosts.map((host) => ({
      ...readReport(HOST, host, reports),
      sshd: readReport(settings('sshd'), host, reports).facts,
      sysctl: readReport(settings('sysctl'), host, reports).facts,
    })),
    platform,
  };
}

/** The figures that `status <host>` and `disk` show. */
export function readVitals({ known }: ReportOn<typeof HOST>, isDiskFailing: boolean): Vitals {
  const { disk, 'memory.total': total = 0, 'memory.available': available, 'updates.security': securityUpdates } = known;
  const hasMemory = available !== undefined && available < total;
  return {
    ...(disk && { disk: { ...disk, ...(isDiskFailing && { isFailing: true }) } }),
    ...(hasMemory && { memory: { percent: Math.round(100 * (1 - available / total)), totalBytes: total * 1024 } }),
    ...(securityUpdates !== undefined && { securityUpdates }),
  };
}
