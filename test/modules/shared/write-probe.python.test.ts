import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { listNeeds, loadFunctions, runShell, type Ran, type RunOptions } from '../shell.ts';
import { planSteps } from '../operations.ts';
import { describeWithPython } from '../../helpers/tools.ts';

const needs = ['lib.sh', 'write-probe.sh'];

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
});

afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

const listChecks = (ran: Ran): string[] =>
  ran.lines.flatMap((line) => (line.kind === 'check' ? [`${line.id} ${line.answer}`] : []));

/** Shell that defines a driver which acknowledges every write; `more` is Python that overrides parts of its class. */
const fakeDriver = (more = '') => `PYTHON_FILES[driver.py]='
from contextlib import nullcontext
from script import fail
from writes import Ack, BaseDriver, RefusedError
class Driver(BaseDriver):
    def prepare(self): pass
    def connect(self, endpoint): return nullcontext(lambda number: Ack())
    def kept(self, endpoint, numbers): return numbers
    def clean_up(self): pass
    ${more}
'`;

describeWithPython()('the report of a write probe', () => {
  /** A write every 0.1 s for 20 s. `answer` gives the end of its line by the tenth of a second, or nothing for no line. */
  const log = (answer: (tenth: number) => string | undefined = () => 'ok a 1') =>
    Array.from({ length: 200 }, (_, tenth) => {
      const end = answer(tenth);
      return end === undefined ? '' : `${tenth} ${tenth / 10} ${tenth / 10} ${end}\n`;
    }).join('');

  /** Reports on the logs of these endpoints, with a target of 5 s. */
  async function report(logs: Record<string, string>, driver = '', end = 20) {
    for (const [name, text] of Object.entries(logs)) writeFileSync(join(directory, `log-${name}`), text);
    const ran = await runShell(
      `${fakeDriver(driver)}
       run_python write_probe.prepare ${directory} '${Object.keys(logs).join('=a ')}=a' ''
       run_python write_probe.report ${directory} ${end} 5`,
      { needs },
    );
    return { checks: listChecks(ran), facts: ran.facts };
  }

  it('fails for a lost write that was safe, and only warns for one that was not', async () => {
    const losing = 'def kept(self, endpoint, numbers): return numbers - {7}';
    expect(await report({ one: log() })).toMatchObject({
      checks: ['outage pass', 'lost-writes pass'],
      facts: { verdict: 'pass', acknowledged: '200', lost: '0' },
    });
    expect(await report({ one: log() }, losing)).toMatchObject({
      checks: ['outage pass', 'lost-writes fail'],
      facts: { verdict: 'fail', lost: '1', 'lost-by-all': '1' },
    });
    expect(await report({ one: log(() => 'ok a 0') }, losing)).toMatchObject({
      checks: ['outage pass', 'lost-writes warn'],
      facts: { verdict: 'pass', lost: '1', 'lost-by-all': '0' },
    });
  });

  it('fails when the service cannot be asked what it has kept', async () => {
    const silent = `def kept(self, endpoint, numbers): raise TimeoutError()
    def __init__(self, **fields): super().__init__(**fields); __import__("write_probe").COUNT_SECONDS = 0`;
    expect(await report({ one: log() }, silent)).toMatchObject({
      checks: ['outage pass', 'lost-writes unknown'],
      facts: { verdict: 'fail' },
    });
  });

  it('fails when no write succeeded', async () => {
    const { checks, facts } = await report({ one: log(() => 'refused - 0') });
    expect([checks[0], facts.verdict]).toEqual(['outage unknown', 'fail']);
  });

  it('measures the longest gap of any endpoint, also one that lasts to the end', async () => {
    const logs = { one: log(), two: log((tenth) => (tenth > 50 && tenth < 120 ? 'refused - 0' : 'ok a 1')) };
    expect(await report(logs)).toMatchObject({
      checks: ['outage warn', 'lost-writes pass'],
      facts: { 'outage-seconds': '7.00', 'outage-one': '0.10', answers: 'ok=331 refused=69' },
    });
    expect((await report(logs, '', 90)).checks[0]).toBe('outage fail');
  });

  it('ends the outage of a stopped node when its clients would have moved to another', async () => {
    const stopped = log((tenth) => (tenth <= 50 ? 'ok a 1' : tenth < 80 ? undefined : 'unreached - 0'));
    const outage = async (other: string, driver: string) =>
      (await report({ one: stopped, two: other }, driver)).facts['outage-seconds'];
    expect(await outage(log(), '')).toBe('15.00');
    expect(await outage(log(), 'clients_move = True')).toBe('3.00');
    const stalled = log((tenth) => (tenth > 100 && tenth < 160 ? undefined : 'ok a 1'));
    expect(await outage(stalled, 'clients_move = True')).toBe('6.00');
  });

  it('fails when two nodes answer in turn, but only where there is one primary', async () => {
    const inTurn = { one: log((tenth) => `ok node-${tenth % 2} 1`) };
    const failedOver = { one: log((tenth) => `ok node-${Math.floor(tenth / 70)} 1`) };
    expect((await report(inTurn)).facts.verdict).toBe('pass');
    expect((await report(inTurn, 'has_primary = True')).checks.at(-1)).toBe('two-primaries fail');
    expect((await report(failedOver, 'has_primary = True')).checks.at(-1)).toBe('two-primaries pass');
  });

  it('ignores a last line that was cut off', async () => {
    expect((await report({ one: `${log()}200 20 2` })).facts.acknowledged).toBe('200');
  });
});

describeWithPython()('a write probe from start to verdict', () => {
  /** Runs it with a fake driver, and without systemd: a unit is a process group. */
  const run = (action: string, { driver = '', mode = 'apply' }: { driver?: string; mode?: RunOptions['mode'] } = {}) =>
    runShell(
      `PROBE_PREFIX=${directory}/probe PROBE_CHECK=api
       systemctl() {
         [[ -s ${directory}/unit ]] || return 3
         if [[ $1 == stop ]]; then kill -- -$(cat ${directory}/unit); rm ${directory}/unit; fi
       }
       systemd-run() {
         while [[ $1 == --* ]]; do shift; done
         setsid "$@" >/dev/null 2>&1 &
         printf %s $! >${directory}/unit
       }
       ${fakeDriver(driver)}
       run_write_probe engine`,
      {
        needs,
        mode,
        inputs: { ACTION: action, OUTAGE_SECONDS: '10', ENDPOINTS: ['one=10.0.0.1', 'two=10.0.0.2'], SERVERS: [] },
      },
    );
  const withoutTable = { driver: 'def prepare(self): fail("No table.", "See api.")' };

  it('keeps its connection after a refused write, and connects again after any other error', async () => {
    const driver = `connections = []
    def connect(self, endpoint):
        self.connections.append(endpoint)
        def write(number):
            if number < 2: raise (RefusedError, TimeoutError)[number]()
            return Ack(f"connection-{self.connections.count(endpoint)}")
        return nullcontext(write)`;
    await run('start', { driver });
    const lines = readFileSync(join(directory, 'probe-engine/log-one'), 'utf8').split('\n');
    await run('stop');
    expect(lines.slice(0, 3).map((line) => line.split(' ').slice(3, 5).join(' '))).toEqual([
      'refused -',
      'unanswered -',
      'ok connection-2',
    ]);
  });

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
    const stopped = await run('stop', { driver: 'def kept(self, endpoint, numbers): return set()' });
    expect([stopped.exitCode, stopped.facts.verdict]).toEqual([0, 'fail']);
    const verdict = await run('verdict');
    expect([verdict.exitCode, verdict.facts.reason]).toEqual([1, expect.stringContaining('writes were lost')]);
  });

  it('reports nothing when no writer was started, and then fails in its verdict', async () => {
    expect(await run('stop')).toMatchObject({ exitCode: 0, output: '' });
    expect((await run('start', withoutTable)).facts.reason).toBe('No table.');
    expect(await run('stop')).toMatchObject({ exitCode: 0, output: '' });
    expect(readdirSync(directory)).toEqual([]);
    expect((await run('verdict')).facts.reason).toContain('No test writes');
  });

  it('reports no outage for a writer that has ended early, but removes its data', async () => {
    await run('start');
    const unit = join(directory, 'unit');
    process.kill(-Number(readFileSync(unit, 'utf8')));
    rmSync(unit);
    const stopped = await run('stop', { driver: 'def clean_up(self): print("::fact removed yes")' });
    expect([stopped.exitCode, stopped.facts]).toEqual([0, { removed: 'yes' }]);
    expect((await run('verdict')).facts.reason).toContain('the outage is unknown');
  });

  it('removes the previous verdict when it starts', async () => {
    writeFileSync(join(directory, 'probe-engine.verdict'), 'pass\n');
    await run('start', withoutTable);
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

describeWithPython().each(probed.map((module) => [module.name, module] as const))(
  'the write probe of %s',
  (name, module) => {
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
  },
);
