import { formatBytes } from '../../core/text.ts';
import type { Check } from '../shared/checks.ts';
import { diskCheck, testOutage } from '../shared/disk.ts';
import { attempt, warn, type Finding } from '../shared/findings.ts';
import { onPrimary, patroniName, type Cluster } from './cluster.ts';

/** An inactive slot may hold less WAL than this, in bytes and in percent of the disk. */
const SLOT_MAX = { bytes: 1024 ** 3, percent: 10 };

/** The slot of our backups. Dropping it leaves a gap in the backups, so that is only offered when the disk fills up. */
export const BACKUP_SLOT = 'keybuzz_backup';

const DISK_PERCENT = { warn: 85, fail: 95 };
const DISK_CHECK = diskCheck('PostgreSQL', DISK_PERCENT);

interface Slot {
  name: string;
  bytes: number;
}

/** The node for which Patroni keeps this slot, if any. */
export function findSlotOwner(cluster: Cluster, slot: string): string | undefined {
  const ours = cluster.servers.map(({ host }) => patroniName(cluster, host));
  const listed = cluster.patronis.flatMap(({ known }) => known.cluster?.members ?? []).map(({ name }) => name);
  return [...ours, ...listed].find((name) => name.toLowerCase().replace(/[-.]/g, '_') === slot);
}

function listLargeSlots({ primary }: Cluster): Slot[] {
  const { 'idle-slots': slots = [], 'disk-bytes': disk = Infinity } = primary?.known ?? {};
  return slots.filter(({ bytes }) => bytes >= SLOT_MAX.bytes || bytes * 100 >= disk * SLOT_MAX.percent);
}

const describeSlot = ({ name, bytes }: Slot): string => `${name} is inactive and holds ${formatBytes(bytes)}`;
const dropSlot = ({ name }: Slot) => ({ name: 'drop-slot', target: name });

const listPrimaryDisks = ({ disks, primary }: Cluster) => disks.filter(({ host }) => host === primary?.host);

/** Names the slot that fills the primary's disk, in what `disk` has found about that. */
function blameSlot(cluster: Cluster, findings: Finding[]): Finding[] {
  const [slot] = listLargeSlots(cluster);
  const disks = listPrimaryDisks(cluster).filter(
    ({ known }) => (known.used ?? 0) >= DISK_PERCENT.warn && known['read-only'] === undefined,
  );
  const [full] = attempt(() => testOutage(disks) ?? DISK_CHECK.assess({ ...cluster, disks }).findings);
  if (slot === undefined || full === undefined) return findings;
  const blamed = { ...full, text: `${full.text}: slot ${describeSlot(slot)}`, repair: dropSlot(slot) };
  return [blamed, ...findings.filter(({ text }) => text !== full.text)];
}

export const SPACE_CHECKS: Check<Cluster>[] = [
  // postgresql.org/docs, Replication Slots
  {
    id: 'slots',
    title: 'No inactive slot holds much WAL',
    failure: 'An inactive replication slot is filling the disk',
    criterion: `an inactive slot that holds 1 GB of WAL, or ${SLOT_MAX.percent}% of the primary's disk, is a warning`,
    isBeyondDeploy: true,
    assess: onPrimary((primary, cluster) => {
      const slots = primary.facts['idle-slots'];
      return {
        findings: listLargeSlots(cluster).map((slot) => ({
          ...warn(`Slot ${describeSlot(slot)}`),
          ...(slot.name === BACKUP_SLOT ? { fix: 'Type `status backup`.' } : { repair: dropSlot(slot) }),
        })),
        value: String(slots.length),
        passText: slots[0] === undefined ? 'No slot is inactive' : `Slot ${describeSlot(slots[0])}`,
      };
    }),
  },

  // A full disk stops PostgreSQL and Patroni's store.
  {
    ...DISK_CHECK,
    assess(cluster) {
      const assessment = DISK_CHECK.assess(cluster);
      const findings = attempt(() => [testOutage(listPrimaryDisks(cluster)), assessment.findings]);
      return { ...assessment, findings: blameSlot(cluster, findings) };
    },
  },
];
