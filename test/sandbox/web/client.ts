import { once } from 'node:events';
import { WebSocket } from 'ws';
import type { Act, Push, Seen } from '../../../sandbox/web/protocol.ts';

/** Opens the demo's page without a browser: what it is sent, and what it asks. Its waits reject when the page closes. */
export async function openPage(url: string) {
  const socket = new WebSocket(url.replace('http', 'ws'));
  const pushes: Push[] = [];
  socket.on('message', (data: Buffer) => pushes.push(JSON.parse(data.toString('utf8')) as Push));
  await once(socket, 'open');
  const closed = once(socket, 'close').then(() => {
    throw new Error(`The page at ${url} closed.`);
  });
  closed.catch(() => undefined);
  const until = async <T>(find: () => T | undefined): Promise<T> => {
    for (;;) {
      const found = find();
      if (found !== undefined) return found;
      await Promise.race([once(socket, 'message'), closed]);
    }
  };
  let next = 1;
  return {
    seen: (isWanted: (seen: Seen) => boolean) =>
      until(() => pushes.flatMap((push) => (push.type === 'seen' && isWanted(push.seen) ? [push.seen] : [])).at(-1)),
    async act(act: Act) {
      const id = next++;
      socket.send(JSON.stringify({ id, act }));
      return until(() => pushes.find((push) => push.type === 'answer' && push.id === id));
    },
    send: (text: string) => socket.send(text),
    answer: (id: number) => until(() => pushes.find((push) => push.type === 'answer' && push.id === id)),
    async close() {
      socket.close();
      await closed.catch(() => undefined);
    },
  };
}

/** Types a line in #ops on the page at this address, and returns the bot's ephemeral reply. */
export async function answerTo(typed: string, url: string): Promise<string> {
  const page = await openPage(url);
  try {
    const { messages: before } = await page.seen(({ connections }) => connections > 0);
    const done = await page.act({ do: 'write', channel: 'C0OPS', text: typed });
    if (done.type === 'answer' && done.error !== undefined) throw new Error(done.error);
    // Two interim replies may come first. One has no blocks. The bot sends the other if a busy worker is silent for 4 s.
    const find = ({ messages }: Seen) =>
      messages.C0OPS?.slice(before.C0OPS?.length).find(
        ({ isEphemeral, blocks, text }) => isEphemeral && blocks.length > 0 && text !== 'No worker is responding',
      );
    return find(await page.seen((seen) => find(seen) !== undefined))?.text ?? '';
  } finally {
    await page.close();
  }
}
