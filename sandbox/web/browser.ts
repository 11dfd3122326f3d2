import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chromium, type Browser } from 'playwright-core';

/** Debian's Chromium. */
const CHROMIUM = '/usr/bin/chromium';

/** No background traffic, and no sandbox, because root can't use it. */
const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-sync',
  '--disable-background-networking',
  '--disable-component-update',
];

/** A headless browser. */
export interface Headless {
  browser: Browser;
  /** Resolves when its processes have exited. */
  close: () => Promise<void>;
}

/** Starts Debian's Chromium. Throws an Error that says how to install it. */
export async function openBrowser(): Promise<Headless> {
  if (!existsSync(CHROMIUM)) {
    throw new Error('Chromium is not installed. Install it (Debian: `apt-get install chromium`) and try again.');
  }
  const server = await chromium.launchServer({
    executablePath: CHROMIUM,
    args: FLAGS,
    // The caller handles signals, because it has more to close than the browser.
    handleSIGINT: false,
    handleSIGTERM: false,
    handleSIGHUP: false,
    // Chromium creates a socket there, and a socket's path is limited to 108 characters (unix(7)).
    env: { ...process.env, TMPDIR: '/tmp' },
  });
  const exited = once(server.process(), 'exit');
  const close = async () => {
    await server.close();
    await exited;
  };
  try {
    return { browser: await chromium.connect(server.wsEndpoint()), close };
  } catch (error) {
    await close();
    throw error;
  }
}
