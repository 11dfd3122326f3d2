import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { itLong } from '../../long/options.ts';
import type { LiveDeployment } from '../deployment.ts';
import { describeRun, formatAt, sh, STORE, VOLUME } from './backups.ts';
import { OFF_SITE_STORE, ORCHESTRATOR, type Orchestrated } from './orchestrator.ts';

type Hosts = Pick<LiveDeployment, 'fleet'>;

/** `systemd-analyze security` rates a unit from 0 to 10, and a unit without any restriction gets 9.6. */
const EXPOSURE_MAX = 4;

/** A directory of the backup host to which every user may write. */
const VICTIM = '/srv/victim';

const START_COPY = `import contextlib, scratch, store
copy = scratch.Scratch(store.Source("hacked", "redis", []), "test")
software = scratch.find_software(copy.source, "hacked-1")
with contextlib.suppress(store.BackupError):
    copy.create(software)
    copy.start("/start")
store.wait_for(60, lambda: not store.is_running(copy.unit))`;

/**
 * A shell command that pushes a snapshot whose restore creates the link `marker` in the directory `victim`.
 * The snapshot has one folder, which also gets an entry for each of `names`.
 */
export function forgeSnapshot(tag: string, victim: string, folder = 'software/root', names: string[] = []): string {
  const program = readFileSync(join(import.meta.dirname, 'forge-snapshot.py'), 'utf8');
  return `python3 - ${tag} ${victim} ${folder} ${names.join(' ')} <<'END'\n${program}\nEND`;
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

/**
 * Lets the shell command `push` fill the repository of a made-up source, and has the installed jobs' code start a
 * scratch copy of that software. Returns the links that the copy has to VICTIM, and the files that appeared in VICTIM.
 */
async function startSoftware(real: Hosts, push: string) {
  await sh(
    real,
    STORE,
    `export RESTIC_REPOSITORY=${VOLUME}/pushed/hacked RESTIC_PASSWORD=key; work=$(mktemp -d)
    install -d -m 777 ${VICTIM}
    echo $RESTIC_PASSWORD >${VOLUME}/sources/hacked.key
    restic --quiet init
    ${push}
    chown -R restic-rest-server: $RESTIC_REPOSITORY
    cd /usr/local/lib/keybuzz-backup
    python3 -B <<'END'\n${START_COPY}\nEND`,
  );
  const links = await sh(real, STORE, `find ${VOLUME}/copies/hacked.test/root -lname ${VICTIM} -printf %f`);
  const planted = await sh(real, STORE, `ls ${VICTIM}`);
  await sh(real, STORE, `rm -r ${VOLUME}/{pushed/hacked,sources/hacked.key,copies/hacked.test} ${VICTIM}`);
  return { links, planted };
}

/** The cheap tests of the sandbox, for a fleet without a database. attacks.test.ts attacks from real sources. */
export function describeSandbox(get: () => Orchestrated): void {
  describe('the sandbox of backups', () => {
    it('covers every unit that is installed for backups', async () => {
      expect(await listExposed(get(), STORE, 'keybuzz-*@.service', 'restic-*')).toEqual([]);
      expect(await listExposed(get(), ORCHESTRATOR, 'keybuzz-*@.service')).toEqual([]);
    });

    it("keeps a source's software from writing outside its scratch copy while it is unpacked", async () => {
      expect(await startSoftware(get(), forgeSnapshot('hacked-1', VICTIM))).toEqual({ links: 'zz', planted: '' });
    });

    it("keeps systemd from following a link in a source's software when it starts the copy", async () => {
      const push = `mkdir -p $work/root; ln -s ${VICTIM} $work/root/run; ln -s ${VICTIM} $work/root/start
        restic --quiet backup --tag hacked-1 $work`;
      expect(await startSoftware(get(), push)).toEqual({ links: 'start', planted: '' });
    });

    itLong('keeps a forged off-site copy from writing outside the backup volume', async () => {
      const real = get();
      const at = 1_700_000_000;
      const tag = `keybuzz=${encodeURIComponent(JSON.stringify({ at, size: 1, items: 1 }))}`;
      const login = 'export $(sed -n 2,3p /etc/keybuzz-backup/repositories.ini)';
      await sh(real, STORE, `${login}\n${forgeSnapshot(tag, '/root')}`);
      const run = await real.run(`restore off-site ${formatAt(at)}`);
      if (typeof run === 'string') throw new Error(run);
      await real.type(`abandon ${run.runId}`);
      await sh(real, OFF_SITE_STORE, 'cd /srv/far/copy/snapshots; rm "$(ls -t | head -n 1)"');
      expect(await sh(real, STORE, 'find /root -name marker -print -delete')).toBe('');
      expect(describeRun(run)).toMatch(/^paused.*restic/);
    });
  });
}
