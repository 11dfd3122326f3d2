/** A service as an application is configured for it. */
export interface Application {
  service: 'redis' | 'postgresql' | 'mariadb' | 'rabbitmq' | 'minio';
  /** Where it accepts clients: its proxies, else its nodes. */
  addresses: readonly Address[];
  user: string;
  password: string;
  /** The database, or RabbitMQ's virtual host. */
  database: string;
  /** The pace of each client. Default: 100. */
  writeEveryMs?: number;
}

export interface Address {
  host: string;
  port: number;
}

/** One write. Unknown: there was no reply, so the service may or may not have it. */
export interface Write {
  /** Unique among the writes of all clients. */
  value: string;
  result: 'acknowledged' | 'refused' | 'unknown';
  /** When the result came, in seconds since the witness started. */
  at: number;
  error?: string;
  /** The IP address that it was sent to. */
  sentTo?: string;
}

/** What the witness did. */
export interface Writes {
  /** Each client's writes, in the order of their results. */
  clients: Record<string, Write[]>;
  /** Up to when, in seconds since the witness started. */
  end: number;
}

/** What the witness did and found. */
export interface WitnessRecord extends Writes {
  /** The values that the service had afterwards. */
  found: string[];
}

/** What a client went through. */
export interface Experience {
  client: string;
  acknowledged: number;
  /** The longest time without an acknowledged write, from its first on. */
  pause: { from: number; seconds: number };
  /** The time from its last acknowledged write to the end. */
  silentSeconds: number;
  /** Acknowledged, but gone. */
  lost: Write[];
  /** How often each error came. */
  errors: Record<string, number>;
}

/** What a run that ended with ✓ promises. */
export interface Claim {
  /** The outage that it reported; undefined if it reports none. */
  outageSeconds?: number;
  /** A primary that replicates asynchronously was killed, so its last writes may be lost. */
  mayLoseLastWrites?: boolean;
}

/** How long the witness waits at the end for each client to write once more. */
export const END_SECONDS = 15;

/** By how much a client's pause may exceed the reported outage. */
const TOLERANCE_SECONDS = 1;

/** How long before a kill a write may have been acknowledged that no replica got. */
const REPLICATION_SECONDS = 1;

/** Sums up a record, client by client. */
export function summarizeRecord({ clients, end, found }: WitnessRecord): Experience[] {
  const kept = new Set(found);
  return Object.entries(clients).map(([client, writes]) => {
    const acknowledged = writes.filter(({ result }) => result === 'acknowledged');
    const times = acknowledged.length === 0 ? [0] : acknowledged.map(({ at }) => at);
    const pauses = times.map((from, index) => ({ from, seconds: (times[index + 1] ?? end) - from }));
    const errors: Record<string, number> = {};
    for (const { error } of writes) if (error !== undefined) errors[error] = (errors[error] ?? 0) + 1;
    return {
      client,
      silentSeconds: end - (times.at(-1) ?? 0),
      acknowledged: acknowledged.length,
      pause: pauses.reduce((longest, pause) => (pause.seconds > longest.seconds ? pause : longest)),
      lost: acknowledged.filter(({ value }) => !kept.has(value)),
      errors,
    };
  });
}

/** Where the record contradicts the claim, one sentence each; empty if the claim is true. */
export function objectionsTo(claim: Claim, record: WitnessRecord): string[] {
  const { outageSeconds = Number.POSITIVE_INFINITY, mayLoseLastWrites = false } = claim;
  return summarizeRecord(record).flatMap(({ client, pause, silentSeconds, lost }) => {
    const isLast = ({ at }: Write) => at <= pause.from && at >= pause.from - REPLICATION_SECONDS;
    const missed = lost.filter((write) => !(mayLoseLastWrites && isLast(write)));
    const objections = [];
    if (missed.length > 0) {
      objections.push(`${client} lost acknowledged writes: ${missed.length}, from ${missed[0]?.at.toFixed(1)} s on`);
    }
    if (silentSeconds >= END_SECONDS) {
      objections.push(`${client} could not write from ${(record.end - silentSeconds).toFixed(1)} s until the end`);
    } else if (pause.seconds > outageSeconds + TOLERANCE_SECONDS) {
      objections.push(`${client} could not write for ${pause.seconds.toFixed(2)} s, not ${outageSeconds} s`);
    }
    return objections;
  });
}

/** The same for a run that began at `from`, while the witness goes on. A pause that began earlier is not the run's. */
export function objectionsToPauses(outageSeconds: number, { clients, end }: Writes, from: number): string[] {
  const since = Object.entries(clients).map(
    ([client, writes]) => [client, writes.filter(({ at }) => at > from)] as const,
  );
  const found = since.flatMap(([, writes]) => writes.map(({ value }) => value));
  return objectionsTo({ outageSeconds }, { clients: Object.fromEntries(since), end, found });
}

/** A line for each client. */
export function describeRecord(record: WitnessRecord): string {
  const lines = summarizeRecord(record).map(({ client, acknowledged, pause, lost, errors }) => {
    const paused = `longest pause ${pause.seconds.toFixed(2)} s at ${pause.from.toFixed(1)} s`;
    const failed = Object.entries(errors).map(([error, times]) => `; ${times} × ${error}`);
    return `  ${client}: ${acknowledged} acknowledged, ${lost.length} lost, ${paused}${failed.join('')}`;
  });
  return lines.join('\n');
}
