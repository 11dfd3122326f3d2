import { describe, expect, it } from '@jest/globals';
import { explain } from '../../../src/commands/verbs/access.ts';
import { buildGrammar } from '../../../src/commands/verbs/index.ts';
import { createExecute } from '../../../src/commands/index.ts';
import { personOfLogin, personOfSlack } from '../../../src/commands/policy/rules.ts';
import { BusyError, CommandError, RefusedError } from '../../../src/core/errors.ts';
import { MODULES } from '../../../src/modules/index.ts';
import type { AccessDecision } from '../../../src/presenters/reply.ts';
import {
  inventory,
  policy,
  policyIn,
  RUN,
  VISITORS,
  buildDependencies,
  type Circumstances,
  type Visitor,
} from './world.ts';

const CALM = [
  'help',
  'access',
  'inventory',
  'runs',
  'lock',
  'alerts',
  'validate',
  'status redis',
  'plan redis',
  'deploy redis',
  'deploy all',
  'deploy redis --override it is urgent',
  'validate redis',
  'failover redis',
  'drill redis',
  'drill postgresql',
  'remove redis',
  'migrate postgresql',
  'enroll redis-01',
  'unlock redis --force why',
  'reboot redis-01 --hard',
  'failover postgresql --emergency db-master-01',
  'lock redis why',
  'unlock redis',
  'lock haproxy why',
  'ack redis',
  'silence redis 1h',
  'unsilence redis',
  'access olga deploy redis',
  'review',
  'audit',
  'freeze',
  'unfreeze',
  'totp enroll',
  'totp confirm 123456',
  'totp forget tom',
  'totp forget olga',
];
const DURING_FREEZE = [
  'status redis',
  'plan redis',
  'deploy redis',
  'failover redis',
  'failover redis --break-glass it burns',
  'failover redis --code 123456 --break-glass it burns',
  'remove redis --break-glass it burns',
  'enroll redis-01',
  'lock redis why',
  'freeze',
  'unfreeze',
];
const ABOUT_LOCKS = ['deploy redis', 'validate redis', 'lock redis why', 'unlock redis', 'unlock redis --force why'];
const ABOUT_RUNS = ['runs', 'approve', 'reject', 'cancel', 'resume', 'abandon', 'review'].map((verb) =>
  verb === 'reject' ? `${verb} ${RUN} no` : `${verb} ${RUN}`,
);
const DEPLOY = { verb: 'deploy', module: 'redis' } as const;
const REMOVE = { verb: 'remove', module: 'redis' } as const;
const DRILL = { verb: 'drill', module: 'redis' } as const;

const SCENES: { circumstances: Circumstances; commands: readonly string[] }[] = [
  { circumstances: { name: 'calm' }, commands: CALM },
  {
    circumstances: { name: 'redis locked by Marc', lock: { run: '', ownerId: 'marc', owner: 'Marc Lefèvre' } },
    commands: ABOUT_LOCKS,
  },
  {
    circumstances: { name: 'redis locked by a run', lock: { run: RUN, ownerId: '', owner: 'Marc Lefèvre' } },
    commands: ABOUT_LOCKS,
  },
  { circumstances: { name: 'pending', run: { command: DEPLOY, is: 'pending' } }, commands: ABOUT_RUNS },
  {
    circumstances: { name: 'own, pending', run: { command: DEPLOY, is: 'pending', isOwn: true } },
    commands: ABOUT_RUNS,
  },
  { circumstances: { name: 'expired', run: { command: DEPLOY, is: 'expired' } }, commands: ABOUT_RUNS },
  {
    circumstances: { name: 'removal pending', run: { command: REMOVE, is: 'pending' } },
    commands: [...ABOUT_RUNS, `approve ${RUN} --code 123456 --confirm redis`],
  },
  { circumstances: { name: 'drill pending', run: { command: DRILL, is: 'pending' } }, commands: ABOUT_RUNS },
  { circumstances: { name: 'paused', run: { command: DEPLOY, is: 'paused' } }, commands: ABOUT_RUNS },
  { circumstances: { name: 'frozen by Marc', frozenBy: 'command' }, commands: DURING_FREEZE },
  { circumstances: { name: 'in a window', frozenBy: 'window' }, commands: DURING_FREEZE },
  {
    circumstances: { name: 'frozen, pending', frozenBy: 'command', run: { command: DEPLOY, is: 'pending' } },
    commands: ABOUT_RUNS,
  },
  {
    circumstances: { name: 'window, paused', frozenBy: 'window', run: { command: DEPLOY, is: 'paused' } },
    commands: ABOUT_RUNS,
  },
  {
    circumstances: { name: 'broke the glass, ended', run: { command: DEPLOY, is: 'ended', isBreakGlass: true } },
    commands: ABOUT_RUNS,
  },
  {
    circumstances: {
      name: 'own, broke, ended',
      run: { command: DEPLOY, is: 'ended', isBreakGlass: true, isOwn: true },
    },
    commands: [`review ${RUN}`],
  },
  { circumstances: { name: 'ended', run: { command: DEPLOY, is: 'ended' } }, commands: ABOUT_RUNS },
];

const caller = ({ identity }: Visitor) => ({ identity, channel: 'C0OPS', interaction: 'i' });

async function explainTo(visitor: Visitor, circumstances: Circumstances, text: string): Promise<AccessDecision> {
  const { identity } = visitor;
  const actor =
    identity.via === 'slack'
      ? personOfSlack(policy, identity.userId, identity.teamId, identity.homeTeam)
      : personOfLogin(policy, identity.login);
  const given = { policy: policyIn(circumstances), actor, caller: caller(visitor) };
  const grammar = buildGrammar(inventory.hosts, MODULES);
  return explain({ ...buildDependencies(visitor, circumstances), ...given, grammar }, text);
}

/** The refusal when somebody really gives the command; undefined: it is executed. */
async function findRefusal(visitor: Visitor, circumstances: Circumstances, text: string): Promise<string | undefined> {
  try {
    await createExecute(buildDependencies(visitor, circumstances))(text, caller(visitor));
    return undefined;
  } catch (error) {
    if (error instanceof RefusedError || error instanceof BusyError) return error.message;
    // Nothing alerts in this world; whether they might have is decided before that.
    if (error instanceof CommandError && error.code === 'KEYBUZZ_ALERT_UNKNOWN') return undefined;
    throw error;
  }
}

interface Row {
  circumstances: Circumstances;
  command: string;
}

const ROWS: Row[] = SCENES.flatMap(({ circumstances, commands }) =>
  commands.map((command) => ({ circumstances, command })),
);

/** `allowed`, `approval`, or why not: `NOT_ALLOWED`. */
async function computeCell(visitor: Visitor, { circumstances, command }: Row): Promise<string> {
  const { decision, code } = await explainTo(visitor, circumstances, command);
  return decision === 'refused' ? code.replace('KEYBUZZ_', '') : decision;
}

describe('the policy that ships', () => {
  it('allows and refuses what the table in the snapshot says', async () => {
    const lines = await Promise.all(
      ROWS.map(async (row) => {
        const cells = await Promise.all(VISITORS.map((visitor) => computeCell(visitor, row)));
        return [row.circumstances.name, row.command, ...cells].join('\t');
      }),
    );
    const head = ['state', 'command', ...VISITORS.map(({ name }) => name)].join('\t');
    const table = `${[head, ...lines].join('\n')}\n`;
    expect(lines.length).toBeGreaterThan(100);
    expect(table).toMatchSnapshot();
  });

  it('gives the same refusals in `access` as for the command itself', async () => {
    const different: string[] = [];
    for (const { visitor, circumstances, command } of VISITORS.flatMap((one) =>
      ROWS.map((row) => ({ visitor: one, ...row })),
    )) {
      const { decision, sentence } = await explainTo(visitor, circumstances, command);
      const refused = await findRefusal(visitor, circumstances, command);
      const explained = decision === 'refused' ? sentence : undefined;
      if (explained !== refused)
        different.push(`${visitor.name}, ${circumstances.name}, ${command}: ${explained} / ${refused}`);
    }
    expect(different).toEqual([]);
  }, 180_000);

  it('says which rule allows a command, and what it still needs', async () => {
    const [olga] = VISITORS;
    if (olga === undefined) throw new Error('nobody visits');
    const lock = { run: '', ownerId: 'marc', owner: 'Marc Lefèvre' };
    const deploy = await explainTo(olga, { name: 'locked', lock }, 'deploy redis');
    expect(deploy.sentence).toBe(
      'Olga Petit can deploy redis: rule 2 allows it for operator. If it changes anything, it needs 1 approval from ' +
        'operator or admin within 1 h. Nobody can approve their own run.',
    );
    const needs = async (command: string) => (await explainTo(olga, { name: 'calm' }, command)).sentence;
    expect(await needs('remove redis')).toContain('needs 2 approvals from admin within 1 h');
    expect(await needs('drill redis')).toContain('needs 1 approval from admin within 30 min');
    expect(await needs('failover postgresql --emergency db-master-01')).toContain(
      'needs 2 approvals from admin within 1 h',
    );
    const pending = { name: 'pending', run: { command: DEPLOY, is: 'pending' as const } };
    expect((await explainTo(olga, pending, `approve ${RUN}`)).sentence).toBe(
      `Olga Petit can approve run ${RUN} (deploy redis): they can approve runs with the risk disruptive.`,
    );
    expect((await explainTo(olga, pending, `cancel ${RUN}`)).sentence).toContain('they can start such a run');
  });
});
