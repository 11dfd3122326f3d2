import { setTimeout } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import { readManifests } from '../../src/git/manifests.ts';
import { manifest, toContents, toTree } from './contents.ts';

const LIMITS = { seconds: 100, outputMegabytes: 32, heapMegabytes: 512 };

const repeat = (times: number, write: (index: number) => string): string =>
  Array.from({ length: times }, (_, index) => write(index)).join('');

const read = (text: string, limits = {}) =>
  readManifests(toTree({ 'api.yaml': manifest(), 'hostile.yaml': `# containers\n${text}` }), { ...LIMITS, ...limits });

/** The seconds of CPU time that this process spends on some work. A busy machine hardly changes them. */
async function measure(work: () => unknown): Promise<number> {
  const start = process.cpuUsage();
  await work();
  return process.cpuUsage(start).user / 1e6;
}

describe('the reader of the manifests', () => {
  it('parses a map with many keys about as fast as a list of as many maps', async () => {
    const parse = (prefix: string) =>
      measure(() => toContents({ 'a.yaml': `# containers\n${repeat(60_000, (index) => `${prefix}k${index}: v\n`)}` }));
    const list = await parse('- ');
    expect(await parse('')).toBeLessThan(5 * list);
  });

  it("is stopped at its time limit, and doesn't use the worker's thread until then", async () => {
    // The library takes minutes for this, because it looks for each alias' anchor from the start.
    const aliases = repeat(100_000, (index) => `- &a${index} v\n- *a${index}\n`);
    // Timers fire in the order of their deadlines. This timer is only late if the parser blocks the thread.
    const timer = setTimeout(1900, 'the timer');
    const reading = read(aliases, { seconds: 2 });
    expect(await Promise.race([timer, reading.catch(() => 'the reader')])).toBe('the timer');
    await expect(reading).rejects.toThrow('took more than 2 s');
  });

  it('is stopped at its memory limit, and names the file', async () => {
    await expect(read(`[${'a,'.repeat(1e6)}]`, { heapMegabytes: 64 })).rejects.toThrow(
      /out of memory.*the last file was hostile.yaml/,
    );
  });

  it('is stopped when aliases expand beyond its output limit', async () => {
    const text = `${manifest()}long: &long ${'a'.repeat(50_000)}\ncopies: [${'*long,'.repeat(50)}]`;
    await expect(read(text, { outputMegabytes: 1 })).rejects.toThrow('expand to more than 1 MB');
  });

  it('refuses more images than the check of apps can compare', async () => {
    const containers = '        - { name: a, image: a }\n'.repeat(5000);
    await expect(read(manifest() + containers)).rejects.toThrow('5002 images, and the limit is 5000');
  });

  it.each([
    ['a circular alias', `${manifest()}loop: &loop [*loop]`],
    ['deep nesting', `${manifest()}deep: ${'['.repeat(20_000)}${']'.repeat(20_000)}`],
    ['an image with a very long name', manifest({ image: 'a'.repeat(100_000) })],
  ])('skips a file with %s, and reads the others', async (_, text) => {
    expect((await read(text)).lines.map(({ file }) => file)).toEqual(['api.yaml']);
  });
});
