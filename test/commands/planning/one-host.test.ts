import { describe, expect, it } from '@jest/globals';
import { planHostRead } from '../../../src/commands/planning/one-host.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { buildInventory } from '../../modules/redis/cluster.ts';

function planOn(host: string) {
  const task = { id: 'kernel', title: 'Read', script: 'status-kernel.sh', timeoutSeconds: 30 };
  return planHostRead(
    { verb: 'kernel', title: 'kernel', host },
    { inventory: buildInventory(), modules: MODULES },
    task,
  );
}

describe('the plan of a command for one host', () => {
  it("redacts the passwords of all modules in the script's output", () => {
    expect(planOn('redis-01').plan.steps).toMatchObject([{ redactsAll: true }]);
  });

  it('is a defect without a host, instead of succeeding without doing anything', () => {
    expect(() => planOn('')).toThrow('has no host');
  });
});
