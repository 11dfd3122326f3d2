import { describe, expect, it } from '@jest/globals';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { listModules } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { listHostResults } from '../../../src/presenters/run/host-checks.ts';
import { known, POLICY } from '../fakes.ts';
import { catchError, open } from '../slack-and-terminal.ts';

describe('the rights to the status of hosts', () => {
  const text = POLICY.replace('modules: [redis], hosts: [redis-*]', 'hosts: [redis-*]');
  const { slack } = open(MODULES, parsePolicy(text, 'policy.yaml', known));

  it.each([
    ['U0RITA', ['base', 'redis', 'backup', 'services']],
    ['U0ROB', ['base', 'services']],
  ])('let %s check only %j', async (user, modules) => {
    const reply = await slack(user, 'status redis-01');
    expect(reply.kind === 'started' && listModules(reply.state.plan)).toEqual(modules);
  });

  it('leave unknown what they hide, so that the host is not called healthy', async () => {
    const reply = await slack('U0ROB', 'status redis-01');
    expect(reply.kind === 'started' && listHostResults(reply.state)).toMatchObject([
      { answer: 'unknown', text: "You can't check redis" },
    ]);
  });

  it.each(['status queue-01', 'disk queue-01', 'disk'])('refuse %s to someone with other hosts', async (command) => {
    expect(await catchError(slack('U0ROB', command))).toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED' });
  });
});
