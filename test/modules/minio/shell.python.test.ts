import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { install, OLD_CURL } from '../../helpers/conda.ts';
import { runShell, type RunOptions } from '../shell.ts';
import { ANY_SECRET, describeWithMinio, INPUTS, SECRETS, startServer, type Server } from './server.ts';

const NEEDS = ['lib.sh', 'minio/s3.sh', 'minio/minio.sh'];

describeWithMinio('the shell of minio, against the real MinIO, with the curl of Debian 12', () => {
  let server: Server;
  let path: string;

  beforeAll(async () => {
    server = await startServer();
    path = `${await install(OLD_CURL)}/bin:${process.env.PATH ?? ''}`;
  });

  afterAll(() => server.close());

  const run = (body: string, options: RunOptions = {}) =>
    runShell(`API_PORT=${server.port}\nAT=localhost:${server.port}\n${body}`, {
      module: 'minio',
      needs: NEEDS,
      inputs: INPUTS,
      secrets: SECRETS,
      path,
      ...options,
    });

  it('tests an object with signed requests, and cleans up', async () => {
    const ran = await run(`scratch_directory; test_object $AT $AT $AT $AT
      s3_ask $AT GET /keybuzz-probe-here; fact after "$S3_STATE $(s3_error)"`);
    expect(ran.exitCode).toBe(0);
    expect(ran.facts.after).toBe('answers NoSuchBucket');
  });

  it('distinguishes a wrong password, an unsigned request, a closed port and a server that hangs', async () => {
    const wrong = await run('s3_ask $AT GET /; fact word "$S3_STATE $(s3_error)"', {
      secrets: { ...SECRETS, ROOT_PASSWORD: 'another-1' },
    });
    expect(wrong.facts.word).toBe('wrong-password SignatureDoesNotMatch');
    const ran = await run('fact unsigned "$(s3_unsigned $AT)"; s3_ask localhost:9 GET /; fact nobody "$S3_STATE"');
    expect(ran.facts).toMatchObject({ unsigned: '403', nobody: 'stopped' });
    const sockets: Socket[] = [];
    const hanging = createServer((socket) => void sockets.push(socket)).listen(0, '127.0.0.1');
    await once(hanging, 'listening');
    const request = `S3_SECONDS=1; s3_ask 127.0.0.1:${(hanging.address() as AddressInfo).port} GET /; fact word "$S3_STATE"`;
    expect((await run(request)).facts.word).toBe('silent');
    for (const socket of sockets) socket.destroy();
    hanging.close();
    await once(hanging, 'close');
  });

  it('refuses a name with the wrong address, waits for a new one, and accepts a missing one in a preview', async () => {
    const preflight = (answers: string) =>
      `NAMES_SECONDS=2; dns_addresses() { ${answers}; }; SERVER_FQDNS=(minio-01.keybuzz.io) SERVER_ADDRESSES=(10.0.0.134); preflight_minio_names`;
    const needs = [...NEEDS, 'minio/server.sh'];
    const elsewhere = await run(preflight('echo 127.0.1.1'), { needs, mode: 'check' });
    expect(elsewhere.facts.reason).toBe('minio-01.keybuzz.io resolves to 127.0.1.1, not to 10.0.0.134.');
    expect((await run(preflight('true'), { needs, mode: 'check' })).exitCode).toBe(0);
    expect((await run(preflight('true'), { needs })).facts.reason).toContain('minio-01.keybuzz.io resolves to nothing');
    const late = 'scratch_directory; asked=$SCRATCH_DIRECTORY/asked';
    const answers = 'if [[ -e $asked ]]; then echo 10.0.0.134; else touch "$asked"; fi';
    expect((await run(`${late}; ${preflight(answers)}`, { needs })).exitCode).toBe(0);
  });

  it.each([
    ['drive1', 'from 1 to 4', 'Correct minio.drivesPerNode in platform.yaml'],
    ['drive{1...2}', 'from 2 to 4', 'Correct minio.drivesPerNode in platform.yaml'],
    ['drive{1...4}', 'from http://old', 'Restore the hosts'],
  ])('refuses other nodes or drives once it has data on %s', async (drives, reason, fix) => {
    const body = `NODES_FILE=${server.root}/nodes VOLUMES='http://new{1...3}/drive{1...4}'
      echo 'http://old{1...3}/${drives}' >$NODES_FILE; preflight_minio_nodes`;
    const facts = { reason: expect.stringContaining(reason), fix: expect.stringContaining(fix) };
    expect(await run(body, { needs: [...NEEDS, 'minio/server.sh'] })).toMatchObject({ exitCode: 69, facts });
  });

  it('names the failed request', async () => {
    const body = 'scratch_directory; s3_expect "read it" $AT GET /no-bucket/x';
    expect((await run(body)).facts.reason).toBe(`Could not read it through localhost:${server.port}: NoSuchBucket.`);
  });

  it('never passes user or password as an argument', async () => {
    const ran = await run(`curl() { fact arguments "$*" >&2; command curl "$@"; }; s3_ask $AT GET /`);
    expect(ran.facts.arguments).toContain('--aws-sigv4');
    expect(ran.exitCode).toBe(0);
    expect(ran.output).not.toMatch(ANY_SECRET);
  });

  it("reads MinIO's ServerInfo with a healing drive, a missing drive and an offline node", async () => {
    const drive = { endpoint: 'http://x', path: '/d', state: 'ok', uuid: 'u', totalspace: 10, healing: true };
    const servers = [
      { state: 'offline', endpoint: 'minio-02.keybuzz.io:9000', drives: [] },
      {
        state: 'online',
        endpoint: 'minio-01.keybuzz.io:9000',
        version: 'v1',
        drives: [drive, { state: 'permission-denied' }],
      },
    ];
    const info = JSON.stringify({
      deploymentID: 'an-id',
      backend: { standardSCParity: 1 },
      servers,
      pools: { '0': {} },
    });
    const ran = await run(`run_python server_info.report <<<'${info}'`);
    expect(ran.exitCode).toBe(3);
    expect(ran.facts['minio.servers']).toBe(
      'host=minio-01.keybuzz.io,state=online,version=v1,ok=1,all=2,healing=1,fault=permission-denied ' +
        'host=minio-02.keybuzz.io,state=offline,version=none,ok=0,all=0,healing=0,fault=none',
    );
  });
});
