import type { MonitoredEngine } from '../../monitoring/index.ts';
import { digestMessage, type Digest } from '../../presenters/digest.ts';
import { slackRefusal } from '../connection/slack-errors.ts';
import { slackMessage } from '../views/slack-message.ts';
import { linksTo, postedTs, postOnce, type PostingParts, type MessageRefFields } from './messages.ts';
import { throwIfStopping } from './report-loop.ts';

export interface DigestReporterParts extends Omit<PostingParts, 'engine'> {
  engine: Pick<MonitoredEngine, 'digests' | 'messageRefs' | 'alerts'>;
  /** URL of the workspace, with a slash at its end. */
  workspaceUrl: string;
  /** Where it is posted; undefined: nowhere. */
  opsChannel: string | undefined;
  /** Reads the digest as it is now. */
  gather: () => Promise<Digest>;
  signal: AbortSignal;
}

/**
 * The handler for `engine.digests.consume`: posts the digest of a day, `2026-11-28`, once. Throws ExternalError while
 * the outcome of the post is unknown and RefusedError when Slack refuses it; it is called again after both.
 */
export function createDigestReporter(parts: DigestReporterParts): (day: string) => Promise<void> {
  const { engine, clock, signal, opsChannel: channel, gather, clients, rateLimits } = parts;
  const { digests } = engine;
  const posting: PostingParts = { clients, rateLimits, clock, engine: { messageRefs: digests.messageRefs } };
  return async (day) => {
    const messageRefs: MessageRefFields = await digests.messageRefs.load(day);
    if (postedTs(messageRefs.root) !== undefined) return;
    if (channel === undefined) return;
    const digest = await gather();
    const message = slackMessage(digestMessage(digest, await linksTo(engine, parts.workspaceUrl, digest)));
    const request = { runId: day, slot: 'root', key: 'digest', channel, threadTs: undefined, isUrgent: false, message };
    for (;;) {
      throwIfStopping(signal, `The digest of ${day}`);
      const result = await postOnce(posting, messageRefs, request);
      if (result.kind === 'refused') throw slackRefusal(`post the digest in ${channel}`, result.code);
      if (result.kind === 'posted') return digests.messageRefs.save(day, { root: result.ts });
      await clock.sleep(result.waitMs, signal);
    }
  };
}
