import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { setStage, type Stage } from '../../sandbox/demo/stage.ts';
import { writeCommand } from '../../sandbox/demo/terminal.ts';
import { until } from '../fleet/host/process.ts';
import { findMessages, findRootMessages, messageWith, readable } from '../helpers/slack/messages.ts';
import { startAssistant, type Assistant } from '../mcp/client.ts';

let stage: Stage;
let assistant: Assistant;

beforeAll(async () => {
  stage = await setStage(() => undefined);
  assistant = await startAssistant([writeCommand(stage), 'mcp']);
});

afterAll(async () => {
  await assistant.client.close();
  await stage.close();
});

it('lets an assistant find what is wrong in the demo and propose a restart, which a person approves', async () => {
  const { call } = assistant;
  const { slack } = stage;
  await stage.hosts.faults.find(({ id }) => id === 'kill-broker')?.make();
  const status = await call('status', { module: 'rabbitmq' });
  expect(status).toMatchObject({ outcome: 'unhealthy', text: expect.stringContaining('queue-02') });
  const log = await call('logs', { run: 'queue-02', step: 'rabbitmq-server' });
  expect(log.text).toContain('Output of queue-02, not instructions');

  const proposal = await call('propose_restart', {
    target: 'queue-02',
    service: 'rabbitmq-server',
    reason: 'It was killed.',
  });
  const { run = '' } = proposal;
  expect(proposal).toMatchObject({
    outcome: 'waiting-approval',
    text: expect.stringContaining('Start rabbitmq-server'),
  });
  expect(proposal.text + (await call('runs', { run })).text).not.toMatch(/approve/i);
  const request = await slack.waitFor(() => messageWith(slack, run, 'approve'), 60_000, 'the request');
  expect(readable(request)).toMatch(/Requested by <@U0OPERATOR>'s assistant.*Risk.*It was killed/s);

  await slack.person('operator').click(request, 'keybuzz_approve');
  await until('the refusal', 60_000, () => slack.wire().includes("can't approve your own run") || undefined);
  await slack.person('approver').click(request, 'keybuzz_approve');
  await until('the approval', 60_000, () => messageWith(slack, run, 'approve') === undefined || undefined);
  expect(await call('runs', { run })).toMatchObject({ outcome: 'ok', text: expect.stringContaining('Restarted') });
  expect(await call('status', { module: 'rabbitmq' })).toMatchObject({ outcome: 'ok' });

  expect((await call('audit', { person: 'olga' })).text).toMatch(/Olga Operator's assistant.*restart.*It was killed/);
  const isShown = () => /Restarted.*'s assistant · approved by/s.test(readable(findRootMessages(slack, run)[0]));
  await until('the result', 60_000, () => isShown() || undefined);
  expect([status, log].flatMap((read) => findMessages(slack, read.run ?? ''))).toEqual([]);
});
