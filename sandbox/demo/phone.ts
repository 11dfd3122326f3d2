import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { freePort } from '../redis.ts';

/** Stands in for a paging service. `variables` are for the bot; `log` gets each page. */
export async function openPhone(log: (line: string) => void) {
  const port = await freePort();
  const server = createServer((request, response) => {
    void text(request)
      .then((page) => log(`\nYour phone would ring now:\n${page}`))
      .catch(() => undefined)
      .finally(() => response.end());
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    variables: { KEYBUZZ_PAGE_URL: `http://127.0.0.1:${port}/page` },
    close: () => server.close().closeAllConnections(),
  };
}
