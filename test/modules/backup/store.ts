import { createBackup } from '../../../src/modules/backup/index.ts';
import { listSources } from '../../../src/modules/backup/sources.ts';
import type { SourceState } from '../../../src/modules/backup/state.ts';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { inventory as defaults } from '../../commands/fakes.ts';

/** With an off-site copy. */
export const inventory = {
  ...defaults,
  platform: { ...defaults.platform, backup: { exclude: [], offSite: 's3:example.com/b' } },
};

export const backup = createBackup([postgresql]);

const HOSTS = ['backup-01', 'install-01'];

export const NOW = Date.parse('2026-01-20T12:00:00Z') / 1000;
export const DAY = 86_400;
export const GB = 1024 ** 3;

/** Changes to the state of a `source` (default: postgresql), and to the `facts` of the backup host. */
export type Fault = Partial<Omit<SourceState, 'stream'>> & {
  stream?: Partial<SourceState['stream']>;
  source?: string;
  facts?: Record<string, string>;
};

/** The result of a job that ended so many seconds ago. */
export function jobResult(age: number, more: Partial<SourceState['lastTest']> = {}): SourceState['lastTest'] {
  return { at: NOW - age, notCompared: '', notBackedUp: '', ...more };
}

function describeSource(addresses: string[], { stream, ...fault }: Fault): string {
  return JSON.stringify({
    now: NOW,
    addresses,
    backups: [{ at: NOW - 60, bytes: GB }],
    windows: [[NOW - 2 * DAY, NOW]],
    lastFilledAt: null,
    stream: { until: NOW, gap: 'none', isLost: false, heldBytes: 0, limitBytes: 100 * GB, ...stream },
    confirmedAt: NOW,
    isBackingUp: false,
    lastBackup: jobResult(2 * DAY),
    lastTest: jobResult(DAY),
    ...fault,
  });
}

/** The results for five sources of 1 GB, which are healthy but for this fault. */
export function assessFault({ facts: changed, source = 'postgresql', ...fault }: Fault): CheckResult[] {
  const states = listSources([postgresql], inventory).map(({ name, hosts }) => {
    const addresses = hosts.map(({ privateIp }) => privateIp);
    return [`source.${name}.state`, describeSource(addresses, name === source ? fault : {})] as const;
  });
  const host = { 'stopped-units': '', 'outdated-files': '', 'disk.used': '10', 'free-bytes': String(500 * GB) };
  const facts = { ...host, ...Object.fromEntries(states), ...changed };
  return backup.assess(
    inventory,
    HOSTS.map((name) => ({ host: name, outcome: 'ok', facts, checks: [], reason: '' })),
  );
}

export function assessUnreachable(): CheckResult[] {
  return backup.assess(
    inventory,
    HOSTS.map((host) => ({ host, outcome: 'unknown', facts: {}, checks: [], reason: 'timeout' })),
  );
}
