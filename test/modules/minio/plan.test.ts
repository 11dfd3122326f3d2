import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { planPower } from '../../../src/commands/planning/power.ts';
import { planRestart } from '../../../src/commands/planning/services.ts';
import { ConfigError } from '../../../src/core/errors.ts';
import { loadInventory, type Host, type Inventory } from '../../../src/inventory/index.ts';
import type { ScriptStep, Verb } from '../../../src/modules/contract/plan.ts';
import { minio } from '../../../src/modules/minio/index.ts';
import { volumesOf } from '../../../src/modules/minio/members.ts';
import { inventoryOf } from './cluster.ts';

const hashOf = (script: string): string => `hash of ${script}`;
const plan = (verb: Verb, inventory = inventoryOf()): ReturnType<typeof minio.plan> =>
  minio.plan({ verb, inventory }, hashOf);
const scriptOf = (verb: Verb, id: string, inventory?: Inventory) =>
  plan(verb, inventory).find((step) => step.id === id) as ScriptStep;

const HOSTS = ['minio-01', 'minio-02', 'minio-03'];
const MEMBERS = ['minio-01=10.0.0.134', 'minio-02=10.0.0.131', 'minio-03=10.0.0.132'];
const VOLUMES = 'http://minio-0{1...3}.keybuzz.io:9000/opt/keybuzz/minio/data/drive1';

describe('the plan of minio', () => {
  it('creates DNS records, installs all nodes, starts them together, and ends when every check passes', () => {
    const steps = plan('deploy');
    expect(steps.map(({ id }) => id)).toEqual(['dns-records', 'install', 'start', 'heal', 'checks']);
    expect(steps[0]).toMatchObject({ kind: 'hetzner', risk: 'safe', work: [{ do: 'records', zone: 'keybuzz.io' }] });
    expect(scriptOf('deploy', 'install')).toMatchObject({ order: 'first-then-rest', risk: 'safe' });
    expect(scriptOf('deploy', 'start')).toMatchObject({ order: 'together', risk: 'disruptive' });
    for (const id of ['install', 'start']) {
      const { work } = scriptOf('deploy', id);
      expect(work.map(({ host }) => host)).toEqual(HOSTS);
      expect(work[1]?.args.slice(0, 4)).toEqual([
        'minio-02',
        VOLUMES,
        '1',
        'minio-01.keybuzz.io,minio-02.keybuzz.io,minio-03.keybuzz.io',
      ]);
      expect(work[1]?.args.slice(-3)).toEqual(MEMBERS);
    }
    expect(steps.at(-1)).toMatchObject({ must: minio.checks.map(({ id }) => id), deadlineSeconds: 60 });
    expect(plan('plan')).toEqual(steps);
  });

  it("uses the pins and the base address of artifacts.yaml, or else MinIO's own release", () => {
    const sha256 = 'b'.repeat(64);
    const pins = [{ name: 'minio', version: 'own-build', sha256, path: 'own/minio' }];
    const artifacts = { base: 'http://mirror.test', pins };
    const args = scriptOf('deploy', 'install', { ...inventoryOf(), artifacts }).work[0]?.args.slice(4, 10);
    expect(args?.slice(0, 3)).toEqual(['http://mirror.test/own/minio', 'own-build', sha256]);
    const version = 'RELEASE.2025-09-07T16-13-09Z';
    const shipped = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));
    expect(scriptOf('deploy', 'install', shipped).work[0]?.args[4]).toBe(
      `https://github.com/minio/minio/releases/download/${version}/minio.linux-amd64.${version}`,
    );
  });

  it('does not depend on the order of the inventory, since MinIO needs a fixed order of nodes', () => {
    const reversed = inventoryOf();
    reversed.hosts.reverse();
    for (const verb of minio.verbs) {
      if (verb !== 'migrate' && verb !== 'adopt') expect(plan(verb, reversed)).toEqual(plan(verb));
    }
  });

  it('only reads for status and validate', () => {
    expect(plan('status')).toEqual([expect.objectContaining({ kind: 'checks', must: [], deadlineSeconds: 0 })]);
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe' });
  });

  it.each([
    ['a node is missing', 'minio-02', { subrole: 'other' }, /3 hosts with role storage, subrole minio \(it has 2\)/],
    ['there is an extra node', 'backup-01', { subrole: 'minio' }, /\(it has 4\).*its nodes are fixed/],
  ])('refuses an inventory in which %s, for every verb', (_, name, roles, message) => {
    const inventory = inventoryOf((host) => (host.name === name ? { ...host, ...roles } : host));
    for (const verb of minio.verbs) {
      if (verb === 'migrate' || verb === 'adopt') continue;
      expect(() => plan(verb, inventory)).toThrow(ConfigError);
      expect(() => plan(verb, inventory)).toThrow(message);
    }
  });

  it.each(['failover', 'drill'] as const)('checks the cluster before and after a %s, and always recovers', (verb) => {
    const steps = plan(verb);
    const failover = verb === 'drill' ? 'kill' : 'switch';
    expect(steps.map(({ id }) => id)).toEqual([
      'before',
      'probe-start',
      failover,
      'recover',
      'probe-stop',
      'heal',
      'after',
      'verdict',
    ]);
    const always = steps.flatMap((step) => (step.kind === 'script' && step.always === true ? [step.id] : []));
    expect(always).toEqual(['recover', 'probe-stop']);
    expect(steps[0]).toMatchObject({
      must: expect.arrayContaining(['maintenance', 'drives', 'healing']),
      deadlineSeconds: 0,
    });
    expect(scriptOf(verb, 'probe-start').work).toEqual([
      {
        host: 'install-01',
        args: [
          'start',
          verb === 'drill' ? '10' : '5',
          'minio-01=10.0.0.134:9000,minio-02=10.0.0.131:9000,minio-03=10.0.0.132:9000,s3=s3.keybuzz.io:9000',
          MEMBERS.join(','),
        ],
      },
    ]);
  });

  it('heals through a node after its restart or reboot, before the checks must pass again', () => {
    const sources = { inventory: inventoryOf(), modules: [minio], hashOf };
    const restart = planRestart({ host: 'minio-02', service: 'minio' }, sources).plan;
    const reboot = planPower({ host: 'minio-02', isHard: true }, sources).plan;
    for (const [{ steps }, service] of [
      [restart, 'minio'],
      [reboot, '-'],
    ] as const) {
      const at = steps.findIndex(({ id }) => id === 'after-minio');
      const work = [{ host: 'minio-02', args: ['minio-02', service, ...MEMBERS] }];
      expect(steps[at - 1]).toMatchObject({ script: 'minio/heal-after-restart.sh', mode: 'read', of: 'minio', work });
    }
    const elsewhere = planRestart({ host: 'install-01', service: 'minio' }, sources).plan;
    expect(elsewhere.steps.map(({ id }) => id)).not.toContain('heal-minio');
  });

  it('removes all nodes together, as a destructive change', () => {
    expect(plan('remove')).toEqual([expect.objectContaining({ risk: 'destructive', order: 'together', secrets: [] })]);
  });
});

/** Expands `{1...3}` like MinIO. */
function expand(text: string): string[] {
  const found = /^(.*?)\{(\d+)\.\.\.(\d+)\}(.*)$/.exec(text);
  if (found === null) return [text];
  const [, head = '', first = '', last = '', tail = ''] = found;
  const numbers = Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at);
  return numbers.flatMap((number) => expand(`${head}${number}${tail}`));
}

describe('MINIO_VOLUMES', () => {
  const hostOf = (fqdn: string) => ({ fqdn }) as Host;

  it('is a range if the names count up, and a list otherwise', () => {
    const names = (list: string[]) => volumesOf(list.map(hostOf), 1, '/d');
    expect(names(['m-01.x.io', 'm-02.x.io', 'm-03.x.io'])).toBe('http://m-0{1...3}.x.io:9000/d/drive1');
    expect(names(['m-01.x.io', 'm-03.x.io'])).toBe('http://m-01.x.io:9000/d/drive1 http://m-03.x.io:9000/d/drive1');
    expect(names(['m-09.x.io', 'm-10.x.io'])).toBe('http://m-09.x.io:9000/d/drive1 http://m-10.x.io:9000/d/drive1');
    expect(volumesOf(['m1.x.io', 'm2.x.io'].map(hostOf), 2, '/d')).toBe('http://m{1...2}.x.io:9000/d/drive{1...2}');
  });

  it('has every drive of every node in order, whatever their names', () => {
    const name = fc.oneof(
      fc.nat({ max: 120 }).map((number) => `m-${String(number).padStart(2, '0')}.x.io`),
      fc.constantFrom('a1', 'a2', 'a3', 'b-1.c2.io', 'b-2.c2.io', 'plain', 'x9y.z'),
    );
    fc.assert(
      fc.property(
        fc.uniqueArray(name, { minLength: 1, maxLength: 5 }),
        fc.integer({ min: 1, max: 4 }),
        (names, drives) => {
          const text = volumesOf(names.map(hostOf), drives, '/d');
          const wanted = names.flatMap((one) =>
            Array.from({ length: drives }, (_, at) => `http://${one}:9000/d/drive${at + 1}`),
          );
          expect(text.split(' ').flatMap(expand)).toEqual(wanted);
        },
      ),
    );
  });
});
