import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { findRedisServer, freePort } from '../../../sandbox/redis.ts';
import { until } from '../../fleet/host/process.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell, type Ran } from '../shell.ts';
import { untilListening, usePorts } from './ports.ts';

/** Three members on loopback addresses, so that they can share ports like real ones. */
const MEMBERS = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];
const [FIRST, SECOND, THIRD] = MEMBERS as [string, string, string];
const secrets = { REDIS_PASSWORD: 'redis-password-of-the-test', SENTINEL_PASSWORD: 'sentinel-password-of-the-test' };

describeWithPython()("a node's scripts, with real Redis and Sentinel", () => {
  let directory: string;
  let ports: { redis: number; sentinel: number };
  let running: ChildProcess[] = [];
  const program = findRedisServer();

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-redis-shell-'));
    ports = { redis: await freePort(), sentinel: await freePort() };
  });
  afterEach(async () => {
    for (const child of running) {
      child.kill('SIGKILL');
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    }
    running = [];
  });
  afterAll(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  async function start(address: string, kind: 'redis' | 'sentinel', lines: string[]): Promise<ChildProcess> {
    const file = join(directory, `${kind}-${address}.conf`);
    const common = [`bind ${address}`, `port ${ports[kind]}`, `dir ${directory}`, 'save ""', 'protected-mode no'];
    const own = kind === 'sentinel' ? common.filter((line) => !line.startsWith('save')) : common;
    writeFileSync(file, [...own, ...lines].join('\n') + '\n');
    const child = spawn(program, [file, ...(kind === 'sentinel' ? ['--sentinel'] : [])], { stdio: 'ignore' });
    running.push(child);
    await untilListening(address, ports[kind]);
    return child;
  }

  const startRedis = (address: string, replicaOf = ''): Promise<ChildProcess> =>
    start(address, 'redis', [
      `requirepass ${secrets.REDIS_PASSWORD}`,
      `masterauth ${secrets.REDIS_PASSWORD}`,
      ...(replicaOf === '' ? [] : [`replicaof ${replicaOf} ${ports.redis}`, `replica-announce-ip ${address}`]),
    ]);
  const startSentinel = (address: string, master: string): Promise<ChildProcess> =>
    start(address, 'sentinel', [
      `requirepass ${secrets.SENTINEL_PASSWORD}`,
      `sentinel monitor the-master ${master} ${ports.redis} 2`,
    ]);

  /** Runs shell that may call the Python functions of a node. */
  const shell = (body: string): Promise<Ran> =>
    runShell(`${usePorts(ports)}\n${body}`, { needs: ['lib.sh', 'node.sh'], module: 'redis', secrets });

  const requirePrimary = (primary: string) => shell(`run_python roles.require_primary ${primary} ${MEMBERS.join(' ')}`);

  it("accepts the worker's primary only while it has that role, and most Sentinels name no other node", async () => {
    await Promise.all([startRedis(FIRST), startRedis(SECOND), startRedis(THIRD, SECOND), startSentinel(FIRST, SECOND)]);
    const exitCodes = async () =>
      (await Promise.all(MEMBERS.map((one) => requirePrimary(one)))).map(({ exitCode }) => exitCode);
    expect(await exitCodes()).toEqual([0, 0, 69]);
    await startSentinel(SECOND, SECOND);
    expect(await exitCodes()).toEqual([69, 0, 69]);
  });

  it('lets a node start by itself only if most Sentinels name it, or name a primary that runs', async () => {
    const script = `import start_guard
def show(*members):
    print(*(start_guard.may_start(own, "the-master", members) for own in members))`;
    const decide = async () =>
      (await shell(`PYTHON_FILES[guard.py]='${script}'; run_python guard.show ${MEMBERS.join(' ')}`)).output.trim();
    await Promise.all([startSentinel(FIRST, FIRST), startSentinel(SECOND, SECOND)]);
    expect(await decide()).toBe('False False False');
    await startSentinel(THIRD, SECOND);
    expect(await decide()).toBe('False True False');
    await startRedis(SECOND);
    expect(await decide()).toBe('True True True');
  });

  it("finds our nodes' master name among several, in a Sentinel without a password", async () => {
    const monitor = (name: string, address: string) => `sentinel monitor ${name} ${address} ${ports.redis} 2`;
    await start(SECOND, 'sentinel', [monitor('one', FIRST), monitor('other', THIRD)]);
    const ran = await shell(`PYTHON_FILES[sentinels.py]+='def show(*members): print(find_master_name(members))'
      for member in ${FIRST} ${THIRD}; do run_python sentinels.show "$member" ${SECOND}; done`);
    expect(ran.output).toBe('one\nother\n');
  });

  it.each([
    ['follow the new primary', THIRD, `slave\n${THIRD}`],
    ['the primary again if no other took over', SECOND, 'master'],
  ])('makes a killed primary that returns as a replica of the first node %s', async (_, primary, role) => {
    await Promise.all([
      startRedis(FIRST, primary),
      startRedis(SECOND, FIRST),
      startRedis(THIRD, primary === THIRD ? '' : primary),
      startSentinel(FIRST, primary),
      startSentinel(THIRD, primary),
    ]);
    const ran = await shell(`run_python life_cycle.rejoin ${SECOND} ${MEMBERS.join(' ')}; ask_redis ${SECOND} ROLE`);
    expect(ran.output).toMatch(new RegExp(`^${role}\n`));
  });

  it('waits for an old primary for as long as it reports that it is loading its data', async () => {
    const settings = [`requirepass ${secrets.REDIS_PASSWORD}`, 'dbfilename slow.rdb'];
    const first = await start(SECOND, 'redis', [...settings, 'rdbcompression no']);
    await shell(
      `ask_redis ${SECOND} EVAL "for i = 1, 60 do redis.call('set', i, string.rep('x', 2000)) end" 0 ';' SAVE`,
    );
    first.kill('SIGKILL');
    await Promise.all([
      once(first, 'exit'),
      startRedis(THIRD),
      startSentinel(FIRST, THIRD),
      startSentinel(THIRD, THIRD),
    ]);
    // Loading takes 6 s, and the script's patience is cut to 1 s, plus the 3 s of its last try.
    await start(SECOND, 'redis', [...settings, 'key-load-delay 100000', 'loading-process-events-interval-bytes 1024']);
    const ran = await shell(`PYTHON_FILES[roles.py]=\${PYTHON_FILES[roles.py]/ROLE_SECONDS = 30/ROLE_SECONDS = 1}
      run_python life_cycle.rejoin ${SECOND} ${MEMBERS.join(' ')}; ask_redis ${SECOND} ROLE`);
    expect(ran.output).toMatch(new RegExp(`^slave\n${THIRD}\n`));
  });

  it('refuses a failover only if Sentinel may promote a replica outside the cluster', async () => {
    await startRedis(FIRST);
    await startRedis(SECOND, FIRST);
    await startRedis(THIRD, FIRST);
    await shell(`ask_redis ${THIRD} CONFIG SET replica-priority 0`);
    await start(FIRST, 'sentinel', [
      `requirepass ${secrets.SENTINEL_PASSWORD}`,
      `sentinel monitor the-master ${FIRST} ${ports.redis} 2`,
      `sentinel auth-pass the-master ${secrets.REDIS_PASSWORD}`,
      ...[SECOND, THIRD].map((address) => `sentinel known-replica the-master ${address} ${ports.redis}`),
    ]);
    const failOver = (member: string) =>
      shell(`has_priority() { [[ $(ask_sentinel ${FIRST} SENTINEL REPLICAS the-master) == *slave-priority?0* ]]; }
        wait_for 30 has_priority
        PYTHON_FILES[life_cycle.py]+='def require_majority(members): return members[0]'
        run_python life_cycle.require_successor ${FIRST} ${FIRST} ${member}`);
    expect(await failOver(SECOND)).toMatchObject({ exitCode: 0, output: '' });
    const reason = `Sentinel may promote ${SECOND}:${ports.redis}, which HAProxy does not route to.`;
    expect(await failOver(THIRD)).toMatchObject({ exitCode: 69, facts: { reason } });
  });

  it('drains a second primary, but not the replica that Sentinel is promoting', async () => {
    const login = [`requirepass ${secrets.REDIS_PASSWORD}`, `masterauth ${secrets.REDIS_PASSWORD}`];
    await start(FIRST, 'redis', [...login, 'repl-diskless-sync-delay 0']);
    await startRedis(SECOND, FIRST);
    // It ignores Sentinel, which keeps the failover from ending.
    await start(THIRD, 'redis', [
      ...login,
      'rename-command SLAVEOF ""',
      'rename-command REPLICAOF ""',
      'replica-priority 0',
      `replicaof ${FIRST} ${ports.redis}`,
      `replica-announce-ip ${THIRD}`,
    ]);
    const primary = new Redis(ports.redis, FIRST, { password: secrets.REDIS_PASSWORD });
    await primary.wait(2, 0).finally(() => primary.disconnect());
    await start(FIRST, 'sentinel', [
      `requirepass ${secrets.SENTINEL_PASSWORD}`,
      `sentinel monitor the-master ${FIRST} ${ports.redis} 2`,
      `sentinel auth-pass the-master ${secrets.REDIS_PASSWORD}`,
    ]);
    const sentinel = new Redis(ports.sentinel, FIRST, { password: secrets.SENTINEL_PASSWORD });
    const ask = (command: string) => sentinel.call('SENTINEL', command, 'the-master').then(String, String);
    try {
      await until(
        'both replicas',
        30_000,
        async () => /(link-status,ok.*){2}/.exec(await ask('REPLICAS')) ?? undefined,
      );
      expect(await ask('FAILOVER')).toBe('OK');
      await until(
        'the promotion',
        30_000,
        async () => (await ask('GET-MASTER-ADDR-BY-NAME')).includes(SECOND) || undefined,
      );
    } finally {
      sentinel.disconnect();
    }
    const script = `import updater
def show(primary, *members):
    print(*updater.list_to_drain("the-master", dict(zip(members, members)), primary))`;
    const { facts } = await runShell(
      `${usePorts(ports)}
       PYTHON_FILES[drained.py]=$1
       fact by-old "[$(run_python drained.show ${FIRST} ${FIRST} ${SECOND})]"
       fact by-new "[$(run_python drained.show ${SECOND} ${FIRST} ${SECOND})]"`,
      { needs: ['lib.sh', 'redis.sh', 'updater.py'], module: 'redis', secrets, args: [script] },
    );
    expect(facts).toEqual({ 'by-old': '[]', 'by-new': `[${FIRST}]` });
  });

  it("keeps passwords and commands out of the client's arguments and environment", async () => {
    const hung = await startRedis(SECOND);
    hung.kill('SIGSTOP');
    const ran = await runShell(
      `redis_ask ${SECOND} ${ports.redis} REDIS_PASSWORD SET a-key "$SENTINEL_PASSWORD" >/dev/null &
       find_client() {
         local child
         CLIENT=$1
         if [[ $(tr -d '\\0' <"/proc/$1/cmdline") == "$PYTHON"* ]]; then return 0; fi
         # The process may have ended by now, and $(<file) would then end the script.
         for child in $(cat "/proc/$1/task/$1/children"); do
           if find_client "$child"; then return 0; fi
         done
         return 1
       }
       wait_for 3 find_client $!
       tr '\\0' ' ' <"/proc/$CLIENT/cmdline"; tr '\\0' ' ' <"/proc/$CLIENT/environ"
       wait`,
      { needs: ['lib.sh', 'redis.sh'], module: 'redis', mode: 'read', secrets },
    );
    expect(ran.output).toContain(`${SECOND} ${ports.redis}`);
    for (const shown of [...Object.values(secrets), 'a-key']) expect(ran.output).not.toContain(shown);
  });
});
