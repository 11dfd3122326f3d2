import type { Call, ScriptResult, World } from '../../../sandbox/fleet/world.ts';
import type { Inventory } from '../../../src/inventory/index.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import type { HostWork, ScriptStep } from '../../../src/modules/contract/plan.ts';
import { createLineReader } from '../../../src/ssh/protocol/lines.ts';
import { planSteps } from '../../modules/operations.ts';
import { keepOwnResults } from '../../modules/answers.ts';

/** Plays a module's scripts on simulated hosts, as a worker would have them run. */
export interface Player {
  /** Hosts on which nothing is deployed. */
  newWorld: () => World;
  /** Plays a verb's scripts on all of their hosts; returns their changes, as `host: kind target`. */
  playVerb: (world: World, verb: string, mode: 'check' | 'apply') => string[];
  /** Diffs of the files that a first deploy writes, on one host for each script. */
  diffs: () => string[];
  /** The checks that don't pass on the simulated hosts. */
  notPassing: (world: World) => string[];
}

/** A player of this module's scripts. */
export function createPlayer(
  module: Module,
  scripts: Readonly<Record<string, (call: Call) => ScriptResult>>,
  inventory: Inventory,
): Player {
  function newWorld(): World {
    const host = (name: string, address: string) => ({
      name,
      address,
      deployed: new Set<string>(),
      isKilled: false,
      isDiskFull: false,
      isLockedOut: false,
      pace: 0,
      bootId: '',
      bootedMs: 0,
      isStuck: false,
    });
    return new Map(inventory.hosts.map(({ name, privateIp }) => [name, host(name, privateIp)]));
  }

  /** Plays one script on one simulated host, and reads what it prints as a worker does. */
  function play(world: World, script: string, { host: name, inputs }: HostWork, mode: string) {
    const host = world.get(name);
    const act = scripts[script];
    if (host === undefined || act === undefined) throw new Error(`${script} on ${name}: it is not simulated`);
    const { lines, exitCode, onEnd } = act({ world, host, script, mode, inputs });
    const reader = createLineReader();
    for (const line of lines) if (typeof line === 'string') reader.read(line);
    onEnd?.();
    if (exitCode !== 0) throw new Error(`${script} on ${name} ended with ${exitCode}`);
    return reader.lines;
  }

  function collect(world: World): HostReport[] {
    return module.probes(inventory).map(({ host, script, inputs }): HostReport => {
      const lines = play(world, script, { host, inputs }, 'read');
      const facts = Object.fromEntries(lines.flatMap((line) => (line.kind === 'fact' ? [[line.key, line.value]] : [])));
      return { host, outcome: 'ok', facts, checks: [], reason: '' };
    });
  }

  /** Returns the work of a step on the hosts that the module chooses for it. */
  function listChosen(world: World, { choice, work }: ScriptStep): HostWork[] {
    const chosen = choice === undefined ? {} : (module.choose?.(inventory, collect(world), choice) ?? {});
    if ('reason' in chosen) throw new Error(chosen.reason);
    return work.filter(({ host }) => chosen.hosts?.includes(host) ?? true);
  }

  return {
    newWorld,
    playVerb(world, verb, mode) {
      const steps = planSteps(module, verb, inventory).filter((step) => step.kind === 'script');
      return steps.flatMap((step) => {
        const isShown = (work: HostWork) =>
          play(world, step.script, work, 'check').some(({ kind }) => kind === 'change');
        const works = step.onlyChanged === true ? listChosen(world, step).filter(isShown) : step.work;
        return works.flatMap((work) =>
          play(world, step.script, work, step.mode === 'read' ? 'read' : mode).flatMap((line) =>
            line.kind === 'change' ? [`${work.host}: ${line.changeKind} ${line.target}`] : [],
          ),
        );
      });
    },
    diffs() {
      const steps = planSteps(module, 'deploy', inventory).filter((step) => step.kind === 'script');
      return steps.flatMap(({ script, work: [work] }) => {
        const lines = work === undefined ? [] : play(newWorld(), script, work, 'check');
        return lines.flatMap((line) =>
          line.kind === 'change' && line.changeKind === 'file' ? [line.diff.join('\n')] : [],
        );
      });
    },
    notPassing(world) {
      return keepOwnResults(module.assess(inventory, collect(world))).flatMap(({ check, answer }) =>
        answer === 'pass' ? [] : [check],
      );
    },
  };
}
