import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { freePort } from '../sandbox/redis.ts';
import { createSite, type Site } from '../sandbox/demo/site.ts';
import { startSlackSandbox, type SlackSandbox } from '../sandbox/slack/index.ts';
import { until } from './fleet/host/process.ts';
import { startCli, type CliProcess } from './helpers/cli.ts';
import { freshPrefix, startRedis, type PrivateRedis } from './helpers/redis.ts';

const TIMEOUT_MS = 60_000;

describe('keybuzz bot', () => {
  let redis: PrivateRedis;
  let slack: SlackSandbox;
  let site: Site;
  const running: CliProcess[] = [];

  beforeAll(async () => {
    site = createSite();
    redis = await startRedis();
    slack = await startSlackSandbox();
  });

  afterEach(async () => {
    for (const bot of running.splice(0)) {
      bot.child.kill('SIGKILL');
      await bot.ended;
    }
  });

  afterAll(async () => {
    await slack.close();
    await redis.stop();
    site.remove();
  });

  function start(environment: Record<string, string>): CliProcess {
    const bot = startCli(['bot'], {
      REDIS_URL: redis.url,
      KEYBUZZ_INVENTORY: site.inventoryFile,
      KEYBUZZ_POLICY: site.policyFile,
      SLACK_API_URL: slack.apiUrl,
      SLACK_BOT_TOKEN: slack.botToken,
      ...environment,
    });
    running.push(bot);
    return bot;
  }

  it('shows both connections, and why it is not ready without any', async () => {
    const healthPort = await freePort();
    const bot = start({
      KEYBUZZ_REDIS_PREFIX: freshPrefix(),
      SLACK_APP_TOKEN: slack.appToken,
      KEYBUZZ_HTTP: `127.0.0.1:${healthPort}`,
    });
    await bot.logged('ready');
    const ask = async (path: string) => {
      const answer = await fetch(`http://127.0.0.1:${healthPort}/${path}`);
      return { status: answer.status, text: await answer.text() };
    };
    expect((await ask('metrics')).text).toContain('keybuzz_slack_connections{role="bot"} 2');
    expect((await ask('readyz')).status).toBe(200);
    const heal = slack.fault({ method: 'websocket', kind: 'too_many_websockets', times: Infinity });
    slack.cutConnections();
    const sick = await until('not ready', TIMEOUT_MS, async () => {
      const answer = await ask('readyz');
      return answer.text.includes('no more connections') ? answer : undefined;
    });
    expect(sick.status).toBe(503);
    expect((await ask('metrics')).text).toContain('keybuzz_slack_connections{role="bot"} 0');
    heal();
    bot.child.kill('SIGTERM');
    expect(await bot.ended).toBe(0);
  });

  it('exits 78 when Slack refuses the app token, and names it', async () => {
    const bot = start({ KEYBUZZ_REDIS_PREFIX: freshPrefix(), SLACK_APP_TOKEN: 'xapp-1-A0-wrongwrong' });
    expect(await bot.ended).toBe(78);
    expect(bot.stderr()).toContain('SLACK_APP_TOKEN (invalid_auth)');
  });
});
