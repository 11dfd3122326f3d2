import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../src/modules/contract/checks.ts';
import { type HostWork, type Inputs, isScript, type ScriptStep } from '../../src/modules/contract/plan.ts';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { pathOfScript } from '../../src/modules/shared/assemble-script.ts';
import { inventory } from '../commands/fakes.ts';
import { ALL_PLANS } from './all-plans.ts';
import { Origins } from './evaluation/origins.ts';
import { allScripts } from './evaluation/scripts.ts';
import { stopped } from './mariadb/cluster.ts';
import { patroniJson, withFaults as withPostgresqlFaults } from './postgresql/cluster.ts';
import { withFaults } from './redis/cluster.ts';
import { NODES, stop } from './redis/outages.ts';

/** Set by bash, /etc/os-release, sshd or the unit of a step. */
const ENVIRONMENT = /^(BASH_REMATCH|REPLY|EPOCHREALTIME|HOSTNAME|UID|ID|PATH|HOME|SSH_CONNECTION|KEYBUZZ_\w+)$/;

/** For each repair whose choice has inputs, reports with which its module allows it. */
const REPAIRABLE: Record<string, HostReport[]> = {
  'mariadb/repair-bootstrap.sh': stopped('7', '7', '7'),
  'redis/rebuild-server.sh': withFaults(stop('redis-02'), ['redis-02', { 'redis.error': 'AOF loading aborted' }]),
  'redis/repair-start.sh': withFaults(...NODES.map((host) => stop(host))),
};

const REPLICA = { 'patroni.patroni': patroniJson('db-slave-01', { timeline: 1, xlog: { received_location: 1 } }) };

/** The same for each step whose choice is refused without reports. */
const CHOOSABLE: Record<string, HostReport[]> = {
  'postgresql/promote-server.sh': withPostgresqlFaults(['db-slave-01', REPLICA]),
};

/** Returns the inputs that the worker's choice adds to a step. */
function listChosenInputs({
  script,
  choice,
  work,
}: Pick<ScriptStep, 'script' | 'choice' | 'work'>): Inputs | undefined {
  const module = MODULES.find(({ name }) => script.startsWith(`${name}/`));
  const reports = REPAIRABLE[script];
  if (reports !== undefined) return module?.chooseRepair?.(inventory, reports, '')?.choice?.inputs;
  const hosts = work.map(({ host }) => host);
  const chosen = choice === undefined ? undefined : module?.choose?.(inventory, CHOOSABLE[script] ?? [], choice, hosts);
  return chosen !== undefined && 'inputs' in chosen ? chosen.inputs : undefined;
}

const steps = [...ALL_PLANS.deployed, ...ALL_PLANS.adopted].flatMap((plan) => plan.steps);
const calls: (HostWork & { script: string })[] = [
  ...steps.filter(isScript).flatMap((step) =>
    step.work.map(({ host, inputs }) => ({
      host,
      inputs: { ...inputs, ...listChosenInputs(step) },
      script: step.script,
    })),
  ),
  ...MODULES.flatMap((module) => [...module.probes(inventory), ...(module.outsideProbes?.(inventory) ?? [])]),
];
const scripts = allScripts();

describe.each([...new Set(calls.map(({ script }) => script))])('%s', (name) => {
  const script = scripts.find(({ path }) =>
    [name.replace('/', '/scripts/'), pathOfScript(name)].includes(path.replace('modules/', '')),
  );
  if (script === undefined) throw new Error(`There is no script ${name}.`);
  const origins = new Origins(script);
  const secrets = listSecrets(assembleScript(name).text).map((secret) => secret.name);
  const given = calls.filter((call) => call.script === name).map(({ inputs }) => [...Object.keys(inputs), ...secrets]);

  it('gets every variable that it reads but does not set', () => {
    const needed = origins.listInputs().filter(({ name, hasDefault }) => !hasDefault && !ENVIRONMENT.test(name));
    const missing = needed.map(({ name }) => name).filter((input) => !given.every((names) => names.includes(input)));
    expect([...new Set(missing)]).toEqual([]);
  });

  it('overwrites none of its inputs', () => {
    expect([...new Set(given.flat())].filter((input) => origins.isAssigned(input))).toEqual([]);
  });
});
