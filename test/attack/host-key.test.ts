import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { createRedact, Secret } from '../../src/core/secret.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import { type EnrollStep, enroll } from '../../src/jobs/kinds/enroll.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { createSshPool, runRead } from '../../src/ssh/index.ts';
import { applyOne, previewOne } from '../jobs/kinds/one-step.ts';
import { stub } from '../helpers/stub.ts';
import { assemble } from '../ssh/assemble.ts';
import { startTestServer, type TestServer } from '../ssh/test-server.ts';

const secret = new Secret('PROBE_TOKEN', 'canary-for-the-wrong-host');
const step: EnrollStep = {
  kind: 'enroll',
  id: 'enroll',
  title: 'x',
  risk: 'disruptive',
  places: ['test-01'],
  targets: ['test-01'],
  onlyChanged: true,
  onlyNew: false,
};

/** A worker context with the server as its only host, and a known_hosts file of its own. */
function contextFor(server: TestServer, knownHostsFile: string): WorkerContext {
  const host = { name: 'test-01', privateIp: '127.0.0.1', user: 'root' };
  const inventory = { file: 'servers.tsv', hosts: [host] };
  return stub<WorkerContext>({ inventory, knownHostsFile, sshPort: server.target.port });
}

describe('a host whose key has changed', () => {
  it('gets no command and no secret: the outcome is unknown, with a fix', async () => {
    const seen: string[] = [];
    const old = await startTestServer(({ channel }) => channel.end());
    const other = await startTestServer(({ command }) => seen.push(command));
    const pool = createSshPool({ keyFile: old.keyFile, knownHosts: () => old.knownHosts });
    const request = { script: assemble('true'), inputs: {}, mode: 'read' as const, timeoutSeconds: 5 };
    const result = await runRead(pool, other.target, { ...request, secrets: [secret], redact: createRedact([secret]) });
    expect(result).toMatchObject({ outcome: 'unknown', exitCode: null, code: 'KEYBUZZ_HOST_KEY_MISMATCH' });
    expect(result.reason).toBe('The SSH key of test-01 has changed.');
    expect(result.fix).toContain('Its fingerprint is SHA256:');
    expect(result.fix).toContain('keybuzz enroll test-01');
    expect(seen).toEqual([]);
    await pool.close();
    await Promise.all([old.close(), other.close()]);
  });

  it("to a revoked one can't be enrolled", async () => {
    const directory = mkdtempSync(join(tmpdir(), 'keybuzz-attack-'));
    const file = join(directory, 'known_hosts');
    const server = await startTestServer(({ channel }) => channel.end());
    writeFileSync(file, `@revoked * ${server.hostKey.type} ${server.hostKey.keyBase64}\n`);
    const { changes, problems } = await previewOne(contextFor(server, file), step, 'test-01');
    await server.close();
    rmSync(directory, { recursive: true });
    expect(changes).toEqual([]);
    expect(JSON.stringify(problems)).toContain('test-01 has a revoked key.');
  });

  it('again since the approval of a new key is not trusted, and known_hosts stays unchanged', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'keybuzz-attack-'));
    const file = join(directory, 'known_hosts');
    writeFileSync(file, '');
    const approved = await startTestServer(({ channel }) => channel.end());
    const { changes } = await previewOne(contextFor(approved, file), step, 'test-01');
    expect(changes).toEqual([expect.objectContaining({ kind: 'new-host-key' })]);
    const impostor = await startTestServer(({ channel }) => channel.end());
    const state = stub<RunState>({ approval: { changes } });
    await expect(
      applyOne(enroll, { context: contextFor(impostor, file), state }, step, 'test-01'),
    ).rejects.toMatchObject({
      code: 'KEYBUZZ_HOST_KEY_CHANGED',
      fix: expect.stringContaining('someone may be intercepting the connection'),
    });
    expect(readFileSync(file, 'utf8')).toBe('');
    expect(await applyOne(enroll, { context: contextFor(approved, file), state }, step, 'test-01')).toEqual(changes);
    await Promise.all([approved.close(), impostor.close()]);
    rmSync(directory, { recursive: true });
  });
});
