import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { DESK, PHONE, visit, type Visitor } from '../web/visitor.ts';

/** Saves a picture of the page at the width of a desktop, and one at that of a phone. */
type TakeScreenshot = (name: string) => Promise<void>;

async function playStatus(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  // Until the monitor's first round has ended: a healthy service has no colon after its name.
  await visitor.homeWith(/^[^:]*(: not deployed[^:]*){5}$/);
  await visitor.openOps();
  await visitor.type('/keybuzz status');
  await visitor.newest('services are healthy').waitFor();
  await takeScreenshot('status');
}

async function playPlan(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  await visitor.type('/keybuzz deploy minio');
  await visitor.newest('Approve deploy of minio?').waitFor();
  const plan = await visitor.openThread('is waiting for approval');
  await plan.getByText(/Plan: \d+ changes/).waitFor();
  await takeScreenshot('plan');
  await visitor.closeThread();
}

async function playApproval(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  await visitor.actAs('Anne');
  await visitor.press('keybuzz_approve', 'Approve');
  await visitor.newest('Deployed minio').waitFor();
  await takeScreenshot('deployed');
}

async function playRepair(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  await visitor.actAs('Olga');
  await visitor.simulate('drop-wal');
  const repair = visitor.page.getByRole('button', { name: 'Plan repair' });
  await repair.waitFor();
  await takeScreenshot('alert');
  await repair.click();
  await visitor.newest('Approve repair of postgresql').waitFor();
  await visitor.actAs('Anne');
  await visitor.press('keybuzz_approve', 'Approve');
  await visitor.newest('Repaired postgresql').waitFor();
  await visitor.newest('Resolved after').waitFor();
}

async function playRelease(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  await visitor.actAs('Olga');
  await visitor.runApproved('/keybuzz release shop/api 2.0', ['Anne']);
  const failure = await visitor.openThread('failed and was rolled back');
  await failure.getByText('does not exist').first().waitFor();
  await takeScreenshot('release');
  await visitor.closeThread();
}

async function playRestore(visitor: Visitor, takeScreenshot: TakeScreenshot): Promise<void> {
  const confirm = async (name: string, button: string) => {
    await visitor.actAs(name);
    await visitor.press('keybuzz_confirm');
    await visitor.page.getByRole('dialog').getByRole('textbox').fill('postgresql');
    await visitor.answer(button);
  };
  await visitor.actAs('Olga');
  await visitor.type('/keybuzz restore postgresql --at 5m');
  await confirm('Anne', 'Approve');
  await visitor.newest('1 more approval needed').waitFor();
  await confirm('Aldo', 'Restore postgresql');
  const result = await visitor.openThread('Restored postgresql');
  await result.getByText('The old data of').first().waitFor();
  await takeScreenshot('restore');
  await visitor.closeThread();
}

/** One for each step of the page's tour but the last, which only suggests more. */
const STEPS = [playStatus, playPlan, playApproval, playRepair, playRelease, playRestore];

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
    // Remove the hover effect from the last click.
    await page.mouse.move(0, 0);
    for (const [file, size] of Object.entries({ [`${name}-phone.png`]: PHONE, [`${name}.png`]: DESK })) {
      const path = join(directory, file);
      await page.setViewportSize(size);
      await page.screenshot({ path });
      paths.push(path);
      const flaws = await visitor.flaws();
      if (flaws.length > 0) throw new Error(`The page has rendering problems (${file}): ${flaws.join(', ')}`);
    }
  };
  for (const [index, play] of STEPS.entries()) {
    await page
      .getByLabel('Tour')
      .getByText(`${index + 1}/${STEPS.length + 1}`)
      .waitFor();
    await play(visitor, takeScreenshot).catch(async (cause: unknown) => {
      // Without the page's text, a timeout only says what did not appear.
      const shown = (await page.locator('main').innerText()).slice(-2000);
      throw new Error(`${String(cause)}\nThe page shows:\n${shown}`, { cause });
    });
  }
  await page.getByRole('button', { name: 'Done', exact: true }).click();
  return paths;
}
