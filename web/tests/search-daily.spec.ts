// The daily jobs on the search page: choosing times, finding searches again, and reading events.
import type { Locator, Page } from '@playwright/test';
import { readFile } from 'node:fs/promises';
import { expect, expectAccessible, screenshot, test, type VigilNode } from './harness';
import { button, count, editor, list, openSearch, panel, param } from './harness/search';

const DAY = { from: '2025-06-10T00:00:00Z', to: '2025-06-11T00:00:00Z' };
const TRACE = 'java.io.IOException: refused\n\tat shop.Pay.run(Pay.java:7)\n\tat java.lang.Thread.run(Thread.java:1)';
let node: VigilNode;

const search = (page: Page, q: string) => openSearch(page, node, { q, ...DAY });
const box = async (target: Locator) => (await target.boundingBox())!;
const expectWidth = (target: Locator, width: number) =>
  expect.poll(async () => (await target.boundingBox())?.width ?? 0).toBeCloseTo(width, -1);
const field = (page: Page, label: string) => page.getByLabel(label, { exact: true });
const section = (page: Page, name: string) => page.getByRole('banner').getByRole('link', { name });

async function dragBy(handle: Locator, distance: number) {
  const { mouse } = handle.page();
  // Hovering waits until the handle has stopped moving.
  await handle.hover({ position: { x: 8, y: 8 } });
  const { x, y } = await box(handle);
  await mouse.down();
  await mouse.move(x + 8 + distance, y + 8);
  await mouse.up();
}

test.beforeAll(async ({ sharedNodes }) => {
  node = await sharedNodes.start({ name: 'site-a' });
  // Three pods write in turn. As in syslog, hundreds of lines have the same time.
  const lines = Array.from({ length: 600 }, (_, n) => ({
    time: `2025-06-10T03:4${Math.floor(n / 300)}:00Z`,
    level: 'info',
    hostname: `web-${n % 3}`,
    service: 'shop',
    pod: `shop-${n % 3}`,
    msg: `line ${n} ${'text '.repeat((n % 7) * 20)}`.trim(),
  }));
  const wide = Object.fromEntries(Array.from({ length: 300 }, (_, n) => [`attribute${n}`, `value-${n}`]));
  const odd = [
    { message: '\x1b[31mfailed\x1b[0m to open \u202egnp.exe', host: 'a\u200bb' },
    { message: `${'hay '.repeat(20_000)}needle ${'hay '.repeat(500)}` },
    { message: 'reply {"order":{"id":9223372036854775807}}', 'exception.stacktrace': TRACE, ...wide },
  ];
  await node.ingest([...lines, ...odd.map((event) => ({ time: '2025-06-10T08:00:00Z', service: 'odd', ...event }))]);
});

test.describe('for a new user', () => {
  test.use({ chosenZone: '' });

  test('daily bars begin at local midnight, in Search and on dashboards', async ({ page }) => {
    const range = { from: '2025-04-20T00:00:00Z', to: '2025-06-10T12:00:00Z' };
    await openSearch(page, node, { q: 'line', ...range });
    await expect(page.getByRole('slider')).toHaveAttribute('aria-valuetext', /^2025-06-10 – 2025-06-11: 600 events/);

    const panels = [{ title: 'Days', type: 'table', query: 'line | stats by (_time:$interval) count()' }];
    await node.api('PUT', '/v1/dashboards/days', { dashboard: { title: 'Days', panels } });
    await page.goto(`${node.url}/dashboards/days?${new URLSearchParams(range)}`);
    await expect(page.getByTestId('panel')).toContainText('2025-06-10 00:00');
  });

  test('times are local or in the chosen zone, and can be typed or picked', async ({ page }) => {
    await page.clock.setFixedTime('2025-06-11T02:00:00Z');
    await search(page, 'line');
    await expect(list(page)).toContainText('09:11:00.000');
    const picker = button(page, /^Time range/);
    await picker.click();
    await field(page, 'From').fill('09:10');
    await field(page, 'To').fill('09:11');
    await button(page, 'Apply').click();
    await expect(count(page)).toHaveText('300 events');
    await expect(picker).toContainText('2025-06-10 09:10:00 – 09:11:00 UTC+5:30');

    await picker.click();
    await field(page, 'Time zone').selectOption('America/New_York');
    await expect(list(page)).toContainText('2025-06-09 23:40:00.000');
    await button(page, 'Monday, 9 June 2025').click();
    await button(page, 'Thursday, 5 June 2025').click();
    await expectAccessible(page);
    await screenshot(page, 'search-range');
    await button(page, 'Apply').click();
    await expect(picker).toContainText('2025-06-05 00:00:00 – 2025-06-10 00:00:00 UTC-4');

    await page.reload();
    await picker.click();
    await button(page, 'Yesterday').click();
    await expect.poll(() => param(page, 'from')).toBe('2025-06-09T04:00:00.000Z');
    await picker.click();
    await button(page, 'All time').click();
    await expect(picker).toContainText('All time');
    await page.getByRole('slider').press('Home');
    await expect(page.getByRole('slider')).toHaveAttribute('aria-valuetext', /^23:40:00 – 23:40:01: 300 events/);
  });
});

test('a search survives navigation, and returns from the history or when saved', async ({ page }) => {
  await openSearch(page, node, { q: 'host:=web-1', col: 'pod', ...DAY });
  await section(page, 'Metrics').click();
  await expect(page).toHaveURL(/explore\?from=2025-06-10/);
  await section(page, 'Dashboards').click();
  await page.getByRole('link', { name: 'Overview' }).click();
  await expect(button(page, /^Time range/)).toContainText('2025-06-10');
  await section(page, 'Explore').click();
  await expect(count(page)).toHaveText('200 events');
  await button(page, 'Saved').click();
  await button(page, 'Save this search…').click();
  await field(page, 'Name').fill('First host');
  await button(page, 'Save').click();
  await expect(page.getByText('Search saved')).toBeVisible();

  await search(page, 'needle');
  await button(page, 'Saved').click();
  await button(page, /^First host/).click();
  await expect(count(page)).toHaveText('200 events');
  await expect(list(page).getByRole('columnheader', { name: 'pod' })).toBeVisible();
  await button(page, 'History').click();
  await expect(page.getByRole('group', { name: 'History' }).locator('code')).toHaveText(['host:=web-1', 'needle']);
  await expectAccessible(page);
  await button(page, /^needle/).click();
  await expect(count(page)).toHaveText('1 event');
});

test('several values are ticked, and columns are moved, resized and exported', async ({ page }) => {
  await search(page, 'line');
  await button(page, 'web-0 200').click();
  await expect(count(page)).toHaveText('200 events');
  await button(page, 'web-2 200').click();
  await expect(count(page)).toHaveText('400 events');
  await expect(editor(page)).toHaveValue('line host:in(web-0, web-2)');
  await expect(button(page, 'web-0 200')).toHaveAttribute('aria-pressed', 'true');

  const headers = list(page).getByRole('columnheader');
  await headers.nth(3).dragTo(headers.nth(2));
  await expect(headers).toHaveText(['Time (UTC)', 'Level', 'service', 'host', 'Message']);
  const { width } = await box(headers.nth(2));
  await dragBy(field(page, 'Width of service'), 100);
  await expectWidth(headers.nth(2), width + 100);
  await page.reload();
  await expectWidth(headers.nth(2), width + 100);

  await button(page, 'View: table').click();
  await field(page, 'Oldest first').check();
  await expect(list(page).locator('.text').first()).toHaveText('line 0');
  await button(page, 'Download').click();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'CSV').click()]);
  const csv = (await readFile(await download.path(), 'utf8')).trim().split('\r\n');
  expect(csv.slice(0, 2)).toEqual(['_time,level,service,host,message', '2025-06-10T03:40:00Z,info,shop,web-0,line 0']);
  expect(csv).toHaveLength(401);
});

test('time, level and message are moved and resized like other columns', async ({ page }) => {
  await search(page, '"line 0"');
  const headers = list(page).getByRole('columnheader');
  const cells = list(page).getByRole('cell');
  await headers.last().dragTo(headers.first());
  await expect(headers).toHaveText(['Message', 'Time (UTC)', 'Level', 'host', 'service']);
  await expect(cells.first()).toHaveText('line 0');
  for (const [at, distance] of [-200, 40, 40].entries()) {
    const { width } = await box(cells.nth(at));
    await dragBy(headers.nth(at).getByRole('separator'), distance);
    await expectWidth(cells.nth(at), width + distance);
  }

  await page.reload();
  await button(page, 'View: table').click();
  await button(page, 'Move level left').click();
  await expect(headers).toHaveText(['Message', 'Level', 'Time (UTC)', 'host', 'service']);
  await screenshot(page, 'search-moved');
});

test('a list of events becomes a saved chart or a panel without typing', async ({ page }) => {
  await search(page, 'line');
  await button(page, 'Chart').click();
  await button(page, 'Count by host').click();
  await expect(page.getByTestId('chart').getByRole('button')).toHaveText(['web-0 200', 'web-1 200', 'web-2 200']);
  await button(page, 'Lines').click();
  await expect(button(page, 'Lines')).toHaveAttribute('aria-pressed', 'true');
  await button(page, 'Saved').click();
  await button(page, 'Save this search…').click();
  await field(page, 'Name').fill('Drawn');
  await button(page, 'Save').click();
  await expect(page.getByText('Search saved')).toBeVisible();
  await search(page, 'needle');
  await button(page, 'Saved').click();
  await button(page, /^Drawn/).click();
  await expect(button(page, 'Lines')).toHaveAttribute('aria-pressed', 'true');
  await button(page, 'Saved').click();
  await button(page, 'Delete Drawn').click();
  await button(page, 'Delete').click();
  await expect(page.getByText('Search deleted')).toBeVisible();

  await search(page, '"line 7"');
  await button(page, 'Chart').click();
  await button(page, 'Add these lines to a dashboard…').click();
  await page.getByLabel('Title of the new dashboard').fill('Lines');
  await button(page, 'Add').click();
  await expect(page.getByTestId('panel')).toContainText('line 7');
});

test('wrapped lines stay a virtual list', async ({ page }) => {
  await search(page, 'host:=web-0');
  await button(page, 'Wrap').click();
  await expect
    .poll(async () => (await list(page).getByRole('row', { name: 'line 594' }).boundingBox())?.height ?? 0)
    .toBeGreaterThan(60);
  await list(page).locator('button[tabindex="0"]').press('End');
  await expect(list(page).getByText('line 0', { exact: true })).toBeInViewport();
  expect(await list(page).getByRole('row').count()).toBeLessThan(50);
});

test('colours, invisible characters, distant matches, JSON and stack traces are readable', async ({ page }) => {
  await search(page, 'needle OR service:=odd');
  await expect(list(page).locator('.red')).toHaveText('failed');
  await expect(list(page)).toContainText('open U+202Egnp.exe');
  await expect(button(page, /^a ?U\+200B ?b 1$/)).toBeVisible();
  await expect(page.locator('main')).not.toContainText('\u202e');
  await expect(list(page).locator('mark')).toBeInViewport({ ratio: 0.9 });
  await list(page).locator('mark').click();
  await expect(panel(page).locator('mark')).toBeInViewport();

  await button(page, 'Previous event').click();
  await expect(panel(page).locator('pre').nth(2)).toHaveText(/^ {4}"id": 9223372036854775807\s*$/);
  await field(page, 'Find a field or value').fill('VALUE-299');
  await expect(panel(page).locator('dl.mono dt')).toHaveText(['attribute299']);
  await field(page, 'Find a field or value').fill('stack');
  await expect(panel(page).locator('.dim')).toHaveText(/at java.lang.Thread/);

  const width = async () => (await box(panel(page))).width;
  await dragBy(field(page, 'Width of event details'), -200);
  await expect.poll(width).toBe(632);
  await button(page, 'Maximise').click();
  await expect.poll(width).toBe(1440);
  await expectAccessible(page);
  await screenshot(page, 'search-maximised');
});

test('surrounding lines are the neighbours in the stream, also among equal times', async ({ page }) => {
  const lines = page.getByRole('list', { name: 'Surrounding events' }).getByRole('listitem');
  const around = (reach: number, step: number) =>
    Array.from({ length: 2 * reach + 1 }, (_, at) => new RegExp(`line ${280 + (at - reach) * step}\\b`));
  await search(page, '"line 280"');
  await page.keyboard.press('c');
  await expect(lines).toHaveText(around(25, 3));
  await expect(lines.nth(25)).toBeInViewport();
  await expect.poll(async () => (await box(panel(page))).width).toBe(1440);
  await expectAccessible(page);
  await screenshot(page, 'search-surrounding');

  await button(page, 'host web-1').click();
  await expect(button(page, 'host web-1')).toHaveAttribute('aria-pressed', 'false');
  await button(page, 'pod shop-1').click();
  await expect(lines).toHaveText(around(25, 1));
  await button(page, 'Show earlier lines').click();
  await expect(lines).toHaveText(around(75, 1));
});

test('more live tails than the browser has connections each get their own events', async ({ context, nodes }) => {
  const fresh = await nodes.start();
  const tabs = new Map<string, Page>();
  for (const word of ['one', 'two', 'three', 'four', 'five', 'six', 'seven']) {
    const tab = await context.newPage();
    await openSearch(tab, fresh, { q: word, live: 'true' });
    tabs.set(word, tab);
  }
  await fresh.ingest([...tabs.keys()].map((word) => ({ message: `${word} first` })));
  for (const [word, tab] of tabs) await expect(list(tab).locator('.text')).toHaveText([`${word} first`]);

  // One of these most likely holds the connection.
  for (const [word, tab] of [...tabs].slice(0, 5)) {
    await tab.close();
    tabs.delete(word);
  }
  await fresh.ingest([...tabs.keys()].map((word) => ({ message: `${word} second` })));
  for (const [word, tab] of tabs)
    await expect(list(tab).locator('.text')).toHaveText([`${word} second`, `${word} first`]);
});

test.describe('on a phone', () => {
  test.use({ viewport: { width: 360, height: 640 }, hasTouch: true, isMobile: true });

  test('results start in the upper third, and all tools are one tap away', async ({ page }) => {
    await search(page, 'line');
    expect((await box(list(page))).y).toBeLessThan(640 / 3);
    await button(page, 'Tools').tap();
    for (const name of ['Saved', 'Download', 'Fields', 'Live']) await expect(button(page, name)).toBeVisible();
    await expectAccessible(page);
  });
});
