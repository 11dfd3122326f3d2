import { ONE_PRIMARY } from '../contract/checks.ts';
import { listHosts, type Check } from './checks.ts';
import type { Report } from './facts.ts';
import { fail, unknown, type Finding } from './findings.ts';

/** The servers of a service that has one primary, with the roles that they report. */
export interface Replicated<Server extends Report<unknown>> {
  servers: Server[];
  primaries: Server[];
  /** The primary, when there is exactly one. */
  primary: Server | undefined;
  /** Its host name, or `none`. */
  primaryName: string;
  /** Why there is no single primary; empty when there is one. */
  missingPrimary: Finding[];
  /** Why the roles of some servers are unknown: any of them may be a second primary. */
  unknownRoles: Finding[];
}

interface Rules<Server> {
  /** Undefined when the server did not report its role. */
  isPrimary: (server: Server) => boolean | undefined;
  /** Whether a server of unknown role may be a working primary, so that finding none is no fault. Default: it may. */
  mayHidePrimary?: (server: Server) => boolean;
}

const explainUnknownRole = ({ label, problem }: Report<unknown>): Finding =>
  unknown(problem?.text ?? `${label} did not report its role`);

/** Finds the primary among the servers of a service. */
export function findPrimary<Server extends Report<unknown>>(
  service: string,
  servers: Server[],
  { isPrimary, mayHidePrimary = () => true }: Rules<Server>,
): Replicated<Server> {
  const primaries = servers.filter(isPrimary);
  const primary = primaries.length === 1 ? primaries[0] : undefined;
  const uncertain = servers
    .filter(({ state }) => state !== 'stopped')
    .filter((server) => server.problem !== undefined || isPrimary(server) === undefined);

  function explainMissingPrimary(): Finding[] {
    if (primaries.length > 1) return [fail(`${service} has several primaries: ${listHosts(primaries).join(', ')}`)];
    const doubts = uncertain.filter(mayHidePrimary).map(explainUnknownRole);
    return doubts.length > 0 ? doubts : [fail(`${service} has no primary`)];
  }

  return {
    servers,
    primaries,
    primary,
    primaryName: primary?.host.name ?? 'none',
    missingPrimary: primary === undefined ? explainMissingPrimary() : [],
    unknownRoles: uncertain.map(explainUnknownRole),
  };
}

/** The name of the server with this address; the address itself when it is none of ours. */
export function nameAt({ servers }: Replicated<Report<unknown>>, address: string): string {
  return servers.find(({ host }) => host.privateIp === address)?.host.name ?? address;
}

/** The names of the hosts by what they report, to see whether they agree. Those that report nothing are left out. */
export function tally<Node extends Report<unknown>>(
  nodes: readonly Node[],
  vote: (node: Node) => string | undefined,
): Map<string, string[]> {
  const votes = new Map<string, string[]>();
  for (const node of nodes) {
    const choice = node.problem === undefined ? vote(node) : undefined;
    if (choice !== undefined) votes.set(choice, [...(votes.get(choice) ?? []), node.host.name]);
  }
  return votes;
}

/** The check `one-primary` of a service. Its value is the primary's host name. */
export function onePrimaryCheck(service: string, criterion: string): Check<Replicated<Report<unknown>>> {
  return {
    id: ONE_PRIMARY,
    title: 'One primary',
    failure: `${service} does not have exactly one primary`,
    criterion,
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    assess({ primaries, primaryName, missingPrimary, unknownRoles }) {
      const isLost = missingPrimary.some(({ answer }) => answer === 'fail');
      return {
        findings: [unknownRoles, missingPrimary],
        value: listHosts(primaries).join(',') || (isLost ? 'none' : 'unknown'),
        passText: `${primaryName} is the only primary`,
      };
    },
  };
}
