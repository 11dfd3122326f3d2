import { describe, expect, it } from '@jest/globals';
import { RABBITMQ_SCRIPTS } from '../../../sandbox/fleet/rabbitmq.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { buildInventory } from '../../modules/rabbitmq/cluster.ts';
import { createPlayer } from './play.ts';

const { newWorld, playVerb, notPassing } = createPlayer(rabbitmq, RABBITMQ_SCRIPTS, buildInventory());

describe("the demo's RabbitMQ", () => {
  it('is deployed as planned, passes its checks, and has nothing to change a second time', () => {
    const world = newWorld();
    expect(notPassing(world)).toContain('nodes-agree');
    const shown = playVerb(world, 'deploy', 'check');
    expect(playVerb(world, 'deploy', 'apply')).toEqual(shown);
    expect(notPassing(world)).toEqual([]);
    expect(playVerb(world, 'deploy', 'check')).toEqual([]);
    expect(playVerb(world, 'validate', 'apply')).toEqual([]);
  });

  it('stops a different node in each failover or drill, and recovers', () => {
    const world = newWorld();
    playVerb(world, 'deploy', 'apply');
    const taken = () => playVerb(world, 'failover', 'check').filter((change) => change.includes(': node '));
    const first = taken();
    expect(first).toHaveLength(1);
    playVerb(world, 'failover', 'apply');
    expect(taken()).not.toEqual(first);
    playVerb(world, 'drill', 'apply');
    expect(notPassing(world)).toEqual([]);
  });

  it('can be removed and deployed again', () => {
    const world = newWorld();
    const shown = playVerb(world, 'deploy', 'apply');
    playVerb(world, 'remove', 'apply');
    expect(playVerb(world, 'deploy', 'apply')).toEqual(shown);
  });
});
