import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { DESK, PHONE, type Visitor } from '../../sandbox/web/visitor.ts';
import { NOTHING_LEFT } from '../sandbox/demo-process.ts';
import { openDemoPage, type DemoPage } from './demo-page.ts';

describe('the page of the demo', () => {
  let demo: DemoPage;
  let visitor: Visitor;

  beforeAll(async () => {
    demo = await openDemoPage();
    ({ visitor } = demo);
  }, 120_000);

  afterAll(async () => {
    expect(await demo.close()).toEqual(NOTHING_LEFT);
  }, 60_000);

  it('completes the command and shows the help', async () => {
    const { page, newest } = visitor;
    await page.getByLabel('Message #ops').fill('/key');
    await page.keyboard.press('Tab');
    await page.keyboard.type('help');
    await page.keyboard.press('Enter');
    await newest('Deploy it').waitFor();
    expect(await newest('Deploy it').textContent()).toContain('Only visible to you');
  }, 120_000);

  it("doesn't let people approve their own run, or reject one without a reason", async () => {
    const { page } = visitor;
    await visitor.type('/keybuzz deploy redis');
    await visitor.press('keybuzz_approve', 'Approve');
    await visitor.newest("You can't approve your own run").waitFor();
    await visitor.actAs('Anne');
    await visitor.press('keybuzz_reject', 'Reject');
    await page.getByRole('dialog').getByText('Please complete this required field.').waitFor();
    await visitor.answer('Back');
  }, 120_000);

  it('resumes a deploy that was paused because a host was disconnected', async () => {
    await visitor.simulate('hold');
    await visitor.press('keybuzz_approve', 'Approve');
    await visitor.newest(/redis-02: setting up/).waitFor();
    await visitor.simulate('cut-host');
    await visitor.simulate('hold');
    await visitor.newest('is paused').waitFor();
    await visitor.simulate('cut-host');
    await visitor.press('keybuzz_resume');
    await visitor.newest('Deployed redis').waitFor();
    const thread = await visitor.openThread('Deployed redis');
    await thread.getByText('Resumed by').waitFor();
    await thread.getByText(/^deploy-redis-.*\.log/).waitFor();
    expect(await visitor.flaws()).toEqual([]);
    await visitor.closeThread();
  }, 120_000);

  it('shows the status of Redis in one line when it is healthy', async () => {
    await visitor.type('/keybuzz status redis');
    await visitor.newest(/Redis is healthy: primary redis-0\d, 2 of 2 replicas in sync/).waitFor();
  }, 120_000);

  it.each([
    ['failover', 'Failed over redis'],
    ['drill', 'Drill passed'],
  ])('shows what a %s has measured', async (verb, done) => {
    await visitor.actAs('Olga');
    await visitor.runApproved(`/keybuzz ${verb} redis`, ['Anne']);
    await visitor.newest(done).waitFor();
    const thread = await visitor.openThread(done);
    await thread.getByText('Write outage').waitFor();
    expect(await thread.innerText()).toMatch(/Write outage\s+[\d.]+ s[^]*Lost writes\s+0/);
    await visitor.closeThread();
  });

  it('creates load balancers at the simulated Hetzner, and corrects what was changed there by hand', async () => {
    await visitor.actAs('Olga');
    await visitor.runApproved('/keybuzz deploy lb', ['Anne']);
    await visitor.newest('Deployed lb').waitFor();
    await visitor.simulate('hetzner-edit');
    await visitor.actAs('Olga');
    await visitor.type('/keybuzz status lb');
    await visitor.newest(/Load balancers (?:is|are) degraded/).waitFor();
    await visitor.runApproved('/keybuzz deploy lb', ['Anne']);
    await visitor.newest(/Deployed lb in [^·]+ · 2 changes/).waitFor();
    expect(await visitor.flaws()).toEqual([]);
  }, 120_000);

  it('deploys MinIO, and has nothing to change the second time', async () => {
    await visitor.actAs('Olga');
    await visitor.runApproved('/keybuzz deploy minio', ['Anne']);
    await visitor.newest(/Deployed minio.*\d+ changes on \d hosts/).waitFor();
    await visitor.actAs('Olga');
    await visitor.type('/keybuzz deploy minio');
    await visitor.newest('minio is up to date').waitFor();
    expect(await visitor.flaws()).toEqual([]);
  }, 120_000);

  it("shows the platform's checklist, each line with its evidence", async () => {
    await visitor.type('/keybuzz validate');
    const checklist = visitor.newest(/Platform checklist: \d+ of 20 passed/);
    await checklist.waitFor();
    const text = await checklist.innerText();
    expect(text).toMatch(/RabbitMQ: 15 of 15 checks passed/);
    expect(text).toMatch(/MinIO: 10 of 10 checks passed; MinIO gets no more security updates/);
    expect(text).toMatch(/HAProxy: lb-haproxy \(10\.0\.0\.10\): configured correctly/);
    expect(text).toMatch(/Redis: drill today: outage \d+\.\d+s/);
    expect(text).toMatch(/PostgreSQL: no successful failover or drill yet/);
    expect(await visitor.flaws()).toEqual([]);
  });

  it("lists the apps, and doesn't take a CronJob's asterisks for bold", async () => {
    await visitor.type('/keybuzz apps');
    expect(await visitor.newest('5 apps in 3 namespaces').innerText()).toContain('shop/invoices · CronJob');
    await visitor.type('/keybuzz status shop/invoices');
    expect(await visitor.newest('shop/invoices is healthy').innerText()).toContain('0 3 ∗ ∗ ∗');
  });

  it('shows no raw markup, and nothing wider than the page, on a desktop and a phone', async () => {
    const { page } = visitor;
    expect(await visitor.flaws()).toEqual([]);
    await page.setViewportSize(PHONE);
    expect(await visitor.flaws()).toEqual([]);
    await page.getByRole('button', { name: 'Channels and people' }).click();
    await visitor.actAs('Olga');
    await visitor.openOps();
    await visitor.type('/keybuzz access');
    await visitor.newest(/Olga Operator: operators/).waitFor();
    expect(await visitor.flaws()).toEqual([]);
    await page.setViewportSize(DESK);
  });

  it('shows which node is down after its primary was killed', async () => {
    await visitor.simulate('kill-primary');
    await visitor.type('/keybuzz status redis');
    await visitor.newest(/Redis is down on redis-0\d/).waitFor();
  }, 120_000);

  it('has a dark mode', async () => {
    await visitor.page.getByRole('button', { name: 'Dark' }).click();
    expect(await visitor.page.locator('html').getAttribute('data-theme')).toBe('dark');
    expect(demo.wrong).toEqual([]);
  });
});
