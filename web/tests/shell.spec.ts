// What all pages share: keyboard, preferences, session, connection and error pages.
import type { Page, Route } from '@playwright/test';
import { ADMIN, expect, expectAccessible, ignoreBusy, screenshot, test, type VigilNode } from './harness';

let node: VigilNode;
test.beforeAll(async ({ sharedNodes }) => {
  node = await sharedNodes.start({ name: 'site-a', admin: true });
});

async function open(page: Page, path: string) {
  await node.signIn(page);
  await page.goto(node.url + path);
}

test('skip link, go-to keys and command palette work by keyboard', async ({ page }) => {
  await open(page, '/incidents');
  await page.keyboard.press('Tab');
  await expect(page.getByRole('link', { name: 'Skip to content' })).toBeInViewport();
  await page.keyboard.press('Enter');
  await expect(page.getByRole('main')).toBeFocused();

  await page.keyboard.type('gs');
  await expect(page.getByRole('link', { name: 'Members', exact: true })).toHaveAttribute('aria-current', 'page');
  await expect(page.getByRole('link', { name: 'Nodes', exact: true })).toHaveAttribute('aria-current', 'page');
  await expect(page.getByRole('main')).toBeFocused();

  await page.keyboard.press('Control+k');
  await expectAccessible(page);
  await screenshot(page, 'palette');
  await page.keyboard.type('integri\n');
  await expect(page).toHaveURL(`${node.url}/sites/integrity`);
  await page.keyboard.press('Control+k');
  await page.keyboard.type('level:error\n');
  await expect(page).toHaveURL(`${node.url}/search?q=level%3Aerror`);
});

test('the palette finds things by name, and says when a list cannot be read', async ({ page, nodes }) => {
  const shop = await nodes.start({ admin: true });
  const text = '{title: Backup failed, id: failed, level: high, query: failed, window: 5m, when: count > 0}';
  await shop.api('PUT', '/v1/rules/failed', { text, activate: true });
  await shop.api('PUT', '/v1/dashboards/jobs', { dashboard: { title: 'Backup\u202e jobs', panels: [] } });
  await shop.ingest([{ host: 'backup-1', service: 'backupd', message: 'done' }]);
  await shop.signIn(page);
  await page.goto(`${shop.url}/sites`);
  const options = page.getByRole('dialog').getByRole('option');
  const find = async (words: string) => {
    await page.getByRole('button', { name: 'Jump to' }).click();
    await page.keyboard.type(words);
  };

  await find('backup');
  await expect(options).toContainText([
    'BackupU+202E jobs Dashboard',
    'backupd Service',
    'backup-1 Host',
    'Backup failed Rule',
    'Search events',
    'Setting',
    'Backups and archives Manual',
  ]);
  await expectAccessible(page);
  await screenshot(page, 'palette-found');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(`${shop.url}/services/backupd`);

  await page.route('**/v1/rules', (route) => route.fulfill({ status: 500 }));
  await find('storage.sync');
  await expect(page.getByText('Some rules may be missing')).toBeVisible();
  await options.filter({ hasText: 'storage.sync Setting' }).click();
  await expect(page.locator('[id="setting-storage.sync"]')).toBeInViewport();

  await shop.signIn(page, await shop.createUser('user1', 'reader'));
  await page.goto(`${shop.url}/dashboards`);
  await find('storage.sync');
  await expect(options.filter({ hasText: /Setting\s*$/ })).toHaveCount(0);
});

test('the manual opens without a session, and at the part about the current page', async ({ page }) => {
  await page.goto(`${node.url}/login`);
  await page.getByRole('link', { name: 'Manual' }).click();
  await page.getByRole('link', { name: 'All pages of the manual' }).click();
  await page.getByRole('link', { name: 'The web interface', exact: true }).click();
  await expect(page.getByRole('img', { name: 'The search page' })).not.toHaveJSProperty('naturalWidth', 0);

  await open(page, '/settings/integrations');
  await page.getByRole('link', { name: 'Manual', exact: true }).click();
  await expect(page.getByRole('article').getByRole('heading', { name: 'Integrations' })).toBeInViewport();
  await page.getByRole('navigation', { name: 'On this page' }).getByRole('link', { name: 'Times' }).click();
  await expect(page.getByRole('cell', { name: 'Friday 2pm' })).toBeInViewport();
});

test('an editor keeps an invisible character and warns of it, and Hebrew reads from the right', async ({ page }) => {
  await node.ingest([{ message: 'שלום a\u202eb' }]);
  await open(page, `/search?q=${encodeURIComponent('"a\u202eb"')}`);
  await expect(page.getByRole('search').locator('textarea')).toHaveValue('"a\u202eb"');
  await expect(page.getByText('This text has invisible characters')).toContainText('aU+202Eb');
  await expect(page.locator('bdi', { hasText: 'שלום' })).toHaveCSS('direction', 'rtl');
  await screenshot(page, 'invisible');
});

test('help lists the shortcuts of the page, and single keys can be turned off', async ({ page }) => {
  await open(page, '/search');
  await page.getByRole('button', { name: 'Dark theme' }).press('?');
  await expect(page.getByRole('dialog')).toContainText('Edit the query');
  await page.getByText('Glossary').click();
  await expectAccessible(page);
  await screenshot(page, 'help');
  await page.getByLabel('Single-key shortcuts').uncheck();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('button', { name: 'Dark theme' })).toBeFocused();

  await page.keyboard.type('gs?');
  await page.keyboard.press('Control+k');
  await expect(page.getByRole('dialog')).toHaveAccessibleName('Command palette');
  await expect(page).toHaveURL(`${node.url}/search`);
});

test('theme and density survive a reload, and comfortable density has only 44 px targets', async ({ page }) => {
  await node.ingest([{ level: 'info', host: 'web-1', message: 'a row to measure' }]);
  await open(page, '/search');
  await page.getByRole('button', { name: 'User menu' }).click();
  await page.getByRole('button', { name: 'Preferences' }).click();
  await page.getByLabel('Density').selectOption('Comfortable');
  await page.getByLabel('Theme', { exact: true }).selectOption('Dark');
  await page.keyboard.press('Escape');
  await expect(page.getByRole('button', { name: 'User menu' })).toBeFocused();

  await page.reload();
  await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
  await expect(page.locator('html')).toHaveAttribute('data-density', 'comfortable');
  await page.getByRole('button', { name: 'Dark theme' }).click();
  await page.getByText('a row to measure').click();
  await expectAccessible(page);
});

test('the menu of a narrow screen shows what a reader may open', async ({ page }) => {
  await node.signIn(page, await node.createUser('user1', 'reader'));
  await page.setViewportSize({ width: 320, height: 640 });
  await page.goto(`${node.url}/search/nothing`);
  await expect(page.getByRole('heading')).toHaveText('Page not found');
  await page.getByRole('button', { name: 'Menu', exact: true }).click();
  const links = page.getByRole('navigation', { name: 'Main' }).getByRole('link');
  await expect(links).toHaveText([
    'Home',
    'Explore',
    'Metrics',
    'Traces',
    'Dashboards',
    'Systems',
    'Incidents',
    'Alerting',
    'Uptime',
  ]);
  await expectAccessible(page);
  await links.first().click();
  await expect(links).toHaveCount(0);
});

test('a session warns before it ends, and an unsent query survives signing in again', async ({ page }) => {
  await page.route('**/v1/me', async (route) => {
    const me = await (await route.fetch()).json();
    await route.fulfill({ json: { ...me, expires: new Date(Date.now() + 240_000) } });
  });
  await open(page, '/search');
  await expect(page.getByText('Your session ends at')).toBeVisible();
  await screenshot(page, 'session');
  await page.unrouteAll({ behavior: 'wait' });
  const renewed = page.waitForResponse('**/v1/auth/renew');
  await page.getByRole('button', { name: 'Stay signed in' }).click();
  expect((await renewed).status()).toBe(200);
  await expect(page.getByText('Your session ends at')).toBeHidden();

  const query = page.getByRole('search').locator('textarea');
  await query.fill('not sent yet');
  await node.signOut(page);
  await page.getByLabel('User name').fill(ADMIN.name);
  await page.getByLabel('Password', { exact: true }).fill(ADMIN.password);
  await page.keyboard.press('Enter');
  await expect(query).toHaveValue('not sent yet');

  await page.getByRole('button', { name: 'User menu' }).click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await expect(page).toHaveURL(`${node.url}/login`);
  await page.goto(`${node.url}/rules?state=all`);
  await expect(page).toHaveURL(`${node.url}/login?next=%2Frules%3Fstate%3Dall`);
});

test('an unreachable node is reported until it is back', async ({ page, nodes }) => {
  const fresh = await nodes.start();
  await page.goto(`${fresh.url}/sites`);
  await fresh.kill();
  await expect(page.getByText('site-a has been unreachable since')).toBeVisible();
  await screenshot(page, 'unreachable');
  await fresh.restart();
  await expect(page.getByText('has been unreachable')).toBeHidden();
});

test('the live stream closes in a hidden tab and on request, and catches up afterwards', async ({ page }) => {
  const setHidden = (value: boolean) =>
    page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, value);
  const closed = () => page.waitForEvent('requestfailed', (sent) => sent.url().endsWith('/v1/live'));
  const connected = page.waitForResponse('**/v1/live');
  await open(page, '/people');
  await connected;
  await Promise.all([closed(), setHidden(true)]);
  await node.api('POST', '/v1/users', { name: 'oncall', role: 'operator' });
  await setHidden(false);
  await expect(page.getByRole('row', { name: /oncall/ })).toBeVisible();

  await page.keyboard.press('Control+k');
  await page.keyboard.type('preferences\n');
  await Promise.all([closed(), page.getByLabel('Live updates').uncheck()]);
  await page.keyboard.press('Escape');
  await node.api('POST', '/v1/users', { name: 'user2', role: 'reader' });
  await page.getByRole('button', { name: 'Turn on' }).click();
  await expect(page.getByRole('row', { name: /user2/ })).toBeVisible();
});

test('a list that is updated live is fetched once, after the stream has opened', async ({ page }) => {
  const seen: string[] = [];
  page.on('response', (response) => response.url().endsWith('/v1/live') && seen.push('live'));
  page.on('request', (sent) => sent.url().endsWith('/v1/rules') && seen.push('rules'));
  // With time standing still, the page does not give up on the stream, however slow the machine is.
  // The clock refuses a time that has passed when the call arrives.
  await page.clock.pauseAt(Date.now() + 600_000);
  await node.signIn(page);
  await page.goto(`${node.url}/rules`);
  await expect(page.getByText('No rules yet')).toBeVisible();
  expect(seen).toEqual(['live', 'rules']);
});

test('a page is busy from the click on its link until its data is shown, but not during a live update', async ({
  page,
}) => {
  const held: Route[] = [];
  const isBusy = () => page.evaluate(() => document.documentElement.hasAttribute('data-busy'));
  await open(page, '/people/groups');
  await ignoreBusy(page);
  await page.route('**/v1/users', (route) => void held.push(route));
  await page.getByRole('link', { name: 'Accounts', exact: true }).first().click();
  expect(await isBusy()).toBe(true);
  await expect.poll(() => held.length).toBeGreaterThan(0);
  expect(await isBusy()).toBe(true);
  await expect(async () => {
    await Promise.all(held.splice(0).map((route) => route.continue()));
    expect(await isBusy()).toBe(false);
  }).toPass();
  await expect(page.getByRole('row', { name: ADMIN.name })).toBeVisible();

  await node.api('POST', '/v1/users', { name: 'newcomer', role: 'reader' });
  await expect.poll(() => held.length).toBeGreaterThan(0);
  expect(await isBusy()).toBe(false);
});

test('a file that an upgrade has removed leads to a reload', async ({ page, browserErrors }) => {
  await open(page, '/incidents');
  await page.route('**/_app/immutable/**', (route) => route.fulfill({ status: 404 }));
  await page.getByRole('link', { name: 'Dashboards' }).click();
  await expect(page.getByText('Vigil was upgraded')).toBeVisible();
  await page.unrouteAll();
  await page.getByRole('button', { name: 'Reload' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Dashboards');
  browserErrors.length = 0;
});
