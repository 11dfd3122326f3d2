import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll } from '@jest/globals';
import { SCRIPTS } from '../../../sandbox/fleet/index.ts';
import type { Call } from '../../../sandbox/fleet/world.ts';
import { createExecute } from '../../../src/commands/index.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { VERBS } from '../../../src/commands/verbs/index.ts';
import { findApprovers } from '../../../src/commands/visibility.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { assembleScript, MODULES } from '../../../src/modules/index.ts';
import { buildAssignments } from '../../../src/ssh/protocol/transport.ts';
import { runTerminal } from '../../../src/terminal/main.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { openWorkerBench, type WorkerBench } from '../../helpers/worker-bench.ts';

const HOSTS = ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02', 'install-01'];

const POLICY = `
people:
  olga: { name: Olga, logins: [olga] }
  anne: { name: Anne, logins: [anne] }
  rita: { name: Rita, logins: [rita] }
rules:
  - { who: [olga, anne], verbs: ['*'] }
  - { who: [rita], verbs: ['*'], modules: [services] }
approvals: { disruptive: { approvals: 1, by: [anne] }, destructive: { approvals: 1, by: [anne] } }`;

/** A terminal, a worker and simulated hosts behind real SSH servers. */
export interface TerminalBench {
  /** Types a command. Resolves to what the terminal prints, followed by a line with the exit code. */
  type(login: 'olga' | 'anne' | 'rita', text: string): Promise<string>;
  newestRun(): Promise<RunState>;
  /** Makes the hosts run a script in a real bash during this test. `stubs` defines functions in place of programs. */
  runInBash(script: string, stubs: string): void;
}

/** Opens a bench for the tests of one file. `assemble` loads a script by its name. */
export function useTerminalBench(assemble = assembleScript): TerminalBench {
  let server: PrivateRedis;
  let bench: WorkerBench;
  const replaced = new Map<string, (typeof SCRIPTS)[string] | undefined>();
  beforeAll(async () => {
    server = await startRedis();
    bench = await openWorkerBench(server, HOSTS, MODULES);
    await bench.startWorker({ assemble });
  });
  afterEach(() => {
    for (const [script, usual] of replaced) {
      if (usual === undefined) Reflect.deleteProperty(SCRIPTS, script);
      else Reflect.set(SCRIPTS, script, usual);
    }
    replaced.clear();
  });
  afterAll(async () => {
    await bench.close();
    await server.stop();
  });

  return {
    async type(login, text) {
      const known = {
        modules: MODULES.map(({ name }) => name),
        hosts: HOSTS,
        verbs: VERBS.flatMap((one) => one.policy),
      };
      const policy = parsePolicy(POLICY, 'policy.yaml', known);
      const hashScript = (script: string) => assemble(script).hash;
      const execute = createExecute({ ...bench, modules: MODULES, policy: () => policy, hashScript });
      const caller = { identity: { via: 'terminal', login }, channel: '', interaction: randomUUID() } as const;
      let output = '';
      const write = (more: string) => void (output += more);
      const exit = await runTerminal(text.split(' '), {
        execute: (command) => execute(command, caller),
        engine: bench.engine,
        findApprovers: (state) => findApprovers(policy, state),
        write,
        writeError: write,
        style: { columns: Infinity, isColour: false, timeZone: 'UTC' },
        signal: new AbortController().signal,
      });
      return `${output}exit ${exit}`;
    },
    async newestRun() {
      const [run] = await bench.engine.runs({ limit: 1, openOnly: false });
      if (run === undefined) throw new Error('No run was started.');
      return run;
    },
    runInBash(script, stubs) {
      if (!replaced.has(script)) replaced.set(script, SCRIPTS[script]);
      Reflect.set(SCRIPTS, script, ({ inputs, mode }: Call) => {
        const input = [buildAssignments({ ...inputs, SECRET_NAMES: [] }), stubs, assemble(script).text].join('\n');
        const env = { PATH: process.env.PATH, KEYBUZZ_MODE: mode };
        const { status, stdout } = spawnSync('bash', ['--norc'], { input, env, encoding: 'utf8' });
        return { lines: stdout.trimEnd().split('\n'), exitCode: status ?? 1 };
      });
    },
  };
}
