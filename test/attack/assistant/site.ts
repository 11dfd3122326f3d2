import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { findLogin } from '../../../src/config/index.ts';
import { describeOutcome, isOver } from '../../helpers/slack/runs.ts';
import { MCP, startAssistant } from '../../mcp/client.ts';
import { openSite } from '../site.ts';

/** Whoever runs the tests is Olga. */
export const OLGA = findLogin({});

/** Everyone may do everything, with as few approvals as a valid policy can have. */
export const LOOSEST = `
people:
  olga: { name: Olga, slack: [U0OPERATOR], logins: [${OLGA}] }
  anne: { name: Anne, slack: [U0APPROVER], logins: [anne] }
rules: [{ who: [everyone], verbs: ['*'] }]
approvals:
  self: confirm
  disruptive: { approvals: 0, by: [everyone] }
  destructive: { approvals: 1, by: [everyone] }
breakGlass: { by: [everyone], upTo: destructive }
`;

/** A site with the loosest policy, and Olga's assistant. */
export async function openAssistedSite() {
  const site = await openSite(LOOSEST);
  const assistant = await startAssistant(MCP, site.environment);
  const listOpen = () => site.engine.runs({ limit: Infinity, openOnly: true });
  const { credentialsDirectory } = site.real;
  return {
    ...site,
    assistant,
    listOpen,
    async deploy(module: string) {
      expect(describeOutcome(await site.follow(site.type('anne', `deploy ${module}`)))).toMatch(/^ok/);
    },
    /** The modules' passwords and keys. */
    readSecrets: () =>
      readdirSync(credentialsDirectory).flatMap(
        (file) => readFileSync(join(credentialsDirectory, file), 'utf8').match(/(?<==)\S{16,}/g) ?? [],
      ),
    /** Lets this host's service `app` have logged these lines. */
    writeLog(host: string, log: string[]) {
      Object.assign(site.fleet.world.get(host) ?? {}, {
        containers: [{ name: 'app', image: 'app:1', ports: [], log }],
      });
    },
    /** Ends the runs that wait for people. */
    async clear() {
      for (const { runId, status } of await listOpen()) {
        await site.follow(site.type('anne', `${status === 'paused' ? 'abandon' : 'cancel'} ${runId}`), isOver);
      }
    },
    async close() {
      await assistant.client.close();
      await site.close();
    },
  };
}

export type AssistedSite = Awaited<ReturnType<typeof openAssistedSite>>;
