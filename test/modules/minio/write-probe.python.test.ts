import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { install, OLD_CURL } from '../../helpers/conda.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';
import { ANY_SECRET, describeWithMinio, INPUTS, SECRETS, startServer, type Server } from './server.ts';

const module = 'minio';
const needs = [...listNeeds('minio/write-probe.sh'), 's3.sh'];

describeWithMinio('the write probe of minio, against the real MinIO, with the curl of Debian 12', () => {
  let server: Server;
  let path: string;

  beforeAll(async () => {
    server = await startServer();
    path = `${await install(OLD_CURL)}/bin:${process.env.PATH ?? ''}`;
  });

  afterAll(() => server.close());

  /** Writes through a working and a dead endpoint, in a process group like a unit's, runs `tamper`, and returns the report. */
  async function report(tamper: string, setUp = '') {
    const at = `127.0.0.1:${server.port}`;
    const body = `${loadFunctions('minio/write-probe.sh')}
      API_PORT=${server.port} PROBE_PREFIX=${server.root}/probe
      ${setUp}
      getent() { :; }
      ensure_packages() { :; }
      systemctl() { :; }
      systemd-run() {
        while [[ $1 == --* ]]; do shift; done
        setsid "$@" &
        writer=$!
      }
      every_endpoint_writes() {
        [[ $(grep -c ' ok ' $PROBE_DIRECTORY/log-node 2>/dev/null) -ge 8 && -s $PROBE_DIRECTORY/log-dead ]]
      }
      ACTION=start main
      fact secret-files "$(grep -rlF a-password- $PROBE_DIRECTORY | xargs -n 1 basename)"
      kill -- -$writer; wait $writer || true
      objects=/keybuzz-probe/$(grep -oE '[0-9a-f]{32}' $PROBE_DIRECTORY/driver.json)/node
      ${tamper}
      ACTION=stop main
      s3_ask ${at} GET /keybuzz-probe
      fact bucket "$(s3_error)"`;
    const endpoints = [`node=${at}`, 'dead=127.0.0.1:9'];
    const inputs = { ...INPUTS, ENDPOINTS: endpoints, S3_HOST: 'dead', OUTAGE_SECONDS: '10' };
    const ran = await runShell(body, { module, needs, inputs, secrets: SECRETS, path });
    const checks = ran.lines.flatMap((line) => (line.kind === 'check' ? [[line.id, line.answer] as const] : []));
    expect(ran.output).not.toMatch(ANY_SECRET);
    return { answers: Object.fromEntries(checks) as Record<string, string>, facts: ran.facts, output: ran.output };
  }

  it('counts acknowledged objects, finds all of them intact, and cleans up', async () => {
    const { answers, facts } = await report('');
    expect(answers).toEqual({ outage: 'pass', 'lost-writes': 'pass' });
    expect(facts).toMatchObject({ lost: '0', verdict: 'pass', 'secret-files': 'bundle', bucket: 'NoSuchBucket' });
    expect(facts.answers).toMatch(/ok=\d+ unreached=\d+/);
    expect(Number(facts.acknowledged)).toBeGreaterThanOrEqual(8);
  });

  it('logs in as the user of an adopted MinIO, whose name is no secret', async () => {
    const { facts } = await report('', 'ADOPTED_USER=$ROOT_USER ROOT_USER=');
    expect(facts).toMatchObject({ lost: '0', verdict: 'pass' });
  });

  it('removes its bucket even with an object that it has no record of', async () => {
    const { facts } = await report(`s3_ask 127.0.0.1:${server.port} PUT /keybuzz-probe/stray $PROBE_DIRECTORY/body`);
    expect(facts).toMatchObject({ lost: '0', bucket: 'NoSuchBucket' });
  });

  it.each([
    ['true', 'node=a:1 s3=b:1'],
    ['false', 'node=a:1'],
  ])('writes through the S3 endpoint only if its name resolves (%s)', async (resolves, endpoints) => {
    const body = `${loadFunctions('minio/write-probe.sh')}
      getent() { ${resolves}; }; run_write_probe() { fact endpoints "\${PROBE_ENDPOINTS[*]}"; }; main`;
    const inputs = { ACTION: 'start', S3_HOST: 'b', ENDPOINTS: ['node=a:1', 's3=b:1'] };
    expect((await runShell(body, { module, needs, inputs })).facts).toEqual({ endpoints });
  });

  it('fails for a lost and for a changed object', async () => {
    const { answers, facts } = await report(`s3_ask 127.0.0.1:${server.port} DELETE $objects/3
      printf other >${server.root}/other; s3_ask 127.0.0.1:${server.port} PUT $objects/5 ${server.root}/other`);
    expect(answers['lost-writes']).toBe('fail');
    expect(facts).toMatchObject({ lost: '2', 'lost-by-all': '2', verdict: 'fail' });
  });

  it('does not count an object as lost that only a node which has just come back lacks', async () => {
    const returned = createServer((request, response) => {
      response.writeHead(request.url?.startsWith('/minio/health') === true ? 200 : 404).end();
    });
    await once(returned.listen(server.port, '127.0.0.2'), 'listening');
    const askItFirst = `sed -i 's/"servers": {/&"back": "127.0.0.2", /' $PROBE_DIRECTORY/driver.json`;
    const { facts } = await report(askItFirst).finally(() => returned.close());
    expect(facts).toMatchObject({ lost: '0', verdict: 'pass' });
  });
});
