import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { projectFile } from '../../../src/core/project-file.ts';
import { loadInventory, select, type Host } from '../../../src/inventory/index.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import type { Step } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { readBlock } from '../../docs/markdown.ts';
import { until } from '../host/process.ts';
import { itLong } from '../../long/options.ts';
import { baseWith, TEST_PLATFORM, type BaseDeployment } from './deployment.ts';

/** This host gets the firewall of each kind of node in turn. */
const TARGET = 'redis-01';
const TARGET_ADDRESS = '10.0.0.123';

/** This host connects from the address of every other host of the platform. */
const VISITOR = 'install-01';

const platform = { ...loadInventory(projectFile('inventory/servers.tsv')), platform: TEST_PLATFORM };

/** A port such as `4567/tcp`, with the hosts that need it. */
interface ClusterPort {
  port: string;
  needed: Host[];
}

/** Every role with ports that only its cluster needs. This reads the definitions itself, so that it can disagree with base. */
const ROLES = MODULES.flatMap(({ name, roles = {} }) =>
  Object.entries(roles).flatMap(([roleName, role]) => {
    const peers = select(platform, role.hosts);
    const cluster = Object.values(roles).flatMap(({ hosts }) => select(platform, hosts));
    const ports = Object.values(role.ports ?? {})
      .flat()
      .flatMap((text): ClusterPort[] => {
        const [, first, last = first, protocol = 'tcp', source] =
          /^(\d+)(?::(\d+))?(?:\/(udp))? from (peers|cluster)$/.exec(text) ?? [];
        if (source === undefined) return [];
        const numbers = Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at);
        return numbers.map((number) => ({
          port: `${number}/${protocol}`,
          needed: source === 'peers' ? peers : cluster,
        }));
      });
    return ports.length === 0 ? [] : { title: `${name}'s ${roleName}`, host: peers[0]?.name ?? '', ports };
  }),
);

/** Answers on each port that it is given, such as `4567/udp`. */
const LISTEN = `import select, socket, sys
sockets = []
for port, protocol in (word.split("/") for word in sys.argv[1:]):
    one = socket.socket(type=socket.SOCK_DGRAM if protocol == "udp" else socket.SOCK_STREAM)
    one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    one.bind(("", int(port)))
    if protocol == "tcp": one.listen(200)
    sockets.append(one)
open("/run/listening", "w").close()
while True:
    for one in select.select(sockets, [], [])[0]:
        if one.type == socket.SOCK_STREAM: one.accept()[0].close()
        else: one.sendto(*one.recvfrom(9))`;

/** Tries a port from each of the addresses that follow it, and prints those that get an answer. */
const CONNECT = `import concurrent.futures, socket, sys
port, protocol = sys.argv[1].split("/")
def is_open(source):
    with socket.socket(type=socket.SOCK_DGRAM if protocol == "udp" else socket.SOCK_STREAM) as one:
        one.settimeout(2)
        one.bind((source, 0))
        try:
            one.connect(("${TARGET_ADDRESS}", int(port)))
            return protocol == "tcp" or one.send(b"?") and one.recv(9)
        except TimeoutError:
            return False
sources = sys.argv[2:]
with concurrent.futures.ThreadPoolExecutor(len(sources)) as pool:
    print(*[source for source, answer in zip(sources, pool.map(is_open, sources)) if answer])`;

/** A deploy of base that gives the target the firewall rules of this host of the whole platform. */
function baseAs(host: string): Module {
  const base = baseWith();
  const { RULES = [], CLUSTER_PORTS = [] } = base.probes(platform).find((one) => one.host === host)?.inputs ?? {};
  const keepTarget = (step: Step): Step[] => {
    if (step.kind !== 'script') return [];
    const work = step.work.filter((one) => one.host === TARGET);
    if (work.length === 0) return [];
    return [{ ...step, work: work.map((one) => ({ ...one, inputs: { ...one.inputs, RULES, CLUSTER_PORTS } })) }];
  };
  const deploy: Module['operations'][string] = (inventory) =>
    base.operations.deploy?.(inventory).flatMap(keepTarget) ?? [];
  return { ...base, operations: { deploy } };
}

/** Tests of the ports that only a cluster needs, on hosts that have their base. `ask` throws if its command fails. */
export function describeClusterPorts(
  open: () => BaseDeployment,
  ask: (host: string, command: string) => Promise<string>,
): void {
  describe('the ports that only a cluster needs', () => {
    /** The addresses of the hosts that are not booted. */
    const listBorrowed = () =>
      platform.hosts
        .filter(({ name }) => !open().inventory.hosts.some((booted) => booted.name === name))
        .map(({ privateIp }) => privateIp);
    const changeAddresses = (action: string) =>
      ask(
        VISITOR,
        `device=$(ip -o address show to 10.0.0.250 | awk '{ print $2 }')
        for address in ${listBorrowed().join(' ')}; do ip address ${action} "$address/32" dev "$device"; done`,
      );
    const listen = (ports: string[]) =>
      ask(
        TARGET,
        `systemctl stop listener; rm -f /run/listening
        systemd-run --collect --unit=listener python3 /run/listen.py ${ports.join(' ')}
        timeout 60 bash -c 'until [[ -e /run/listening ]]; do sleep 0.1; done'`,
      );
    const listAdmitted = async (port: string, sources: string[]) =>
      (await ask(VISITOR, `python3 /run/connect.py ${port} ${sources.join(' ')}`)).split(' ').filter(Boolean);
    const readFirewall = async () => (await open().status('base')).find(({ check }) => check === 'firewall');

    beforeAll(async () => {
      await changeAddresses('add');
      await ask(TARGET, `cat >/run/listen.py <<'END'\n${LISTEN}\nEND`);
      await ask(VISITOR, `cat >/run/connect.py <<'END'\n${CONNECT}\nEND`);
    });

    afterAll(async () => {
      await ask(TARGET, 'systemctl stop listener');
      await changeAddresses('del');
    });

    it.each(ROLES)('of $title admit the hosts that need them, and no other', async ({ host, ports }) => {
      await listen(ports.map(({ port }) => port));
      expect((await open().run('deploy', baseAs(host))).ending?.ending).toBe('ok');
      const sources = [...listBorrowed(), '10.0.0.250'];
      const found = await Promise.all(ports.map(async ({ port }) => [port, await listAdmitted(port, sources)]));
      const wanted = ports.map(({ port, needed }) => [
        port,
        sources.filter((source) => needed.some(({ privateIp }) => privateIp === source)),
      ]);
      expect(found).toEqual(wanted);
    });

    it('lose the rule of version 1.0.0 at the next deploy, which status asks for until then', async () => {
      await listen(['26379/tcp']);
      await open().deploy();
      await ask(
        TARGET,
        `ufw allow proto tcp from 10.0.0.0/16 to any port 26379 comment keybuzz:redis
        ufw delete allow proto tcp from ${TARGET_ADDRESS} to any port 26379`,
      );
      expect(await listAdmitted('26379/tcp', ['10.0.0.250'])).toEqual(['10.0.0.250']);
      expect(await readFirewall()).toMatchObject({
        answer: 'warn',
        text: 'Outdated rules admit too many hosts to port 26379 (redis-01)',
        fix: 'Type `deploy base` to replace them.',
      });
      const { ending, preview } = await open().deploy();
      expect(ending?.ending).toBe('ok');
      expect(preview?.changes.map(({ detail }) => detail)).toEqual([
        `allow from ${TARGET_ADDRESS}`,
        'removed: from 10.0.0.0/16',
      ]);
      expect(await listAdmitted('26379/tcp', ['10.0.0.250'])).toEqual([]);
    });

    itLong('are not closed to a client that is connected, until it has a rule of its own', async () => {
      await ask(
        TARGET,
        `systemctl stop listener; systemd-run --collect --unit=listener python3 -m http.server 26379
        ufw allow proto tcp from 10.0.0.0/16 to any port 26379 comment keybuzz:redis`,
      );
      const hold = `until exec 3<>/dev/tcp/${TARGET_ADDRESS}/26379; do sleep 0.1; done; sleep infinity`;
      await ask(VISITOR, `systemd-run --collect --unit=client bash -c '${hold}'`);
      await until('the client', 60_000, async () => (await ask(TARGET, 'ss -Htn sport = :26379')) || undefined);
      const { pause, runId } = await open().deploy();
      const rule = 'allow from 10.0.0.250 to any port 26379 proto tcp';
      expect(pause?.fix).toContain(`\`ufw ${rule}\``);
      await ask(TARGET, `ufw ${rule}`);
      expect((await open().resume(runId)).ending?.ending).toBe('ok');
      expect(await listAdmitted('26379/tcp', ['10.0.0.250', '10.0.0.161'])).toEqual(['10.0.0.250']);
      await ask(VISITOR, 'systemctl stop client');
      await ask(TARGET, `ufw delete ${rule}`);
    });

    itLong("fail the check while somebody else's rule opens them, which the commands in the docs correct", async () => {
      await listen(['26379/tcp', '9200/tcp']);
      await ask(TARGET, 'ufw prepend allow from 10.0.0.0/16');
      expect(await readFirewall()).toMatchObject({
        answer: 'fail',
        text: "A rule that KeyBuzz did not add opens the cluster's port 26379 to 10.0.0.0/16 (redis-01)",
      });
      await ask(TARGET, readBlock('ports.md', 'ufw deny'));
      expect((await readFirewall())?.answer).toBe('pass');
      expect(await listAdmitted('26379/tcp', ['10.0.0.161'])).toEqual([]);
      expect(await listAdmitted('9200/tcp', ['10.0.0.161'])).toEqual(['10.0.0.161']);
      await ask(TARGET, 'ufw delete allow from 10.0.0.0/16; ufw delete deny 26379/tcp');
    });
  });
}
