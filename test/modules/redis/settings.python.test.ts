import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const MEMBERS = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];

/** Prints the role and the data directory of a stopped container with this command line, and a mount at /data. */
const SHOW = `from container import Container
from settings import find_data_directory, get_primary, read_settings
def show(mount, *arguments):
    mounts = [{"Destination": "/data", "Source": mount}]
    service = Container("redis", details={"Path": "redis-server", "Args": arguments, "Mounts": mounts, "Config": {"WorkingDir": "/data"}})
    settings = read_settings(service)
    print("unknown" if settings is None else get_primary(settings), find_data_directory(service, settings))`;

describeWithPython()('the settings of a stopped node', () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'keybuzz-redis-settings-')));
  const mount = join(root, 'mount');
  mkdirSync(mount);
  writeFileSync(join(mount, 'included.conf'), 'replicaof 10.0.0.7 6379');
  writeFileSync(join(root, 'host.conf'), 'replicaof 10.0.0.8 6379');
  symlinkSync(join(root, 'host.conf'), join(mount, 'link.conf'));
  afterAll(() => rmSync(root, { recursive: true }));

  const python = async (...args: string[]) => {
    const options = { needs: ['lib.sh', 'python.sh', 'settings.py'], module: 'redis', args: [SHOW, ...args] };
    const withoutDocker = `PYTHON_FILES[system.py]+='def docker_runs(): return False'`;
    return (await runShell(`${withoutDocker}; PYTHON_FILES[test.py]=$1; run_python "\${@:2}"`, options)).output.trim();
  };

  it.each([
    ['a comment', '# replicaof 10.0.0.1 6379', '', 'none <mount>'],
    ['the old name of a setting', 'SLAVEOF "10.0.0.1" 6379', '', '10.0.0.1 <mount>'],
    ['an included file', 'include "/data/included.conf"', '', '10.0.0.7 <mount>'],
    ['a line after an included file', 'include included.conf\nreplicaof no one', '', 'none <mount>'],
    ['arguments after the file', 'replicaof no one\ndir a', '--replicaof 10.0.0.2 6379 --dir b', '10.0.0.2 <mount>/b'],
    ['a directory outside of the mount', 'dir /data/../etc', '', 'none None'],
    ['a missing file', 'include /data/gone.conf', '', 'unknown None'],
    ['a file that includes itself', 'include redis.conf', '', 'unknown None'],
    ["a link to one of the host's files", 'include /data/link.conf', '', 'unknown None'],
  ])('are read correctly with %s', async (_, text, options, expected) => {
    writeFileSync(join(mount, 'redis.conf'), `${text}\n`);
    const shown = await python('test.show', mount, '/data/redis.conf', ...options.split(' '));
    expect(shown.replace(mount, '<mount>')).toBe(expected);
  });

  describe("when Sentinel's file gets a new primary", () => {
    const file = join(root, 'sentinel.conf');

    async function edit(...lines: string[]): Promise<string[]> {
      writeFileSync(file, lines.join('\n'));
      await python('settings.save_primary', file, '10.0.0.2', ...MEMBERS);
      return readFileSync(file, 'utf8').trim().split('\n');
    }

    it('have higher epochs and new replicas, and other clusters stay as they are', async () => {
      const other = ['sentinel monitor other 10.0.0.9 6379 2', 'sentinel config-epoch other 1'];
      const own = ['sentinel monitor "ours" 10.0.0.1 6379 2', 'sentinel config-epoch ours 4'];
      expect(
        await edit(...other, ...own, 'sentinel known-replica ours 10.0.0.2 6379', 'sentinel current-epoch 9'),
      ).toEqual([
        ...other,
        'sentinel monitor ours 10.0.0.2 6379 2',
        'sentinel config-epoch ours 10',
        'sentinel current-epoch 10',
        'sentinel known-replica ours 10.0.0.1 6379',
        'sentinel known-replica ours 10.0.0.3 6379',
      ]);
    });

    it('get no epoch if Sentinel has never saved one', async () => {
      expect((await edit('sentinel monitor ours 10.0.0.1 6379 2')).join()).not.toContain('epoch');
    });
  });
});
