import type { Fleet } from '../../fleet/host/fleet.ts';

/** The phases of a failover in their order, each with the log line that ends it. */
export type PhaseEnds = Readonly<Record<string, RegExp>>;

/** systemd's line for a process that was killed. */
const KILLED = /Main process exited, code=killed/;

/** The journals of the hosts since a Unix time in seconds, merged. Each line starts with its time: they share a clock. */
export async function readJournals(fleet: Fleet, hosts: readonly string[], since: number): Promise<string[]> {
  const command = `journalctl --quiet --output short-unix --since @${since.toFixed(3)}`;
  const journals = await Promise.all(hosts.map((host) => fleet.exec(host, command)));
  return journals.flatMap(({ stdout }) => stdout.match(/^\d.*/gm) ?? []).sort();
}

/**
 * Splits an outage into its phases, in seconds. The rest is `switch`: until clients write again on every endpoint.
 * Throws if a line is missing.
 */
export function splitOutage(journal: readonly string[], ends: PhaseEnds, seconds: number): Record<string, number> {
  const firstAfter = (time: number, pattern: RegExp): number => {
    const line = journal.find((each) => parseFloat(each) >= time && pattern.test(each));
    if (line === undefined) throw new Error(`No line matches ${String(pattern)}:\n${journal.join('\n')}`);
    return parseFloat(line);
  };
  const killed = firstAfter(0, KILLED);
  const phases: Record<string, number> = {};
  let start = killed;
  for (const [phase, pattern] of Object.entries(ends)) {
    const end = firstAfter(start, pattern);
    phases[phase] = end - start;
    start = end;
  }
  return { ...phases, switch: seconds - (start - killed) };
}
