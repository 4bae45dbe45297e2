// Makes tests wait while a page is busy, so that nothing arrives and moves a control while it is being clicked.
import { expect, type Page } from '@playwright/test';

/** The page as a whole says so (src/lib/busy.svelte.ts), or one of its parts. */
const busy = (page: Page) => page.locator('html:is([data-busy], :has([aria-busy=true]))');

const waitUntilIdle = (page: Page) => busy(page).waitFor({ state: 'detached' });

/** Makes the page's actions, assertions, keys and loads wait until it is not busy. */
export async function waitWheneverBusy(page: Page): Promise<Page> {
  // Before each action or assertion on a locator, Playwright waits for whatever has a handler to disappear.
  await page.addLocatorHandler(busy(page), async () => {});

  function onceIdle<A extends unknown[], R>(act: (...args: A) => Promise<R>): (...args: A) => Promise<R> {
    return (...args) => waitUntilIdle(page).then(() => act(...args));
  }

  /** Leaving a busy page would cut off its requests. A test that passes `waitUntil` watches the new one load. */
  async function load<R>(start: () => Promise<R>, options?: { waitUntil?: string }): Promise<R> {
    await waitUntilIdle(page);
    const response = await start();
    if (!options?.waitUntil) await waitUntilIdle(page);
    return response;
  }

  const { keyboard } = page;
  const [goto, reload] = [page.goto.bind(page), page.reload.bind(page)];
  page.goto = (url, options) => load(() => goto(url, options), options);
  page.reload = (options) => load(() => reload(options), options);
  keyboard.press = onceIdle(keyboard.press.bind(keyboard));
  keyboard.type = onceIdle(keyboard.type.bind(keyboard));
  return page;
}

/** Lets locators act on a busy page, for a test that holds a request back. */
export const ignoreBusy = (page: Page) => page.removeLocatorHandler(busy(page));

/** Waits until the page has a heading, is not busy, and has been drawn. Needed before measuring it or using the mouse. */
export async function settled(page: Page): Promise<void> {
  await expect(page.locator('h1')).toBeAttached();
  await waitUntilIdle(page);
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
}

/**
 * Repeats `refresh` until `check` passes, for a change that the page does not learn of by itself. Each check comes
 * after the page has settled, so its `expect` gives up soon, and a slow machine only needs more rounds.
 */
export async function refreshUntil(
  page: Page,
  refresh: () => Promise<unknown>,
  check: (expectSoon: typeof expect) => Promise<void>,
): Promise<void> {
  await expect(async () => {
    await refresh();
    await settled(page);
    await check(expect.configure({ timeout: 1000 }));
  }).toPass({ timeout: 120_000 });
}
