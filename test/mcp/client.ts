import { Client, InMemoryTransport, type Transport } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import { CLI } from '../../sandbox/demo/program.ts';
import { Result } from '../../src/mcp/results.ts';
import { createServer, type ServerOptions } from '../../src/mcp/server.ts';

/** The built `keybuzz mcp`. */
export const MCP = [process.execPath, CLI, 'mcp'];

async function connect(transport: Transport) {
  const client = new Client({ name: 'test', version: '1' });
  await client.connect(transport);
  return {
    client,
    call: async (name: string, input: Record<string, unknown> = {}) => {
      const { structuredContent, isError } = await client.callTool({ name, arguments: input });
      return { ...Result.parse(structuredContent), isError };
    },
  };
}

/** The SDK's client, with this command as its server. The caller closes `client`. */
export async function startAssistant([command = '', ...args]: readonly string[], env: Record<string, string> = {}) {
  const transport = new StdioClientTransport({ command, args, env, stderr: 'pipe' });
  let stderr = '';
  transport.stderr?.on('data', (chunk) => (stderr += String(chunk)));
  return { ...(await connect(transport)), stderr: () => stderr };
}

export type Assistant = Awaited<ReturnType<typeof startAssistant>>;

/** The same with a server in this process. */
export async function connectInProcess(options: Omit<ServerOptions, 'version' | 'warn'>) {
  const [ofClient, ofServer] = InMemoryTransport.createLinkedPair();
  await createServer({ version: '1', warn: () => undefined, ...options }).connect(ofServer);
  return connect(ofClient);
}
