import type { CheckSpec } from '../contract/checks.ts';

const API = 'Hetzner Cloud API, load balancers';
const PLATFORM = "the platform's document, module 10";

const ASPECTS: readonly CheckSpec[] = [
  {
    id: 'api',
    title: "Hetzner's API is available",
    failure: "KeyBuzz can't use Hetzner's API",
    criterion: "it accepts the worker's token; the value is how many requests are left this hour",
    source: 'Hetzner Cloud API, rate limiting',
  },
  {
    id: 'exists',
    title: 'All load balancers exist',
    failure: 'A load balancer is missing',
    criterion: 'the Hetzner project has every load balancer, by its name',
    source: API,
  },
  {
    id: 'settings',
    title: 'Type and algorithm are correct',
    failure: 'A load balancer has the wrong type or algorithm',
    criterion: 'the type is lb11, and the algorithm least connections for databases, round robin for the ingress',
    source: `${PLATFORM}; the algorithms are our choice: connections to databases live long`,
  },
  {
    id: 'services',
    title: 'All ports are configured correctly',
    failure: 'A load balancer port is missing or misconfigured',
    criterion: 'every port has the right destination, protocol and health check; an additional port is a warning',
    source: PLATFORM,
  },
  {
    id: 'targets',
    title: 'All targets are configured correctly',
    failure: 'A load balancer target is missing or misconfigured',
    criterion: 'every host of the role is a target by its private address; an additional target is a warning',
    source: PLATFORM,
  },
  {
    id: 'address',
    title: 'Private addresses are correct',
    failure: 'A load balancer has the wrong private address',
    criterion: 'each has its fixed address in the private network, and nothing else uses it',
    source: PLATFORM,
  },
  {
    id: 'public',
    title: 'Public access is correct',
    failure: 'A load balancer has the wrong public access',
    criterion: 'those for the ingress have a public interface, and the others have none',
    source: PLATFORM,
  },
  {
    id: 'healthy',
    title: 'All targets are healthy',
    failure: 'A load balancer target is unhealthy',
    criterion: 'Hetzner reports every target as healthy on every port',
    source: `${API}: health_status`,
  },
  {
    id: 'requests',
    title: 'All ports respond',
    failure: 'A load balancer port is not responding',
    criterion: "each port returns a valid response to the orchestrator, in the service's own protocol",
    source: 'protocols of PostgreSQL, Redis, AMQP 0-9-1, MySQL, HTTP and TLS',
    isVital: true,
  },
  {
    id: 'servers',
    title: 'Servers match the inventory',
    failure: 'Servers at Hetzner do not match the inventory',
    criterion:
      'every host in servers.tsv has a server with its name and private address; an additional server is a warning',
    source: 'Hetzner Cloud API, servers',
  },
  {
    id: 'dns',
    title: 'DNS names of MinIO are correct',
    failure: 'DNS names of MinIO are wrong',
    criterion:
      'minio-01 to minio-03 and s3 have the private addresses of their hosts, in the zone and on the orchestrator',
    source: "the platform's document, modules 6 and 10",
  },
];

/** One check that sums up the load balancers of each purpose, for the platform's checklist. */
const SUMMARIES: readonly CheckSpec[] = [
  {
    id: 'lb-internal',
    title: 'The internal load balancer is healthy',
    failure: 'The internal load balancer is unhealthy',
  },
  { id: 'lb-mariadb', title: "MariaDB's load balancer is healthy", failure: "MariaDB's load balancer is unhealthy" },
  { id: 'lb-public', title: 'The public load balancers are healthy', failure: 'A public load balancer is unhealthy' },
].map((check) => ({
  ...check,
  criterion: 'the configuration is correct, and all targets are healthy on every port',
  source: PLATFORM,
}));

/** The module's checks; `assessLb` returns their results in this order. */
export const CHECKS: readonly CheckSpec[] = [...ASPECTS, ...SUMMARIES];

/** The checks that must pass after a deploy. Services behind the load balancers belong to other modules. */
export const DEPLOYED = ['api', 'exists', 'settings', 'services', 'targets', 'address', 'public', 'healthy'];

/** The checks that must pass before a target is taken out, and again after it is back. */
export const SERVING = ['api', 'exists', 'targets', 'address', 'healthy', 'requests'];
