/** Port of Patroni's REST API. */
export const PATRONI_PORT = 8008;

/** Ports on each proxy: HAProxy to the primary, HAProxy to the replicas, PgBouncer to the primary. */
export const ENTRY_PORTS = { write: 5432, read: 5433, pooler: 6432 } as const;
