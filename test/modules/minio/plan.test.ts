import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { planReboot } from '../../../src/commands/planning/reboot.ts';
import { planRestart } from '../../../src/commands/planning/services.ts';
import { ConfigError } from '../../../src/core/errors.ts';
import { loadInventory, parsePlatform, type Inventory } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { minio } from '../../../src/modules/minio/index.ts';
import { formatVolumes } from '../../../src/modules/minio/volumes.ts';
import { planSteps } from '../operations.ts';
import { healthy, buildInventory } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()) => planSteps(minio, verb, inventory);
const findScript = (verb: string, id: string, inventory?: Inventory) =>
  plan(verb, inventory).find((step) => step.id === id) as ScriptStep;

const VERBS = ['deploy', 'failover', 'drill', 'validate', 'remove'];
const HOSTS = ['minio-01', 'minio-02', 'minio-03'];
const DATA = '/opt/keybuzz/minio/data';

const withPlatform = (text: string): Inventory => ({
  ...buildInventory(),
  platform: parsePlatform(text, 'platform.yaml'),
});

describe('the plan of minio', () => {
  it('creates DNS records, installs all nodes, starts them together, and ends when every check passes', () => {
    const steps = plan('deploy');
    expect(steps.map(({ id }) => id)).toEqual(['dns-records', 'install', 'start', 'heal', 'checks']);
    expect(steps[0]).toMatchObject({ kind: 'hetzner', risk: 'safe', work: [{ do: 'records', zone: 'keybuzz.io' }] });
    expect(findScript('deploy', 'install')).toMatchObject({ order: 'first-then-rest', risk: 'safe' });
    expect(findScript('deploy', 'start')).toMatchObject({ order: 'together', risk: 'disruptive' });
    for (const id of ['install', 'start']) {
      const { work } = findScript('deploy', id);
      expect(work.map(({ host }) => host)).toEqual(HOSTS);
      expect(work[1]?.inputs.VOLUMES).toBe(`http://minio-0{1...3}.keybuzz.io:9000${DATA}/drive1`);
    }
    expect(steps.at(-1)).toMatchObject({ must: minio.checks.map(({ id }) => id), deadlineSeconds: 60 });
  });

  it("uses the platform's domain and drives in its scripts and checks", () => {
    const inventory = withPlatform('domain: example.org\nminio: { drivesPerNode: 2 }');
    expect(plan('deploy', inventory)[0]).toMatchObject({ work: [{ zone: 'example.org' }] });
    expect(findScript('drill', 'probe-start', inventory).work[0]?.inputs.ENDPOINTS).toContain('s3=s3.example.org:9000');
    for (const { inputs } of [...findScript('deploy', 'install', inventory).work, ...minio.probes(inventory)]) {
      const VOLUMES = `http://minio-0{1...3}.example.org:9000${DATA}/drive{1...2}`;
      expect(inputs.SERVER_FQDNS).toEqual(HOSTS.map((name) => `${name}.example.org`));
      expect(inputs).toMatchObject({ S3_HOST: 's3.example.org', DRIVES_PER_NODE: '2', VOLUMES });
    }
    const results = Object.fromEntries(minio.assess(inventory, healthy()).map((result) => [result.check, result]));
    expect(results.entry?.text).toBe('s3.example.org accepts signed requests only');
    expect(results['dns-records']?.text).toContain('s3.example.org');
    // These nodes report one drive each, whatever the setting.
    expect(results.drives).toMatchObject({ answer: 'pass', value: '3/3' });
    expect(minio.assess(inventory, []).find(({ check }) => check === 'drives')?.value).toBe('0/6');
  });

  it("uses the pins and the base address of platform.yaml, or else MinIO's own release", () => {
    const sha256 = 'b'.repeat(64);
    const pin = `{ version: own-build, sha256: ${sha256}, path: own/minio }`;
    const own = withPlatform(`downloads: { base: 'http://mirror.test', pins: { minio: ${pin} } }`);
    expect(findScript('deploy', 'install', own).work[0]?.inputs).toMatchObject({
      DOWNLOAD_URL: 'http://mirror.test/own/minio',
      DOWNLOAD_VERSION: 'own-build',
      DOWNLOAD_SHA256: sha256,
    });
    const version = 'RELEASE.2025-09-07T16-13-09Z';
    const shipped = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));
    expect(findScript('deploy', 'install', shipped).work[0]?.inputs.DOWNLOAD_URL).toBe(
      `https://github.com/minio/minio/releases/download/${version}/minio.linux-amd64.${version}`,
    );
  });

  it('does not depend on the order of the inventory, since MinIO needs a fixed order of nodes', () => {
    const reversed = buildInventory();
    reversed.hosts.reverse();
    for (const verb of VERBS) expect(plan(verb, reversed)).toEqual(plan(verb));
  });

  it('only reads for validate', () => {
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe' });
  });

  it.each([
    ['a node is missing', 'minio-02', { subrole: 'other' }, /3 hosts with role storage, subrole minio \(it has 2\)/],
    ['there is an extra node', 'backup-01', { subrole: 'minio' }, /\(it has 4\).*its nodes are fixed/],
  ])('refuses an inventory in which %s, for every verb', (_, name, roles, message) => {
    const inventory = buildInventory((host) => (host.name === name ? { ...host, ...roles } : host));
    for (const verb of VERBS) {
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
    const inputs = {
      ENDPOINTS: [
        'minio-01=10.0.0.134:9000',
        'minio-02=10.0.0.131:9000',
        'minio-03=10.0.0.132:9000',
        's3=s3.keybuzz.io:9000',
      ],
      OUTAGE_SECONDS: verb === 'drill' ? '10' : '5',
    };
    expect(findScript(verb, 'probe-start').work).toMatchObject([{ host: 'install-01', inputs }]);
  });

  it('heals through a node after its restart or reboot, before the checks must pass again', () => {
    const sources = { inventory: buildInventory(), modules: [minio] };
    const restart = planRestart({ host: 'minio-02', service: 'minio' }, sources).plan;
    const reboot = planReboot({ host: 'minio-02', isHard: true }, sources).plan;
    for (const [{ steps }, service] of [
      [restart, 'minio'],
      [reboot, ''],
    ] as const) {
      const at = steps.findIndex(({ id }) => id === 'after-minio');
      const work = [{ host: 'minio-02', inputs: { RESTARTED_SERVICE: service } }];
      expect(steps[at - 1]).toMatchObject({ script: 'minio/heal-after-restart.sh', mode: 'read', of: 'minio', work });
    }
    const elsewhere = planRestart({ host: 'install-01', service: 'minio' }, sources).plan;
    expect(elsewhere.steps.map(({ id }) => id)).not.toContain('heal-minio');
  });

  it('removes all nodes together, as a destructive change', () => {
    expect(plan('remove')).toEqual([expect.objectContaining({ risk: 'destructive', order: 'together' })]);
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
  it('is a range if the names count up, and a list otherwise', () => {
    const names = (list: string[]) => formatVolumes(list, 1);
    expect(names(['m-01.x.io', 'm-02.x.io', 'm-03.x.io'])).toBe(`http://m-0{1...3}.x.io:9000${DATA}/drive1`);
    expect(names(['m-01.x.io', 'm-03.x.io'])).toBe(
      `http://m-01.x.io:9000${DATA}/drive1 http://m-03.x.io:9000${DATA}/drive1`,
    );
    expect(names(['m-09.x.io', 'm-10.x.io'])).toBe(
      `http://m-09.x.io:9000${DATA}/drive1 http://m-10.x.io:9000${DATA}/drive1`,
    );
    expect(formatVolumes(['m1.x.io', 'm2.x.io'], 2)).toBe(`http://m{1...2}.x.io:9000${DATA}/drive{1...2}`);
  });

  it('is one pool, so it has no range unless one word names all drives', () => {
    expect(formatVolumes(['a.x.io', 'b.x.io', 'c.x.io'], 2)).not.toContain('{');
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
          const text = formatVolumes(names, drives);
          const wanted = names.flatMap((one) =>
            Array.from({ length: drives }, (_, at) => `http://${one}:9000${DATA}/drive${at + 1}`),
          );
          expect(text.split(' ').flatMap(expand)).toEqual(wanted);
        },
      ),
    );
  });
});
