import { findPosted, type MessageRefs } from '../../jobs/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import { digestMessage, type Digest } from '../../presenters/digest.ts';
import type { Message } from '../../presenters/message/message.ts';
import { deliver, type DeliveryParts } from '../delivery/deliver.ts';
import { linkTo } from './links.ts';

export interface DigestReporterParts extends DeliveryParts {
  engine: Pick<MonitoredEngine, 'digests' | 'messageRefs' | 'alerts'>;
  /** URL of the workspace, with a slash at its end. */
  workspaceUrl: string;
  /** Without an ops channel, no digest is posted. */
  opsChannel: string | undefined;
  /** Reads the digest as it is now. */
  gather: () => Promise<Digest>;
}

/** Builds the digest's message, with links to the messages of the runs and alerts that it names. */
async function buildMessage({ engine, workspaceUrl, gather }: DigestReporterParts): Promise<Message> {
  const digest = await gather();
  const { approvals, paused, unreviewed, changes, alerts } = digest;
  const link = async (refs: MessageRefs, id: string) => [id, await linkTo(refs, workspaceUrl, id)] as const;
  const links = new Map(
    await Promise.all([
      ...[...approvals, ...paused, ...unreviewed, ...changes].map(({ runId }) => link(engine.messageRefs, runId)),
      ...alerts.flatMap(({ alert }) => (alert === undefined ? [] : [link(engine.alerts.messageRefs, alert.id)])),
    ]),
  );
  return digestMessage(digest, (id) => links.get(id) ?? '');
}

/** Returns the handler for `engine.digests.consume`, which posts the digest of a day such as `2026-11-28` once. */
export function createDigestReporter(parts: DigestReporterParts): (day: string) => Promise<void> {
  const { engine, opsChannel: channel } = parts;
  return (day) => {
    let message: Message | undefined;
    return deliver(parts, { refs: engine.digests.messageRefs, id: day }, async (delivery) => {
      if (channel === undefined || findPosted(delivery)) return undefined;
      message ??= await buildMessage(parts);
      return {
        places: [{ kind: 'shared', channel }],
        root: { key: 'digest', message },
        replies: [],
        isLowPriority: true,
      };
    });
  };
}
