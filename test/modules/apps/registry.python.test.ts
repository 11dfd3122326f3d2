import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { buildDeployment, buildSecret, POD_SPEC, runPython } from './api.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

// test/fleet/releases has a real registry, but none that hands out tokens.
describeWithPython()('a registry with a token service', () => {
  const server = createServer(({ url, headers: { authorization, host } }, response) => {
    if (url === '/token?scope=repository%3Aapi%3Apull' && authorization === `Basic ${btoa('ci:right')}`) {
      response.end('{"token":"abc","expires_in":300}');
    } else if (authorization === 'Bearer abc') {
      response.writeHead(url === '/v2/api/manifests/1.9' ? 200 : 404, { 'Docker-Content-Digest': DIGEST }).end();
    } else {
      const challenge = `Bearer realm="http://${host}/token",scope="repository:api:pull"`;
      response.writeHead(401, { 'WWW-Authenticate': challenge }).end();
    }
  });

  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));

  afterAll(() => once(server.close(), 'close'));

  it.each([
    ['right', '1.9', DIGEST],
    ['right', '2.0', 'None'],
    ['wrong', '1.9', 'refused the login for api.'],
  ])("is asked with the service account's login (%s) for the tag %s", async (password, tag, expected) => {
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const auths = { 'other.test': { auth: btoa('ci:right') }, [`https://${host}/v1/`]: { username: 'ci', password } };
    const { output } = await runPython(`print(registry.resolve(app, "${host}/api", "${tag}"))`, {
      ...buildDeployment({}, POD_SPEC),
      serviceaccounts: [{ metadata: { name: 'default' }, imagePullSecrets: [{ name: 'pull' }] }],
      secrets: [buildSecret('pull', { '.dockerconfigjson': JSON.stringify({ auths }) })],
    });
    expect(output.trim().slice(-expected.length)).toBe(expected);
  });
});
