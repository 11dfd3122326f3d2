import { describe, expect, it } from '@jest/globals';
import { runShell } from '../shell.ts';

const needs = ['lib.sh', 'preflight.sh', 'units.sh'];

/** Fakes `ss` and the cgroup of the process it names: docker-proxy runs in Docker's own cgroup. */
const fakes = (program: string, unit: string): string => `
ss() { echo 'LISTEN 0 4096 0.0.0.0:6379 0.0.0.0:* users:(("${program}",pid=4711,fd=4))'; }
sed() { command sed "$1" "$2" <<<'0::/system.slice/${unit}'; }
systemctl() { echo "systemctl $*"; }
RUNTIME_UNITS=/dev/null`;

describe('the unit that a drill or a failover stops', () => {
  it('is the one whose process listens on the port', async () => {
    const { facts } = await runShell(
      `${fakes('redis-server', 'redis-server.service')}
       unit_of_port 6379; fact unit "$UNIT"`,
      { needs },
    );
    expect(facts).toEqual({ unit: 'redis-server.service' });
  });

  it.each([
    ['docker-proxy', 'docker.service'],
    ['containerd', 'containerd.service'],
    ['sshd', 'ssh.service'],
    ['sshd', 'sshd.service'],
    ['systemd-resolve', 'systemd-resolved.service'],
  ])('is never the one of %s, %s', async (program, unit) => {
    const { exitCode, facts } = await runShell(`${fakes(program, unit)}\nunit_of_port 6379; fact unit "$UNIT"`, {
      needs,
    });
    expect([exitCode, facts]).toEqual([
      69,
      {
        reason: `The whole host depends on ${unit}, so KeyBuzz never stops it.`,
        fix: 'If it publishes the port of a container, test the failover by hand: docker stop <container>.',
      },
    ]);
  });

  it.each(['keep_stopped', 'kill_unit'])('is not touched by %s when the whole host depends on it', async (stop) => {
    for (const unit of ['docker', 'docker.service', 'docker.socket', 'ssh@1.service']) {
      const { exitCode, output } = await runShell(`${fakes('docker-proxy', unit)}\n${stop} ${unit} 6379`, { needs });
      expect([exitCode, output]).toEqual([69, expect.not.stringContaining('systemctl')]);
    }
  });
});
