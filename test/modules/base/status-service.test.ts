import { describe, expect, it } from '@jest/globals';
import { loadFunctions, runShell } from '../shell.ts';

const FUNCTIONS = loadFunctions('base/status-service.sh');

/** Fake ports, units and Kubernetes: redis-server is enabled and stopped, and Kubernetes does not answer. */
const FAKES = `
listens() { [[ $1 == 6379 ]]; }
systemctl() { [[ $* == '--quiet is-enabled redis-server.service' ]]; }
DISTRIBUTION=k3s KUBECTL=(false)`;

describe('whether a service is installed', () => {
  it.each([
    ['6379', 'yes'],
    ['redis-server.service', 'yes'],
    ['/etc', 'yes'],
    ['keybuzz/deployment/platform', 'yes'],
    ['5672', 'no'],
    ['minio.service', 'no'],
    ['/opt/keybuzz/nothing', 'no'],
  ])('with %s: %s', async (trace, installed) => {
    const { facts, exitCode } = await runShell(`${FUNCTIONS}\n${FAKES}\nmain`, {
      inputs: { TRACES: ['none-such.service', trace] },
      mode: 'read',
      needs: ['lib.sh', 'preflight.sh', 'kubectl.sh'],
    });
    expect([exitCode, facts]).toEqual([0, { installed }]);
  });
});
