import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { UUID } from './cluster.ts';
import { NO_UUID, useHost, type Options } from './host.ts';

const { fake, listCalls, path, runScript, setUnit, writeState } = useHost();
const run = (script: string, options?: Options) => runScript(`mariadb/${script}`, options);

const SYNCED = {
  wsrep_local_state: '4',
  wsrep_cluster_status: 'Primary',
  wsrep_incoming_addresses: '127.0.0.2,127.0.0.1:3306,,127.0.0.3:3306,127.0.0.4:3306',
  wsrep_ready: 'ON',
};

/** Makes the client log its statements, and answer each of them with these rows. */
function answerWith(rows: Record<string, string>): void {
  const lines = Object.entries(rows).map(([name, value]) => `${name}\t${value}\n`);
  fake('mariadb', `cat >>${path('asked')}; printf '${lines.join('')}'`);
}

describeWithPython()('a deploy of MariaDB', () => {
  it.each([
    ['refuses an installed 10.6', '1:10.6.22-0ubuntu0.22.04.1', '1:11.8.3-1', 69],
    ['refuses to install 10.6', '', '1:10.6.22-0ubuntu0.22.04.1', 69],
    ['accepts an installed 10.11', '1:10.11.14-0+deb12u2', '1:10.6.22-1', 0],
    ['accepts to install 11.8', '', '1:11.8.3-1', 0],
    ['leaves the version to the next step while apt has no package lists', '', '', 0],
  ])('%s', async (_, installed, candidate, exitCode) => {
    fake('apt-cache', candidate === '' ? 'exit 100' : `printf 'Package: mariadb-server\\nVersion: ${candidate}\\n'`);
    const shell = `package_version() { printf '${installed}'; }; server_preflight() { require_allowlist_support; }`;
    const ran = await run('install-server.sh', { shell });
    expect(ran.exitCode).toBe(exitCode);
    expect(ran.facts.reason ?? '').toMatch(exitCode === 0 ? /^$/ : /10\.10.* 10\.6\.22\b/);
  });

  describe('on a node that has crashed', () => {
    const readPosition = async () => (await run('status-server.sh', { mode: 'read' })).facts['mariadb.position'];

    beforeEach(() => {
      fake('mariadbd', `echo 'WSREP: Recovered position: ${UUID}:1204' >&2`);
      writeState(UUID, -1, 1);
    });

    it('neither recovers nor bootstraps while the node is starting, because it may be receiving a copy', async () => {
      setUnit('activating');
      expect(await run('install-server.sh')).toMatchObject({ exitCode: 0, changes: [] });
      expect(await run('bootstrap-server.sh')).toMatchObject({ exitCode: 0, changes: [] });
      expect([await readPosition(), listCalls(/^mariadbd/)]).toEqual(['starting', []]);
    });

    it.each(['inactive', 'failed'])('recovers the position once the node is %s', async (state) => {
      setUnit(state);
      await run('install-server.sh');
      expect([await readPosition(), listCalls(/^mariadbd/).length]).toEqual([`${UUID}:1204`, 1]);
    });
  });

  it.each<[string, number, Options, boolean]>([
    ['bootstraps the node that the worker has chosen', 1, {}, true],
    ['bootstraps no other node', 1, { inputs: { FIRST_NODE: 'maria-02' } }, false],
    ['does not bootstrap once another node runs', 1, { open: ['127.0.0.4:4567'] }, false],
    ['does not bootstrap a node that was not the last to leave', 0, {}, false],
  ])('%s', async (_, safe, options, isBootstrapped) => {
    writeState(UUID, 7, safe);
    const { changes } = await run('bootstrap-server.sh', { ...options, mode: 'check' });
    expect(changes).toEqual(
      isBootstrapped ? [`cluster keybuzz-galera bootstrapped on this node, position ${UUID}:7`] : [],
    );
  });

  describe('after the creation of the system tables was interrupted', () => {
    const exist = (...names: string[]) => names.map((name) => existsSync(path(`data/${name}`)));
    const bootstrap = (mode: 'check' | 'apply' = 'apply') => run('bootstrap-server.sh', { mode });
    const emptied = expect.stringMatching(/^directory \S+ emptied/);

    beforeEach(async () => {
      answerWith(SYNCED);
      fake('galera_new_cluster');
      fake('mariadb-install-db', `mkdir ${path('data/mysql')}; touch ${path('data/half')}; kill -9 $$`);
      expect((await bootstrap()).exitCode).toBe(1);
      expect(listCalls(/^galera_new_cluster/)).toEqual([]);
      fake('mariadb-install-db', `mkdir ${path('data/mysql')}`);
    });

    it('creates them again, as its preview says, and only once', async () => {
      const preview = await bootstrap('check');
      expect(preview.changes).toContainEqual(emptied);
      expect([exist('half'), listCalls(/^mariadb-install-db/).length]).toEqual([[true], 1]);
      const next = await bootstrap();
      expect([next.exitCode, next.changes]).toEqual([0, preview.changes]);
      expect([exist('mysql', 'half'), listCalls(/^mariadb-install-db/).length]).toEqual([[true, false], 2]);
      expect((await bootstrap()).changes).not.toContainEqual(emptied);
      expect([exist('mysql'), listCalls(/^mariadb-install-db/).length]).toEqual([[true], 2]);
    });

    it.each([
      ['a node has run on them', () => writeState(UUID, 7, 1)],
      ['Galera has saved any state there', () => writeState(NO_UUID, -1)],
      ['there is another database', () => mkdirSync(path('data/erpnext'))],
    ])('leaves them alone if %s', async (_, change) => {
      change();
      expect((await bootstrap()).changes).not.toContainEqual(emptied);
      expect([exist('mysql', 'half'), listCalls(/^mariadb-install-db/).length]).toEqual([[true, true], 1]);
    });
  });

  describe('on a running node', () => {
    const BOTH = ['127.0.0.3:3306', '127.0.0.4:3306'];

    /** The node's configuration is ours, after this edit by sed. */
    function join(edit: string, options: Options) {
      setUnit('active');
      const shell = `mariadb_config | sed ${edit} >"$MARIADB_FILE"`;
      return run('join-server.sh', { ...options, shell, python: { 'deploy.py': 'SETTLE_SECONDS = 0' } });
    }
    const restart = (options: Options) => join('s/gcache.recover=yes/gcache.recover=no/', options);

    it('restarts it for a changed setting when every node is synced and serves, also beside an arbitrator', async () => {
      answerWith(SYNCED);
      expect((await restart({ mode: 'check', open: BOTH })).changes).toEqual(['service mariadb.service restart']);
      expect(listCalls(/^systemctl restart/)).toEqual([]);
      expect((await restart({ open: BOTH })).exitCode).toBe(0);
      expect(listCalls(/^systemctl restart/)).toEqual(['systemctl restart mariadb.service']);
    });

    it.each<[string, Record<string, string>, string[], RegExp]>([
      ['it is a donor', { wsrep_local_state: '2' }, BOTH, /wsrep_local_state is 2, not 4/],
      ['another node receives a copy', {}, ['127.0.0.4:3306'], /127\.0\.0\.3 does not accept clients yet/],
      ['it has no quorum', { wsrep_cluster_status: 'non-Primary' }, BOTH, /has no quorum/],
      [
        'others stand in for a node',
        { wsrep_incoming_addresses: '127.0.0.2:3306,127.0.0.3:3306,,127.0.0.40:3306' },
        BOTH,
        /127\.0\.0\.4 is not in the cluster/,
      ],
    ])('refuses the restart while %s', async (_, status, open, reason) => {
      answerWith({ ...SYNCED, ...status });
      for (const mode of ['check', 'apply'] as const) {
        const ran = await restart({ mode, open });
        expect([ran.exitCode, ran.facts.reason, ran.changes]).toEqual([69, expect.stringMatching(reason), []]);
      }
      expect(listCalls(/^systemctl restart/)).toEqual([]);
    });

    it.each([
      ['10.11', {}, "wsrep_provider_options = 'evs.suspect_timeout=PT2S'"],
      ['11.8', { wsrep_provider_evs_suspect_timeout: '5.000000' }, 'wsrep_provider_evs_suspect_timeout = 2'],
    ])('changes a timeout of MariaDB %s without a restart', async (_, variables, assignment) => {
      const timeouts = 'evs.join_retrans_period = PT0.1S; evs.keepalive_period = PT0.5S; evs.suspect_timeout = PT5S;';
      answerWith({ ...SYNCED, ...variables, wsrep_provider_options: `evs.auto_evict = 0; ${timeouts}` });
      expect((await join('s/PT2S/PT5S/', { mode: 'check' })).changes).toEqual([
        'setting galera:evs.suspect_timeout 2 s, without a restart',
      ]);
      expect((await join('s/PT2S/PT5S/', {})).exitCode).toBe(0);
      expect(listCalls(/^set global|restart/)).toEqual([`set global ${assignment}`]);
    });
  });

  describe('with another name in platform.yaml', () => {
    const shell = `CLUSTER=keybuzz-galera mariadb_config >"$MARIADB_FILE"
      server_preflight() { require_same_cluster; run_python deploy.require_own_data; }`;
    const install = (inputs: Record<string, string>) => run('install-server.sh', { mode: 'check', shell, inputs });
    const addDatabases = (...names: string[]) => {
      for (const name of names) {
        mkdirSync(path(`data/${name}`));
        writeFileSync(path(`data/${name}/db.opt`), '');
      }
    };

    it.each([
      [{ CLUSTER: 'other' }, 'the cluster keybuzz-galera, not to other', 'mariadb.cluster'],
      [{ DATABASE: 'other' }, 'its data in erpnext, site, not in other', 'mariadb.database'],
    ])('is refused once there is data: %j', async (inputs, reason, key) => {
      expect((await install(inputs)).exitCode).toBe(0);
      addDatabases('mysql', 'erpnext', 'site');
      const facts = { reason: expect.stringContaining(reason), fix: `Correct ${key} in platform.yaml.` };
      expect(await install(inputs)).toMatchObject({ exitCode: 69, facts });
      expect((await install({})).exitCode).toBe(0);
    });

    it("accepts another database while there are only MariaDB's own", async () => {
      addDatabases('mysql', 'performance_schema', 'sys');
      expect((await install({ DATABASE: 'other' })).exitCode).toBe(0);
    });
  });

  it('accepts a keyword of SQL as the name of the database, and gives its user no other database', async () => {
    answerWith({});
    expect((await run('deploy-cluster.sh', { inputs: { DATABASE: 'current_user' } })).exitCode).toBe(0);
    expect(listCalls(/^(?:create database|grant)/)).toEqual([
      'create database `current_user` character set utf8mb4 collate utf8mb4_unicode_ci',
      "grant all privileges on `current\\_user`.* to 'current_user'@'10.0.0.0/255.255.0.0'",
    ]);
  });

  it("predicts ProxySQL's user while MariaDB doesn't answer, because the same run may deploy MariaDB", async () => {
    fake('mariadb', 'echo ERROR 2002 >&2; exit 1');
    const deploy = (mode: 'check' | 'apply') => runScript('proxysql/deploy-account.sh', { mode });
    expect(await deploy('check')).toMatchObject({ exitCode: 0, changes: ['account keybuzz_monitor predicted'] });
    expect((await deploy('apply')).facts.reason).toBe('MariaDB does not accept queries on this host.');
  });

  it("predicts the applications' user on a node that is still joining, because the deploy waits for that node", async () => {
    fake('mariadb', `if grep -q ' from '; then echo 'ERROR 1047 (08S01)' >&2; exit 1; fi`);
    const ran = await run('deploy-cluster.sh', { mode: 'check', inputs: { FIRST_NODE: '' } });
    expect(ran).toMatchObject({ exitCode: 0, changes: ['account erpnext predicted'] });
  });
});
