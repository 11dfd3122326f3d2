import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from '@jest/globals';
import { NOTHING_LEFT, startDemo } from './demo-process.ts';
import { answerTo } from './web/client.ts';

it('answers on the page of the demo and in a terminal, and leaves nothing behind', async () => {
  const demo = await startDemo();
  const answering = Promise.all([answerTo('/keybuzz status', demo.url), promisify(execFile)(demo.command, ['doctor'])]);
  const [inSlack, inTerminal] = await answering.finally(async () => expect(await demo.close()).toEqual(NOTHING_LEFT));
  expect(inSlack).toMatch(/\d of \d+ services/);
  expect(inTerminal.stdout).toMatch(/KeyBuzz is set up/);
});
