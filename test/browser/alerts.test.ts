import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { DESK, PHONE, type Visitor } from '../../sandbox/web/visitor.ts';
import { NOTHING_LEFT } from '../sandbox/demo-process.ts';
import { hoursAhead, openDemoPage, type DemoPage } from './demo-page.ts';

describe('alerts and the home tab, on the page of the demo', () => {
  let demo: DemoPage;
  let visitor: Visitor;
  const dialog = () => visitor.page.getByRole('dialog');
  const endSilence = async () => {
    await visitor.press('keybuzz_unsilence');
    await visitor.page.locator('main [data-action=keybuzz_unsilence]').waitFor({ state: 'detached' });
  };

  beforeAll(async () => {
    demo = await openDemoPage();
    ({ visitor } = demo);
  }, 120_000);

  afterAll(async () => {
    expect(await demo.close()).toEqual(NOTHING_LEFT);
  }, 60_000);

  it('shows every service on the home tab', async () => {
    // A cause after its name would mean that it is not healthy.
    await visitor.homeWith(/RabbitMQ(?!:)(.*: not deployed){5}/s);
    expect(await visitor.flaws()).toEqual([]);
    await visitor.openOps();
  }, 120_000);

  it('opens one alert when a node is killed, with the failed checks in its thread', async () => {
    await visitor.simulate('kill-broker');
    const alert = visitor.newest('RabbitMQ is down on queue-02');
    await alert.getByText('Queues still work').waitFor();
    const thread = await visitor.openThread('RabbitMQ is down on queue-02');
    // If the node dies during a round, some checks fail a round later, which would void the next test's acknowledgement.
    await thread.getByText('12 of 15 checks failed').waitFor();
    expect(await visitor.flaws()).toEqual([]);
    await visitor.closeThread();
  });

  it('can be acknowledged, and silenced for an hour', async () => {
    await visitor.press('keybuzz_alert_ack');
    await visitor.newest('is on it').waitFor();
    const unacknowledged = visitor.page.locator('main .message:has([data-action=keybuzz_alert_ack])');
    expect(await unacknowledged.allInnerTexts()).toEqual([]);
    await visitor.choose('Silence for 1 hour');
    await visitor.newest('Silenced until').waitFor();
    await endSilence();
  });

  it('can be silenced until a time in the future', async () => {
    await visitor.choose('Silence until…');
    const until = dialog().getByLabel('Silence until');
    expect(await until.inputValue()).not.toBe('');
    await until.fill(hoursAhead(-1));
    await visitor.answer('Silence');
    await dialog().getByText('Choose a time in the future').waitFor();
    await until.fill(hoursAhead(5));
    await dialog().getByLabel('Reason').fill('new disks');
    expect(await visitor.flaws()).toEqual([]);
    await visitor.answer('Silence');
    await visitor.newest('Silenced until').waitFor();
    await endSilence();
  });

  it('is resolved by the plan that it offers', async () => {
    await visitor.choose('Show status');
    await visitor.newest('RabbitMQ is degraded').waitFor();
    await visitor.press('keybuzz_alert_deploy');
    await visitor.newest('Approve deploy of rabbitmq?').getByText('1 on 1 host').waitFor();
    await visitor.actAs('Anne');
    await visitor.press('keybuzz_approve', 'Approve');
    await visitor.newest(/Resolved after.*: RabbitMQ on queue-02/).waitFor();
    expect(await visitor.flaws()).toEqual([]);
    expect(await visitor.page.locator('main .message', { hasText: /Resolved after|is down on/ }).count()).toBe(1);
  }, 120_000);

  it('monitors a service from its deploy on: a killed primary opens an alert, which its fix resolves', async () => {
    await visitor.actAs('Olga');
    await visitor.runApproved('/keybuzz deploy redis', ['Anne']);
    await visitor.newest('Deployed redis').waitFor();
    await visitor.simulate('kill-primary');
    await visitor.newest('Redis is down on redis-0').getByText('Reads and writes work').waitFor();
    await visitor.press('keybuzz_alert_deploy');
    await visitor.newest('Approve deploy of redis?').getByText('2 on 1 host').waitFor();
    await visitor.actAs('Olga');
    await visitor.press('keybuzz_approve', 'Approve');
    await visitor.newest(/Resolved after.*: Redis on redis-0/).waitFor();
    expect(await visitor.flaws()).toEqual([]);
  }, 120_000);

  it("rebuilds a replica with damaged data by the alert's button", async () => {
    await visitor.simulate('tear-file');
    await visitor.newest('its append-only file is damaged').getByRole('button', { name: 'Plan repair' }).click();
    await visitor.newest('Approve repair of redis').waitFor();
    await visitor.actAs('Anne');
    await visitor.press('keybuzz_approve', 'Approve');
    await visitor.newest('Repaired redis').waitFor();
    expect(await visitor.flaws()).toEqual([]);
  }, 120_000);

  it('deploys with a form of the home tab, whose approver finds the request there', async () => {
    await visitor.actAs('Olga');
    await visitor.openHome();
    await visitor.openForm('deploy');
    await visitor.answer('Start');
    await dialog().getByText('Please complete this required field.').waitFor();
    await dialog().getByLabel('Module').selectOption('minio');
    await dialog().getByLabel('Plan, then apply after approval').check();
    await visitor.answer('Start');
    await dialog().waitFor({ state: 'detached' });
    await visitor.actAs('Anne');
    const home = await visitor.homeWith(/Approve deploy of minio\?/);
    expect(await visitor.flaws()).toEqual([]);
    await home.getByRole('link', { name: 'Review' }).first().click();
    await visitor.press('keybuzz_approve', 'Approve');
    await visitor.newest('Deployed minio').waitFor();
    await visitor.homeWith(/Last change: deploy minio/);
  }, 120_000);

  it('offers only services that can fail over in the form for a failover', async () => {
    await visitor.openForm('failover');
    const module = dialog().getByLabel('Module');
    expect(await module.locator('option').allTextContents()).not.toContain('base');
    await module.selectOption('redis');
    await visitor.answer('Start');
    await dialog().waitFor({ state: 'detached' });
    await visitor.openOps();
    await visitor.newest('Approve failover of redis?').waitFor();
    expect(await visitor.flaws()).toEqual([]);
  });

  it('fits a phone, also in dark mode', async () => {
    const { page } = visitor;
    await page.setViewportSize(PHONE);
    await page.getByRole('button', { name: 'Dark' }).click();
    await page.getByRole('button', { name: 'Channels and people' }).click();
    await visitor.openHome();
    await visitor.openForm('deploy');
    expect(await visitor.flaws()).toEqual([]);
    await visitor.answer('Back');
    await page.setViewportSize(DESK);
    expect(demo.wrong).toEqual([]);
  });
});
