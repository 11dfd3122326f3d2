import { describe, expect, it } from '@jest/globals';
import { readOptions } from '../../sandbox/demo/options.ts';

describe('the command line of the demo', () => {
  it('shows the page on a free port by default', () => {
    expect(readOptions([])).toMatchObject({ isTour: false, port: undefined });
  });

  it('accepts a folder for the screenshots of the tour, and a port', () => {
    expect(readOptions(['--script', 'tour']).screens).toMatch(/docs\/screens$/);
    expect(readOptions(['--script', 'tour', '--screens', '/tmp/x'])).toMatchObject({ isTour: true, screens: '/tmp/x' });
    expect(readOptions(['--port', '8080'])).toMatchObject({ port: 8080 });
  });

  it.each([
    [['--port', '0'], "--port '0' is not a valid port."],
    [['--port', '1e3'], "--port '1e3' is not a valid port."],
    [['--script', 'film'], "Unknown script 'film'"],
    [['--screens', 'x'], '--screens needs --script tour'],
    [['--nonsense'], 'nonsense'],
  ])('refuses %j and says why', (args, why) => {
    expect(() => readOptions(args)).toThrow(why);
  });
});
