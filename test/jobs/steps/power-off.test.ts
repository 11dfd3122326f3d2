import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, it } from '@jest/globals';
import { acceptsConnections } from '../../../src/jobs/steps/power-off.ts';
import { pauseProcess } from '../../helpers/process-pause.ts';

it('does not report a port as closed because this process was paused during the attempt', async () => {
  const server = createServer((socket) => socket.on('error', () => undefined).resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const asking = acceptsConnections('127.0.0.1', port, new AbortController().signal);
  await new Promise<void>((resolve) => process.nextTick(resolve));
  pauseProcess(4_000);
  const isOpen = await asking;
  await new Promise((resolve) => server.close(resolve));
  expect(isOpen).toBe(true);
  expect(await acceptsConnections('127.0.0.1', port, new AbortController().signal)).toBe(false);
});
