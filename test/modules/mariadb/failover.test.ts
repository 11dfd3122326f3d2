import { describe, expect, it } from '@jest/globals';
import { chooseHosts } from '../../../src/jobs/run/choose-hosts.ts';
import { PreviewFacts } from '../../../src/modules/contract/facts.ts';
import { runShell } from '../shell.ts';

const inputs = {
  HOST: 'a',
  ADDRESS: '10.0.0.1',
  SERVERS: ['a=10.0.0.1', 'b=10.0.0.2', 'c=10.0.0.3'],
  SERVER_ADDRESSES: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
  DATABASE: 'erpnext',
};
const module = 'mariadb';
const needs = ['lib.sh', 'node.sh'];

describe('the node to stop', () => {
  it.each([
    [['10', '1', '2'], [1]],
    [[undefined, '10', '2'], [2]],
    [['0', '0', '1'], [0]],
    [
      [undefined, undefined],
      [0, 1],
    ],
  ])('with the ranks %j, the plan shows the hosts %j', (ranks, shown) => {
    const other = { step: 'probe', facts: {}, isUnreachable: false };
    const hosts = ranks.map((rank, index) => ({ ...other, step: 'kill', facts: PreviewFacts.parse({ rank }), index }));
    expect(chooseHosts([other, ...hosts])).toEqual([other, ...shown.map((index) => hosts[index])]);
  });

  it('is not stopped when another node does not respond', async () => {
    const body = `CONTAINER=''; galera_status() { [[ $1 != *.2 ]] && echo 1; }
      node_can_leave`;
    const facts = { reason: 'MariaDB on b is not responding.' };
    expect(await runShell(body, { module, needs, inputs })).toMatchObject({ exitCode: 69, facts });
  });
});

describe('a container that bootstraps a cluster', () => {
  const run = (inspected: string, body: string) =>
    runShell(
      `RUNTIME=docker SERVICE=db CONTAINER=db
       inspect_container() { [[ $2 == *Args* ]] && echo '${inspected}'; }
       control_service() { echo touched; }
       service_paths() { :; }
       service_run() { echo --wsrep_cluster_address=gcomm://; }
       ${body}`,
      { needs: ['lib.sh', 'preflight.sh', 'services.sh'] },
    );
  const JOIN = '[--wsrep-cluster-address=gcomm://10.0.0.1]';

  it.each([
    [`${JOIN} --wsrep_new_cluster`, '--wsrep-new-cluster'],
    [`[MARIADB_GALERA_CLUSTER_BOOTSTRAP=yes] ${JOIN}`, 'MARIADB_GALERA_CLUSTER_BOOTSTRAP'],
    [`[MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP=true] ${JOIN}`, 'MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP'],
    ['[--wsrep-cluster-address="gcomm://"]', 'an empty gcomm://'],
    ['mariadb:10.11', 'an empty gcomm://'],
    [`[MARIADB_GALERA_CLUSTER_BOOTSTRAP=no] ${JOIN}`, 'none'],
    ['prom/mysqld-exporter', 'none'],
  ])('is recognized: %s has %s', async (inspected, setting) => {
    expect((await run(inspected, 'bootstrap_setting')).output).toBe(setting);
  });

  it.each(['keep_stopped', 'service_restart', 'start_if_stopped'])('refuses %s', async (action) => {
    const { exitCode, output } = await run('--wsrep-new-cluster', action);
    expect([exitCode, output]).toEqual([69, expect.stringMatching(/^::fact reason db starts with --wsrep-new/)]);
  });
});

describe('a failover beside an arbitrator', () => {
  const ALL = ',10.0.0.1:3306,10.0.0.2:3306,10.0.0.3:3306';

  it.each([
    ['ends when the node has left', ALL, ',10.0.0.2:3306,10.0.0.3:3306', 0],
    ['waits when only the arbitrator has left', ALL, ALL.slice(1), 1],
    ['ends when a list without addresses has changed', ',AUTO,AUTO,AUTO', ',AUTO,AUTO', 0],
    ['waits while such a list is the same', ',AUTO,AUTO,AUTO', ',AUTO,AUTO,AUTO', 1],
  ])('%s', async (_, before, now, exitCode) => {
    const body = `NODES_BEFORE=${before}
      galera_status() { if [[ $2 == wsrep_cluster_status ]]; then echo Primary; else echo ${now}; fi; }
      others_took_over`;
    expect(await runShell(body, { module, needs, inputs })).toMatchObject({ exitCode, output: '' });
  });
});
