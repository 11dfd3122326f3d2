import { change } from '../backup.ts';
import { textInput } from '../world.ts';
import type { Call, ScriptResult, SimulatedHost } from '../world.ts';

const DATA = '/opt/keybuzz/mariadb/data';

const pushed = new WeakSet<SimulatedHost>();
const granted = new WeakSet<SimulatedHost>();

const isSeed = (call: Call) => textInput(call, 'SEED') === call.host.name;

/** Unlike real ones, these nodes need not run: that keeps the tour short. */
function changeOnce(call: Call, done: WeakSet<SimulatedHost>, text: string): ScriptResult {
  const { host } = call;
  return change(call, done.has(host) ? [] : [text], { onEnd: () => done.add(host) });
}

function stopNode(call: Call): ScriptResult {
  const service = call.host.inherited === undefined ? 'mariadb.service' : 'mariadb';
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  return change(call, [`service ${service} stopped`, `directory ${DATA} kept as data.before-restore-<date>`], {
    lines: [800, `::fact kept-data ${DATA}.before-restore-${date}`],
    onEnd: () => (call.host.isKilled = true),
  });
}

function startNode(call: Call, detail: string): ScriptResult {
  return change(call, [`data mariadb ${detail}`], { lines: [800], onEnd: () => (call.host.isKilled = false) });
}

/** Simulates the scripts that backups and restores run on the nodes of MariaDB. */
export const MARIADB_BACKUP_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'mariadb/backup-software.sh': (call) =>
    changeOnce(call, pushed, 'software mariadb-11.8 copied to the backup host, predicted'),
  'mariadb/backup-access.sh': (call) => changeOnce(call, granted, 'account keybuzz_backup can read all data'),
  'mariadb/restore-fetch.sh': (call) =>
    change(call, isSeed(call) ? [`directory ${DATA}.restore filled from the backup host`] : []),
  'mariadb/restore-open.sh': (call) => change(call, []),
  'mariadb/restore-stop.sh': stopNode,
  'mariadb/restore-start.sh': (call) =>
    isSeed(call) ? startNode(call, 'started with the restored data') : change(call, []),
  'mariadb/restore-join.sh': (call) => startNode(call, 'copied from the restored node'),
};
