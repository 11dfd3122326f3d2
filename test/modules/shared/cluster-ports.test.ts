import { describe, expect, it } from '@jest/globals';
import { parsePlatform, type Inventory } from '../../../src/inventory/index.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { listCheckedHosts } from '../../../src/modules/contract/module.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { inventory } from '../base/fleet.ts';

/** What install-01 reports about the three Galera nodes, in their order. */
function answerWith(...open: string[]): HostReport {
  const facts = Object.fromEntries(open.map((ports, at) => [`open.10.0.0.${170 + at}`, ports]));
  return { host: 'install-01', outcome: 'ok', facts, checks: [], reason: '' };
}

const LOST: HostReport = { ...answerWith(), outcome: 'unknown', reason: 'install-01 is unreachable (timeout).' };

const LOST_NODE: HostReport = { ...LOST, host: 'maria-02', reason: 'maria-02 is unreachable (timeout).' };

const assess = (answers: HostReport[], of: Inventory = inventory) =>
  mariadb.assess(of, answers).find(({ check }) => check === 'cluster-ports');

describe('the check cluster-ports', () => {
  it('belongs to every module with a port that only its cluster needs', () => {
    const checked = MODULES.filter(({ checks }) => checks.some(({ id }) => id === 'cluster-ports'));
    expect(checked.map(({ name }) => name)).toEqual(['postgresql', 'redis', 'rabbitmq', 'mariadb', 'k3s']);
  });

  it('tries each TCP port of each node from the orchestrator', () => {
    const TARGETS = [120, 121, 122].map((node) => `10.0.0.${node}=8008,7000,2379,2380`);
    expect(postgresql.outsideProbes?.(inventory)).toMatchObject([{ host: 'install-01', inputs: { TARGETS } }]);
  });

  it('leaves the SSH port alone, where `ufw limit` would count each attempt', () => {
    expect(Object.keys(mariadb.outsideProbes?.(inventory)[0]?.inputs ?? {})).toEqual(['TARGETS']);
  });

  it.each(MODULES.filter(({ outsideProbes }) => outsideProbes))(
    'only tries nodes whose own status in $name shows whether they are reachable',
    (module) => {
      const asked = module.probes(inventory).map(({ host }) => host);
      const targets = String(module.outsideProbes?.(inventory)[0]?.inputs.TARGETS);
      const tried = inventory.hosts.filter(({ privateIp }) => targets.includes(`${privateIp}=`));
      expect(asked).toEqual(expect.arrayContaining(tried.map(({ name }) => name)));
    },
  );

  it('asks another host if the orchestrator may connect', () => {
    const platform = parsePlatform('mariadb: { otherNodes: [10.0.0.250] }', 'platform.yaml');
    expect(mariadb.outsideProbes?.({ ...inventory, platform })).toMatchObject([{ host: 'haproxy-01' }]);
  });

  it('passes when no port accepts a connection', () => {
    expect(assess([answerWith('', '', '')])).toMatchObject({ answer: 'pass', value: 'closed' });
  });

  it('warns of open ports, names their hosts, and points to the firewall rule', () => {
    expect(assess([answerWith('4567', '4444,4567', '4567')])).toMatchObject({
      answer: 'warn',
      findings: [
        'install-01 is outside the cluster, but can connect to port 4567 on maria-01 and maria-03',
        'install-01 is outside the cluster, but can connect to ports 4444 and 4567 on maria-02',
      ],
      fix: expect.stringContaining('docs/ports.md'),
    });
  });

  it('warns of an open port on a node that SSH does not reach', () => {
    expect(assess([answerWith('', '4567', ''), LOST_NODE])).toMatchObject({ answer: 'warn', value: 'open' });
  });

  it.each([
    ['a node is unreachable', [answerWith('', '', ''), LOST_NODE], 'maria-02 is unreachable (timeout)'],
    ['the answer is malformed', [answerWith('', '', 'none')], 'install-01 did not report 10.0.0.172'],
    ['the orchestrator is unreachable', [LOST], 'install-01 is unreachable (timeout)'],
    ['the orchestrator was not asked', [], 'install-01 was not checked'],
  ])('neither passes nor blocks anything when %s', (_, answers, reason) => {
    const text = `Cluster ports were not tried: ${reason}`;
    expect(assess(answers)).toMatchObject({ answer: 'warn', value: 'unknown', text });
  });

  it('warns when the inventory has no host outside the cluster', () => {
    const alone = { ...inventory, hosts: inventory.hosts.filter(({ subrole }) => subrole === 'mariadb') };
    expect(mariadb.outsideProbes?.(alone)).toEqual([]);
    expect(assess([], alone)).toMatchObject({ answer: 'warn', value: 'unknown' });
  });

  it('does not make the orchestrator a host of the module, whose loss would change the other results', () => {
    const stopped: HostReport = { ...answerWith(), host: 'maria-01', facts: { mariadb: 'stopped' } };
    const assessOthers = (answer: HostReport) => mariadb.assess(inventory, [stopped, answer]).slice(0, -1);
    expect(assessOthers(LOST)).toEqual(assessOthers(answerWith('', '', '')));
    expect(assessOthers(LOST).map(({ answer }) => answer)).toContain('fail');
    expect(listCheckedHosts(mariadb, inventory)).not.toContain('install-01');
  });
});
