import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Secret, TOTP } from 'otpauth';
import { createSite } from '../../sandbox/demo/site.ts';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import { startFleet } from '../../sandbox/fleet/index.ts';
import { toBotUrl } from '../../sandbox/redis.ts';
import { openCommands } from '../../src/commands/open.ts';
import { createRemoteExecute, type SlackCaller } from '../../src/commands/remote.ts';
import { loadTerminalConfig } from '../../src/config/index.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { openCommandClient } from '../../src/jobs/store/command-channel.ts';
import type { Reply } from '../../src/presenters/reply.ts';
import { until } from '../fleet/host/process.ts';
import { openDeployment } from '../helpers/deployment.ts';
import { hasStopped } from '../helpers/slack/runs.ts';

export const POLICY = `
people:
  olga: { name: Olga, slack: [U0OPERATOR], logins: [olga] }
  anne: { name: Anne, slack: [U0APPROVER], logins: [anne] }
  aldo: { name: Aldo, slack: [U0APPROVER2], logins: [aldo] }
  victor: { name: Victor, slack: [U0VIEWER], logins: [victor] }
rules:
  - { who: [olga, anne, aldo], verbs: ['*'] }
  - { who: [victor], verbs: [status] }
approvals:
  disruptive: { approvals: 2, by: [olga, anne, aldo] }
  destructive: { approvals: 1, by: [olga, anne, aldo] }
breakGlass: { by: [olga], upTo: destructive }
`;

export const TOTP_KEY = 'canary-totp-key-'.repeat(2);

export function asSlackUser(userId: string, interaction: string = randomUUID()): SlackCaller {
  return { identity: { via: 'slack', userId, teamId: 'T0KEYBUZZ', homeTeam: 'T0KEYBUZZ' }, channel: '', interaction };
}

/** A worker process and simulated hosts that have `base`, with the terminal and the bot's way to send commands. */
export async function openSite(policy: string) {
  const files = createSite();
  const fleet = await startFleet({
    hosts: files.hosts.map((host) => ({ ...host, pace: 0 })),
    authorizedKey: files.publicKey,
  });
  for (const host of fleet.world.values()) host.deployed = new Set(BASE_DEPLOYED);
  files.pinHosts(fleet.knownHosts);
  const real = await openDeployment({ ...files, sshKeyFile: files.keyFile, sshPort: fleet.port });
  const writePolicy = (text: string) => writeFileSync(join(real.directory, 'policy.yaml'), text);
  writePolicy(policy);
  const environment = { ...real.buildEnvironment('worker'), KEYBUZZ_TOTP_KEY: TOTP_KEY };
  const worker = await real.start('worker', environment);
  const { engine, execute } = await openCommands({ config: loadTerminalConfig(environment), warn: () => undefined });
  const client = openCommandClient({ endpoint: parseRedisUrl(toBotUrl(real.redis.url)), prefix: 'keybuzz' });
  const waiting = { isExpired: () => false, onWait: () => undefined, signal: new AbortController().signal };

  const type = (login: string, text: string) =>
    execute(text, { identity: { via: 'terminal', login }, channel: '', interaction: randomUUID() });
  async function follow(reply: Promise<Reply>, holds = hasStopped): Promise<RunState> {
    const { runId } = ((await reply) as { state: RunState }).state;
    return until(`run ${runId}`, 60_000, () => engine.run(runId).then((state) => (holds(state) ? state : undefined)));
  }
  return {
    real,
    fleet,
    worker,
    client,
    engine,
    execute,
    environment,
    writePolicy,
    type,
    follow,
    /** Sends a command as a bot does. */
    send: (caller: SlackCaller, text: string) => createRemoteExecute(client)(text, caller, waiting),
    /** Sets up somebody's codes; returns a function for the next one. */
    async enroll(login: string): Promise<() => string> {
      const { secret } = (await type(login, 'totp enroll')) as { secret: string };
      const codes = new TOTP({ secret: Secret.fromBase32(secret) });
      await type(login, `totp confirm ${codes.generate()}`);
      return () => codes.generate({ timestamp: Date.now() + 30_000 });
    },
    async close() {
      client.close();
      await engine.close();
      await Promise.all([real.close(), fleet.close()]);
      files.remove();
    },
  };
}

export type Site = Awaited<ReturnType<typeof openSite>>;
