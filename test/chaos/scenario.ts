import { ROLL_HOSTS, SLOW_HOST, SPREAD_HOSTS, countStarts, type Pieces, type Shape } from './hosts/module.ts';
import { createRandom, type Random } from './random.ts';

/** Faults that can happen during a run. */
export const FAULT_KINDS = [
  /** SIGKILL the run's worker, then start a new one. */
  'kill-worker',
  /** SIGTERM the run's worker, then start a new one. */
  'stop-worker',
  /** SIGSTOP the run's worker until another one has taken over, then continue it. */
  'freeze-worker',
  /** Block its event loop for longer than its lease, while its sockets keep receiving data. */
  'block-worker',
  /** Delete the run's lease, so that another worker takes over. */
  'take-lease',
  /** The host kills our SSH sessions. */
  'cut',
  /** The connection breaks while the start script is being uploaded ... */
  'cut-upload',
  /** ... after the unit was started, before the answer is sent ... */
  'cut-start',
  /** ... in the middle of some output ... */
  'cut-output',
  /** ... or before the host reports how the unit ended. */
  'cut-result',
  /** The host is unplugged: no packets, and no closed sockets. */
  'silence',
  /** The host kills all SSH sessions and refuses new ones, for longer than a worker waits. */
  'refuse',
  /** The host reboots, which kills its units. */
  'reboot',
  /** SIGKILL the bot, then start a new one. */
  'kill-bot',
  /** SIGKILL the bot's Redis, then restart it with its files. */
  'kill-redis',
  /** Redis accepts commands but doesn't answer. */
  'redis-away',
  /** Slack answers every call with 500 and closes all sockets. */
  'slack-away',
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

export interface Fault {
  kind: FaultKind;
  /** Injected after this many hosts have started work ... */
  afterStarts: number;
  /** ... plus this delay. */
  delayMs: number;
  /** The affected host, for faults of hosts. */
  host: string;
  /** Duration, for faults that have one. */
  forMs: number;
}

/** How the approval request is answered. */
const CLICKED = ['click', 'two-people', 'delivered-twice'] as const;
/** Less often, because it takes 15 s until a new bot gets the killed one's jobs. */
const BOT_KILLED = ['bot-killed-before', 'bot-killed-after'] as const;
export type Approving = (typeof CLICKED)[number] | (typeof BOT_KILLED)[number];

/** Everything that a seed determines. */
export interface Scenario {
  seed: number;
  shape: Shape;
  approving: Approving;
  /** Number of workers. Blind ones have a lease of one minute, and don't notice when they lose it. */
  workers: number;
  isBlind: boolean;
  /** The processes' clocks differ by an hour. */
  areClocksApart: boolean;
  faults: Fault[];
  pieces: Pieces;
}

/** `short`: outages last seconds. `long`: half a minute for Redis, minutes for Slack. */
export type Scale = 'short' | 'long';

/** How long a worker's event loop is blocked, ms: several leases. */
export const BLOCKED_MS = 1_600;

/** Minimum and maximum duration of each fault, ms. */
const DURATIONS_MS: Partial<Record<FaultKind, Record<Scale, [number, number]>>> = {
  'freeze-worker': { short: [700, 2_500], long: [700, 2_500] },
  silence: { short: [300, 2_000], long: [300, 2_000] },
  refuse: { short: [3_500, 5_000], long: [3_500, 5_000] },
  'kill-redis': { short: [100, 1_500], long: [100, 1_500] },
  'redis-away': { short: [2_500, 3_500], long: [30_000, 30_000] },
  'slack-away': { short: [3_000, 5_000], long: [60_000, 120_000] },
};

/** A fault that waits for its own moment, so it may be set before the first host starts. */
function isTrap(kind: FaultKind): boolean {
  return kind.startsWith('cut-');
}

interface Draw {
  random: Random;
  shape: Shape;
  scale: Scale;
}

/** The theme's first fault comes early enough to interrupt work. */
function drawFault({ random, shape, scale }: Draw, kind: FaultKind, isFirst: boolean): Fault {
  const [min, max] = DURATIONS_MS[kind]?.[scale] ?? [0, 0];
  const early = SPREAD_HOSTS.length;
  const afterStarts = isTrap(kind) ? random.integer(0, early) : random.integer(1, isFirst ? early : countStarts(shape));
  // In the rolling step, the host that started last is the one at work.
  const rolling = shape === 'rolling' ? ROLL_HOSTS[afterStarts - SPREAD_HOSTS.length - 1] : undefined;
  const isSlow = shape === 'stopping' && random.oneIn(2);
  const host = rolling ?? (isSlow ? SLOW_HOST : random.pick(SPREAD_HOSTS as [string, ...string[]]));
  const delayMs = isTrap(kind) ? 0 : random.integer(0, 900);
  return { kind, afterStarts, delayMs, host, forMs: random.integer(min, max) };
}

interface Theme {
  first: FaultKind;
  others: [FaultKind, ...FaultKind[]];
  isBlind?: true;
  areClocksApart?: true;
}

/** Seeds go through the themes in order, so that a few seeds cover all of them; the rest is random. */
const THEMES: readonly [Theme, ...Theme[]] = [
  { first: 'kill-worker', others: ['kill-worker', 'cut'] },
  { first: 'take-lease', others: ['take-lease', 'freeze-worker', 'block-worker', 'refuse'], isBlind: true },
  { first: 'cut-upload', others: ['cut-start', 'kill-worker'] },
  { first: 'kill-bot', others: ['kill-worker', 'stop-worker'] },
  { first: 'freeze-worker', others: ['kill-redis', 'kill-worker', 'stop-worker'] },
  { first: 'refuse', others: ['silence', 'kill-redis', 'stop-worker', 'kill-worker'] },
  { first: 'reboot', others: ['kill-worker', 'cut-start', 'stop-worker'] },
  { first: 'block-worker', others: ['block-worker', 'cut', 'cut-start'] },
  { first: 'redis-away', others: ['cut', 'kill-worker', 'block-worker'] },
  { first: 'cut-result', others: ['cut-output', 'cut-upload', 'silence'] },
  { first: 'slack-away', others: ['kill-worker', 'cut-output'] },
  { first: 'kill-worker', others: ['take-lease', 'freeze-worker', 'refuse'], areClocksApart: true },
  { first: 'cut', others: ['cut', 'silence', 'kill-redis'] },
];

/**
 * Seed 0 is fixed: stopping a service continues behind a broken connection while the run's clean-up starts it again.
 */
const OVERTAKEN: Scenario = {
  seed: 0,
  shape: 'stopping',
  approving: 'click',
  workers: 2,
  isBlind: false,
  areClocksApart: false,
  faults: [{ kind: 'refuse', afterStarts: 3, delayMs: 300, host: SLOW_HOST, forMs: 4_000 }],
  pieces: { spread: 4, roll: 3, stop: 100 },
};

/** The scenario of a seed, always the same. */
export function drawScenario(seed: number, scale: Scale = 'short'): Scenario {
  if (seed === 0) return OVERTAKEN;
  const random = createRandom(seed);
  const { first, others, isBlind = false, areClocksApart = false } = THEMES[seed % THEMES.length] ?? THEMES[0];
  const shape: Shape = random.oneIn(2) ? 'stopping' : 'rolling';
  const kinds = [first, ...Array.from({ length: random.integer(1, 2) }, () => random.pick(others))];
  const approving =
    first === 'kill-bot' ? random.pick(BOT_KILLED) : random.pick<Approving>(random.oneIn(6) ? BOT_KILLED : CLICKED);
  const faults = kinds.map((kind, index) => drawFault({ random, shape, scale }, kind, index === 0));
  faults.sort((one, other) => one.afterStarts - other.afterStarts || one.delayMs - other.delayMs);
  const needsTwo = isBlind || areClocksApart || kinds.includes('freeze-worker') || kinds.includes('block-worker');
  return {
    seed,
    shape,
    approving,
    workers: needsTwo || random.oneIn(3) ? 2 : 1,
    isBlind,
    areClocksApart,
    faults,
    // Stopping the service may take longer than a worker waits for its host.
    pieces: {
      spread: random.integer(4, 12),
      roll: random.integer(3, 6),
      stop: random.oneIn(3) ? 60 : random.integer(2, 8),
    },
  };
}

/** A scenario as one line, for people. */
export function describeScenario({ seed, approving, workers, shape, faults, ...more }: Scenario): string {
  const faultTexts = faults.map(({ kind, afterStarts, delayMs }) => `${kind} at host ${afterStarts} +${delayMs} ms`);
  const who = `${workers}${more.isBlind ? ' blind' : ''} worker${workers === 1 ? '' : 's'}`;
  const clocks = more.areClocksApart ? ' with clocks apart' : '';
  return `seed ${seed}: ${shape}, ${who}${clocks}, ${approving}, ${faultTexts.join(', ')}`;
}
