import { once } from 'node:events';
import { serveStdio } from '@modelcontextprotocol/server/stdio';
import { openCommands } from '../commands/open.ts';
import { VERBS } from '../commands/verbs/index.ts';
import { findLogin, loadTerminalConfig } from '../config/index.ts';
import { readTerminalEnvironment } from '../config/installation.ts';
import { usageError } from '../core/errors.ts';
import { createServer, type ServerOptions } from '../mcp/server.ts';
import { buildTools } from '../mcp/tools.ts';
import { MODULES } from '../modules/index.ts';
import { dropRoot } from '../setup/users.ts';
import { EXIT } from '../terminal/exit-code.ts';

/** Serves the assistant of this login on stdin and stdout, until its client disconnects. Throws KeybuzzError. */
export async function runMcp(
  args: readonly string[],
  { version, warn }: Pick<ServerOptions, 'version' | 'warn'>,
): Promise<number> {
  if (args.length > 0 || process.stdin.isTTY) {
    throw usageError(
      '`mcp` is for an MCP client to start, without arguments.',
      'To connect one, run `sudo keybuzz assistant add <login> <public key>`.',
    );
  }
  // Both need root. A model writes the requests, so none of them is read before root is dropped.
  const environment = readTerminalEnvironment();
  const login = findLogin(environment);
  await dropRoot();
  async function connect() {
    const config = loadTerminalConfig(environment);
    const identity = { via: 'assistant', login, loginUid: config.loginUid } as const;
    return { ...(await openCommands({ config, warn })), identity };
  }
  const tools = buildTools(
    VERBS,
    MODULES.map(({ name }) => name),
  );
  serveStdio(() => createServer({ version, tools, connect, warn }), {
    onerror: (error) => warn('could not serve the client', error),
  });
  await once(process.stdin, 'end');
  return EXIT.ok;
}
