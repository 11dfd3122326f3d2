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
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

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

  it.each(['-Hevil.service', '*.service'])("can't make a unit of the control group %s", async (name) => {
    const body = `list_listeners() { echo a 1; }; read_cgroup() { echo '/user.slice/${name}'; }; find_listener 80`;
    expect((await runShell(body, { needs: SERVICES })).exitCode).toBe(1);
  });
});
