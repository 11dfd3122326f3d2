import { sha256 } from '../../core/hash.ts';
import type { Interaction } from '../../jobs/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import { person, say } from '../../presenters/message/rich-text.ts';
import type { Reply } from '../../presenters/reply.ts';
import { deliver, type DeliveryParts } from '../delivery/deliver.ts';
import { directMessage, type SharedPlace } from '../delivery/thread.ts';
import { line } from '../views/mrkdwn.ts';

/**
 * Uploads an export of the audit log where it was requested, or else as a direct message. Outside of an existing thread,
 * the file is a reply to a message that names the requester. An interaction that is handled twice uploads only once.
 */
export function deliverExport(
  parts: DeliveryParts & { engine: Pick<MonitoredEngine, 'alerts'> },
  { key, channel, thread: threadTs, userId }: Interaction,
  { title, lines }: Extract<Reply, { kind: 'audit-export' }>,
): Promise<void> {
  const id = `audit-${sha256(`${key} ${channel}`).slice(0, 16)}`;
  const places: SharedPlace[] = [{ kind: 'shared', channel, threadTs }, directMessage(userId)];
  const read = () => Promise.resolve(`${lines.join('\n')}\n`);
  const upload = { key: 'file', file: { name: `${id}.jsonl`, title: line(title, 200), read } };
  const message = { title: say`Audit log export for ${person({ id: userId, name: userId, slack: userId })}` };
  // The export's messages are recorded in the alerts' store of message refs, because the entries of that store expire by
  // themselves.
  return deliver(parts, { refs: parts.engine.alerts.messageRefs, id }, ({ place }) =>
    threadTs !== undefined && place !== userId
      ? { places, root: upload, replies: [] }
      : { places, root: { key: 'export', message }, replies: [upload] },
  );
}
