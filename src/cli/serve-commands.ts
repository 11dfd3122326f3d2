import { openCommands } from '../commands/open.ts';
import { pollCodes, watchPolicyVersions } from '../commands/policy/watch.ts';
import { answerRequest } from '../commands/remote.ts';
import type { CommandConfig } from '../config/index.ts';
import { serveRequests } from '../jobs/store/command-channel.ts';
import type { Log, Stop } from '../process/lifecycle.ts';

/** Executes the commands that bots receive from Slack, until it is stopped. Throws ConfigError. */
export async function serveCommands(config: CommandConfig, log: Log): Promise<Stop> {
  const warn = (what: string, err: unknown) => log.warn({ err }, what);
  const { engine, execute, policy } = await openCommands({ config, warn });
  const channel = { endpoint: config.redis, prefix: config.redisPrefix, warn };
  const stop = serveRequests(channel, (request) => answerRequest(execute, log, request));
  const stopPolling = pollCodes(engine, policy, config.sweepMs);
  const stopAuditing = watchPolicyVersions(engine, policy, { warn, everyMs: config.sweepMs });
  return async () => {
    await Promise.all([stop(), stopPolling(), stopAuditing()]);
    await engine.close();
  };
}
