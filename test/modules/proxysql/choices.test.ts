import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { silentReports } from '../answers.ts';
import { buildInventory, healthy, serversWith, withFaults } from './cluster.ts';

const choose = (answers: HostReport[]) => proxysql.choose?.(buildInventory(), answers, 'failover');

describe('the node that a failover of proxysql takes out', () => {
  it('is the writer of both proxies', () => {
    expect(choose(healthy())).toEqual({ hosts: ['maria-01'] });
  });

  it('is not chosen while the proxies have different writers', () => {
    const answers = withFaults(['proxysql-02', { 'admin.servers': serversWith('10.0.0.171') }]);
    expect(choose(answers)).toMatchObject({ reason: expect.stringContaining("don't route to the same node") });
  });

  it('is not chosen while a proxy does not answer, and the refusal names that proxy', () => {
    expect(choose(silentReports(healthy(), ['proxysql-02']))).toMatchObject({
      reason: expect.stringContaining('The proxy on proxysql-02 reports no writer'),
    });
  });
});
