import { totalmem } from 'node:os';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { findMessages, messageWith, readable } from '../../helpers/slack/messages.ts';
import { isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { until } from '../host/process.ts';
import { itLong } from '../../long/options.ts';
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

/** Listens on a port under the name that the second argument gives it. */
const LISTEN = `perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => shift, Listen => 1); $0 = shift; sleep'`;

/** `as_user` starts a process where `systemd-run --user` would; the one in a unit has a login, like a job of cron. */
const IMPOSTORS = `
${DOCKER_RUN} --name shop ${IMAGE} sleep infinity
docker kill shop
group=/sys/fs/cgroup/user.slice/user-65534.slice/user@65534.service/app.slice/ssh.service
mkdir -p $group
as_user() { (echo $BASHPID >$group/cgroup.procs; exec setsid setpriv --reuid 65534 "$@") </dev/null &>/dev/null & }
as_user bash -c 'exec -a "docker start -a shop" sleep 600'
as_user ${LISTEN} 7001 redis-server
as_user ${LISTEN} 7002 "a\\",pid=$(systemctl show -P MainPID ssh)"
systemd-run --unit billing --uid nobody bash -c 'exec -a "docker start -a shop" sleep 600'
systemd-run --unit jobs --expand-environment=no sh -c 'echo 65534 >/proc/self/loginuid; exec setpriv --reuid 65534 "$@"' sh ${LISTEN} 7003 job
timeout 30 sh -c 'until [ $(ss -Hltn | grep -c ":700[123] ") = 3 ]; do sleep 0.1; done' `;

describe('services of a host without a module', () => {
  let real: RunningFleet;
  const getTail = (run: RunState) => run.steps[0]?.hosts[0]?.tail;
  const shown = (text: string) => {
    const find = () => findMessages(real.slack, 'services-1').find((one) => readable(one).includes(text));
    return real.slack.waitFor(find, TIMEOUT_MS, text);
  };
  const posted = (text: string) =>
    until(text, TIMEOUT_MS, () => Promise.resolve(real.slack.wire().includes(encodeURIComponent(text)) || undefined));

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
      {
        name: 'cache-docker.service',
        runtime: 'systemd',
        state: 'running',
        image: 'fleet',
        container: 'cache',
        ports: [7777],
      },
      { name: 'job', state: 'exited' },
      { name: 'Mailer', state: 'restarting' },
      { name: 'ssh.service', state: 'running', ports: [22] },
    ]);
  });

  it("shows the host's disk, memory and services in its status", async () => {
    const [base, services] = (await command(real, `status ${HOST}`)).steps;
    const vitals = base?.checks.find(({ check }) => check === 'disk')?.vitals?.[HOST];
    expect(vitals).toMatchObject({ disk: { path: expect.stringMatching(/^\//) }, memory: { totalBytes: totalmem() } });
    expect(services?.checks[0]?.text).toBe(`Mailer keeps restarting on ${HOST}`);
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

  itLong("is not misled by the names, ports and units of an ordinary user's processes", async () => {
    await real.sh(HOST, IMPOSTORS);
    const listed = (await command(real, `services ${HOST}`)).steps[0]?.checks[0]?.services?.[HOST] ?? [];
    expect(listed.filter(({ ports }) => ports.some((port) => port > 7000 && port < 7004))).toEqual([]);
    expect(listed).toContainEqual(expect.objectContaining({ name: 'shop', state: 'stopped' }));
    const { preview } = await command(real, `restart ${HOST} shop`);
    expect(preview?.changes).toMatchObject([{ target: 'shop', detail: 'start' }]);
  });

  itLong('alerts about a container that was removed, unless it had --rm', async () => {
    await real.sh(HOST, `docker run -d --rm --name once --network host ${IMAGE} sleep infinity`);
    await real.sh(HOST, `${DOCKER_RUN} --name wiki ${IMAGE} sleep infinity; docker pause wiki`);
    await posted('wiki is paused');
    await real.sh(HOST, 'docker rm -f once; docker rm -f wiki');
    await posted(`wiki is gone from ${HOST}`);
    expect(real.slack.wire()).not.toMatch(/once%20(is%20|\(|%28)gone/);
  });

  it('notices an enabled daemon that never started, but does not restart a unit with docker run -d', async () => {
    const units = '/etc/systemd/system';
    await real.sh(HOST, `sed s/--rm/-d/ ${units}/cache-docker.service >${units}/late.service; systemctl enable late`);
    await real.sh(
      HOST,
      `sed 's/--rm --name cache/-dit --name bystander/' ${units}/cache-docker.service >${units}/spare.service; systemctl enable spare`,
    );
    const { steps } = await command(real, `services ${HOST}`);
    expect(steps[0]?.checks[0]?.text).toContain('late.service is stopped');
    // Only the container of the other unit has a restart policy.
    const detached = steps[0]?.checks[0]?.services?.[HOST]?.filter(({ isDetached }) => isDetached);
    expect(detached).toMatchObject([{ name: 'spare.service' }]);
    await posted('Disable that unit without');
    expect(describeOutcome(await command(real, `restart ${HOST} late`))).toMatch(/^refused: .*doesn't supervise/);
    await real.expectNoHarm();
  });

  itLong('says that Docker is not running when it cannot find a container', async () => {
    await real.sh(HOST, 'systemctl stop cache-docker docker.socket docker');
    expect(describeOutcome(await command(real, `restart ${HOST} mailer`))).toMatch(/^refused: .*Docker is not running/);
  });
});
