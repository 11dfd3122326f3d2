import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { listNeeds, loadFunctions, runShell, type Ran } from '../shell.ts';
import { UUID } from './cluster.ts';

const INPUTS = {
  HOST: 'maria-01',
  ADDRESS: '127.0.0.2',
  SEED: 'maria-01',
  SERVERS: ['maria-01=127.0.0.2', 'maria-02=127.0.0.3', 'maria-03=127.0.0.4'],
  SERVER_ADDRESSES: ['127.0.0.2', '127.0.0.3', '127.0.0.4'],
  CLUSTER: 'keybuzz-galera',
  DATABASE: 'erpnext',
  GCACHE: '1G',
  NETWORK: '10.0.0.0/255.255.0.0',
};

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'keybuzz-mariadb-'));
  mkdirSync(join(directory, 'data'));
});
afterEach(() => {
  rmSync(directory, { recursive: true });
});

/** Puts a fake program first in the path; it logs its arguments. */
function fake(name: string, script = ''): void {
  writeFileSync(join(directory, name), `#!/bin/bash\necho "${name} $*" >>${directory}/asked\n${script}\n`);
  chmodSync(join(directory, name), 0o755);
}

/** The logged calls that match. */
function calls(pattern: RegExp): string[] {
  const path = join(directory, 'asked');
  return existsSync(path)
    ? readFileSync(path, 'utf8')
        .split('\n')
        .filter((line) => pattern.test(line))
    : [];
}

/** Makes systemctl report this state for every unit. */
function unitIs(state: string): void {
  const isActive = state === 'active' ? 0 : 3;
  fake('systemctl', `case $* in *is-active*) exit ${isActive} ;; *ActiveState*) echo ${state} ;; esac`);
}

const writeState = (uuid: string, seqno: number, safe = 0) => {
  writeFileSync(
    join(directory, 'data/grastate.dat'),
    `version: 2.1\nuuid:    ${uuid}\nseqno:   ${seqno}\nsafe_to_bootstrap: ${safe}\n`,
  );
};

/** Runs a script of the module on the seed, with temporary data. The other nodes are down unless `body` changes that. */
function run(script: string, mode: 'check' | 'apply' | 'read', body = '', inputs = {}): Promise<Ran> {
  const text = loadFunctions(`mariadb/${script}`);
  const own = text.replace(/^main\(\) \{$/m, 'script_main() {');
  const stubs = `
    MARIADB_HOME=${directory} MARIADB_DATA=${directory}/data POSITION_FILE=${directory}/position
    server_preflight() { :; }
    mariadb_packages() { :; }
    mariadb_files() { :; }
    is_our_mariadb() { true; }
    has_allowlist() { true; }
    listens() { false; }
    is_copying() { false; }
    port_state() { printf closed; }
    ${body}`;
  const path = `${directory}:${process.env.PATH ?? ''}`;
  return runShell(`${own}\n${stubs}\nscript_main`, {
    mode,
    needs: listNeeds(`mariadb/${script}`),
    module: 'mariadb',
    path,
    inputs: { ...INPUTS, ...inputs },
    secrets: { APP_PASSWORD: 'password', APP_USER: '', APP_DATABASE: '', ROOT_PASSWORD: '' },
  });
}

describe('a node that is starting', () => {
  beforeEach(() => {
    fake('mariadbd', `echo 'WSREP: Recovered position: ${UUID}:1204' >&2`);
    fake('galera_new_cluster');
  });

  it.each(['check', 'apply'] as const)('is not recovered, since it may be receiving a copy (%s)', async (mode) => {
    unitIs('activating');
    writeState(UUID, -1);
    const ran = await run('install-server.sh', mode);
    expect(ran).toMatchObject({ exitCode: 0, changes: [], facts: { position: 'starting' } });
    expect(calls(/^mariadbd/)).toEqual([]);
  });

  it('is not recovered while a process of a failed start is left', async () => {
    unitIs('failed');
    writeState(UUID, -1);
    const ran = await run('install-server.sh', 'apply', 'unit_processes() { echo 7; }');
    expect([ran.facts.position, calls(/^mariadbd/)]).toEqual(['starting', []]);
  });

  it.each(['inactive', 'failed'])('is recovered once it is %s after a crash', async (state) => {
    unitIs(state);
    writeState(UUID, -1);
    const ran = await run('install-server.sh', 'apply');
    expect([ran.facts.position, calls(/^mariadbd/).length]).toEqual([`${UUID}:1204`, 1]);
  });

  it.each<[string, string, Parameters<typeof writeState>]>([
    ['none', 'a new cluster', ['00000000-0000-0000-0000-000000000000', -1, 0]],
    [`${UUID}:7`, 'an existing one', [UUID, 7, 1]],
  ])('reports no position (%s once stopped), and does not bootstrap %s', async (position, _, state) => {
    writeState(...state);
    const body = `mariadb_directory() { printf ${directory}/data; }`;
    const status = async () => (await run('status-server.sh', 'read', body)).facts['mariadb.position'];
    unitIs('activating');
    expect(await status()).toBe('starting');
    expect((await run('bootstrap-server.sh', 'apply')).changes).toEqual([]);
    expect(calls(/^galera_new_cluster/)).toEqual([]);
    unitIs('inactive');
    expect(await status()).toBe(position);
    const { changes } = await run('bootstrap-server.sh', 'check');
    expect(changes).toEqual([expect.stringMatching(/^cluster .* bootstrapped/)]);
  });
});

describe('system tables whose creation was interrupted', () => {
  const exist = (...names: string[]) => names.map((name) => existsSync(join(directory, 'data', name)));
  const bootstrap = (mode: 'check' | 'apply' = 'apply') => run('bootstrap-server.sh', mode, 'is_synced() { true; }');
  const emptied = expect.stringMatching(/^directory \S+ emptied/);

  beforeEach(async () => {
    unitIs('inactive');
    fake('galera_new_cluster');
    fake('mariadb-install-db', `mkdir ${directory}/data/mysql; touch ${directory}/data/half; kill -9 $$`);
    expect((await bootstrap()).exitCode).toBe(1);
    expect(calls(/^galera_new_cluster/)).toEqual([]);
    fake('mariadb-install-db', `mkdir ${directory}/data/mysql`);
  });

  it('are created again by the next deploy, as its preview says, and only once', async () => {
    const preview = await bootstrap('check');
    expect([preview.changes, exist('half'), calls(/^mariadb-install-db/).length]).toEqual([
      expect.arrayContaining([emptied]),
      [true],
      1,
    ]);
    const next = await bootstrap();
    expect([next.exitCode, next.changes]).toEqual([0, preview.changes]);
    expect([exist('mysql', 'half'), calls(/^mariadb-install-db/).length]).toEqual([[true, false], 2]);
    expect((await bootstrap()).changes).not.toContainEqual(emptied);
    expect([exist('mysql'), calls(/^mariadb-install-db/).length]).toEqual([[true], 2]);
  });

  it.each([
    ['a node has run on them', () => writeState(UUID, 7, 1)],
    ['Galera has saved any state there', () => writeState('00000000-0000-0000-0000-000000000000', -1)],
    ['there is another database', () => mkdirSync(join(directory, 'data/erpnext'))],
  ])('are left alone if %s', async (_, change) => {
    change();
    expect((await bootstrap()).changes).not.toContainEqual(emptied);
    expect([exist('mysql', 'half'), calls(/^mariadb-install-db/).length]).toEqual([[true, true], 1]);
  });
});

describe('a restart for a changed configuration', () => {
  /** The seed runs with an outdated configuration. `listening` nodes accept clients. */
  function runJoin(
    status: Record<string, string>,
    listening: string[],
    mode: 'check' | 'apply' = 'apply',
  ): Promise<Ran> {
    unitIs('active');
    const rows = {
      wsrep_local_state: '4',
      wsrep_cluster_status: 'Primary',
      wsrep_incoming_addresses: '127.0.0.2,127.0.0.1:3306,,127.0.0.3:3306,127.0.0.4:3306',
      wsrep_ready: 'ON',
    };
    const lines = Object.entries({ ...rows, ...status }).map(([name, value]) => `${name}\t${value}`);
    fake('mariadb', `printf '${lines.join('\\n')}\\n'`);
    const body = `
      SETTLE_SECONDS=0
      PENDING=${directory}/pending MARIADB_FILE=${directory}/keybuzz.cnf
      server_preflight() { mariadb_config | sed s/gcache.recover=yes/gcache.recover=no/ >"$MARIADB_FILE"; }
      port_state() { case "$2 $1" in 4567* | ${listening.map((host) => `'3306 ${host}'`).join(' | ')}) printf open ;; *) printf closed ;; esac; }`;
    return run('join-server.sh', mode, body);
  }
  const both = ['127.0.0.3', '127.0.0.4'];

  it('happens when every node is synced and serves, also beside an arbitrator', async () => {
    expect((await runJoin({}, both, 'check')).changes).toEqual(['service mariadb.service restart']);
    expect(calls(/^systemctl restart/)).toEqual([]);
    expect((await runJoin({}, both)).exitCode).toBe(0);
    expect(calls(/^systemctl restart/)).toEqual(['systemctl restart mariadb.service']);
  });

  it.each<[string, Record<string, string>, string[], RegExp]>([
    ['it is a donor', { wsrep_local_state: '2' }, both, /wsrep_local_state is 2, not 4/],
    ['another node receives a copy', {}, ['127.0.0.4'], /127\.0\.0\.3 does not accept clients yet/],
    ['it has no quorum', { wsrep_cluster_status: 'non-Primary' }, both, /has no quorum/],
    [
      'others stand in for a node',
      { wsrep_incoming_addresses: '127.0.0.2:3306,127.0.0.3:3306,,127.0.0.40:3306' },
      both,
      /127\.0\.0\.4 is not in the cluster/,
    ],
  ])('is refused while %s', async (_, status, listening, reason) => {
    for (const mode of ['check', 'apply'] as const) {
      const ran = await runJoin(status, listening, mode);
      expect([ran.exitCode, ran.facts.reason, ran.changes]).toEqual([69, expect.stringMatching(reason), []]);
    }
    expect(calls(/^systemctl restart/)).toEqual([]);
  });
});

describe('a running node with another timeout', () => {
  const options =
    'evs.auto_evict = 0; evs.join_retrans_period = PT0.1S; evs.keepalive_period = PT0.5S; evs.suspect_timeout = PT5S;';

  it.each([
    ['10.11', '', "wsrep_provider_options = 'evs.suspect_timeout=PT2S'"],
    ['11.8', 'wsrep_provider_evs_suspect_timeout 5.000000', 'wsrep_provider_evs_suspect_timeout = 2'],
  ])('shows it in the plan, and gets ours without a restart (MariaDB %s)', async (_, variable, assignment) => {
    unitIs('active');
    fake('mariadb', `cat >>${directory}/asked; echo '${variable}'; echo 'wsrep_provider_options ${options}'`);
    const body = `
      PENDING=${directory}/pending MARIADB_FILE=${directory}/keybuzz.cnf
      server_preflight() { mariadb_config | sed s/PT2S/PT5S/ >"$MARIADB_FILE"; }
      is_synced() { true; }`;
    expect((await run('join-server.sh', 'check', body)).changes).toEqual([
      'setting galera:evs.suspect_timeout 2 s, without a restart',
    ]);
    expect((await run('join-server.sh', 'apply', body)).exitCode).toBe(0);
    expect(calls(/^set |restart/)).toEqual([`set global ${assignment}`]);
  });
});

describe('another name in platform.yaml, while the node is stopped', () => {
  const addDatabases = (...names: string[]) => {
    for (const name of names) {
      mkdirSync(join(directory, 'data', name));
      writeFileSync(join(directory, 'data', name, 'db.opt'), '');
    }
  };
  const install = (inputs: Partial<typeof INPUTS>) => {
    unitIs('inactive');
    const body = `
      MARIADB_FILE=${directory}/keybuzz.cnf
      CLUSTER=keybuzz-galera mariadb_config >"$MARIADB_FILE"
      server_preflight() { require_same_cluster; require_same_database; }`;
    return run('install-server.sh', 'check', body, inputs);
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

  it("is accepted for the database while there are only MariaDB's own", async () => {
    addDatabases('mysql', 'performance_schema', 'sys');
    expect((await install({ DATABASE: 'other' })).exitCode).toBe(0);
  });
});

describe("the applications' database", () => {
  it('may have a keyword of SQL as its name, and its user gets no other database', async () => {
    const answers = 'case $sql in *schemata*) echo 0 ;; *mysql.user*) echo -1 ;; esac';
    fake('mariadb', `sql=$(cat); echo "$sql" >>${directory}/asked; ${answers}`);
    expect((await run('deploy-cluster.sh', 'apply', '', { DATABASE: 'current_user' })).exitCode).toBe(0);
    expect(calls(/^(?:create database|grant)/)).toEqual([
      'create database `current_user` character set utf8mb4 collate utf8mb4_unicode_ci',
      "grant all privileges on `current\\_user`.* to 'current_user'@'10.0.0.0/255.255.0.0'",
    ]);
  });
});
