import { readField, RedisAccessError, RedisReplyError } from '../../core/errors.ts';

/** What Redis' error prefixes mean. With each of them it refuses a command before running it. */
const REFUSALS = [
  {
    prefixes: ['WRONGPASS', 'NOAUTH'],
    type: RedisAccessError,
    code: 'KEYBUZZ_REDIS_WRONG_PASSWORD',
    message: "Wrong password for KeyBuzz's Redis.",
    fix: 'Correct REDIS_URL.',
  },
  {
    prefixes: ['NOPERM'],
    type: RedisAccessError,
    code: 'KEYBUZZ_REDIS_NO_PERMISSION',
    message: "The user in REDIS_URL lacks a permission in KeyBuzz's Redis. Nothing was saved.",
    fix: 'Grant it what `ACL LOG` shows.',
  },
  {
    prefixes: ['OOM'],
    code: 'KEYBUZZ_REDIS_FULL',
    message: "KeyBuzz's Redis is full. Nothing was saved.",
    fix: 'Raise maxmemory.',
  },
  {
    prefixes: ['READONLY', 'MASTERDOWN'],
    code: 'KEYBUZZ_REDIS_READ_ONLY',
    message: "KeyBuzz's Redis is a read-only replica. Nothing was saved.",
    fix: 'Set REDIS_URL to the primary.',
  },
  {
    prefixes: ['MISCONF'],
    code: 'KEYBUZZ_REDIS_DISK',
    message: "KeyBuzz's Redis can't write to its disk. Nothing was saved.",
    fix: 'Check the free space and permissions of its data directory.',
  },
  {
    prefixes: ['NOREPLICAS'],
    code: 'KEYBUZZ_REDIS_TOO_FEW_REPLICAS',
    message: "KeyBuzz's Redis has fewer replicas than min-replicas-to-write. Nothing was saved.",
    fix: 'Bring its replicas back.',
  },
  {
    prefixes: ['LOADING'],
    code: 'KEYBUZZ_REDIS_LOADING',
    message: "KeyBuzz's Redis is still loading its data. Nothing was saved.",
    fix: 'Try again in a minute.',
  },
  {
    prefixes: ['BUSY'],
    code: 'KEYBUZZ_REDIS_BUSY',
    message: "KeyBuzz's Redis is busy with a script. Nothing was saved.",
    fix: 'End it with `SCRIPT KILL`.',
  },
];

/** Explains an error reply of Redis. Undefined for any other failure, such as a timeout. */
export function explainReplyError(cause: unknown): RedisReplyError | undefined {
  if (cause instanceof RedisReplyError) return cause;
  if (readField(cause, 'name') !== 'ReplyError') return undefined;
  // A discarded transaction has its reason in the reply to one of its commands.
  const [first = cause] = (readField(cause, 'previousErrors') ?? []) as unknown[];
  const reply = String(readField(first, 'message'));
  const refusal = REFUSALS.find(({ prefixes }) => prefixes.some((prefix) => reply.startsWith(`${prefix} `)));
  if (refusal !== undefined) {
    const { type = RedisReplyError, message, code, fix } = refusal;
    return new type(message, { code, fix, cause });
  }
  // Redis repeats the arguments of an unknown command, which may be a password.
  const [reason] = reply.split(/, with args |\.? script: |\.(?: |$)/);
  return new RedisReplyError(`KeyBuzz's Redis reported an error: ${reason ?? reply}.`, {
    code: 'KEYBUZZ_REDIS_ERROR',
    fix: 'Fix that, then check `runs` before you try again.',
    cause,
  });
}

/** Explains an error reply to SELECT. Undefined for any other failure. */
export function explainSelectError(cause: unknown, db: number): RedisReplyError | undefined {
  if (readField(readField(cause, 'command'), 'name') !== 'select') return undefined;
  const error = explainReplyError(cause);
  if (error?.code !== 'KEYBUZZ_REDIS_ERROR') return error;
  return new RedisAccessError(`Redis has no database ${db}.`, {
    code: 'KEYBUZZ_REDIS_NO_DATABASE',
    fix: 'Correct REDIS_URL.',
    cause,
  });
}
