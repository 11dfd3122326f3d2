import { EventEmitter, once } from 'node:events';
import { describe, expect, it } from '@jest/globals';
import { longestFirst, runInShards, formatSummary } from './fleet/shards.ts';

const green = { exitCode: 0, failed: '' };
const quiet = { signal: new AbortController().signal, tell: () => undefined };

describe('fleet tests in shards', () => {
  it('begins the files that take minutes first, the others by name', () => {
    expect(longestFirst(['a/fleet.test.ts', 'a/detached.test.ts', 'a/alerts.test.ts', 'a/mariadb.test.ts'])).toEqual([
      'a/mariadb.test.ts',
      'a/detached.test.ts',
      'a/alerts.test.ts',
      'a/fleet.test.ts',
    ]);
  });

  it('runs each file once, never two in one shard, and gives a free shard the next', async () => {
    const busy = new Set<number>();
    const last = new EventEmitter();
    const isLast = once(last, 'begun');
    const ran = await runInShards(
      ['long', 'b', 'c', 'd'],
      2,
      async (file, shard) => {
        expect(busy.has(shard)).toBe(false);
        busy.add(shard);
        if (file === 'long') await isLast;
        if (file === 'd') last.emit('begun');
        busy.delete(shard);
        return green;
      },
      quiet,
    );
    expect(ran.map(({ file, shard }) => `${file} ${shard}`)).toEqual(['b 2', 'c 2', 'd 2', 'long 1']);
  });

  it('counts a file that could not be run as red, says why, and goes on', async () => {
    const printed: string[] = [];
    const ran = await runInShards(
      ['a', 'b'],
      1,
      (file) => (file === 'a' ? Promise.reject(new Error('no jest here')) : Promise.resolve(green)),
      { ...quiet, tell: (text) => printed.push(text) },
    );
    expect(ran.map(({ exitCode }) => exitCode)).toEqual([1, 0]);
    expect(printed).toEqual(['a: no jest here']);
  });

  it('begins nothing more when it is stopped, and names what was not run', async () => {
    const stop = new AbortController();
    const runFile = () => {
      stop.abort();
      return Promise.resolve({ exitCode: 143, failed: '' });
    };
    const ran = await runInShards(['a', 'b', 'c'], 1, runFile, { ...quiet, signal: stop.signal });
    expect(formatSummary(ran, ['a', 'b', 'c']).replace(/\d+ s/, 'N s')).toBe(
      '  not run: b\n  not run: c\n  FAIL a (N s, shard 1)',
    );
  });

  it('repeats at the end what failed, and of a long report its first lines', () => {
    const failed = `  ● leads to another writer\n\n${'    at a line\n'.repeat(100)}`;
    const ran = [
      { file: 'red', shard: 1, seconds: 1, exitCode: 1, failed },
      { file: 'green', shard: 2, seconds: 2, exitCode: 0, failed: '' },
    ];
    const lines = formatSummary(ran, ['red', 'green']).split('\n');
    expect(lines.slice(0, 3)).toEqual([
      '  PASS green (2 s, shard 2)',
      '  FAIL red (1 s, shard 1)',
      '      ● leads to another writer',
    ]);
    expect(lines).toHaveLength(32);
  });
});
