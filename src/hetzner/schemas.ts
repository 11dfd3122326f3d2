import * as z from 'zod';

// Only the fields we use, so that other changes of Hetzner's API can't break us.

const id = z.number().int().positive();

/** Hetzner leaves out what is not set, or sends null. */
const withDefault = <T>(schema: z.ZodType<T>, fallback: T) => schema.nullish().transform((value) => value ?? fallback);

/** A list without the entries that we can't read: one odd resource must not block the work on all others. */
const readable = <T>(schema: z.ZodType<T>) =>
  withDefault(z.array(z.unknown()), []).transform((entries) =>
    entries.flatMap((entry) => schema.safeParse(entry).data ?? []),
  );

export const NamedResponse = z.object({ id, name: z.string() });

export const ListedAction = z.object({
  id,
  command: z.string(),
  resources: readable(z.object({ id, type: z.string() })),
});
export type ListedAction = z.infer<typeof ListedAction>;

export const ActionResponse = z.object({
  id,
  command: z.string(),
  status: z.enum(['running', 'success', 'error']),
  error: z.object({ code: z.string(), message: z.string() }).nullish(),
});
export type ActionResponse = z.infer<typeof ActionResponse>;

/** An action that a run is about to request: the server's first one with this command whose ID is above `after`. */
export const ActionRequest = z.object({ server: z.number(), command: z.string(), after: z.number() });
export type ActionRequest = z.infer<typeof ActionRequest>;

const health = readable(
  z.object({ listen_port: z.number().int(), status: z.enum(['healthy', 'unhealthy', 'unknown']).catch('unknown') }),
);

const serverTarget = { use_private_ip: withDefault(z.boolean(), false), health_status: health };

export const TargetResponse = z.discriminatedUnion('type', [
  z.object({ type: z.literal('server'), server: z.object({ id }), ...serverTarget }),
  z.object({ type: z.literal('ip'), ip: z.object({ ip: z.string() }), health_status: health }),
  z.object({ type: z.literal('label_selector'), label_selector: z.object({ selector: z.string() }) }),
]);
export type TargetResponse = z.infer<typeof TargetResponse>;

export const ServiceResponse = z.object({
  protocol: z.enum(['tcp', 'http', 'https']),
  listen_port: z.number().int(),
  destination_port: z.number().int(),
  proxyprotocol: z.boolean(),
  health_check: z.object({
    protocol: z.enum(['tcp', 'http']),
    port: z.number().int(),
    interval: z.number().int(),
    timeout: z.number().int(),
    retries: z.number().int(),
    http: z
      .object({
        path: withDefault(z.string(), '/'),
        tls: withDefault(z.boolean(), false),
        status_codes: withDefault(z.array(z.string()), ['2??', '3??']),
      })
      .nullish(),
  }),
});
export type ServiceResponse = z.infer<typeof ServiceResponse>;

export const BalancerResponse = z.object({
  id,
  name: z.string(),
  public_net: z.object({ enabled: z.boolean() }),
  private_net: readable(z.object({ network: id, ip: z.string() })),
  load_balancer_type: z.object({ name: z.string(), max_services: z.number().int() }),
  algorithm: z.object({ type: z.string() }),
  services: readable(ServiceResponse),
  targets: readable(TargetResponse),
});
export type BalancerResponse = z.infer<typeof BalancerResponse>;

export const ServerResponse = z.object({
  id,
  name: z.string(),
  status: z.string(),
  labels: z.record(z.string(), z.string()).optional().catch(undefined),
  protection: z.object({ delete: z.boolean(), rebuild: z.boolean() }).catch({ delete: false, rebuild: false }),
  private_net: readable(z.object({ network: id, ip: z.string(), alias_ips: readable(z.string()) })),
});
export type ServerResponse = z.infer<typeof ServerResponse>;

export const NetworkResponse = z.object({
  id,
  name: z.string(),
  subnets: readable(z.object({ type: z.string(), ip_range: z.string().optional(), network_zone: z.string() })),
});
export type NetworkResponse = z.infer<typeof NetworkResponse>;

export const ZoneResponse = z.object({ mode: z.enum(['primary', 'secondary']) });

export const RrsetResponse = z.object({
  name: z.string(),
  type: z.string(),
  ttl: z.number().int().nullable(),
  records: z.array(z.object({ value: z.string() })),
});
export type RrsetResponse = z.infer<typeof RrsetResponse>;

export const PageResponse = z.object({
  meta: z.object({ pagination: z.object({ next_page: z.number().int().nullable() }) }),
});

export const ErrorResponse = z.object({ error: z.object({ code: z.string(), message: z.string() }) });
