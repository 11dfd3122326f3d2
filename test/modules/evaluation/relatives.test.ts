import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { fakeHost } from '../shared/fake-host.ts';
import { loadFunctions, runShell } from '../shell.ts';

const SERVICES = ['lib.sh', 'preflight.sh', 'services.sh'];

describeWithPython()('a hostile reply', () => {
  it("can't start a line of the protocol, from bash or from Python", async () => {
    const body = `change node "$1"; show_reply "$1"; run_python script.fact name "$1"`;
    const { facts } = await runShell(body, { needs: ['lib.sh', 'python.sh'], args: ['a\n::fact verdict pass'] });
    expect(facts).toEqual({ name: 'a ::fact verdict pass' });
  });

  it("can't make a Sentinel's primary an option of a program", async () => {
    const body = `PYTHON_FILES[resp.py]+='def ask_sentinel(*words, seconds=0): return ["-Mevil", "6379"]'
      run_python round_trip.test host 10.0.0.11 10.0.0.1`;
    const { facts } = await runShell(body, { needs: ['lib.sh', 'python.sh', 'round_trip.py'], module: 'redis' });
    expect(facts.reason).toBe('Too few Sentinels agree on the primary of Redis.');
  });
});

describeWithPython()('a container with a writable mount', () => {
  let root: string;

  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), 'keybuzz-mount-')));
    for (const folder of ['mount', 'host']) mkdirSync(join(root, folder));
    writeFileSync(join(root, 'mount/own'), 'own');
    writeFileSync(join(root, 'host/file'), 'of the host');
  });
  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  it("can't name a file outside it, by a link or by `..`", async () => {
    symlinkSync(join(root, 'host/file'), join(root, 'mount/link'));
    const python = fakeHost({ containers: { a: { Mounts: [{ Destination: '/etc', Source: `${root}/mount` }] } } });
    const body = `use_service 'docker|a|a'
      for path in /etc/own /etc/link /etc/../host/file; do service_file "$path" || echo none; done`;
    expect((await runShell(body, { needs: SERVICES, python })).output).toBe(`${root}/mount/own\nnone\nnone\n`);
  });

  it("can't lead the repair of HAProxy's file, or its copy, to the host's files", async () => {
    symlinkSync(join(root, 'host'), join(root, 'mount/copy'));
    const { exitCode } = await runShell(`${loadFunctions('redis/repair-proxy.sh')}
      FILE=${root}/mount/own BACKUP=${root}/mount/copy PROCESS_MAIN=$$
      open_file
      mv "$FILE" "$FILE.moved"; ln -s ${root}/host/file "$FILE"
      write_in_place new`);
    expect(exitCode).toBe(0);
    expect(readdirSync(join(root, 'host'))).toEqual(['file']);
    expect(readFileSync(join(root, 'host/file'), 'utf8')).toBe('of the host');
  });
});
