import { projectFile } from '../../src/core/project-file.ts';
import { readManifest } from '../slack/defaults.ts';
import { startWeb, type Web } from '../web/server.ts';
import type { Stage } from './stage.ts';
import { createDemoFaults } from './faults.ts';

/** The page, as built by `npm ci`. */
export const PAGE = projectFile('dist/page');

/** Serves the page, by default on a free port. `close` also ends all simulated failures. */
export async function openPage(stage: Stage, port: number | undefined): Promise<Web> {
  const { slack } = stage;
  const { slash_commands } = readManifest().features;
  const faults = createDemoFaults(stage);
  const web = await startWeb({
    slack,
    faults,
    directory: PAGE,
    ...(port === undefined ? {} : { port }),
    parts: {
      label: 'Demo: KeyBuzz is real, Slack and hosts are simulated',
      commands: slash_commands.map(({ command, description, usage_hint: hint }) => ({ command, description, hint })),
    },
  });
  return {
    url: web.url,
    async close() {
      await web.close();
      await faults.close();
    },
  };
}
