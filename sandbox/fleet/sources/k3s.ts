import { change } from '../backup.ts';
import type { Call, ScriptResult, SimulatedHost } from '../world.ts';

const granted = new WeakSet<SimulatedHost>();

/** Also without a deployed K3s. */
function grantAccess(call: Call): ScriptResult {
  const changes = ['file /usr/local/sbin/keybuzz-push-k3s', 'service keybuzz-push-k3s.timer start'];
  return change(call, granted.has(call.host) ? [] : changes, { onEnd: () => granted.add(call.host) });
}

/** Simulates the script of K3s' backups. */
export const K3S_BACKUP_SCRIPTS = { 'k3s/backup-access.sh': grantAccess };
