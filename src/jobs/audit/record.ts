import { hashJson } from '../../core/hash.ts';
import type { LogStore } from '../store/append.ts';
import { openIdempotencyKeys } from '../store/idempotency-keys.ts';
import { openAuditLog, type AuditLogBody } from './audit-log.ts';

/** Refusals, and decisions about alerts: entries that change nothing else in the same write. */
export type AuditRecord = Extract<AuditLogBody, { command: string }>;

/** Per day, for each person in Slack and each assistant; everyone in Slack outside the policy counts as one. */
const REFUSALS_MAX = 100;
const DAY_SECONDS = 24 * 3600;
const TEXT_CHARACTERS_MAX = 300;

/** KEYS: the counter. ARGV: its TTL in seconds. Returns the new count. */
const COUNT = `
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('EXPIRE', KEYS[1], ARGV[1]) end
return count`;

/** The bot can read the audit log, and a one-time code in the wrong place is still valid. */
const tidy = (text: string) => text.replace(/\b\d{6}\b/g, '******').slice(0, TEXT_CHARACTERS_MAX);

async function countRefusal({ redis, keys }: LogStore, person: string): Promise<number> {
  const counter = keys.refusals(person.replace(/^slack:.*/, 'slack:'));
  return Number(await redis.eval(COUNT, 1, counter, DAY_SECONDS));
}

/** Adds an entry to the audit log, once per interaction. Throws ExternalError when Redis does not answer. */
export async function recordEntry(store: LogStore, entry: AuditRecord, interaction: string): Promise<void> {
  // The reason may be gone when it comes again, and it must not decide what the person has not seen.
  await openIdempotencyKeys(store).remember(interaction);
  const isLimited = entry.type === 'command.refused' && entry.via !== 'terminal';
  const { id, isAssistant } = entry.person;
  const number = isLimited ? await countRefusal(store, isAssistant ? `assistant:${id}` : id) : 0;
  if (number > REFUSALS_MAX) return;
  const where = isAssistant ? 'not recorded' : "only in the worker's log";
  const more = number === REFUSALS_MAX ? ` For up to a day, further refusals are ${where}.` : '';
  const command = tidy(entry.command);
  const body = { ...entry, command, reason: tidy(entry.reason) + more };
  // The bot chooses the interaction, so that alone must not make an entry count as repeated.
  await openAuditLog(store).enter(() => Promise.resolve({ body }), `audit ${hashJson([interaction, body])}`);
}
