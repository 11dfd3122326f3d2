import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openFleet, type Fleet } from '../../fleet/host/fleet.ts';
import { run, until } from '../../fleet/host/process.ts';
import type { ChaosHosts } from './hosts.ts';
import { parseLedger } from './ledger.ts';
import { LEDGER, SPREAD_HOSTS } from './module.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** Parses the output of `ss -Htnp state established`: both ports, and the processes that have the socket open. */
function parseSockets(text: string): { local: number; peer: number; pids: number[] }[] {
  return text.split('\n').flatMap((line) => {
    // There is no state column, because the output is filtered by state.
    const [, , local, peer, users = ''] = line.trim().split(/\s+/);
    if (local === undefined || peer === undefined) return [];
    const port = (address: string) => Number(address.slice(address.lastIndexOf(':') + 1));
    return [
      { local: port(local), peer: port(peer), pids: [...users.matchAll(/pid=(\d+)/g)].map(([, pid]) => Number(pid)) },
    ];
  });
}

/** PIDs of SSH sessions on a host; with `ports` only those from these client ports. */
async function sessionPids(fleet: Fleet, host: string, ports?: readonly number[]): Promise<number[]> {
  const { stdout } = await fleet.exec(host, "ss -Htnp state established '( sport = :22 )'");
  const sockets = parseSockets(stdout).filter(({ peer }) => ports?.includes(peer) ?? true);
  return [...new Set(sockets.flatMap(({ pids }) => pids))];
}

async function cut(fleet: Fleet, host: string, ours: readonly number[]): Promise<boolean> {
  const { stdout } = await run(fleet.enterNetns(['ss', '-Htnp', 'state', 'established', '( dport = :22 )']));
  const sockets = parseSockets(stdout).filter(({ pids }) => pids.some((pid) => ours.includes(pid)));
  const ports = sockets.map(({ local }) => local);
  const pids = await sessionPids(fleet, host, ports);
  if (pids.length > 0) await fleet.exec(host, `kill -KILL ${pids.join(' ')}`);
  return pids.length > 0;
}

async function refuse(fleet: Fleet, host: string, forMs: number): Promise<void> {
  await fleet.exec(host, 'systemctl stop ssh.service');
  try {
    const pids = await sessionPids(fleet, host);
    if (pids.length > 0) await fleet.exec(host, `kill -KILL ${pids.join(' ')}`);
    await delay(forMs);
  } finally {
    await fleet.exec(host, 'systemctl reset-failed ssh.service; systemctl start ssh.service');
  }
}

/** Runs reboots and status queries one after another: a host that is booting can't answer. */
function createQueue(): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const result = last.then(work);
    last = result.catch(() => undefined);
    return result;
  };
}

/** Retries commands, because another shard may be rebooting the host. */
function withRetries(fleet: Fleet): Fleet {
  const exec: Fleet['exec'] = async (host, command) => {
    let problem: unknown;
    const ask = () => fleet.exec(host, command).catch((error: unknown) => void (problem = error));
    return until(`${host}: an answer`, 30_000, async () => (await ask()) ?? undefined, 200).catch((cause: unknown) => {
      throw problem ?? cause;
    });
  };
  return { ...fleet, exec };
}

const serviceText = (service: string) => `[Unit]
Description=Stands for what a module runs (${service})
[Service]
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
`;

/** Booted Debian hosts in a network namespace, shared by all shards. */
export async function openRealHosts(): Promise<ChaosHosts> {
  const fleet = withRetries(await openFleet({ hosts: SPREAD_HOSTS }));
  const { knownHostsFile, sshKeyFile } = fleet;
  const onAllHosts = <T>(ask: (host: string) => Promise<T>) => Promise.all(SPREAD_HOSTS.map(ask));
  const inTurn = createQueue();
  return {
    reach: { inventoryFile: join(ROOT, 'inventory/servers.tsv'), knownHostsFile, sshKeyFile },
    outages: [],
    async prepare(service) {
      const unit = `/etc/systemd/system/${service}.service`;
      const write = `cat >${unit} <<'END'\n${serviceText(service)}END\n`;
      const start = `systemctl daemon-reload && systemctl enable --quiet --now ${service}.service`;
      for (const host of SPREAD_HOSTS) {
        const { exitCode, stderr } = await fleet.exec(host, `${write}${start}`);
        if (exitCode !== 0) throw new Error(`${service} does not start on ${host}: ${stderr}`);
      }
    },
    async ledger(runId) {
      const lines = await onAllHosts(async (host) => {
        const { stdout } = await fleet.exec(host, `grep -F -e ' ${runId}.' ${LEDGER}`);
        return parseLedger(host, stdout);
      });
      return lines.flat();
    },
    async stopped(service) {
      // A rebooting host starts its services last, so wait for other shards' reboots.
      const states = await inTurn(() =>
        onAllHosts(async (host) => {
          const { stdout } = await fleet.exec(host, `systemctl is-active ${service}.service`);
          return stdout.trim() === 'active' ? [] : [host];
        }),
      );
      return states.flat();
    },
    async boots() {
      const ids = await onAllHosts(
        async (host) => (await fleet.exec(host, 'cat /proc/sys/kernel/random/boot_id')).stdout,
      );
      return new Map(SPREAD_HOSTS.map((host, index) => [host, ids[index]?.trim() ?? '']));
    },
    cut: (host, pids) => cut(fleet, host, pids),
    cutAt: (_moment, { host, pids }) => cut(fleet, host, pids),
    async silence(host, forMs) {
      await fleet.linkDown(host);
      await delay(forMs);
      await fleet.linkUp(host);
    },
    refuse: (host, forMs) => refuse(fleet, host, forMs),
    reboot: (host) => inTurn(() => fleet.reboot(host)),
    async areReachable() {
      const answers = await onAllHosts((host) => fleet.ssh(host, 'true'));
      return answers.every(({ exitCode }) => exitCode === 0);
    },
    close: () => fleet.close(),
  };
}
