import { describe, expect, it } from '@jest/globals';
import { hashPlan } from '../../src/commands/planning/plan.ts';
import { CommandError, RefusedError } from '../../src/core/errors.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { checksStep } from '../../src/modules/shared/steps.ts';
import { modules, policy, postgresql, redis } from './fakes.ts';
import { catchError, open } from './slack-and-terminal.ts';

describe('a command that starts a run', () => {
  it('is passed to the engine with its plan, gate, person and origin', async () => {
    const { engine, slack } = open();
    const reply = await slack('U0OLGA', '  Deploy “redis” ', 'trigger-1');
    expect(reply).toMatchObject({ kind: 'started', duplicate: false, state: { runId: 'lusab-babad' } });
    const [request] = engine.started;
    expect(request).toMatchObject({
      command: 'deploy redis',
      interaction: 'trigger-1',
      previewOnly: false,
      person: { id: 'olga', name: 'Olga Petit', slack: 'U0OLGA' },
      origin: { via: 'slack', channel: 'C0OPS' },
      gate: { approvals: 1, risk: 'disruptive', expiresAfterSeconds: 1800 },
    });
    expect(request?.planHash).toBe(request && hashPlan(request.plan));
  });

  it('starts one run when it is delivered twice', async () => {
    const { engine, slack } = open();
    await slack('U0OLGA', 'deploy redis', 'trigger-1');
    expect(await slack('U0OLGA', 'deploy redis', 'trigger-1')).toMatchObject({ duplicate: true });
    expect(engine.started).toHaveLength(1);
  });

  it('ends after the preview for `plan`, which readers may use', async () => {
    const { engine, slack } = open();
    await slack('U0RITA', 'plan redis');
    expect(engine.started[0]).toMatchObject({
      command: 'plan redis',
      previewOnly: true,
      plan: { title: 'deploy redis' },
    });
  });

  it('is refused to people without permission, who learn whom to ask', async () => {
    const { engine, slack } = open();
    const error = await catchError(slack('U0RITA', 'deploy redis'));
    expect(error).toBeInstanceOf(RefusedError);
    expect(error.message).toBe("You can't deploy redis.");
    expect(error.fix).toContain('operator');
    await catchError(slack('U0OLGA', 'deploy postgresql'));
    await catchError(slack('U0ROB', 'enroll redis-01'));
    await catchError(slack('U0NOBODY', 'status redis'));
    expect(engine.started).toEqual([]);
  });

  it('works in the terminal under the same policy', async () => {
    const { engine, terminal } = open();
    await terminal('olga', 'deploy redis');
    expect(engine.started[0]).toMatchObject({ person: { id: 'olga' }, origin: { via: 'terminal', channel: '' } });
    await terminal('root', 'status redis');
    expect(engine.started[1]?.person).toEqual({ id: 'login:root', name: 'root', login: 'root' });
    expect((await catchError(terminal('root', 'deploy redis'))).fix).toContain('`logins: [root]`');
  });
});

describe('a decision', () => {
  async function started(text = 'deploy redis') {
    const all = open();
    await all.slack('U0ANDRE', text);
    all.engine.requestApproval('lusab-babad');
    return all;
  }

  it.each([
    ['approve lusab-babad', 'approve', 'approved'],
    ['approve `LUSAB-BABAD`.', 'approve', 'approved'],
    ['reject lusab-babad not tonight', 'reject', 'rejected'],
    ['cancel lusab-babad', 'cancel', 'cancelled'],
    ['resume lusab-babad', 'resume', 'resumed'],
    ['abandon lusab-babad', 'abandon', 'abandoned'],
  ])('%s is passed to the engine', async (text, what, decision) => {
    const { engine, slack } = await started();
    expect(await slack('U0OLGA', text, 'click')).toMatchObject({ kind: 'decided', decision });
    const given = { runId: 'lusab-babad', via: 'slack', interaction: 'click', person: { id: 'olga' } };
    expect(engine.decisions).toMatchObject([{ what, decision: given }]);
  });

  it('is about the approval that the person saw', async () => {
    const { engine, slack } = await started();
    expect((await catchError(slack('U0OLGA', 'approve lusab-babad lusab-babad-3'))).code).toBe(
      'KEYBUZZ_APPROVAL_VOIDED',
    );
    await slack('U0OLGA', 'approve lusab-babad');
    expect(engine.decisions).toMatchObject([{ decision: { approval: 'lusab-babad-1' } }]);
  });

  it('needs a reason to reject, and passes it on', async () => {
    const { engine, slack } = await started();
    await slack('U0OLGA', 'reject lusab-babad wait for the backup');
    expect(engine.decisions[0]?.decision.reason).toBe('wait for the backup');
    expect(await catchError(slack('U0OLGA', 'reject lusab-babad'))).toBeInstanceOf(CommandError);
  });

  it('counts only from those the policy names for that risk and module', async () => {
    const { engine, slack, terminal } = await started('deploy postgresql');
    expect((await catchError(slack('U0OLGA', 'approve lusab-babad'))).fix).toContain('admin');
    await catchError(slack('U0OLGA', 'reject lusab-babad no'));
    await catchError(slack('U0NOBODY', 'approve lusab-babad'));
    await catchError(terminal('root', 'approve lusab-babad'));
    expect(engine.decisions).toEqual([]);
    await slack('U0ADA', 'approve lusab-babad');
    expect(engine.decisions).toHaveLength(1);
  });

  it('to cancel, resume or abandon needs permission for that verb on that module', async () => {
    const { engine, slack, terminal } = await started('deploy postgresql');
    for (const verb of ['cancel', 'resume', 'abandon']) {
      await catchError(slack('U0OLGA', `${verb} lusab-babad`));
      await catchError(slack('U0RITA', `${verb} lusab-babad`));
      await catchError(terminal('root', `${verb} lusab-babad`));
    }
    expect(engine.decisions).toEqual([]);
  });

  it('to cancel the checklist is allowed to everybody who may start it', async () => {
    const { engine, slack } = await started('validate');
    await slack('U0RITA', 'cancel lusab-babad');
    await catchError(slack('U0ROB', 'cancel lusab-babad'));
    expect(engine.decisions).toHaveLength(1);
  });

  it('to cancel the validation of a module needs more than read access, also at the terminal', async () => {
    const { engine, slack, terminal } = open([
      { ...redis, operations: { validate: () => [checksStep('checks', 'Ask', [], 0)] } },
    ]);
    await slack('U0OLGA', 'validate redis');
    await catchError(terminal('root', 'cancel lusab-babad'));
    expect(engine.decisions).toEqual([]);
  });

  it('about an unknown run suggests the one that was probably meant', async () => {
    const { slack } = await started();
    const error = await catchError(slack('U0OLGA', 'approve lusab-babat'));
    expect(error).toBeInstanceOf(CommandError);
    expect(error.fix).toContain('Did you mean `lusab-babad`?');
    expect((await catchError(open().slack('U0OLGA', 'approve x'))).fix).toBe('There are no runs yet.');
  });
});

describe('a command that only reads', () => {
  it('lists the selected hosts of the inventory', async () => {
    const { slack } = open();
    const reply = await slack('U0RITA', 'inventory stack=haproxy');
    expect(reply).toMatchObject({ kind: 'inventory', title: 'inventory stack=haproxy' });
    expect(reply.kind === 'inventory' && reply.hosts.map(({ name }) => name)).toEqual(['haproxy-01', 'haproxy-02']);
  });

  it('shows runs from the engine', async () => {
    const { slack } = open();
    await slack('U0OLGA', 'deploy redis');
    expect(await slack('U0RITA', 'runs --limit 5')).toMatchObject({ kind: 'runs', runs: [{ runId: 'lusab-babad' }] });
    const reply = await slack('U0RITA', 'runs lusab-babad');
    expect(reply).toMatchObject({ kind: 'run', events: [{ body: { type: 'run.requested' } }] });
    await catchError(slack('U0NOBODY', 'runs lusab-babad'));
  });

  it('is refused before a stranger learns whether a run exists', async () => {
    const { slack } = open();
    expect(await catchError(slack('U0NOBODY', 'runs lusab-babad'))).toBeInstanceOf(RefusedError);
  });
});

describe('help and access', () => {
  it('help hides commands without permission', async () => {
    const { slack } = open();
    const shown = async (user: string, text: string) => {
      const reply = await slack(user, text);
      return reply.kind === 'help' ? reply.lines.map(({ usage }) => usage.split(' ')[0]) : [];
    };
    expect(await shown('U0NOBODY', '')).toEqual([]);
    expect(await shown('U0RITA', '')).toEqual(['status', 'status', 'apps']);
    expect(await shown('U0RITA', 'help all')).toEqual([
      'status',
      'disk',
      'apps',
      'logs',
      'plan',
      'runs',
      'review',
      'validate',
      'lock',
      'inventory',
      'help',
      'access',
      'hello',
    ]);
    expect(await shown('U0ADA', 'help all')).toEqual(
      expect.arrayContaining(['deploy', 'approve', 'reject', 'cancel', 'enroll']),
    );
  });

  it('lists commands without flags, and only those that a module has', async () => {
    const usages = async (of: readonly Module[]) => {
      const { slack } = open(of);
      const reply = await slack('U0ANDRE', 'help all');
      return reply.kind === 'help' ? reply.lines.map(({ usage }) => usage) : [];
    };
    expect(await usages(modules)).toEqual(expect.arrayContaining(['failover <module>', 'drill <module>']));
    expect((await usages([postgresql])).join()).not.toContain('failover <module>');
    const about = await open([postgresql]).slack('U0ANDRE', 'help failover');
    expect(about.kind === 'help' && about.notes).toContain('No module supports it.');
  });

  it('help shows the details of a verb or a module', async () => {
    const { slack } = open();
    expect(await slack('U0RITA', 'help runs')).toMatchObject({
      lines: [{ usage: 'runs [<run>] [--open] [--limit <n>]' }],
    });
    const rejected = await slack('U0RITA', 'help deploy');
    expect(rejected.kind === 'help' && rejected.notes.at(-1)).toBe("You can't use it.");
    const module = await slack('U0ADA', 'help postgresql');
    expect(module).toMatchObject({
      lines: [{ usage: 'status postgresql' }, { usage: 'plan postgresql' }, { usage: 'deploy postgresql' }],
      notes: [expect.stringContaining('PING gives PONG')],
    });
  });

  it('help shows both when a verb and a module share a name', async () => {
    const both = await open([{ ...postgresql, name: 'inventory' }]).slack('U0RITA', 'help inventory');
    expect(both).toMatchObject({
      title: 'inventory',
      lines: [
        { usage: 'inventory [role=..|subrole=..|stack=..|host]' },
        { usage: 'status inventory' },
        { usage: 'plan inventory' },
      ],
    });
  });

  it('help tells a stranger how to be added to the policy', async () => {
    const { slack, terminal } = open();
    expect(await slack('U0NOBODY', 'access')).toMatchObject({ kind: 'access', mapped: false, roles: [] });
    expect(await terminal('olga', 'access')).toMatchObject({
      mapped: true,
      roles: ['operator'],
      person: { id: 'olga' },
    });
    const reply = await slack('U0NOBODY', 'help');
    expect(reply.kind === 'help' && reply.notes[0]).toContain('`slack: [U0NOBODY]`');
  });
});

describe('a command about a person', () => {
  it.each([
    ['access constructor status', '`constructor` is not in policy.yaml.'],
    ['totp forget', '`totp forget` needs a person.'],
  ])('explains what is wrong with "%s"', async (text, message) => {
    expect((await catchError(open().terminal('olga', text))).message).toBe(message);
  });

  it('finds them in the audit log by their login', async () => {
    const rules = [{ who: ['olga'], verbs: ['audit'], modules: ['*'], hosts: ['*'] }];
    const { engine, terminal } = open(modules, { ...policy, rules });
    let isFound: boolean | undefined;
    engine.audit.entries = (query) => {
      isFound = query.isMeant?.({ id: 'andre', name: 'André', login: 'aroy' });
      return Promise.resolve({ entries: [], more: 0 });
    };
    await terminal('olga', 'audit --person login:aroy');
    expect(isFound).toBe(true);
  });
});
