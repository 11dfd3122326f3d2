import type { LogStore } from '../../jobs/store/run-log.ts';

const VARIABLES = ['KEYBUZZ_PAGE_URL', 'KEYBUZZ_HEARTBEAT_URL'];

/** What other processes know about the pager, whose URLs only the bot has. Every method may throw ExternalError. */
interface PagerState {
  /** Records which of the two variables for paging URLs are set. Returns the variables that were set before and no longer are. */
  register(variables: readonly string[]): Promise<string[]>;
  /** Records why the last POST to a variable's URL has failed. An empty `failure` records a success. */
  record(variable: string, failure: string): Promise<void>;
  /** Returns sentences that say why a page might reach nobody. The text is empty if paging works. */
  warning(): Promise<string>;
}

/** Opens the pager's state. */
export function openPagerState({ redis, keys }: Pick<LogStore, 'redis' | 'keys'>): PagerState {
  const { alertPager: key } = keys;
  return {
    async register(variables) {
      const unset = (await redis.hkeys(key)).filter((known) => !variables.includes(known));
      for (const variable of unset) await redis.hdel(key, variable);
      for (const variable of variables) await redis.hsetnx(key, variable, '');
      return unset;
    },
    async record(variable, failure) {
      await redis.hset(key, variable, failure);
    },
    async warning() {
      const failures = await redis.hmget(key, ...VARIABLES);
      if (failures.every((failure) => failure === null)) {
        return `Paging is off. Start the bot with ${VARIABLES.join(' and ')}.`;
      }
      return failures
        .flatMap((failure, at) => (failure ? `The last request to ${VARIABLES[at]} failed (${failure}).` : []))
        .join(' ');
    },
  };
}
