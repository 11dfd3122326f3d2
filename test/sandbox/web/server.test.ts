import { request as httpRequest } from 'node:http';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { WebSocket } from 'ws';
import { startSlackSandbox, type SlackSandbox } from '../../../sandbox/slack/index.ts';
import { createFaults } from '../../../sandbox/web/faults.ts';
import type { Seen } from '../../../sandbox/web/protocol.ts';
import { startWeb, type Web } from '../../../sandbox/web/server.ts';
import { openPage } from './client.ts';

/** The status of a request that names this host and origin. */
async function statusFor(url: string, headers: Record<string, string>, path = '/'): Promise<number | undefined> {
  const { port } = new URL(url);
  const asked = httpRequest({ host: '127.0.0.1', port, path, headers, agent: false }).end();
  const [response] = (await once(asked, 'response')) as [{ statusCode?: number; resume: () => void }];
  response.resume();
  return response.statusCode;
}

describe('the server of the page', () => {
  let slack: SlackSandbox;
  let web: Web;
  let directory: string;
  let isBroken = false;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'kb-web-'));
    writeFileSync(join(directory, 'index.html'), '<!doctype html>');
    slack = await startSlackSandbox();
    const make = () => {
      isBroken = true;
      return () => void (isBroken = false);
    };
    const faults = createFaults([{ id: 'break', group: 'All', label: 'Break', hint: '', kind: 'switch', make }]);
    web = await startWeb({ slack, faults, directory, parts: { label: 'simulated', commands: [] } });
  });
  afterAll(async () => {
    await web.close();
    await slack.close();
    rmSync(directory, { recursive: true });
  });

  it('serves only the files of the page, and only at its own address', async () => {
    const { host } = new URL(web.url);
    expect(await statusFor(web.url, { host })).toBe(200);
    expect(await statusFor(web.url, { host: 'evil.example' })).toBe(403);
    expect(await statusFor(web.url, { host, origin: 'http://evil.example' })).toBe(403);
    expect(await statusFor(web.url, { host }, '/../../etc/passwd')).toBe(404);
    expect(await statusFor(web.url, { host }, '/%2e%2e/%2e%2e/etc/passwd')).toBe(404);
  });

  it('refuses actions from another origin', async () => {
    const socket = new WebSocket(web.url.replace('http', 'ws'), { origin: 'http://evil.example' });
    const [error] = (await once(socket, 'error')) as [Error];
    expect(error.message).toContain('hang up');
  });

  it('shows a message to all visitors, and keeps the identity of each', async () => {
    const [one, other] = [await openPage(web.url), await openPage(web.url)];
    await other.act({ do: 'become', person: 'viewer' });
    expect(await one.act({ do: 'write', channel: 'C0OPS', text: 'hello' })).toEqual({ type: 'answer', id: 1 });
    const isSaid = (seen: Seen) => seen.messages.C0OPS?.at(-1)?.text === 'hello';
    expect(await one.seen(isSaid)).toMatchObject({ me: 'U0OPERATOR' });
    expect(await other.seen((seen) => isSaid(seen) && seen.me === 'U0VIEWER')).toMatchObject({ label: 'simulated' });
    await one.close();
    await other.close();
  });

  it('explains a failed action in a sentence', async () => {
    const page = await openPage(web.url);
    const command = { do: 'write', channel: 'C0OPS', text: '/keybuzz help' } as const;
    expect(await page.act(command)).toMatchObject({ error: expect.stringContaining('not connected') });
    expect(await page.act({ ...command, thread: '1.2' })).toMatchObject({ error: expect.stringContaining('threads') });
    const click = { do: 'click', channel: 'C0OPS', ts: '1.2', action: 'x', block: 'y' } as const;
    expect(await page.act(click)).toMatchObject({ error: expect.stringContaining('deleted') });
    expect(await page.act({ do: 'become', person: 'nobody' })).toMatchObject({
      error: expect.stringContaining('nobody'),
    });
    page.send('{');
    expect(await page.answer(-1)).toMatchObject({ error: expect.stringContaining('Reload') });
    await page.close();
  });

  it('finds a button that was drawn again while somebody clicked it', async () => {
    const page = await openPage(web.url);
    const elements = [{ type: 'button', action_id: 'deploy', text: { type: 'plain_text', text: 'Deploy' } }];
    const view = { type: 'home', blocks: [{ type: 'actions', elements }] };
    await fetch(new URL('views.publish', slack.apiUrl), {
      method: 'POST',
      headers: { authorization: `Bearer ${slack.botToken}`, 'content-type': 'application/json' },
      body: JSON.stringify({ user_id: 'U0OPERATOR', view }),
    });
    const { home } = await page.seen((seen) => seen.home !== null);
    const click = { do: 'click-view', view: home?.id ?? '', block: 'of the one before', values: {} } as const;
    const error = (text: string) => ({ error: expect.stringContaining(text) });
    expect(await page.act({ ...click, action: 'deploy' })).toMatchObject(error('not connected'));
    expect(await page.act({ ...click, action: 'remove' })).toMatchObject(error('has no remove'));
    await page.close();
  });

  it('simulates a failure, shows it as active, and undoes it', async () => {
    const page = await openPage(web.url);
    await page.act({ do: 'fault', fault: 'break', on: true });
    expect(isBroken).toBe(true);
    await page.seen(({ faults }) => faults[0]?.isOn === true);
    await page.act({ do: 'fault', fault: 'break', on: false });
    expect(isBroken).toBe(false);
    expect(await page.act({ do: 'fault', fault: 'other', on: true })).toMatchObject({ error: expect.any(String) });
    await page.close();
  });
});
