/**
 * Calls `work` at each interval, unless its previous call is still running. `failed` gets an error once, not for as long
 * as it lasts. Returns a function that stops the calls and waits for the last one.
 */
export function repeat(
  everyMs: number,
  work: () => Promise<void>,
  failed: (error: unknown) => void,
): () => Promise<void> {
  let running: Promise<void> | undefined;
  let lastError = '';

  async function run(): Promise<void> {
    try {
      await work();
      lastError = '';
    } catch (error) {
      if (String(error) !== lastError) failed(error);
      lastError = String(error);
    }
  }

  const timer = setInterval(() => {
    running ??= run().finally(() => (running = undefined));
  }, everyMs);
  return async () => {
    clearInterval(timer);
    await running;
  };
}
