import { BACKUP } from '../../modules/backup/index.ts';
import { backupResult } from '../../presenters/run/backup-result.ts';
import { changeVerb, wordsFor } from '../define/run-verbs.ts';
import { readPastTime } from '../grammar/durations.ts';
import { BREAK_GLASS_FLAGS, SOURCE } from '../grammar/parameters.ts';
import { ALL } from '../grammar/spec.ts';
import { planRestore, planWithSource } from '../planning/backups.ts';

export const backup = changeVerb({
  name: 'backup',
  section: 'test',
  summary: 'Take a backup now',
  risk: 'safe',
  parameters: { source: { ...SOURCE, name: `source|${ALL}`, takesAll: true, summary: `${SOURCE.summary}, or ${ALL}` } },
  examples: ['backup postgresql', 'backup all'],
  plan: ({ source }, sources) =>
    planWithSource({ verb: 'backup', module: BACKUP, source: source === ALL ? '' : source }, sources),
  words: wordsFor('backup of', 'Backing up', 'Backed up', 'Back up'),
  infinitive: 'back up',
  done: backupResult,
});

export const restore = changeVerb({
  name: 'restore',
  section: 'fix',
  summary: 'Bring data back from a backup',
  risk: 'destructive',
  parameters: { source: SOURCE },
  flags: {
    at: { kind: 'word', summary: 'a time with its zone, or 10m for 10 min ago; default: the last write' },
    copy: { kind: 'switch', summary: 'leave production alone, and keep a copy on the backup host for 24 h' },
    ...BREAK_GLASS_FLAGS,
  },
  examples: ['restore postgresql --at 2025-11-28T18:00:30+01:00', 'restore postgresql --at 10m --copy'],
  plan: ({ source, at, copy }, context) =>
    planRestore(
      source,
      { at: at === undefined ? undefined : readPastTime(at, context.engine.nowMs()), isCopy: copy === true },
      context,
    ),
  words: wordsFor('restore of', 'Restoring', 'Restored', 'Restore'),
  done: backupResult,
});
