import type { SeenFile, SeenMessage, SeenUser } from '../protocol.ts';
import { Blocks, Text, type OnAction } from './blocks.tsx';
import { formatTime, findUser, useWorkspace } from './workspace.ts';

export function Avatar({ user }: { user: SeenUser }) {
  const letters = user.realName
    .split(' ')
    .map((word) => word.slice(0, 1))
    .join('');
  return (
    <span className={`avatar ${user.isBot ? 'bot' : user.name}`} aria-hidden="true">
      {letters.slice(0, 2)}
    </span>
  );
}

function File({ file }: { file: SeenFile }) {
  return (
    <details className="file">
      <summary>
        {file.name} <span className="muted">{file.bytes.toLocaleString()} bytes</span>
      </summary>
      <pre>{file.text}</pre>
      {file.bytes > file.text.length && <p className="muted">Only the beginning is shown.</p>}
    </details>
  );
}

export interface MessageProps {
  message: SeenMessage;
  replies?: readonly SeenMessage[];
  /** The start of the thread, for a reply that the channel shows, too. */
  root?: SeenMessage | undefined;
  onThread?: () => void;
}

/** A message with its buttons, files and the link to its thread. */
export function MessageItem({ message, replies = [], root, onThread }: MessageProps) {
  const { seen, act, notify } = useWorkspace();
  const { channel, ts } = message;
  const user = findUser(seen, message.user);
  const click = async (clicked: Parameters<OnAction>[0]) => {
    const { error } = await act({ do: 'click', channel, ts, ...clicked });
    if (error !== undefined) notify(error);
  };
  return (
    <article className={`message ${message.isEphemeral ? 'ephemeral' : ''}`} data-ts={ts} tabIndex={-1}>
      <Avatar user={user} />
      <div className="message-body">
        {message.isEphemeral && <p className="muted">Only visible to you</p>}
        <header>
          <strong>{user.realName}</strong> {user.isBot && <span className="tag">APP</span>}{' '}
          <time className="muted">{formatTime(ts)}</time> {message.isEdited && <span className="muted">(edited)</span>}
        </header>
        {root !== undefined && <p className="muted thread-root">replied to a thread: {root.text}</p>}
        {message.blocks.length > 0 ? (
          <Blocks blocks={message.blocks} onAction={(clicked) => void click(clicked)} />
        ) : (
          <Text text={message.text} />
        )}
        {message.files.map((file) => (
          <File key={file.id} file={file} />
        ))}
        {onThread !== undefined && replies.length > 0 && (
          <button type="button" className="thread-link" onClick={onThread}>
            {replies.length === 1 ? '1 reply' : `${replies.length} replies`}
            <span className="muted"> last reply {formatTime(replies.at(-1)?.ts ?? ts)}</span>
          </button>
        )}
      </div>
      {!message.isEphemeral && onThread !== undefined && (
        <div className="tools">
          <button type="button" onClick={onThread} aria-label="Reply in thread" title="Reply in thread">
            💬
          </button>
        </div>
      )}
    </article>
  );
}
