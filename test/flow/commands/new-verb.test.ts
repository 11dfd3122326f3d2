import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Verb } from '../../../src/commands/define/verb.ts';
import { VERBS } from '../../../src/commands/verbs/index.ts';
import { sha256 } from '../../../src/core/hash.ts';
import { buildTools } from '../../../src/mcp/tools.ts';
import { assembleScript, loadLibrary } from '../../../src/modules/shared/assemble-script.ts';
import { kernel } from './examples/kernel.ts';
import { vacuum } from './examples/vacuum.ts';
import { useTerminalBench } from './terminal-bench.ts';

// These are the examples of docs/development.md. They are not part of KeyBuzz, so this file adds them to the list of
// commands while it runs, and loads their scripts from examples/.

const [KERNEL, VACUUM] = ['services/status-kernel.sh', 'services/vacuum-journal.sh'] as const;

const bench = useTerminalBench((script) => {
  if (script !== KERNEL && script !== VACUUM) return assembleScript(script);
  const own = readFileSync(join(import.meta.dirname, 'examples', basename(script)), 'utf8');
  const text = [`# KeyBuzz script ${script}`, loadLibrary('shared/scripts/lib/lib.sh'), own].join('\n');
  return { text, hash: sha256(text) };
});

const list = VERBS as Verb[];
beforeAll(() => void list.push(kernel, vacuum));
afterAll(() => void list.splice(-2));

describe('a new command that reads', () => {
  it('answers with what its script has found on the host', async () => {
    bench.runInBash(KERNEL, 'uname() { echo 6.1.0-28-amd64; }');
    expect(await bench.type('olga', 'kernel redis-01')).toBe('redis-01 runs Linux 6.1.0-28-amd64\nexit 0');
    expect(await bench.type('olga', `runs ${(await bench.newestRun()).runId}`)).toMatch(/^✓ Checked redis-01\n/);
  });

  it('answers "unknown", and fails, when the host reports no valid facts', async () => {
    bench.runInBash(KERNEL, 'uname() { :; }');
    expect(await bench.type('olga', 'kernel redis-01')).toMatch(/^\? Check of redis-01 gave no result\n.*exit 1$/s);
  });

  it("says why it has failed on a simulated host, which doesn't know its script", async () => {
    expect(await bench.type('olga', 'kernel redis-01')).toMatch(
      /^✗ Check of redis-01 failed.*Simulated hosts can't run services\/status-kernel.sh.*exit 1$/s,
    );
  });
});

describe('a new command that changes a host', () => {
  it("waits for an approval, holds the locks of the host's modules, and reports in its own words", async () => {
    bench.runInBash(VACUUM, 'journalctl() { echo "journalctl $*"; }');
    expect(await bench.type('olga', 'vacuum redis-01')).toMatch(
      /Approve vacuum of redis-01\?.*Disruptive: Logs older than a week are lost.*exit 3$/s,
    );
    const { runId } = await bench.newestRun();
    expect(await bench.type('anne', `approve ${runId}`)).toMatch(/✓ Vacuumed redis-01 in .* · 1 change.*exit 0$/s);
    expect(await bench.type('olga', `logs ${runId} vacuum`)).toContain('journalctl --vacuum-time=7d');
    expect(await bench.type('olga', `runs ${runId}`)).toContain('locks.taken');
    expect((await bench.newestRun()).plan.locks).toEqual(['base', 'haproxy', 'redis']);
  });

  it('needs the rights to the modules of its host', async () => {
    expect(await bench.type('rita', 'vacuum redis-01')).toMatch(/You can't vacuum redis-01.*exit 4$/s);
  });
});

describe('both commands', () => {
  it('are listed in their sections of the help', async () => {
    expect(await bench.type('olga', 'help all')).toMatch(
      /See what's wrong.*kernel <host>.*Handle alerts.*Fix it.*vacuum <host>.*Make a change/s,
    );
  });

  it('are tools for assistants, which may only propose the change', () => {
    const names = buildTools(VERBS, []).map(({ definition }) => definition.name);
    expect(names.slice(-2)).toEqual(['kernel', 'propose_vacuum']);
  });
});
