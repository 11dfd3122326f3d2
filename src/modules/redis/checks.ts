import { withTest, type Check } from '../shared/checks.ts';
import { onePrimaryCheck } from '../shared/primary.ts';
import type { Cluster } from './cluster.ts';
import { NODE_CHECKS } from './node-checks.ts';
import { PROXY_CHECKS } from './proxy-checks.ts';
import { REPLICATION_CHECKS } from './replication-checks.ts';
import { SENTINEL_CHECKS } from './sentinel-checks.ts';
import { testStopped } from './start.ts';

const onePrimary = onePrimaryCheck('Redis', 'exactly one of the three Redis nodes has the role `master`');

/** The module's checks, in the order of their results. README.md explains the limits and our own measurements. */
export const CHECKS: Check<Cluster>[] = [
  // redis.io, Redis replication: ROLE
  withTest(onePrimary, testStopped),
  ...SENTINEL_CHECKS,
  ...REPLICATION_CHECKS,
  ...NODE_CHECKS,
  ...PROXY_CHECKS,
];
