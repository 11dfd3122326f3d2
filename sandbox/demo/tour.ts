import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { DESK, PHONE, visit, type Visitor } from '../web/visitor.ts';

/** Eight Kubernetes nodes reboot one after the other. */
const UPDATE_MS = 180_000;

/** Scrolls the top of an element into view. */
const reveal = (element: { scrollIntoView: () => void }) => element.scrollIntoView();

/** Takes a screenshot of the page. */
type TakeScreenshot = (name: string) => Promise<void>;

async function deploy(visitor: Visitor, module: string): Promise<void> {
  await visitor.actAs('Olga');
  await visitor.ask(`/keybuzz deploy ${module}`, ['Anne']);
  await visitor.newest(`Deployed ${module}`).waitFor();
}

/** The first five steps of the page's tour, with screenshots. */
async function playSteps(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { page, newest } = visitor;
  const reach = (step: number) => page.getByLabel('Tour').getByText(`${step}/14`).waitFor();
  await visitor.type('/keybuzz status redis');
  await newest('Redis is not deployed yet').waitFor();
  await takeScreenshot('status');
  await reach(2);
  await visitor.type('/keybuzz deploy redis');
  await page.locator('main [data-action=keybuzz_approve]').waitFor();
  const plan = await visitor.openThread('is waiting for approval');
  await plan.getByText(/Plan: \d+ changes/).waitFor();
  await takeScreenshot('plan');
  await visitor.closeThread();
  await reach(3);
  await visitor.press('keybuzz_approve', 'Approve');
  await newest("You can't approve your own run").waitFor();
  await takeScreenshot('refused');
  await reach(4);
  await visitor.actAs('Anne');
  await visitor.press('keybuzz_approve', 'Approve');
  await newest('Deployed redis').waitFor();
  const thread = await visitor.openThread('Deployed redis');
  await thread.getByText(/^deploy-redis-.*\.log/).waitFor();
  await takeScreenshot('approve');
  await visitor.closeThread();
  await reach(5);
  await visitor.trouble('cut-host');
  await visitor.type('/keybuzz deploy redis');
  await page.locator('main [data-action=keybuzz_resume]').waitFor();
  await page.getByRole('button', { name: 'Simulate failures' }).click();
  await takeScreenshot('paused');
  await page.getByRole('button', { name: 'Close panel' }).click();
  await visitor.trouble('cut-host');
  await visitor.press('keybuzz_resume');
  await newest('redis is up to date').waitFor();
  await reach(6);
}

/** The sixth step: a node is killed, one alert reports it, and its fix resolves it. */
async function playAlert(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { page, newest } = visitor;
  await visitor.actAs('Olga');
  await visitor.trouble('kill-broker');
  await newest('RabbitMQ is down on queue-02').waitFor();
  // Tall enough to show the alert's heading and buttons together.
  await page.setViewportSize({ ...DESK, height: 860 });
  await takeScreenshot('alert');
  await page.setViewportSize(PHONE);
  await takeScreenshot('phone');
  await page.setViewportSize(DESK);
  await visitor.press('keybuzz_alert_ack');
  await newest('is on it').waitFor();
  await visitor.press('keybuzz_alert_deploy');
  await page.locator('main [data-action=keybuzz_approve]').waitFor();
  await visitor.actAs('Anne');
  await visitor.press('keybuzz_approve', 'Approve');
  const resolved = newest('Resolved after');
  await resolved.waitFor();
  await resolved.evaluate(reveal);
  await takeScreenshot('resolved');
  const alerts = await page.locator('main .message', { hasText: /Resolved after|is down on/ }).count();
  if (alerts !== 1) throw new Error(`One node was killed, but #ops has ${alerts} alerts.`);
}

/** The next three steps: backups, a restore test and a restore. */
async function playBackups(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { page, newest } = visitor;
  const confirm = async (name: string, button: string) => {
    await visitor.actAs(name);
    await visitor.press('keybuzz_confirm');
    await page.getByRole('dialog').getByRole('textbox').fill('postgresql');
    await visitor.answer(button);
  };
  for (const module of ['postgresql', 'backup']) await deploy(visitor, module);
  await visitor.actAs('Olga');
  await visitor.type('/keybuzz status backup');
  await newest('Backups are healthy').waitFor();
  await visitor.type('/keybuzz validate backup postgresql');
  await newest('Restore test of postgresql passed').waitFor();
  await takeScreenshot('backups');
  await visitor.type('/keybuzz restore postgresql');
  await confirm('Anne', 'Approve');
  await newest('1 more approval needed').waitFor();
  await confirm('Aldo', 'Restore postgresql');
  await newest('Restored postgresql').waitFor();
  await takeScreenshot('restore');
}

/** Three more: the apps are adopted, a good release is taken back with its button, and a bad one goes back by itself. */
async function playReleases(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { page, newest } = visitor;
  for (const [typed, module] of Object.entries({ k8s: 'k3s', apps: 'apps' })) {
    await visitor.ask(`/keybuzz adopt ${typed}`, ['Anne']);
    await newest(`Adopted ${module}`).waitFor();
    await visitor.actAs('Olga');
  }
  await visitor.type('/keybuzz apps');
  await newest('5 apps in 3 namespaces').waitFor();
  await takeScreenshot('apps');
  await visitor.ask('/keybuzz release shop/api 1.9', ['Anne']);
  const thread = await visitor.openThread('Released shop/api');
  const rollBack = thread.getByRole('button', { name: 'Roll back' });
  await rollBack.waitFor();
  await takeScreenshot('release');
  await rollBack.click();
  await visitor.answer('Roll back');
  await visitor.closeThread();
  await page.locator('main [data-action=keybuzz_approve]').waitFor();
  await visitor.actAs('Olga');
  await visitor.press('keybuzz_approve', 'Approve');
  await newest('Rolled back shop/api to 1.8').waitFor();
  await visitor.type('/keybuzz release dev/api 2.0');
  const failure = await visitor.openThread('failed and was rolled back');
  await failure.getByText('does not exist').first().waitFor();
  await takeScreenshot('rolled-back');
  await visitor.closeThread();
}

/** A pod crashes, its alert shows the log, and a restart resolves it. */
async function playCrash(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { newest } = visitor;
  await visitor.trouble('crash-pod');
  await newest('file already exists').waitFor();
  await takeScreenshot('crash');
  await visitor.type('/keybuzz status mailer');
  await newest('shop/mailer is degraded').waitFor();
  await visitor.press('keybuzz_logs');
  await newest('Logs of shop/mailer').waitFor();
  await visitor.ask('/keybuzz restart mailer', ['Anne']);
  await newest('Restarted shop/mailer').waitFor();
  await newest(/Resolved after.*mailer/).waitFor();
}

/** The last step. */
async function playUpdate(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { page, newest } = visitor;
  await visitor.actAs('Olga');
  await visitor.ask('/keybuzz update all', ['Anne']);
  await page
    .getByText(/\d\d of 52 hosts done/)
    .first()
    .waitFor();
  await takeScreenshot('update');
  await newest('Updated 52 hosts').waitFor({ timeout: UPDATE_MS });
  const thread = await visitor.openThread('Updated 52 hosts');
  await thread.getByText('Test writes to redis').waitFor();
  await takeScreenshot('updated');
  await visitor.closeThread();
  await page.getByRole('button', { name: 'Done', exact: true }).click();
}

/** Beyond the tour: a failover with its measured outage, MinIO, the load balancers and the platform checklist. */
async function playModules(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { newest } = visitor;
  await visitor.actAs('Olga');
  await visitor.ask('/keybuzz failover redis', ['Anne']);
  await newest('Failed over redis').waitFor();
  const thread = await visitor.openThread('Failed over redis');
  await thread.getByText('Write outage').waitFor();
  await takeScreenshot('failover');
  await visitor.closeThread();
  for (const module of ['minio', 'lb']) await deploy(visitor, module);
  await visitor.type('/keybuzz validate');
  const checklist = newest('Platform checklist');
  await checklist.waitFor();
  await checklist.evaluate(reveal);
  await takeScreenshot('checklist');
}

/** The home tab, a form and dark mode. */
async function playHome(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const { page, newest } = visitor;
  await visitor.homeWith(/Last change: deploy lb/);
  await takeScreenshot('home');
  await visitor.openForm('deploy');
  await takeScreenshot('form');
  await visitor.answer('Back');
  await visitor.openOps();
  await page.getByRole('button', { name: 'Dark' }).click();
  await visitor.type('/keybuzz status redis');
  await newest('Redis is healthy').waitFor();
  await takeScreenshot('dark');
}

/**
 * Plays the tour of the page at `url` and returns the paths of its screenshots. Rejects when something doesn't appear
 * or looks wrong.
 */
export async function playTour(browser: Browser, url: string, directory: string): Promise<string[]> {
  mkdirSync(directory, { recursive: true });
  const page = await browser.newPage({ viewport: DESK, colorScheme: 'light', reducedMotion: 'reduce' });
  await page.goto(url);
  const visitor = visit(page);
  const paths: string[] = [];
  const takeScreenshot = async (name: string) => {
    const path = join(directory, `${name}.png`);
    // Remove the hover effect from the last click.
    await page.mouse.move(0, 0);
    await page.screenshot({ path });
    paths.push(path);
    const flaws = await visitor.flaws();
    if (flaws.length > 0) throw new Error(`The page has rendering problems (${name}): ${flaws.join(', ')}`);
  };
  await playSteps(visitor, takeScreenshot);
  await playAlert(visitor, takeScreenshot);
  await playBackups(visitor, takeScreenshot);
  await playReleases(visitor, takeScreenshot);
  await playCrash(visitor, takeScreenshot);
  await playUpdate(visitor, takeScreenshot);
  await playModules(visitor, takeScreenshot);
  await playHome(visitor, takeScreenshot);
  return paths;
}
