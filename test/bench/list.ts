import { bench as ack } from './ack.ts';
import { ALERT_BENCHES } from './alerts.ts';
import { bench as backup } from './backup.ts';
import type { Bench } from './bench.ts';
import { CHECK_BENCHES } from './checks.ts';
import { bench as engine } from './engine/engine.ts';
import { DRILL_BENCHES } from './failover/drills.ts';
import { STABILITY_BENCHES } from './failover/stability.ts';
import { bench as fanout } from './fanout/fanout.ts';
import { bench as load } from './load/load.ts';
import { bench as matrix } from './matrix.ts';
import { bench as redeploy } from './redeploy/redeploy.ts';
import { bench as release } from './release.ts';
import { bench as scale } from './scale.ts';
import { bench as status } from './status.ts';
import { bench as update } from './update/update.ts';

/** Every bench, in the order in which `npm run bench` runs them and docs/bench.md shows them. A new one adds its line. */
export const BENCHES: readonly Bench[] = [
  fanout,
  status,
  matrix,
  redeploy,
  update,
  release,
  backup,
  ack,
  engine,
  load,
  scale,
  ...DRILL_BENCHES,
  ...STABILITY_BENCHES,
  ...ALERT_BENCHES,
  ...CHECK_BENCHES,
];
