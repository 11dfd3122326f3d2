import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { listNeeds, loadFunctions, runShell, type Ran, type RunOptions } from '../shell.ts';
import { planSteps } from '../operations.ts';

const needs = ['lib.sh', 'system.sh', 'perl.sh', 'write-probe.sh'];

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
});

afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

const listChecks = (ran: Ran): string[] =>
  ran.lines.flatMap((line) => (line.kind === 'check' ? [`${line.id} ${line.answer}`] : []));

describe('the report of a write probe', () => {
  /** Reports on 30 acknowledged writes through one endpoint, answered by two nodes in turn; write number `lost` is lost. */
  async function report(words: string, lost = -1) {
    const now = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);
    const lines = Array.from({ length: 30 }, (_, number) => {
      const at = (now - 3 + number * 0.1).toFixed(2);
      return `${number} ${at} ${at} ok node-${number % 2} 1\n`;
    });
    writeFileSync(join(directory, 'log-endpoint'), lines.join(''));
    const ran = await runShell(
      `COUNTER=$PERL_LIBRARY$PROBE_OUTAGE'
         my $primary = "any node"; my %words = (${words});
         sub kept { return $_[1] != ${lost} }
       '$PROBE_REPORT
       perl -e "$COUNTER" -- ${directory} token 10 endpoint`,
      { needs },
    );
    return { checks: listChecks(ran), verdict: ran.facts.verdict };
  }

  it('covers outage and lost writes, but not split brain, when every node accepts writes', async () => {
    const words = 'primary => "node", safe => "a majority", shared => 1';
    expect(await report(words)).toEqual({ checks: ['outage pass', 'lost-writes pass'], verdict: 'pass' });
    expect(await report(words, 7)).toEqual({ checks: ['outage pass', 'lost-writes fail'], verdict: 'fail' });
  });

  it('covers split brain when there is one primary', async () => {
    const reported = await report('primary => "leader", safe => "a replica"');
    expect(reported).toEqual({ checks: ['outage pass', 'lost-writes pass', 'two-primaries fail'], verdict: 'fail' });
  });
});

interface Engine {
  /** Whether it still has the writes: 0 or 1. */
  kept?: number;
  /** What prepare_writes does. */
  prepare?: string;
  mode?: RunOptions['mode'];
}

describe('a write probe from start to verdict', () => {
  /** Runs it with a fake engine, and without systemd: a unit is a process group. */
  const run = (action: string, { kept = 1, prepare = ':', mode = 'apply' }: Engine = {}) =>
    runShell(
      `PROBE_PREFIX=${directory}/probe PROBE_CHECK=api
       systemctl() { if [[ -s ${directory}/unit ]]; then kill -- -$(cat ${directory}/unit); rm ${directory}/unit; fi; }
       systemd-run() {
         while [[ $1 == --* ]]; do shift; done
         setsid "$@" >/dev/null 2>&1 &
         printf %s $! >${directory}/unit
       }
       PROBE_WRITER=$PERL_LIBRARY'
         my ($directory, $token, @endpoints) = @ARGV;
         sub write_one { return ("ok", now(), "-", 1) }
       '$PROBE_LOOP
       PROBE_COUNTER=$PERL_LIBRARY$PROBE_OUTAGE'
         my ($primary) = @ARGV;
         my %words = (primary => "node", safe => "a majority", shared => 1);
         sub kept { return ${kept} }
       '$PROBE_REPORT
       prepare_writes() { ${prepare}; }
       count_writes() { perl -e "$PROBE_COUNTER" -- "\${COUNTER_ARGS[@]}" node-1; }
       run_write_probe engine`,
      { needs, mode, inputs: { ACTION: action, OUTAGE_SECONDS: '10', ENDPOINTS: ['one=10.0.0.1', 'two=10.0.0.2'] } },
    );

  it('writes through each endpoint until it is stopped, reports, and leaves nothing but the verdict', async () => {
    const started = await run('start');
    expect([started.exitCode, started.changes]).toEqual([
      0,
      ['probe keybuzz-probe-engine.service writes through one two, ends by itself after 900 s'],
    ]);
    const stopped = await run('stop');
    expect(listChecks(stopped)).toEqual(['outage pass', 'lost-writes pass']);
    expect(Object.keys(stopped.facts)).toEqual(expect.arrayContaining(['outage-one', 'outage-two']));
    expect(readdirSync(directory)).toEqual(['probe-engine.verdict']);
    expect((await run('verdict')).exitCode).toBe(0);
  });

  it('stops with success whatever was lost, and fails in its verdict', async () => {
    await run('start');
    const stopped = await run('stop', { kept: 0 });
    expect([stopped.exitCode, stopped.facts.verdict]).toEqual([0, 'fail']);
    const verdict = await run('verdict');
    expect([verdict.exitCode, verdict.facts.reason]).toEqual([1, expect.stringContaining('writes were lost')]);
  });

  it('reports nothing when no writer was started, and then fails in its verdict', async () => {
    expect(await run('stop')).toMatchObject({ exitCode: 0, output: '' });
    expect((await run('start', { prepare: 'fail "No table." "See api."' })).facts.reason).toBe('No table.');
    expect(await run('stop')).toMatchObject({ exitCode: 0, output: '' });
    expect(readdirSync(directory)).toEqual([]);
    expect((await run('verdict')).facts.reason).toContain('No test writes');
  });

  it('removes the previous verdict when it starts', async () => {
    writeFileSync(join(directory, 'probe-engine.verdict'), 'pass\n');
    await run('start', { prepare: 'fail "No table." "See api."' });
    expect((await run('verdict')).exitCode).toBe(1);
  });

  it('changes nothing in a preview', async () => {
    expect((await run('start', { mode: 'check' })).changes).toHaveLength(1);
    expect(await run('stop', { mode: 'check' })).toMatchObject({ exitCode: 0, output: '' });
    expect(readdirSync(directory)).toEqual([]);
  });
});

const inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));
const probed = MODULES.filter(({ operations, name }) => 'drill' in operations && name !== 'apps');

describe.each(probed.map((module) => [module.name, module] as const))('the write probe of %s', (name, module) => {
  const steps = planSteps(module, 'drill', inventory) as ScriptStep[];
  const own = readFileSync(join(import.meta.dirname, `../../../src/modules/${name}/scripts/write-probe.sh`), 'utf8');

  /** Runs a step of the plan in a preview, with `more` shell before its `main`. */
  function preview(id: string, more = '') {
    const inputs = steps.find((step) => step.id === id)?.work[0]?.inputs ?? {};
    const body = `${loadFunctions(`${name}/write-probe.sh`)}\nPROBE_PREFIX=${directory}/probe\n${more}\nmain "$@"`;
    return runShell(body, {
      mode: 'check',
      module: name,
      needs: listNeeds(`${name}/write-probe.sh`),
      inputs,
      secrets: Object.fromEntries(listSecrets(own).map((secret) => [secret.name, 'of-the-test'])),
    });
  }

  it('accepts the inputs of the plan', async () => {
    const started = await preview('probe-start');
    expect([started.exitCode, started.changes.at(-1)]).toEqual([
      0,
      expect.stringContaining(`probe keybuzz-probe-${name}.service writes through `),
    ]);
    expect(await preview('probe-stop')).toMatchObject({ exitCode: 0, output: '' });
    expect((await preview('verdict')).facts.reason).toContain('No test writes');
    expect(readdirSync(directory)).toEqual([]);
  });

  it('has perl programs without syntax errors', async () => {
    const library = '${RESP_LIBRARY:-}${AMQP_LIBRARY:-}${ENTER:-}';
    const ran = await preview('verdict', `perl -ce "$PROBE_WRITER"; perl -ce "${library}$PROBE_COUNTER"; exit`);
    expect(ran.output).toBe('-e syntax OK\n-e syntax OK\n');
  });
});
