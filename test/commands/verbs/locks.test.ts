import { describe, expect, it } from '@jest/globals';
import { modules, redis } from '../fakes.ts';
import { catchError, open } from '../slack-and-terminal.ts';

describe('a lock', () => {
  it('is taken, listed with its reason, and released', async () => {
    const { slack } = open();
    expect(await slack('U0RITA', 'lock')).toEqual({ kind: 'locks', locks: [] });
    const taken = await slack('U0OLGA', 'lock redis disk of redis-02');
    expect(taken).toMatchObject({ kind: 'locked', lock: { owner: 'Olga Petit', reason: 'disk of redis-02' } });
    expect(await slack('U0RITA', 'lock')).toMatchObject({ locks: [{ lock: 'redis', owner: 'Olga Petit' }] });
    expect(await slack('U0OLGA', 'unlock redis')).toEqual({ kind: 'unlocked', lock: 'redis' });
    expect(await slack('U0RITA', 'lock')).toEqual({ kind: 'locks', locks: [] });
  });

  it('named after a module belongs to that module, even if others take it, too', async () => {
    const base = { ...redis, name: 'base', locks: ['base', ...modules.flatMap(({ locks }) => locks)] };
    const { slack } = open([base, ...modules]);
    expect(await slack('U0OLGA', 'lock redis disk of redis-02')).toMatchObject({ kind: 'locked' });
    expect((await catchError(slack('U0OLGA', 'lock haproxy x'))).message).toContain("can't lock haproxy");
  });

  it('of several modules needs permission for all of them', async () => {
    const { slack, engine } = open();
    expect((await catchError(slack('U0OLGA', 'lock haproxy new certificate'))).message).toContain("can't lock haproxy");
    await catchError(slack('U0RITA', 'lock redis x'));
    expect(await engine.locks()).toEqual([]);
    expect(await slack('U0ADA', 'lock haproxy new certificate')).toMatchObject({ kind: 'locked' });
  });

  it('is taken by force only through a run that needs an approval', async () => {
    const { slack, engine } = open();
    await catchError(slack('U0OLGA', 'unlock redis --force it burnt'));
    expect(await slack('U0ANDRE', 'unlock redis --force it burnt')).toMatchObject({ kind: 'started' });
    expect(engine.started).toMatchObject([
      {
        command: 'unlock redis --force it burnt',
        gate: { approvals: 1, risk: 'disruptive' },
        plan: { locks: [], steps: [{ kind: 'force-unlock', lock: 'redis' }] },
      },
    ]);
    expect(await slack('U0ADA', 'cancel lusab-babad')).toMatchObject({ kind: 'decided' });
  });
});
