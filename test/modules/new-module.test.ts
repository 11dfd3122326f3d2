import { describe, expect, it } from '@jest/globals';
import { planChecklist } from '../../src/commands/planning/stages.ts';
import { offers } from '../../src/commands/verbs/help.ts';
import { listUncovered } from '../../src/modules/backup/sources.ts';
import type { HostReport } from '../../src/modules/contract/checks.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { createModules } from '../../src/modules/index.ts';
import { defineModule } from '../../src/modules/shared/define-module.ts';
import { fail } from '../../src/modules/shared/findings.ts';
import { buildChecklist } from '../../src/presenters/run/checklist.ts';
import { inventory } from '../commands/fakes.ts';
import { open } from '../commands/slack-and-terminal.ts';
import { RunSimulator } from '../helpers/run-simulator.ts';
import { requested } from '../helpers/runs.ts';

/** Everything that a new module has to define. */
const qdrant = defineModule({
  name: 'qdrant',
  number: 12,
  title: 'Qdrant',
  requires: ['base'],
  roles: {
    servers: {
      hosts: { role: 'vectordb' },
      count: 1,
      ports: { qdrant: ['6333 from network', '6334 from any', '6335 from peers'] },
    },
  },
  status: ({ servers }) => [{ script: 'status-server.sh', on: servers, timeoutSeconds: 20 }],
  read: () => ({ isUp: true }),
  checks: [
    {
      id: 'answers',
      title: 'It responds',
      failure: 'It does not respond',
      criterion: 'GET /healthz gives 200',
      assess: ({ isUp }) => ({ findings: !isUp && fail('It does not respond'), value: '' }),
    },
  ],
  checklist: [{ section: 'stateful', title: 'Qdrant' }],
  backup: {
    schedule: 'daily',
    packages: ['jq'],
    access: () => [{ id: 'access', title: 'Set up access to qdrant', script: 'backup-access.sh' }],
  },
});

/** The answer for the check `cluster-ports`, which the module gets for its port `from peers`. */
const PORTS_CLOSED: HostReport = {
  host: 'install-01',
  outcome: 'ok',
  facts: { 'open.10.0.0.136': '' },
  checks: [],
  reason: '',
};

const modules = createModules([qdrant]);

function moduleNamed(name: string): Module {
  const module = modules.find((one) => one.name === name);
  if (module === undefined) throw new Error(`no ${name}`);
  return module;
}

describe('a module that is added to the list', () => {
  it('works in commands and their help', async () => {
    const { slack } = open(modules);
    expect(await slack('U0OLGA', 'status qdrant')).toMatchObject({ state: { plan: { module: 'qdrant' } } });
    expect(JSON.stringify(await slack('U0OLGA', 'help qdrant'))).toContain('status qdrant');
  });

  it('has its checks and its line in the platform checklist', () => {
    const { plan } = planChecklist({ modules, inventory });
    const run = new RunSimulator(requested(plan));
    for (let next = run.settle(); next.do === 'run-checks'; next = run.settle()) {
      const { step } = next;
      const results = step === 'qdrant-checks' ? qdrant.assess(inventory, [PORTS_CLOSED]) : [];
      run.append({ type: 'checks.answered', step, results, hosts: [] });
      run.append({ type: 'step.finished', step, outcome: 'ok', reason: '', fix: '' });
    }
    const lines = buildChecklist(run.state, modules).lines;
    expect(lines.filter(({ section }) => section === 'Stateful')).toMatchObject([
      { title: 'Qdrant', answer: 'pass', evidence: '2 of 2 checks passed' },
      { title: 'Backups' },
    ]);
  });

  it('is set up by `deploy backup`, with the packages that it needs', () => {
    const [tools, access] = moduleNamed('backup').operations.deploy?.(inventory, '') ?? [];
    expect(tools).toMatchObject({ work: [{ inputs: { SOURCES: ['qdrant'], PACKAGES: ['jq'] } }] });
    expect(access).toMatchObject({ script: 'qdrant/backup-access.sh', work: [{ host: 'vector-db-01' }] });
  });

  it('is no longer listed as data without a backup', () => {
    expect(listUncovered([], inventory)).toContain('Qdrant');
    expect(listUncovered(modules, inventory)).not.toContain('Qdrant');
  });

  it('offers `backup` and `restore`, although it has no nodes that can fail over', () => {
    expect(['backup', 'restore'].map((verb) => offers(qdrant, verb))).toEqual([true, true]);
  });

  it('gets its ports opened by base, which also takes its lock', () => {
    const base = moduleNamed('base');
    const rulesOn = (name: string) =>
      base
        .probes(inventory)
        .flatMap(({ host, inputs }) => (host === name ? (inputs.RULES ?? []) : []))
        .filter((rule) => rule.startsWith('qdrant '));
    expect(rulesOn('vector-db-01')).toEqual([
      'qdrant tcp 6333 10.0.0.0/16',
      'qdrant tcp 6334 any',
      'qdrant tcp 6335 10.0.0.136',
    ]);
    expect(rulesOn('redis-01')).toEqual([]);
    expect(base.locks).toContain('qdrant');
  });

  it('is reported by the inventory module when it has the wrong number of hosts, unless it has none', () => {
    const without = { ...inventory, hosts: inventory.hosts.filter(({ role }) => role !== 'vectordb') };
    const hosts = inventory.hosts.map((host) => (host.name === 'builder-01' ? { ...host, role: 'vectordb' } : host));
    const answers = [without, { ...inventory, hosts }].map((one) =>
      moduleNamed('inventory')
        .assess(one, [])
        .find(({ check }) => check === 'roles'),
    );
    expect(answers).toMatchObject([
      { answer: 'pass' },
      { answer: 'fail', text: 'Qdrant needs 1 host with role vectordb (it has 2)' },
    ]);
    expect(() => qdrant.hosts(without)).toThrow('The module qdrant needs 1 host with role vectordb (it has 0).');
  });
});
