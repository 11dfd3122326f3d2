import * as z from 'zod';

/** Hetzner's health check of a target. Interval and timeout are in seconds. */
export const HealthCheck = z.object({
  protocol: z.enum(['tcp', 'http']),
  port: z.number().int(),
  interval: z.number().int(),
  timeout: z.number().int(),
  retries: z.number().int(),
  /** Only for protocol http. */
  http: z.object({ path: z.string(), tls: z.boolean(), statusCodes: z.array(z.string()) }).optional(),
});
export type HealthCheck = z.infer<typeof HealthCheck>;

/** One service of a load balancer, identified by its listen port. */
export const BalancerService = z.object({
  listenPort: z.number().int(),
  destinationPort: z.number().int(),
  protocol: z.enum(['tcp', 'http', 'https']),
  proxyProtocol: z.boolean(),
  health: HealthCheck,
});
export type BalancerService = z.infer<typeof BalancerService>;

/** The desired state of a load balancer. All targets of a Hetzner load balancer serve all of its services. */
export const DesiredBalancer = z.object({
  /** Unique in the project, so it identifies the load balancer. */
  name: z.string(),
  /** Its fixed address in the private network. */
  address: z.string(),
  /** ID of the check that sums it up, together with the others that serve the same purpose. */
  summaryCheck: z.string(),
  type: z.string(),
  algorithm: z.enum(['round_robin', 'least_connections']),
  isPublic: z.boolean(),
  services: z.array(BalancerService),
  /** Hosts with the private address that identifies them at Hetzner. */
  targets: z.array(z.object({ host: z.string(), address: z.string() })),
});
export type DesiredBalancer = z.infer<typeof DesiredBalancer>;

/** The desired A records of one name. */
export const DesiredRecord = z.object({
  /** For example `keybuzz.io`. */
  zone: z.string(),
  /** Relative to the zone: `minio-01`. */
  name: z.string(),
  /** IPv4 addresses. */
  addresses: z.array(z.string()),
  ttlSeconds: z.number().int(),
});
export type DesiredRecord = z.infer<typeof DesiredRecord>;

/** The desired state of a module's resources at Hetzner. */
export const DesiredCloud = z.object({
  balancers: z.array(DesiredBalancer),
  records: z.array(DesiredRecord),
  /** Differences in name or private address are reported, never changed. */
  servers: z.array(z.object({ host: z.string(), address: z.string() })),
  /** Names of hosts in other environments: they may be in the project, or not. */
  otherServers: z.array(z.string()).optional(),
  /** Names of the hosts that should have delete and rebuild protection. */
  serversWithData: z.array(z.string()).optional(),
});
export type DesiredCloud = z.infer<typeof DesiredCloud>;

/** Reset one host's server, or turn it on if it is off. It is done when the host answers over SSH with a new boot ID. */
export const PowerWork = z.object({
  do: z.literal('power'),
  host: z.string(),
  /** The private address that identifies it at Hetzner. */
  address: z.string(),
  /** Shown to people: what the host is part of, one line each. */
  partOf: z.array(z.string()),
  /** Prints the host's boot ID and the seconds since that boot, as facts `boot` and `uptime`. */
  bootScript: z.object({ script: z.string(), scriptHash: z.string() }),
});
export type PowerWork = z.infer<typeof PowerWork>;

/**
 * Turn a lost host off for good, so that it can't serve while another takes its place. It is done only when Hetzner reports
 * the server as off and nothing accepts connections at its address any more.
 */
export const PowerOffWork = z.object({
  /**
   * This work is still called `fence`, because stored plans use that name. Everywhere else, a fence is the fencing token of a
   * lock.
   */
  do: z.literal('fence'),
  ...PowerWork.pick({ host: true, address: true, partOf: true, bootScript: true }).shape,
  /** Ports of its services; like SSH's, they must be closed in the end. */
  ports: z.array(z.number().int()),
  /** Shown to people while the host still answers: what to do instead. */
  instead: z.string(),
});
export type PowerOffWork = z.infer<typeof PowerOffWork>;

/** A step's work on one load balancer, DNS zone or server, whose name takes the place of a host's. */
export const CloudWork = z.discriminatedUnion('do', [
  /** Bring it to its desired state; what we don't manage stays unless `prune` is set. */
  z.object({ do: z.literal('reconcile'), balancer: DesiredBalancer, prune: z.boolean() }),
  /** Take one target out, provided that every port keeps another healthy target. */
  z.object({ do: z.literal('drain'), balancer: DesiredBalancer, target: z.string() }),
  /** Put the target back and wait until the ports that were healthy before it was taken out are healthy again. */
  z.object({ do: z.literal('restore'), balancer: DesiredBalancer, target: z.string() }),
  /** Like `drain`, before the host stops. Nothing happens unless it is a healthy, private target. */
  z.object({ do: z.literal('leave'), balancer: DesiredBalancer, target: z.string() }),
  /** Like `restore`, after `leave`. */
  z.object({ do: z.literal('rejoin'), balancer: DesiredBalancer, target: z.string() }),
  /** Write DNS records, if their zone is in our project. */
  z.object({ do: z.literal('records'), zone: z.string(), records: z.array(DesiredRecord) }),
  PowerWork,
  PowerOffWork,
]);
export type CloudWork = z.infer<typeof CloudWork>;

/** Work that compares desired and current state until they match, so repeating it is harmless. */
export type ProjectWork = Exclude<CloudWork, PowerWork | PowerOffWork>;

/** Takes the place of a host's name for answers from Hetzner's API. */
export const HETZNER = 'hetzner';

/** The name of the load balancer, zone or server that this work is for. */
export function getPlace(work: CloudWork): string {
  if (work.do === 'power' || work.do === 'fence') return work.host;
  return work.do === 'records' ? work.zone : work.balancer.name;
}

/** True for work around a host's reboot, which can also do without Hetzner. */
export function isLifeCycle(work: CloudWork): boolean {
  return work.do === 'leave' || work.do === 'rejoin';
}

/**
 * Returns the fields of a step that does this work. Nobody needs permission for what merely follows from work on a host,
 * which is the host's DNS records and its place in a load balancer.
 */
export function placeWork(work: CloudWork[]): { work: CloudWork[]; places: string[]; targets: string[] } {
  const targets = work.filter((one) => one.do !== 'records' && !isLifeCycle(one));
  return { work, places: work.map(getPlace), targets: targets.map(getPlace) };
}
