import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { itLong } from '../long.ts';
import type { LiveDeployment } from '../operator.ts';
import { formatAt, sh, STORE, VOLUME } from './backups.ts';
import { OFF_SITE_STORE, ORCHESTRATOR, type Orchestrated } from './orchestrator.ts';

type Hosts = Pick<LiveDeployment, 'fleet'>;

/** `systemd-analyze security` rates a unit from 0 to 10, and a unit without any restriction gets 9.6. */
const EXPOSURE_MAX = 4.5;

/** A shell command that pushes a snapshot whose restore creates the link `marker` in the directory `victim`. */
export function forgeSnapshot(tag: string, victim: string): string {
  const program = readFileSync(join(import.meta.dirname, 'forge-snapshot.py'), 'utf8');
  return `python3 - ${tag} ${victim} <<'END'\n${program}\nEND`;
}

/**
 * Returns `<unit> <exposure>` for each service on the host that matches one of the patterns and is not hardened.
 * Throws if no service matches.
 */
export async function listExposed(real: Hosts, host: string, ...patterns: string[]): Promise<string[]> {
  const script = `units=$(systemctl list-unit-files --type=service --no-legend '${patterns.join("' '")}')
    for unit in $(cut -d ' ' -f 1 <<<"$units" | sed s/@/@any/); do
      echo $unit $(systemd-analyze security $unit | grep -oP 'Overall exposure level.*: \\K[0-9.]+')
    done`;
  const lines = (await sh(real, host, script)).split('\n');
  return lines.filter((line) => !(Number(line.split(' ')[1]) <= EXPOSURE_MAX));
}

/** The cheap tests of the sandbox, for a fleet without a database. attacks.test.ts attacks from real sources. */
export function describeSandbox(get: () => Orchestrated): void {
  describe('the sandbox of backups', () => {
    it('covers every unit that is installed for backups', async () => {
      expect(await listExposed(get(), STORE, 'keybuzz-*@.service', 'restic-*')).toEqual([]);
      expect(await listExposed(get(), ORCHESTRATOR, 'keybuzz-*@.service')).toEqual([]);
    });

    it("keeps a source's software from writing outside its scratch copy while it is unpacked", async () => {
      const script = `export RESTIC_REPOSITORY=${VOLUME}/pushed/hacked RESTIC_PASSWORD=key
        trap 'rm -r ${VOLUME}/{pushed/hacked,sources/hacked.key,copies/hacked.test} /srv/victim' EXIT
        install -d -m 777 /srv/victim
        echo $RESTIC_PASSWORD >${VOLUME}/sources/hacked.key
        restic --quiet init
        ${forgeSnapshot('hacked-1', '/srv/victim')}
        chown -R restic-rest-server: $RESTIC_REPOSITORY
        cd /usr/local/lib/keybuzz-backup
        python3 -B >&2 <<'END'
import contextlib, scratch, store
source = store.Source("hacked", "redis", [])
software = scratch.find_software(source, "hacked-1")
with contextlib.suppress(store.BackupError):
    scratch.Scratch(source, "test").create(software)
END
        readlink ${VOLUME}/copies/hacked.test/root/zz
        ls /srv/victim`;
      expect(await sh(get(), STORE, script)).toBe('/srv/victim');
    });

    itLong('keeps a forged off-site copy from writing outside the backup volume', async () => {
      const real = get();
      const at = 1_700_000_000;
      const tag = `keybuzz=${encodeURIComponent(JSON.stringify({ at, size: 1, items: 1 }))}`;
      const login = 'export $(sed -n 2,3p /etc/keybuzz-backup/repositories.ini)';
      await sh(real, STORE, `${login}\n${forgeSnapshot(tag, '/root')}`);
      const result = await real.type(`restore off-site ${formatAt(at)}`);
      await sh(real, OFF_SITE_STORE, 'cd /srv/far/copy/snapshots; rm "$(ls -t | head -n 1)"');
      expect(await sh(real, STORE, 'find /root -name marker -print -delete')).toBe('');
      expect(result).toMatch(/^failed.*restic/);
    });
  });
}
