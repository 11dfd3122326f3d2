import { withoutFullStop } from '../../core/text.ts';
import type { CheckSpec } from '../contract/checks.ts';
import type { Check } from '../shared/checks.ts';
import { fail, unknown, type Finding, type Findings } from '../shared/findings.ts';
import type { Balancers } from './state.ts';

/** A check that the worker has answered from Hetzner's API, in src/hetzner/checks.ts. */
function fromHetzner(spec: CheckSpec): Check<Balancers> {
  return {
    ...spec,
    assess({ hetzner: { checks, reason } }) {
      const result = checks.find(({ id }) => id === spec.id);
      if (result === undefined) {
        return { findings: unknown(withoutFullStop(reason) || "Hetzner's API was not checked"), value: '' };
      }
      const { answer, value, count, text } = result;
      return { findings: answer !== 'pass' && { answer, text }, value: count ?? value, passText: text };
    },
  };
}

const PROBLEMS: Readonly<Record<string, string>> = {
  refused: 'refuses connections',
  silent: 'is not responding',
  odd: 'responds in another protocol',
};

type Port = Balancers['ports'][number];

/**
 * Whether no other load balancer stands in for a dead port. If only the service behind a private one is down, that is an
 * outage of its own module, which may be locked or silenced.
 */
function isOut(dead: Port, ports: readonly Port[]): boolean {
  if (ports.some(({ port, outcome = 'answers' }) => port === dead.port && outcome === 'answers')) return false;
  return dead.isPublic || dead.isServed;
}

function testPort(tested: Port, ports: readonly Port[]): Findings {
  const { name, port, outcome } = tested;
  if (outcome === undefined) return unknown(`Port ${port} of ${name} was not checked`);
  const text = `${name} ${PROBLEMS[outcome] ?? outcome} on port ${port}`;
  return outcome !== 'answers' && { ...fail(text), ...(isOut(tested, ports) && { isOutage: true }) };
}

function testRecord({ name, zone, addresses, resolved }: Balancers['records'][number]): Finding[] {
  const wanted = [...addresses].sort().join(', ');
  if ([...resolved].sort().join(', ') === wanted) return [];
  const actual = resolved.length === 0 ? 'does not resolve' : `resolves to ${resolved.join(', ')}`;
  return [fail(`${name}.${zone} ${actual}, should be ${wanted}`)];
}

/** Each covers one aspect of the whole project. */
const ASPECTS: Check<Balancers>[] = [
  // Hetzner Cloud API, rate limiting
  fromHetzner({
    id: 'api',
    title: "Hetzner's API is available",
    failure: "KeyBuzz can't use Hetzner's API",
    criterion: "it accepts the worker's token; the value is how many requests are left this hour",
    isBeyondDeploy: true,
  }),
  fromHetzner({
    id: 'exists',
    title: 'All load balancers exist',
    failure: 'A load balancer is missing',
    criterion: 'the Hetzner project has every load balancer, by its name',
  }),
  // The algorithms are our choice: connections to databases live long.
  fromHetzner({
    id: 'settings',
    title: 'Type and algorithm are correct',
    failure: 'A load balancer has the wrong type or algorithm',
    criterion: 'the type is lb11, and the algorithm least connections for databases, round robin for the ingress',
  }),
  fromHetzner({
    id: 'services',
    title: 'All ports are configured correctly',
    failure: 'A load balancer port is missing or misconfigured',
    criterion: 'every port has the right destination, protocol and health check; an additional port is a warning',
  }),
  fromHetzner({
    id: 'targets',
    title: 'All targets are configured correctly',
    failure: 'A load balancer target is missing or misconfigured',
    criterion: 'every host of the role is a target by its private address; an additional target is a warning',
  }),
  fromHetzner({
    id: 'address',
    title: 'Private addresses are correct',
    failure: 'A load balancer has the wrong private address',
    criterion: 'each has its fixed address in the private network, and nothing else uses it',
  }),
  fromHetzner({
    id: 'public',
    title: 'Public access is correct',
    failure: 'A load balancer has the wrong public access',
    criterion: 'those for the ingress have a public interface, and the others have none',
  }),
  // Hetzner Cloud API, load balancers: health_status
  fromHetzner({
    id: 'healthy',
    title: 'All targets are healthy',
    failure: 'A load balancer target is unhealthy',
    criterion: 'Hetzner reports every target as healthy on every port',
    isBeyondDeploy: true,
  }),
  {
    id: 'requests',
    title: 'All ports respond',
    failure: 'A load balancer port is not responding',
    criterion: "each port returns a valid response to the orchestrator, in the service's own protocol",
    isBeyondDeploy: true,
    isVital: true,
    assess({ problem, ports }) {
      return {
        findings: problem ?? ports.map((port) => testPort(port, ports)),
        value: { ok: ports.filter(({ outcome }) => outcome === 'answers').length, of: ports.length },
        passText: `All ${ports.length} ports respond`,
      };
    },
  },
  fromHetzner({
    id: 'servers',
    title: 'Servers match the inventory',
    failure: 'Servers at Hetzner do not match the inventory',
    criterion:
      'every host in servers.tsv has a server with its name and private address; an additional server is a warning',
    isBeyondDeploy: true,
  }),
  fromHetzner({
    id: 'protection',
    title: 'Servers with data are protected',
    failure: 'A server with data is not protected',
    criterion: 'every server with data has delete and rebuild protection at Hetzner; one without is a warning',
    isBeyondDeploy: true,
  }),
  {
    id: 'dns',
    title: 'DNS names of MinIO are correct',
    failure: 'DNS names of MinIO are wrong',
    criterion:
      'minio-01 to minio-03 and s3 have the private addresses of their hosts, in the zone and on the orchestrator',
    // What the orchestrator resolves must be right wherever the zone is hosted.
    assess({ hetzner, problem, records }) {
      const zone = hetzner.checks.find(({ id }) => id === 'dns');
      const isElsewhere = zone?.value === 'elsewhere';
      const wrong = problem === undefined ? records.flatMap(testRecord) : [];
      const entries = records.map(({ name, addresses }) => `${name} A ${addresses.join(' ')}`).join(', ');
      const advice = `Create these records at the DNS host of ${records[0]?.zone ?? ''}: ${entries}`;
      return {
        findings: [
          problem,
          zone === undefined
            ? unknown('The zone at Hetzner was not checked')
            : zone.answer === 'fail' && fail(zone.text),
          wrong,
          isElsewhere && wrong.length > 0 && fail(advice),
        ],
        value: isElsewhere ? 'elsewhere' : 'hetzner',
        passText: isElsewhere ? 'All names are correct; the zone is not at Hetzner' : 'All names are correct',
      };
    },
  },
];

/** One check that sums up the load balancers of each purpose, for the platform's checklist. */
const SUMMARIES: Check<Balancers>[] = [
  {
    id: 'lb-internal',
    title: 'The internal load balancer is healthy',
    failure: 'The internal load balancer is unhealthy',
  },
  { id: 'lb-mariadb', title: "MariaDB's load balancer is healthy", failure: "MariaDB's load balancer is unhealthy" },
  { id: 'lb-public', title: 'The public load balancers are healthy', failure: 'A public load balancer is unhealthy' },
].map((check) =>
  fromHetzner({
    ...check,
    criterion: 'the configuration is correct, and all targets are healthy on every port',
    isBeyondDeploy: true,
  }),
);

export const CHECKS: Check<Balancers>[] = [...ASPECTS, ...SUMMARIES];

/** The checks that must pass after a deploy. Services behind the load balancers belong to other modules. */
export const DEPLOYED = ['api', 'exists', 'settings', 'services', 'targets', 'address', 'public', 'healthy'];

/** The checks that must pass before a target is taken out, and again after it is back. */
export const SERVING = ['api', 'exists', 'targets', 'address', 'healthy', 'requests'];
