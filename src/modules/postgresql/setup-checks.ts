import { DETACHED_FIX } from '../contract/services.ts';
import { nameNodes, type Check } from '../shared/checks.ts';
import { attempt, fail, type Assessment } from '../shared/findings.ts';
import type { Cluster } from './cluster.ts';

/** Assesses a fact that lists a node's defects. Each defect is described once, with all its hosts. */
function assessDefects(
  { setups }: Cluster,
  fact: 'patroni.no-password' | 'detached-unit',
  describe: (defect: string, hosts: string) => string,
): Assessment {
  const nameAffected = (defect: string) => nameNodes(setups.filter(({ known }) => known[fact]?.includes(defect)));
  return {
    findings: setups.map(({ facts }) =>
      attempt(() => facts[fact].map((defect) => fail(describe(defect, nameAffected(defect))))),
    ),
    value: { ok: setups.filter(({ known }) => known[fact]?.length === 0).length, of: setups.length },
  };
}

export const SETUP_CHECKS: Check<Cluster>[] = [
  // Patroni, Security Considerations
  {
    id: 'password',
    title: 'Patroni requires a password',
    failure: 'Patroni can be controlled without a password',
    criterion: "Patroni's file on each node has a password for the REST API, and for RAFT if that is the store",
    isSetting: true,
    manualFix:
      "Set `restapi.authentication` and `raft.password` in Patroni's file. The RAFT password needs a downtime: stop all nodes, the primary last, and start the primary first.",
    assess(cluster) {
      const describe = (part: string, hosts: string) =>
        `${part === 'raft' ? 'RAFT' : "Patroni's REST API"} has no password on ${hosts}`;
      return {
        ...assessDefects(cluster, 'patroni.no-password', describe),
        passText: 'Patroni has a password on every node',
      };
    },
  },

  // systemd.service(5), ExecStop=; our own measurement
  {
    id: 'unit',
    title: 'No systemd unit interferes with Patroni',
    failure: "A systemd unit can stop Patroni's container",
    criterion: "no enabled unit starts Patroni's container with docker run -d, which systemd takes for its end",
    isSetting: true,
    manualFix: DETACHED_FIX,
    isBeyondDeploy: true,
    assess(cluster) {
      const describe = (unit: string, hosts: string) =>
        `${unit} on ${hosts} uses docker run -d, so it keeps failing or stops Patroni`;
      return {
        ...assessDefects(cluster, 'detached-unit', describe),
        passText: 'No unit starts Patroni with docker run -d',
      };
    },
  },
];
