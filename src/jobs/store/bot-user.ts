/** The bot's name, as a Unix user and in Redis. */
export const BOT_USER = 'keybuzz-bot';

/** No run depends on these keys. */
const WRITABLE = ['interaction:*', 'report:*', 'alert*', 'digest:*', 'outbox', 'rate-limit:*', 'run:*:message-refs'];

/** Not `+@all`: Redis checks only the first STORE key of a GEORADIUS, and overwrites the last. */
const COMMANDS =
  '+@string +@hash +@list +@set +@sortedset +@stream +@keyspace +@transaction +@connection -@dangerous ' +
  '+eval +evalsha +subscribe +info +time';

/** The ACL rules of the bot's Redis user, for Redis 7 or newer. */
export function listBotRules(prefix: string): string[] {
  const writable = WRITABLE.map((pattern) => `~{${prefix}}:${pattern}`);
  return [`%R~{${prefix}}:*`, ...writable, `&{${prefix}}:replies`, ...COMMANDS.split(' ')];
}
