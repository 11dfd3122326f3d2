import { parseArgs } from 'node:util';
import { fileURLToPath } from 'node:url';

export const USAGE = `npm run demo -- [--port N] [--running | --script tour [--screens DIR]]
  --running       the first day: services already run in containers, and no host is enrolled
  --port N        port of the page (default: a free one)
  --script tour   run the page's tour and save screenshots; needs Debian's chromium and fonts-noto-color-emoji
  --screens DIR   where to save them (default: docs/screens)
`;

/** The parsed command line. */
export interface Options {
  /** Run the page's tour automatically. */
  isTour: boolean;
  /** Start with a running fleet that KeyBuzz doesn't know yet. */
  isRunning: boolean;
  /** Directory for its screenshots. */
  screens: string;
  /** Undefined: any free port. */
  port: number | undefined;
}

const SCREENS = fileURLToPath(new URL('../../docs/screens', import.meta.url));

function readPort(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const port = Number(text);
  if (/^\d{1,5}$/.test(text) && port > 0 && port < 65_536) return port;
  throw new Error(`--port '${text}' is not a valid port.`);
}

/** Parses the command line. Throws an Error with the mistake. */
export function readOptions(args: readonly string[]): Options {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...args],
    options: { script: text, screens: text, port: text, running: { type: 'boolean' } },
  });
  const { script, screens, running: isRunning = false } = values;
  if (isRunning && script !== undefined) throw new Error('Use either --running or --script.');
  if (script !== undefined && script !== 'tour') throw new Error(`Unknown script '${script}'. Use --script tour.`);
  if (screens !== undefined && script === undefined) throw new Error('--screens needs --script tour.');
  return { isTour: script !== undefined, isRunning, screens: screens ?? SCREENS, port: readPort(values.port) };
}
