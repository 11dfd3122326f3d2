import { describe, expect, it } from '@jest/globals';
import { allScripts, parseFile, type Script } from '../modules/evaluation/scripts.ts';
import { isLong } from '../long/options.ts';
import { attack } from './hostile-host.ts';

const scripts = allScripts();

/** CI has time for those that the monitor runs without anyone watching. test/architecture.test.ts analyses them all. */
const attacked = scripts.filter(({ path }) => isLong || path.includes('/status'));

/** The script as it would be without the check of its numbers. */
function unchecked(path: string): Script {
  const files = scripts.find((script) => script.path === path)?.files ?? [];
  const trusting = (text: string): string =>
    text.replace(/^number\(\) \{[^]*?^\}/m, (own) => {
      return `number() { printf %s "$1"; }${own.replace(/./g, '')}`;
    });
  return { path, files: files.map((file) => parseFile(file.path, trusting(file.text))) };
}

describe('hostile replies and arguments', () => {
  it('are never evaluated by any script, and write no line of its protocol', async () => {
    expect(attacked.length).toBeGreaterThan(isLong ? 100 : 10);
    expect(await attack(attacked)).toEqual([]);
  }, 600_000);

  it('would be evaluated in a calculation without the check of numbers', async () => {
    const calculation = 'seconds > 0';
    const script = unchecked('modules/postgresql/scripts/test-proxy.sh');
    const file = script.files.findLast(({ text }) => text.includes(calculation));
    const lines = file?.text.split('\n') ?? [];
    const line = lines.findIndex((text) => text.includes(calculation)) + 1;
    expect(await attack([script])).toContain(`evaluated ${file?.path}:${line}`);
  });
});
