import { join } from 'node:path';
import { loadInventory, type Inventory } from '../../../src/inventory/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';

export const inventory: Inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));

/** Facts of a healthy host: recorded in a container with Debian 13, plus those that containers lack. */
export const HEALTHY: Readonly<Record<string, string>> = {
  docker: 'answers',
  'docker.driver': 'json-file',
  'docker.options': 'read',
  fail2ban: 'active',
  auditd: 'active',
  'swap.on': '0',
  'swap.fstab': '0',
  firewall: 'on',
  'firewall.policy': 'DROP',
  'firewall.missing': '',
  sshd: 'ok',
  ...Object.fromEntries(Object.entries(inventory.platform.hosts.sshd).map(([key, value]) => [`sshd.${key}`, value])),
  resolver: 'active',
  'resolver.servers': `${inventory.platform.hosts.resolvers.join(' ')} 10.0.0.2`,
  'resolver.used': 'yes',
  'resolver.answers': 'yes',
  clock: 'yes',
  'clock.offset': '3',
  'clock.zone': 'Europe/Paris',
  ...Object.fromEntries(
    Object.entries(inventory.platform.hosts.sysctl).map(([key, value]) => [`sysctl.${key}`, value]),
  ),
  reboot: 'no',
  disk: '41 /',
  'disk.inodes': '7 /',
  'updates.security': '0',
  'updates.held': '',
  'updates.lists': '0',
  'updates.last-run': '0',
};

/** Answers of all 52 hosts; undefined removes a fact. */
export function answersWith(changes: Record<string, Record<string, string | undefined>> = {}): HostReport[] {
  return inventory.hosts.map(({ name }) => {
    const facts: Record<string, string> = {};
    for (const [key, value] of Object.entries({ ...HEALTHY, ...changes[name] })) {
      if (value !== undefined) facts[key] = value;
    }
    return { host: name, outcome: 'ok', facts, checks: [], reason: '' };
  });
}

export const assess = (answers: readonly HostReport[]): CheckResult[] => createBase([]).assess(inventory, answers);

/** What does not pass, as `check: answer`. */
export function notPassing(answers: readonly HostReport[]): string[] {
  return assess(answers).flatMap(({ check, answer }) => (answer === 'pass' ? [] : [`${check}: ${answer}`]));
}
