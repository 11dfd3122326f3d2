import { describe, expect, it } from '@jest/globals';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { plainText } from '../../../src/presenters/message/rich-text.ts';
import { statusMessage } from '../../../src/presenters/status-message.ts';
import type { Fault } from '../answers.ts';
import * as mariadbCluster from '../mariadb/cluster.ts';
import * as postgresqlCluster from '../postgresql/cluster.ts';

const findReplicated = (results: CheckResult[]) => results.find(({ check }) => check === 'replicated');
const listLosses = (result?: CheckResult) => (result?.unreplicated ?? []).map(({ host, name }) => `${host}: ${name}`);

describe('what only the primary of PostgreSQL has', () => {
  const { assessAnswers, withFaults, withSilence } = postgresqlCluster;
  const assess = (...faults: Fault[]) => findReplicated(assessAnswers(withFaults(...faults)));
  const slots = (host: string, names: string): Fault => [host, { 'postgresql.slots': names }];

  it('is a warning that names the slot, the node and what to do', () => {
    expect(assess(slots('db-master-01', 'cdc'))).toMatchObject({
      answer: 'warn',
      text: 'A failover would lose the replication slot cdc of db-master-01',
      fix: expect.stringContaining('permanent `slots`'),
    });
  });

  it('includes a slot that one replica lacks, but none that both have', () => {
    const result = assess(
      slots('db-master-01', 'cdc kept'),
      slots('db-slave-01', 'cdc kept'),
      slots('db-slave-02', 'kept'),
    );
    expect(listLosses(result)).toEqual(['db-master-01: replication slot cdc']);
  });

  it("does not include the slots of the nodes and of our backups, or a replica's own", () => {
    const ours = slots('db-master-01', 'db_slave_01 db_slave_02 keybuzz_backup');
    expect(assess(ours, slots('db-slave-01', 'cascade'))).toMatchObject({ answer: 'pass' });
  });

  it('includes every slot while no replica responds', () => {
    const stopped = { postgresql: 'stopped', 'postgresql.recovery': '' };
    const result = assess(slots('db-master-01', 'cdc'), ['db-slave-01', stopped], ['db-slave-02', stopped]);
    expect(listLosses(result)).toEqual(['db-master-01: replication slot cdc']);
  });

  it('says what is unknown beside what was found, if a database could not be searched', () => {
    const result = assess([
      'db-master-01',
      { 'postgresql.unlogged': 'shop.public.cache', 'postgresql.all-databases': 'no' },
    ]);
    expect(result?.findings).toEqual([
      'A failover would empty the unlogged table shop.public.cache of db-master-01',
      'It is unknown whether db-master-01 has more data that the other nodes lack',
    ]);
    expect(listLosses(result)).toEqual([
      'db-master-01: unlogged table shop.public.cache',
      'db-master-01: any data that could not be listed',
    ]);
  });

  it.each<[string, HostReport[]]>([
    ['is unreachable', withSilence('db-master-01')],
    ['sends a malformed list', withFaults(slots('db-master-01', 'cdc $(reboot)'))],
  ])('is unknown to a plan if the primary %s', (_, answers) => {
    const result = findReplicated(assessAnswers(answers));
    expect(result?.answer).not.toBe('pass');
    expect(listLosses(result)).toEqual(['db-master-01: any data that could not be listed']);
  });

  it('is shown by the status of a cluster that has lost a replica, too', () => {
    const checks = assessAnswers(
      withFaults(slots('db-master-01', 'cdc'), ['db-slave-02', { postgresql: 'stopped', 'postgresql.recovery': '' }]),
    );
    const { mark, lines = [] } = statusMessage(postgresql, { runId: 'r', checks, hosts: [], management: 'adopted' });
    expect(mark).toBe('degraded');
    expect(lines.map(plainText).join('\n')).toContain('the replication slot cdc of db-master-01');
  });
});

describe('what only one node of MariaDB has', () => {
  const assess = (tables: string) =>
    findReplicated(
      mariadbCluster.assessAnswers(mariadbCluster.withFaults(['maria-02', { 'mariadb.unreplicated': tables }])),
    );
  const listTables = (length: number) => Array.from({ length }, (_, at) => `engine=Aria,name=shop.t${at}`).join(' ');

  it('is a warning that names the tables, the node and what to do', () => {
    expect(assess('engine=MyISAM,name=shop.a engine=MEMORY,name=shop.b engine=MyISAM,name=shop.c')).toMatchObject({
      answer: 'warn',
      findings: [
        'Galera does not replicate the rows that maria-02 has in the MyISAM tables shop.a and shop.c',
        'Galera does not replicate the rows that maria-02 has in the MEMORY table shop.b',
      ],
      fix: expect.stringContaining('On maria-02, move the rows to a new InnoDB table.'),
    });
  });

  it('shows no markup of a name, and only the start of a long name', () => {
    expect(listLosses(assess(`engine=CSV,name=é.\`x\`;<!here> engine=CSV,name=${'n'.repeat(5000)}`))).toEqual([
      'maria-02: CSV table é.?x????here?',
      `maria-02: CSV table ${'n'.repeat(200)}`,
    ]);
  });

  it('names ten tables, and says that there are more', () => {
    const result = assess(listTables(12));
    expect(result?.text).toMatch(/shop\.t0, shop\.t1, shop\.t2 and many more$/);
    expect(listLosses(result).slice(9)).toEqual(['maria-02: Aria table shop.t9', 'maria-02: more Aria tables']);
  });

  it('is unknown if the list is longer than the status script makes it', () => {
    expect(listLosses(assess(listTables(101)))).toEqual(['maria-02: any data that could not be listed']);
  });
});
