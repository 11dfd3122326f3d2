import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

/** A machine counts as quiet if it is idle for this share of a sample. */
const IDLE_SHARE = 0.9;
const LOOK_MS = 100;
const DEADLINE_MS = 2_000;

/** Clock ticks of all processors so far: idle ones and all. */
async function ticks(): Promise<{ idle: number; all: number }> {
  const [line = ''] = (await readFile('/proc/stat', 'utf8')).split('\n');
  const counts = line.split(/\s+/).slice(1).map(Number);
  const [, , , idle = 0, waiting = 0] = counts;
  return { idle: idle + waiting, all: counts.slice(0, 8).reduce((sum, count) => sum + count, 0) };
}

/**
 * Waits until the machine is idle after the previous measurement: hosts are still busy ending login sessions after
 * their last connection has closed. Gives up after 2 s.
 */
export async function untilQuiet(): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  let before = await ticks();
  while (performance.now() < deadline) {
    await delay(LOOK_MS);
    const now = await ticks();
    if (now.idle - before.idle >= IDLE_SHARE * (now.all - before.all)) return;
    before = now;
  }
}
