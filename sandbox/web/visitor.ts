import type { Locator, Page } from 'playwright-core';

/** Longer than anything on the page takes. */
const TIMEOUT_MS = 60_000;

/** The home tab only changes when it is opened or refreshed, so refresh it this often, and wait this long each time. */
const LOOKS_MAX = 20;
const LOOK_MS = 2_000;

/** Window sizes on a desktop and a phone. */
export const DESK = { width: 1120, height: 740 };
export const PHONE = { width: 390, height: 800 };

/** A person's actions on the page, for browser tests and the automatic tour. */
export interface Visitor {
  page: Page;
  /** Types a line in #ops and sends it. */
  type: (text: string) => Promise<void>;
  /** The newest message with this text in the channel. */
  newest: (text: string | RegExp) => Locator;
  /** Opens the app's home tab. */
  openHome: () => Promise<Locator>;
  /** Opens the home tab and refreshes it until it shows this text. */
  homeWith: (text: RegExp) => Promise<Locator>;
  /** Opens a form with its button on the home tab: `deploy`. */
  openForm: (name: string) => Promise<Locator>;
  /** Returns to #ops. */
  openOps: () => Promise<void>;
  /** Switches to another person, by first name. */
  actAs: (name: string) => Promise<void>;
  /** Clicks the newest button with this action, and `answer` in the dialog that opens. */
  press: (action: string, answer?: string) => Promise<void>;
  /** Clicks an entry in the newest menu behind the buttons. */
  choose: (label: string) => Promise<void>;
  /** Clicks a button in the open dialog. */
  answer: (label: string) => Promise<void>;
  /** Types a command, then approves its plan as each of these people. */
  runApproved: (text: string, approvers: readonly string[]) => Promise<void>;
  /** Turns a simulated failure on or off. */
  simulate: (id: string) => Promise<void>;
  /** Opens the thread of the newest message with this text. */
  openThread: (text: string | RegExp) => Promise<Locator>;
  closeThread: () => Promise<void>;
  /** Lists rendering problems: raw Slack markup, unsupported blocks, horizontal overflow. */
  flaws: () => Promise<string[]>;
}

/** Markup and entities that should have been rendered. */
const RAW =
  /&(?:lt|gt|amp);|<[@!#][^>\s]*>|:[a-z]+(?:_[a-z]+)+:|:[a-z]+_?[a-z]+:(?=\s)|\*\w[^*\n]*\*|The demo can't show[^.]*\./g;

const OVERFLOW = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';

/** A button beside text is one line high, unless it was stretched or its label was broken. */
const TALL_BUTTONS = `[...document.querySelectorAll('.with-accessory > .button')]
  .filter((button) => button.offsetHeight > 2.8 * parseFloat(getComputedStyle(button).fontSize))
  .map((button) => 'the button ' + button.textContent + ' is too tall')`;

async function listFlaws(page: Page): Promise<string[]> {
  const texts = await page.locator('main .message-body, .thread .message-body, main .home, dialog').allInnerTexts();
  const wide = Number(await page.evaluate(OVERFLOW));
  const tall = await page.evaluate<string[]>(TALL_BUTTONS);
  return [...texts.flatMap((text) => text.match(RAW) ?? []), ...tall, ...(wide > 0 ? [`${wide} px too wide`] : [])];
}

export function visit(page: Page): Visitor {
  page.setDefaultTimeout(TIMEOUT_MS);
  const panel = page.getByRole('button', { name: 'Simulate failures' });
  const visitor: Visitor = {
    page,
    async type(text) {
      await page.getByLabel('Message #ops').fill(text);
      await page.keyboard.press('Enter');
    },
    newest: (text) => page.locator('main .message', { hasText: text }).last(),
    async openHome() {
      await page.getByRole('button', { name: 'KeyBuzz home' }).click();
      return page.locator('main .home');
    },
    async homeWith(text) {
      const home = await visitor.openHome();
      const found = page.locator('main .home', { hasText: text });
      for (let looks = 1; ; looks += 1) {
        try {
          await found.waitFor({ timeout: LOOK_MS });
          return home;
        } catch (error) {
          if (looks === LOOKS_MAX) throw error;
          await page.locator('[data-action=keybuzz_home_refresh]').click();
        }
      }
    },
    async openForm(name) {
      await page.locator(`[data-action=keybuzz_home_${name}]`).click();
      const form = page.getByRole('dialog');
      await form.waitFor();
      return form;
    },
    openOps: () => page.getByRole('button', { name: '# ops', exact: true }).click(),
    actAs: (name) => page.getByRole('radio', { name: new RegExp(name) }).click(),
    async press(action, answer) {
      await page.locator(`main [data-action=${action}]`).last().click();
      if (answer !== undefined) await visitor.answer(answer);
    },
    async choose(label) {
      await page.locator('main [data-action=keybuzz_more]').last().click();
      await page.locator('main .more[open]').getByRole('button', { name: label }).click();
    },
    answer: (label) => page.getByRole('dialog').getByRole('button', { name: label, exact: true }).click(),
    async runApproved(text, approvers) {
      await visitor.type(text);
      for (const name of approvers) {
        await page.locator('main [data-action=keybuzz_approve]').last().waitFor();
        await visitor.actAs(name);
        await visitor.press('keybuzz_approve', 'Approve');
      }
    },
    async simulate(id) {
      await panel.click();
      await page.locator(`[data-fault=${id}]`).click();
      await panel.click();
    },
    async openThread(text) {
      await page.locator('main .message', { hasText: text }).locator('.thread-link').last().click();
      return page.getByLabel('Thread', { exact: true });
    },
    closeThread: () => page.getByRole('button', { name: 'Close thread' }).click(),
    flaws: () => listFlaws(page),
  };
  return visitor;
}
