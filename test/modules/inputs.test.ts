import { describe, expect, it } from '@jest/globals';
import { type HostWork, isScript } from '../../src/modules/contract/plan.ts';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { pathOfScript } from '../../src/modules/shared/assemble-script.ts';
import { inventory } from '../commands/fakes.ts';
import { ALL_PLANS } from './all-plans.ts';
import { Origins } from './evaluation/origins.ts';
import { allScripts } from './evaluation/scripts.ts';

/** Set by bash, /etc/os-release, sshd or the unit of a step. */
const ENVIRONMENT = /^(BASH_REMATCH|REPLY|EPOCHREALTIME|HOSTNAME|UID|ID|PATH|HOME|SSH_CONNECTION|KEYBUZZ_\w+)$/;

const steps = [...ALL_PLANS.deployed, ...ALL_PLANS.adopted].flatMap((plan) => plan.steps);
const calls: (HostWork & { script: string })[] = [
  ...steps.flatMap((step) => (isScript(step) ? step.work.map((work) => ({ ...work, script: step.script })) : [])),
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
