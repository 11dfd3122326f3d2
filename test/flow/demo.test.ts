import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from '@jest/globals';
import { until } from '../fleet/host/process.ts';
import { startAssistant } from '../mcp/client.ts';
import { NOTHING_LEFT, startDemo } from '../sandbox/demo-process.ts';
import { answerTo } from '../sandbox/web/client.ts';

it('answers on the page of the demo, in a terminal and to an assistant, prints a page, and leaves nothing behind', async () => {
  const demo = await startDemo();
  async function useSlack(): Promise<string> {
    const status = await answerTo('/keybuzz status', demo.url);
    await answerTo('/keybuzz alerts --test', demo.url);
    await until('a page', 60_000, () => Promise.resolve(demo.output().includes('keybuzz ack test-1') || undefined));
    return status;
  }
  async function useAssistant() {
    const { call, client } = await startAssistant(demo.mcpCommand.split(' '));
    return call('inventory').finally(() => client.close());
  }
  const answering = Promise.all([useSlack(), promisify(execFile)(demo.command, ['doctor']), useAssistant()]);
  const [inSlack, inTerminal, toAssistant] = await answering.finally(async () =>
    expect(await demo.close()).toEqual(NOTHING_LEFT),
  );
  // The monitor may still be in its first round.
  expect(inSlack).toMatch(/\d of \d+ services|All deployed services are healthy/);
  expect(inTerminal.stdout).toMatch(/KeyBuzz is set up/);
  expect(toAssistant.text).toContain('redis-01');
});
