import { existsSync } from 'node:fs';
import type { Browser } from 'playwright-core';
import { readOptions, USAGE, type Options } from './demo/options.ts';
import { openPage, PAGE } from './demo/page.ts';
import { setStage, type Stage } from './demo/stage.ts';
import { writeCommand } from './demo/terminal.ts';

const print = (line: string) => void process.stdout.write(`${line}\n`);

/** Rejects when the user stops the demo. */
function untilStopped(signal: AbortSignal): Promise<never> {
  const stopped = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(new Error('stopped')), { once: true });
  });
  stopped.catch(() => undefined);
  return stopped;
}

/** Plays the page's tour in a headless browser. */
async function tour(url: string, directory: string, browser: Browser): Promise<number> {
  const { playTour } = await import('./demo/tour.ts');
  const paths = await playTour(browser, url, directory);
  print(`Finished the tour in ${Math.round(performance.now() / 1000)} s. Screenshots:\n${paths.join('\n')}`);
  return 0;
}

/** Serves the page until the user stops the demo or, with a browser, until the tour is finished. */
async function showPage(stage: Stage, options: Options & { browser: Browser | undefined }, stopped: Promise<never>) {
  const page = await openPage(stage, options.port);
  try {
    print(`\nOpen ${page.url}${options.isRunning ? '#first-day' : ''} in a browser.`);
    const command = writeCommand(stage);
    print(`In a terminal, you are Olga: ${command} status`);
    print(`An MCP client is Olga's assistant with the command: ${command} mcp`);
    print('Ctrl-C stops the demo.');
    const toured = options.browser === undefined ? [] : [tour(page.url, options.screens, options.browser)];
    return await Promise.race([...toured, stage.failed, stopped]);
  } finally {
    await page.close();
  }
}

/** Runs the demo and returns its exit code. */
async function main(options: Options): Promise<number> {
  if (!existsSync(PAGE)) throw new Error('Its page is not built yet. Run `npm run prepare`.');
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => stop.abort());
  const stopped = untilStopped(stop.signal);
  print('Starting the KeyBuzz demo: the real bot, worker and Redis, with a simulated Slack and simulated hosts.');
  // Start the browser first: it's the only dependency that may be missing.
  const headless = options.isTour ? await (await import('./web/browser.ts')).openBrowser() : undefined;
  try {
    const stage = await setStage(print, options.isRunning);
    try {
      return await showPage(stage, { ...options, browser: headless?.browser }, stopped);
    } finally {
      await stage.close();
    }
  } catch (error) {
    if (stop.signal.aborted) return 130;
    throw error;
  } finally {
    await headless?.close();
  }
}

function optionsOrUsage(): Options | undefined {
  try {
    return readOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n${USAGE}`);
    return undefined;
  }
}

// Exit explicitly: the tour may still be waiting for something that never appears.
try {
  const options = optionsOrUsage();
  process.exit(options === undefined ? 2 : await main(options));
} catch (error) {
  process.stderr.write(`The demo failed. ${error instanceof Error ? error.message : String(error)}\n`);
  process.exit(1);
}
