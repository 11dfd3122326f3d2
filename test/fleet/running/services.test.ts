import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { findMessages, messageWith, readable } from '../../helpers/slack/messages.ts';
import { isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { command } from '../operator.ts';
import { DOCKER_RUN, IMAGE, openRunningFleet, type RunningFleet } from './running-fleet.ts';

const HOST = 'vault-01';
const CANARY = 'canaryRedisPassword0123456789';
const TIMEOUT_MS = 120_000;

const SETUP = `
mkdir /srv/app
echo 'echo login with ${CANARY}; echo SMTP_PASSWORD=unknownToUs; test -e /app/fixed && exec sleep infinity' >/srv/app/run
${DOCKER_RUN} --name Mailer --stop-signal KILL -v /srv/app:/app ${IMAGE} sh /app/run
docker run --name job --network host ${IMAGE} true
cat >/etc/systemd/system/cache-docker.service <<EOF
[Service]
ExecStart=docker run --rm --name cache --network host ${IMAGE} redis-server --port 7777
Restart=always
[Install]
WantedBy=multi-user.target
EOF
systemctl enable --now cache-docker
until ss -Hltn | grep -q :7777; do sleep 0.1; done`;

describe('services of a host without a module', () => {
  let real: RunningFleet;
  const getTail = (run: RunState) => run.steps[0]?.hosts[0]?.tail;
  const shown = (text: string) => {
    const find = () => findMessages(real.slack, 'services-1').find((one) => readable(one).includes(text));
    return real.slack.waitFor(find, TIMEOUT_MS, text);
  };

  beforeAll(async () => {
    const environment = { KEYBUZZ_MONITOR: 'services', KEYBUZZ_MONITOR_MS: '500' };
    real = await openRunningFleet([HOST], { 'redis.env': `REDIS_PASSWORD=${CANARY}\n` }, { environment });
    await real.sh(HOST, SETUP);
  }, 600_000);
  afterAll(() => real.close());

  it('alerts about a crash loop, and its button shows the log without passwords', async () => {
    const alert = await shown(`Mailer keeps restarting on ${HOST}`);
    expect(messageWith(real.slack, 'services-1', 'restart')).toBeDefined();
    const run = await real.startedBy(await real.slack.person('viewer').click(alert, 'keybuzz_logs'));
    expect(getTail(await real.when(run, isOver))).toContain(' SMTP_PASSWORD=[REDACTED]');
    expect(real.slack.wire()).toContain(encodeURIComponent('login with [REDACTED:REDIS_PASSWORD]'));
  });

  it('lists containers and units', async () => {
    const { steps } = await command(real, `services ${HOST}`);
    const listed = steps[0]?.checks[0]?.services?.[HOST]?.filter(({ name }) => name !== 'containerd.service');
    expect(listed).toMatchObject([
      { name: 'bystander', runtime: 'docker', state: 'running', image: 'fleet', restarts: 0 },
      { name: 'cache-docker.service', runtime: 'systemd', state: 'running', image: 'fleet', ports: [7777] },
      { name: 'job', state: 'exited' },
      { name: 'Mailer', state: 'restarting' },
      { name: 'ssh.service', state: 'running', ports: [22] },
    ]);
  });

  it('refuses to restart Docker, and what does not exist', async () => {
    expect(describeOutcome(await command(real, `restart ${HOST} docker`))).toMatch(/^refused: .*never stops it/);
    expect(describeOutcome(await command(real, `restart ${HOST} maler`))).toMatch(
      /^refused: .*Choose from Mailer, bystander/,
    );
  });

  it('tells the channel about a second failure, and starts that unit', async () => {
    await real.sh(HOST, 'systemctl stop cache-docker');
    const find = () => findMessages(real.slack, 'services-1').find((one) => one.reply_broadcast);
    const news = await real.slack.waitFor(find, TIMEOUT_MS, 'the second failure');
    expect(news.text).toBe(`cache-docker.service is stopped on ${HOST}`);
    expect(describeOutcome(await command(real, `restart ${HOST} cache-docker`))).toBe('ok: 1 pass');
  });

  it('reports whether a restart has helped, which resolves the alert', async () => {
    expect(describeOutcome(await command(real, `restart ${HOST} mailer`))).toBe('ok: 1 fail');
    await real.sh(HOST, 'touch /srv/app/fixed');
    expect(describeOutcome(await command(real, `restart ${HOST} mailer`))).toBe('ok: 1 pass');
    await shown('Resolved after');
  });

  it('notices an enabled daemon that never started, but does not restart a unit with docker run -d', async () => {
    const units = '/etc/systemd/system';
    await real.sh(HOST, `sed s/--rm/-d/ ${units}/cache-docker.service >${units}/late.service; systemctl enable late`);
    const { steps } = await command(real, `services ${HOST}`);
    expect(steps[0]?.checks[0]?.text).toContain('late.service is stopped');
    expect(describeOutcome(await command(real, `restart ${HOST} late`))).toMatch(/^refused: .*doesn't supervise/);
    await real.expectNoHarm();
  });

  it('says that Docker is not running when it cannot find a container', async () => {
    await real.sh(HOST, 'systemctl stop cache-docker docker.socket docker');
    expect(describeOutcome(await command(real, `restart ${HOST} mailer`))).toMatch(/^refused: .*Docker is not running/);
  });
});
