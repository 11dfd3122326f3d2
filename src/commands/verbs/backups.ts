import { BACKUP } from '../../modules/backup/index.ts';
import { readPastTime } from '../grammar/durations.ts';
import { BREAK_GLASS_FLAGS, SOURCE } from '../grammar/parameters.ts';
import { ALL } from '../grammar/spec.ts';
import { planRestore, planWithSource } from '../planning/backups.ts';
import { plannedVerb } from './planned-verb.ts';

export const backup = plannedVerb({
  name: 'backup',
  summary: 'Take a backup now',
  risk: 'safe',
  parameters: { source: { ...SOURCE, name: `source|${ALL}`, takesAll: true, summary: `${SOURCE.summary}, or ${ALL}` } },
  examples: ['backup postgresql', 'backup all'],
  plan: ({ source }, sources) =>
    planWithSource({ verb: 'backup', module: BACKUP, source: source === ALL ? '' : source }, sources),
});

export const restore = plannedVerb({
  name: 'restore',
  summary: 'Bring data back from a backup',
  risk: 'destructive',
  parameters: { source: SOURCE },
  flags: {
    at: { kind: 'word', summary: 'a time with its zone, or 10m for 10 min ago; default: the last write' },
    copy: { kind: 'switch', summary: 'leave production alone, and keep a copy on the backup host for 24 h' },
    ...BREAK_GLASS_FLAGS,
  },
  examples: ['restore postgresql --at 2025-11-28T18:00:30+01:00', 'restore postgresql --at 10m --copy'],
  plan: ({ source, at, copy }, sources, nowMs) =>
    planRestore(source, { at: at === undefined ? undefined : readPastTime(at, nowMs), isCopy: copy === true }, sources),
});
