import { describe, expect, it } from '@jest/globals';
import { MINIO_SCRIPTS } from '../../../sandbox/fleet/minio.ts';
import { minio } from '../../../src/modules/minio/index.ts';
import { buildInventory } from '../../modules/minio/cluster.ts';
import { createPlayer } from './play.ts';

const { newWorld, playVerb, notPassing } = createPlayer(minio, MINIO_SCRIPTS, buildInventory());

describe("the demo's MinIO", () => {
  it('is deployed as planned, passes its checks, and has nothing to change a second time', () => {
    const world = newWorld();
    expect(notPassing(world)).toContain('live');
    const shown = playVerb(world, 'deploy', 'check');
    expect(playVerb(world, 'deploy', 'apply')).toEqual(shown);
    expect(notPassing(world)).toEqual(['end-of-life']);
    expect(playVerb(world, 'deploy', 'check')).toEqual([]);
    expect(playVerb(world, 'validate', 'apply')).toEqual([]);
  });

  it('stops one node in a failover or drill, and recovers', () => {
    const world = newWorld();
    playVerb(world, 'deploy', 'apply');
    for (const verb of ['failover', 'drill'] as const) {
      const taken = playVerb(world, verb, 'apply').filter((change) => change.includes(': node '));
      expect(taken).toEqual(['minio-03: node minio.service']);
      expect(notPassing(world)).toEqual(['end-of-life']);
    }
  });

  it('fails its checks after a node is killed, until a deploy starts it again', () => {
    const world = newWorld();
    playVerb(world, 'deploy', 'apply');
    const host = world.get('minio-02');
    if (host !== undefined) host.isKilled = true;
    expect(notPassing(world)).toEqual(expect.arrayContaining(['live', 'maintenance', 'drives']));
    expect(playVerb(world, 'deploy', 'check')).toEqual(['minio-02: service minio.service', 'minio-01: heal minio']);
    expect(playVerb(world, 'deploy', 'apply')).toEqual(['minio-02: service minio.service', 'minio-01: heal minio']);
    expect(notPassing(world)).toEqual(['end-of-life']);
  });

  it('can be removed and deployed again', () => {
    const world = newWorld();
    const shown = playVerb(world, 'deploy', 'apply');
    playVerb(world, 'remove', 'apply');
    expect(playVerb(world, 'deploy', 'apply')).toEqual(shown);
  });
});
