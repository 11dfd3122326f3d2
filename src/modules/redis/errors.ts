import type { Host } from '../../inventory/index.ts';
import { quote } from '../shared/facts.ts';
import { cause, type Finding } from '../shared/findings.ts';

/** Redis' words for data that it can't load. status-server.sh looks for them in its log. */
const DAMAGED_AOF = /reading the append only file|AOF loading aborted|Invalid AOF manifest|empty AOF manifest/;
const DAMAGED_SNAPSHOT = /Internal error in RDB reading|Short read or OOM loading DB|Wrong signature trying to load/;

/** A Redis whose last write to disk has failed. */
export function cannotSave({ name }: Host): Finding {
  return cause(`Redis on ${name} can't write to its data directory`, {
    fix: `Check that directory's free space and permissions. Type \`services ${name}\` for the log.`,
  });
}

/** The finding for an error that we know, from Redis' reply or from the log of a failed start. */
export function explainError(error: string, host: Host): Finding | undefined {
  const label = `Redis on ${host.name}`;
  const repair = { name: 'rebuild', target: host.name };
  if (DAMAGED_AOF.test(error)) return cause(`${label} can't start: its append-only file is damaged`, { repair });
  if (DAMAGED_SNAPSHOT.test(error)) return cause(`${label} can't start: its snapshot is damaged`, { repair });
  if (error.startsWith('-MISCONF')) return cannotSave(host);
  if (!error.startsWith('-ERR max number of clients')) return undefined;
  return cause(`${label} has no free connection`, {
    fix: 'Restart the application that holds them, or raise maxclients.',
  });
}

/** Why a primary rejects writes, from its error reply, and the check that shows it. */
export function explainRejection(error: string, host: Host): { check: string; finding: Finding } {
  const rejects = `${host.name} rejects writes`;
  switch (error.split(' ', 1)[0]) {
    case '-OOM': {
      const fix = 'Delete keys, or raise maxmemory on all nodes.';
      return { check: 'memory', finding: cause(`${rejects}, because its memory is full`, { fix }) };
    }
    case '-NOREPLICAS':
      // Without a fix, so that whatever brings a replica back is offered.
      return { check: 'replica-links', finding: cause(`${rejects}, because too few replicas keep up`) };
    case '-MISCONF':
      return { check: 'persistence', finding: cannotSave(host) };
    default: {
      const fix = `Type \`services ${host.name}\` for its log.`;
      return { check: 'persistence', finding: cause(`${rejects}: ${quote(error)}`, { fix }) };
    }
  }
}
