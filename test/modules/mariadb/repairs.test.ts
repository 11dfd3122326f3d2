import { describe, expect, it } from '@jest/globals';
import type { HostReport, NamedRepair } from '../../../src/modules/contract/checks.ts';
import { findRemedy } from '../../../src/modules/contract/remedy.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { faultyAnswers, silentReports, type Fault } from '../answers.ts';
import { assessAnswers, buildInventory, healthy, SERVERS, stopped, UUID, withFaults } from './cluster.ts';

const findRefusal = (answers: HostReport[], repair: NamedRepair) =>
  mariadb.chooseRepair?.(buildInventory(), answers, repair)?.refusal?.reason;
const findCommand = (answers: HostReport[]) => findRemedy(mariadb, assessAnswers(answers)).command;
const everywhere = (facts: Fault[1]) => withFaults(...Object.keys(SERVERS).map((host): Fault => [host, facts]));

describe('starting the cluster after all nodes went down', () => {
  const down = (facts: Fault[1] = {}) => faultyAnswers(stopped('starting', 'unknown', '7'), [['maria-02', facts]]);
  const noQuorum = { 'mariadb.wsrep_cluster_status': 'non-Primary' };

  it('is offered when the nodes wait, have crashed or run without quorum', () => {
    expect([down(), everywhere(noQuorum)].map(findCommand)).toEqual(['repair mariadb', 'repair mariadb']);
  });

  it.each([
    ['The cluster is running on maria-02', down({ mariadb: 'answers', 'mariadb.wsrep_cluster_status': 'Primary' })],
    ["maria-02 can't be checked", silentReports(down(), ['maria-02'])],
    ['maria-02 did not report whether it has quorum', down({ mariadb: 'silent' })],
    ['maria-02 has an unfinished restore', down({ 'mariadb.position': 'restoring' })],
    ['maria-02 is receiving a full copy', down({ 'mariadb.position': 'copying' })],
    ['maria-02 has data, but no configuration', down({ 'mariadb.position': 'unconfigured' })],
    ['maria-02 may have newer data on its missing volume', down({ 'disk.unmounted': '/opt' })],
    ['data of different clusters', down({ 'mariadb.uuid': 'another' })],
    ["can't find the data of MariaDB on maria-02", down({ 'mariadb.adopted': 'unsupported' })],
    ["maria-01 can't reach maria-03", everywhere({ ...noQuorum, 'mariadb.unreachable': SERVERS['maria-03'] })],
    ['have no data', stopped('none', 'none', 'none')],
  ])('is refused and not offered: %s', (reason, answers) => {
    expect(findRefusal(answers, { name: 'bootstrap' })).toContain(reason);
    expect(findCommand(answers)).not.toBe('repair mariadb');
  });
});

describe('rebuilding a node', () => {
  const error = { 'mariadb.error': 'InnoDB: Invalid log header checksum' };
  const damaged = (...faults: Fault[]) => {
    const answers = [...stopped('7').slice(0, 1), ...healthy().slice(1)];
    return faultyAnswers(faultyAnswers(answers, [['maria-01', error]]), faults);
  };

  it('names a restore that has left it locked', () => {
    const results = assessAnswers(damaged(['maria-01', { 'mariadb.position': 'restoring' }]));
    expect(results.map(({ cause }) => cause)).toContain('A restore is unfinished on maria-01');
  });

  it('is offered for damaged data', () => {
    expect(findCommand(damaged())).toBe('repair mariadb maria-01');
  });

  it.each<[string, Fault]>([
    ['has not failed to start', ['maria-01', { 'mariadb.error': '' }]],
    ['is receiving a full copy', ['maria-01', { 'mariadb.position': 'copying' }]],
    ['has newer data than the cluster', ['maria-01', { 'mariadb.position': `${UUID}:9999` }]],
    ['would start an empty cluster', ['maria-01', { 'mariadb.bootstrap-setting': '--wsrep-new-cluster' }]],
    ['in sync with each other', ['maria-02', { 'mariadb.wsrep_local_state': '2' }]],
    ['in sync with each other', ['maria-02', { 'mariadb.wsrep_incoming_addresses': '10.0.0.171' }]],
  ])('is refused and not offered: %s', (reason, fault) => {
    expect(findRefusal(damaged(fault), { name: 'rebuild', target: 'maria-01' })).toContain(reason);
    expect(findCommand(damaged(fault))).not.toMatch(/^repair/);
  });
});

describe('nodes that refuse writes', () => {
  const findState = (answers: HostReport[]) =>
    assessHealth(mariadb, { results: assessAnswers(answers), unreachable: [] }).state;

  it.each<Fault[1]>([
    { 'mariadb.read_only': 'ON' },
    { 'mariadb.wsrep_reject_queries': 'ALL' },
    { 'mariadb.databases': '0' },
    { mariadb: 'refuses', 'mariadb.error': 'ERROR 1040 (08004): Too many connections' },
  ])('are an outage only if all do: %j', (facts) => {
    expect([withFaults(['maria-01', facts]), everywhere(facts)].map(findState)).toEqual(['degraded', 'down']);
  });
});
