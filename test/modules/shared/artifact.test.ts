import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { sha256 } from '../../../src/core/hash.ts';
import { describeWith } from '../../helpers/tools.ts';
import { runShell, type RunOptions } from '../shell.ts';

const PROGRAM = '#!/bin/sh\necho one\n';
const HASH = sha256(PROGRAM);

// Where curl is missing, fetch_artifact would install it.
describeWith('curl')('fetch_artifact', () => {
  let root: string;
  let server: Server;
  let base: string;
  let requests: string[];

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'keybuzz-artifact-'));
    requests = [];
    server = createServer((request, response) => {
      const url = request.url ?? '';
      requests.push(url);
      if (url === '/elsewhere') response.writeHead(302, { location: '/tool' }).end();
      else if (url === '/tool') response.end(PROGRAM);
      else if (url === '/other') response.end('something else\n');
      else if (url === '/cut')
        response.writeHead(200, { 'content-length': 100_000 }).write('#!', () => response.destroy());
      else if (url === '/hangs') response.writeHead(200, { 'content-length': 100_000 }).write('#!');
      else response.writeHead(404).end('no such file\n');
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });

  afterEach(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    rmSync(root, { recursive: true });
  });

  const fetch = (path: string, options: RunOptions & { hash?: string; version?: string; before?: string } = {}) => {
    const { hash = HASH, version = '1.0', before = '', ...rest } = options;
    // The real timeouts would be too long here.
    const timeouts = 'ARTIFACT_SECONDS=2; ARTIFACT_SLOW=()';
    const body = `${timeouts}; ${before}\nfetch_artifact tool ${root}/bin/tool`;
    const inputs = { DOWNLOAD_URL: path, DOWNLOAD_VERSION: version, DOWNLOAD_SHA256: hash };
    return runShell(body, { needs: ['lib.sh', 'system.sh', 'artifact.sh'], inputs, ...rest });
  };
  const installedFiles = (): string[] => (existsSync(join(root, 'bin')) ? readdirSync(join(root, 'bin')) : []);
  const installedText = (): string => readFileSync(join(root, 'bin/tool'), 'utf8');

  it('installs the pinned file, and does not download it again', async () => {
    expect((await fetch(`${base}/tool`)).changes).toEqual([`artifact ${root}/bin/tool 1.0 sha256:${HASH}`]);
    expect(installedText()).toBe(PROGRAM);
    expect((statSync(join(root, 'bin/tool')).mode & 0o777).toString(8)).toBe('755');
    expect(await fetch(`${base}/tool`)).toMatchObject({ changes: [], exitCode: 0 });
    expect(await fetch('-')).toMatchObject({ changes: [], exitCode: 0 });
    expect(requests).toEqual(['/tool']);
  });

  it('shows in check mode what it would install, without a request', async () => {
    const ran = await fetch(`${base}/tool`, { mode: 'check' });
    expect(ran.changes).toEqual([`artifact ${root}/bin/tool 1.0 sha256:${HASH}`]);
    expect([requests, installedFiles()]).toEqual([[], []]);
  });

  it('installs the certificates that an HTTPS address needs, also where curl is there', async () => {
    const before = 'ensure_packages() { fact packages "$*"; }';
    expect((await fetch('https://mirror.test/tool', { mode: 'check', before })).facts.packages).toContain(
      'ca-certificates',
    );
  });

  it('follows redirects', async () => {
    expect((await fetch(`${base}/elsewhere`)).exitCode).toBe(0);
    expect(installedText()).toBe(PROGRAM);
  });

  it('fails for a file with another hash, names both, and keeps the old file', async () => {
    await fetch(`${base}/tool`);
    const wanted = sha256('newer');
    const ran = await fetch(`${base}/other`, { hash: wanted });
    expect(ran.exitCode).toBe(1);
    expect(ran.facts.reason).toContain(`its SHA-256 is ${sha256('something else\n')}, not ${wanted}`);
    expect([installedText(), installedFiles()]).toEqual([PROGRAM, ['tool']]);
  });

  it('replaces an installed file with another hash', async () => {
    await fetch(`${base}/tool`);
    writeFileSync(join(root, 'bin/tool'), 'tampered with\n');
    expect((await fetch(`${base}/tool`)).changes).toHaveLength(1);
    expect(installedText()).toBe(PROGRAM);
  });

  it.each([
    ['/missing', /HTTP 404/],
    ['/cut', /Could not download/],
    ['/hangs', /timeout/],
  ])('says why %s could not be fetched, and leaves nothing', async (path, reason) => {
    const ran = await fetch(`${base}${path}`);
    expect(ran.exitCode).toBe(1);
    expect(ran.facts.reason).toMatch(reason);
    expect(ran.facts.fix).toContain('downloads.base in platform.yaml');
    expect(installedFiles()).toEqual([]);
  });

  it('says when the connection is refused, or the name unknown', async () => {
    expect((await fetch('http://127.0.0.1:9/tool')).facts.reason).toContain('connection refused');
    expect((await fetch('http://mirror.invalid/tool')).facts.reason).toContain('unknown host name');
  });

  it.each(['check', 'apply'] as const)(
    'refuses in mode %s when platform.yaml is incomplete, and says what to enter',
    async (mode) => {
      const nowhere = await fetch('-', { mode });
      expect(nowhere).toMatchObject({ exitCode: 69, changes: [] });
      expect(nowhere.facts.fix).toContain('enter its address as downloads.base in platform.yaml');
      const unpinned = await fetch(`${base}/tool`, { mode, hash: '' });
      expect(unpinned).toMatchObject({ exitCode: 69, changes: [] });
      expect(unpinned.facts.fix).toContain('Enter version, sha256 and path of tool');
      expect((await fetch(`${base}/tool`, { mode, version: '' })).exitCode).toBe(69);
      expect((await fetch('file:///etc/passwd', { mode })).exitCode).toBe(69);
      expect(requests).toEqual([]);
    },
  );
});
