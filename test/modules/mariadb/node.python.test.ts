import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { UUID } from './cluster.ts';
import { NO_UUID, useHost } from './host.ts';

const { evaluate, fake, listCalls, path, runScript, writeState } = useHost();
const literal = (text: string) => JSON.stringify(text);

describeWithPython()('a Galera node', () => {
  describe('that is stopped', () => {
    const readPosition = () => evaluate('galera.py', `read_position("${path('data')}")`);

    it('has no position if it never was in a cluster, even with a leftover database', async () => {
      mkdirSync(path('data/test'));
      expect(await readPosition()).toBe('none');
    });

    it("has no position with only MariaDB's own databases, and directories that are no databases", async () => {
      writeState(NO_UUID, -1);
      for (const name of ['mysql', 'performance_schema', 'sys', 'lost+found', '.sst', 'removed-20270105']) {
        mkdirSync(path(`data/${name}`));
      }
      expect(await readPosition()).toBe('none');
    });

    it.each(['erpnext', 'erp@002dnext'])(
      'has an unknown position when a crash has left %s without an ID, unless that is half a copy',
      async (database) => {
        writeState(NO_UUID, -1);
        mkdirSync(path(`data/${database}`));
        expect(await readPosition()).toBe('unknown');
        writeFileSync(path('data/sst_in_progress'), '');
        expect(await readPosition()).toBe('none');
      },
    );

    it('has the position that Galera saved at an orderly stop', async () => {
      writeState(UUID, 1204, 1);
      expect(await readPosition()).toBe(`${UUID}:1204`);
    });

    it('has an unknown position after a crash until wsrep_recover has run, and again after another start', async () => {
      writeState(UUID, -1);
      expect(await readPosition()).toBe('unknown');
      writeFileSync(path('data/ib_logfile0'), '');
      utimesSync(path('data/ib_logfile0'), 1000, 1000);
      writeFileSync(path('position'), `${UUID}:1190\n`);
      expect(await readPosition()).toBe(`${UUID}:1190`);
      utimesSync(path('position'), 900, 900);
      expect(await readPosition()).toBe('unknown');
    });

    it("doesn't make root read another file through a link", async () => {
      writeFileSync(path('secret'), 'uuid: hidden\nseqno: 1\n');
      symlinkSync(path('secret'), path('data/grastate.dat'));
      expect(await readPosition()).toBe('none');
    });
  });

  describe('that the worker has chosen to start the cluster', () => {
    const repair = (seqno: number, open: string[] = []) => {
      fake('galera_new_cluster');
      writeState(UUID, 7);
      return runScript('mariadb/repair-bootstrap.sh', { inputs: { FIRST_POSITION: `${UUID}:${seqno}` }, open });
    };

    it('starts the cluster while its position is the one in the plan', async () => {
      await repair(7);
      expect(listCalls(/^galera_new_cluster/)).toHaveLength(1);
    });

    it.each([
      ['its position has changed', 8, [], 'has changed since the plan'],
      ['another node was started', 7, ['127.0.0.3:4567'], 'was started again on 127.0.0.3'],
    ])('starts nothing if %s', async (_, seqno, open, text) => {
      expect((await repair(seqno, open)).output).toMatch(new RegExp(`::check bootstrapped fail .*${text}`));
      expect(listCalls(/^galera_new_cluster/)).toEqual([]);
    });
  });

  it('reports how many days its disk has left, from the moment at which the disk had the most room', async () => {
    const hoursAgo = (hours: number) => Math.floor(Date.now() / 1000) - hours * 3600;
    writeFileSync(path('disk-'), `${hoursAgo(30)} 100\n${hoursAgo(24)} 4500\n`);
    const disk = 'os.statvfs = lambda _: os.statvfs_result([1024, 1024, 7000, 3500, 3500, 9, 9, 9, 0, 255])';
    const python = { 'volumes.py': `${disk}\ndef find_mount_point(path): return "/"` };
    expect((await runScript('mariadb/status-server.sh', { mode: 'read', python })).facts['disk.forecast']).toBe('3 /');
  });

  const JOIN = '--wsrep-cluster-address=gcomm://10.0.0.1';

  it.each([
    [`${JOIN} --wsrep_new_cluster`, '--wsrep-new-cluster'],
    [`wsrep_new_cluster = ON\n${JOIN}`, '--wsrep-new-cluster'],
    [`MARIADB_GALERA_CLUSTER_BOOTSTRAP=yes\n${JOIN}`, 'MARIADB_GALERA_CLUSTER_BOOTSTRAP'],
    [`MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP=true\n${JOIN}`, 'MARIADB_GALERA_FORCE_SAFETOBOOTSTRAP'],
    [`${JOIN}\nwsrep_cluster_address = "gcomm://"`, 'an empty gcomm://'],
    [`--wsrep_cluster_address=gcomm://\nMARIADB_GALERA_CLUSTER_BOOTSTRAP=no\n${JOIN}`, 'none'],
  ])('with the settings %j starts a new cluster because of: %s', async (settings, setting) => {
    expect(await evaluate('galera.py', `find_bootstrap_setting(${literal(settings)})`)).toBe(setting);
  });

  describe('in a stopped container', () => {
    const readSetting = () => {
      const details = JSON.stringify({ Mounts: [{ Destination: '/etc/mysql', Source: path('data') }] });
      return evaluate(
        'node.py',
        `ContainerNode(__import__("container").Container("mariadb", details=${details})).bootstrap_setting`,
      );
    };

    it.each([
      ['a link in its mount', 'real', 'an empty gcomm://'],
      ['a link to its own path of that mount', '/etc/mysql/real', 'an empty gcomm://'],
      ["no link to one of the host's files", '../outside', 'none'],
    ])('has its settings read through %s', async (_, target, setting) => {
      for (const file of ['data/real', 'outside']) writeFileSync(path(file), 'wsrep_cluster_address\t= gcomm://\n');
      symlinkSync(target, path('data/galera.cnf'));
      expect(await readSetting()).toBe(setting);
    });

    it("can't stall the checks with a file of white space", async () => {
      writeFileSync(path('data/a.cnf'), `${'\n'.repeat(400_000)}a${' '.repeat(400_000)}b`);
      expect(await readSetting()).toBe('none');
    });
  });

  const ALL = ',10.0.0.1:3306,127.0.0.2:3306';

  it.each([
    ['is gone once the others no longer list it', ALL, ',10.0.0.1:3306', 'True'],
    ['is not gone when only an arbitrator has left', ALL, ALL.slice(1), 'False'],
    ['is gone when a list without addresses has changed', ',AUTO,AUTO,AUTO', ',AUTO,AUTO', 'True'],
    ['is not gone while such a list is the same', ',AUTO,AUTO,AUTO', ',AUTO,AUTO,AUTO', 'False'],
  ])('%s', async (_, before, now, isGone) => {
    writeFileSync(path('nodes'), before);
    const status = `{"wsrep_cluster_status": "Primary", "wsrep_incoming_addresses": "${now}"}`;
    const expression = `globals().update(NODES_FILE="${path('nodes')}") or has_dropped(${status})`;
    expect(await evaluate('life_cycle.py', expression)).toBe(isGone);
  });

  it('is not stopped if its number of open transactions is not a number', async () => {
    fake('mariadb', "echo 'a[$(reboot)]'");
    const output = await evaluate('life_cycle.py', 'require_no_long_transaction()');
    expect(output).toContain('did not report its open transactions as a number');
  });

  it('is not stopped while another node does not respond', async () => {
    fake('mariadb', `[[ $* != *127.0.0.3* ]] && printf 'wsrep_ready\\tON\\n'`);
    const output = await evaluate('life_cycle.py', 'require_all("a=127.0.0.2", "b=127.0.0.3")');
    expect(output).toContain('::fact reason MariaDB on b is not responding.');
  });

  it.each([
    ['wsrep_sst_auth = "sst:pa ss" # ours', "('sst', 'pa ss')"],
    ['mariadbd --wsrep-sst-auth=sst:pass --wsrep-on', "('sst', 'pass')"],
    ['wsrep_sst_auth=sst:pass#word', 'None'],
    ['wsrep_sst_auth=mysql:', 'None'],
  ])('with %s copies restored data with the login %s', async (settings, login) => {
    expect(await evaluate('restore.py', `find_sst_login(${literal(settings)})`)).toBe(login);
  });
});

describeWithPython()('the client', () => {
  const ask = (secrets = {}) => evaluate('node.py', 'vars(find_node().ask("a", "select 1"))', { secrets });

  it.each([
    ['ERROR 1045 (28000): whatever it says', 1, 'wrong-password'],
    ['ERROR 2002 (HY000): whatever it says', 1, 'silent'],
    ['ERROR 1047 (08S01) at line 1: whatever it says', 1, 'refuses'],
    ['ERROR 2002 (HY000): the following error cannot be verified: 1040 - Too many', 1, 'refuses'],
    ['', 127, 'no-client'],
    ['', 0, 'answers'],
  ])('takes %j with the status %d for: %s', async (text, status, state) => {
    fake('mariadb', `echo '${text}' >&2; exit ${status}`);
    expect(await ask()).toContain(`'state': '${state}'`);
  });

  it('gets a password unchanged, and not as an argument', async () => {
    fake('mariadb', `echo "password $MYSQL_PWD" >>${path('asked')}`);
    await ask({ APP_PASSWORD: 'a\\b"c' });
    expect(listCalls(/b"c/)).toEqual(['password a\\b"c']);
  });

  it('hashes a password like mysql_native_password', async () => {
    expect(await evaluate('accounts.py', 'hash_password("secret")')).toBe('*14E65567ABDB5135D0CFD9A70B3032C179A49EE7');
  });
});
