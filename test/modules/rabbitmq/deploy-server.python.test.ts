import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell, type Ran } from '../shell.ts';

const NEEDS = listNeeds('rabbitmq/deploy-server.sh');
const INPUTS = {
  HOST: 'b',
  ADDRESS: '10.0.0.2',
  PARTNER: 'a',
  SERVERS: ['a=10.0.0.1', 'b=10.0.0.2', 'c=10.0.0.3'],
  CLUSTER: 'shop-queue',
  VHOST: 'shop',
};

/** The functions of the script, without running it. */
const SCRIPT = loadFunctions('rabbitmq/deploy-server.sh').replace(/^main\(\) \{$/m, 'deploy_main() {');

describeWithPython()('an interrupted join', () => {
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-rabbitmq-'));
    mkdirSync(join(directory, 'data'));
    writeFileSync(join(directory, 'data', 'node'), '');
    // Logs each command with its timeout, then runs the fake below.
    fake('timeout', `printf '%s\\n' "$*" >>${directory}/commands; shift; exec "$@"`);
    fake(
      'rabbitmqctl',
      `case $1 in join_cluster) touch ${directory}/counted ;; esac
       if [[ -e ${directory}/cut-after-$1 ]]; then rm ${directory}/cut-after-$1; kill -9 "$(cat ${directory}/pid)"; fi`,
    );
    fake('rabbitmq-queues', `if [[ -e ${directory}/no-copies ]]; then echo 'no copies'; exit 70; fi`);
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  /** Puts a fake program first in the path. */
  function fake(name: string, script: string): void {
    writeFileSync(join(directory, name), `#!/bin/bash\n${script}\n`);
    chmodSync(join(directory, name), 0o755);
  }

  const touch = (name: string) => {
    writeFileSync(join(directory, name), '');
  };
  const isJoining = () => existsSync(join(directory, 'joining'));

  /** The commands since the last call. */
  function commands(): string[] {
    const path = join(directory, 'commands');
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
    rmSync(path, { force: true });
    return lines;
  }

  /** Deploys b, whose files and unit are up to date; the others list it once it has joined. */
  function deploy(mode: 'check' | 'apply' = 'apply'): Promise<Ran> {
    const stubs = `
      echo $$ >${directory}/pid
      RABBITMQ_HOME=${directory} RABBITMQ_DATA=${directory}/data JOINING=${directory}/joining
      preflight() { preflight_cluster; }
      read_file_state() { printf ours; }
      for name in ensure_package ensure_dir ensure_drop_in ensure_file ensure_mount_dependency ensure_service; do eval "$name() { :; }"; done
      unit_is() { true; }
      use_service 'systemd|rabbitmq-server.service|'`;
    const cluster = `def read_view(address): return {"a": True, **({"b": False} if __import__("os").path.exists("${directory}/counted") else {})}`;
    return runShell(`${SCRIPT}\n${stubs}\ndeploy_main`, {
      mode,
      module: 'rabbitmq',
      needs: NEEDS,
      inputs: INPUTS,
      python: { 'cluster.py': cluster, 'life_cycle.py': 'def has_joined(): return True' },
      path: `${directory}:${process.env.PATH ?? ''}`,
      secrets: { ERLANG_COOKIE: 'cookie', MONITOR_PASSWORD: 'password' },
    });
  }

  const FINISH = ['120 rabbitmqctl start_app', '600 rabbitmq-queues grow rabbit@b all'];

  it.each([
    ['copying the queues failed', 'no-copies'],
    ['the script was killed before the node was back in service', 'cut-after-join_cluster'],
  ])('is finished by the next deploy when %s', async (_, fault) => {
    touch('joining');
    touch(fault);
    expect((await deploy()).exitCode).not.toBe(0);
    expect([isJoining(), commands()[1]]).toEqual([true, '120 rabbitmqctl join_cluster rabbit@a']);
    rmSync(join(directory, fault), { force: true });
    const preview = await deploy('check');
    expect(preview.changes).toEqual([expect.stringMatching(/^node rabbit@b finishes joining the cluster/)]);
    expect([isJoining(), commands()]).toEqual([true, []]);
    const next = await deploy();
    expect([next.exitCode, next.changes]).toEqual([0, preview.changes]);
    expect([isJoining(), commands()]).toEqual([false, FINISH]);
  });

  it('is over once its marker file is gone: no command runs and nothing changes', async () => {
    touch('counted');
    const ran = await deploy();
    expect([ran.exitCode, ran.changes, commands()]).toEqual([0, [], []]);
  });

  it('leaves no marker file that would let a node of another cluster join and lose its data', async () => {
    for (const name of ['counted', 'joining']) touch(name);
    expect((await deploy()).exitCode).toBe(0);
    rmSync(join(directory, 'counted'));
    const refused = await deploy();
    expect([refused.exitCode, refused.facts.reason]).toEqual([69, expect.stringContaining('is not in the cluster')]);
  });
});

describe('the Erlang cookie', () => {
  it.each([
    ['cannot change on a running node', 'old', true, 69],
    ['may stay as it is', 'new', true, 0],
    ['is replaced on a stopped node', 'old', false, 0],
  ])('%s', async (_, present, isRunning, exitCode) => {
    const body = `${SCRIPT}
      scratch_directory; RABBITMQ_COOKIE=$SCRATCH_DIRECTORY/cookie
      printf ${present} >$RABBITMQ_COOKIE
      unit_is() { ${isRunning}; }
      preflight_cookie`;
    const ran = await runShell(body, {
      module: 'rabbitmq',
      needs: NEEDS,
      inputs: INPUTS,
      secrets: { ERLANG_COOKIE: 'new' },
    });
    expect(ran.exitCode).toBe(exitCode);
  });
});
