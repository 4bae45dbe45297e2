// The search page against real nodes.
import type { Page } from '@playwright/test';
import { readFile } from 'node:fs/promises';
import {
  expect,
  expectAccessible,
  ignoreBusy,
  refreshUntil,
  screenshot,
  settled,
  test,
  type VigilNode,
} from './harness';
import { button, count, editor, list, openSearch, panel, param } from './harness/search';

const HOSTILE = '<img src=x onerror=alert(1)><script>alert(2)</script>';
const AWKWARD = { 'odd "name"': 'a" OR * | limit 1 # \\ \n é*', tags: ['red', 'dark blue'], tiny: 1.5e-9 };
let node: VigilNode;

const search = (page: Page, params: Record<string, string> = {}, at = node) => openSearch(page, at, params);

test.beforeAll(async ({ sharedNodes }) => {
  node = await sharedNodes.start({ name: 'site-a' });
  const start = Date.now() - 30 * 60_000;
  await node.ingest(
    Array.from({ length: 500 }, (_, n) => ({
      time: new Date(start + n * 3000).toISOString(),
      level: n % 10 === 0 ? 'error' : n % 10 === 5 ? 'warn' : 'info',
      host: `web-${(n % 2) + 1}`,
      service: 'checkout',
      message: `request ${n} finished`,
    })),
  );
  const odd = JSON.stringify({ message: `odd ${HOSTILE}`, [HOSTILE]: HOSTILE, ...AWKWARD, blob: 'x '.repeat(100_000) });
  const body = odd.replace('{', '{"order":9223372036854775807,');
  await fetch(`${node.url}/v1/ingest?seal=now`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body,
  });
});

test('completes a query, marks its errors, and keeps its history', async ({ page }) => {
  await search(page);
  await page.keyboard.press('/');
  await page.keyboard.type('lev');
  await expect(page.getByRole('option', { name: /^level/ })).toBeVisible();
  await page.keyboard.press('Tab');
  await page.keyboard.type('err');
  await expect(page.getByRole('listbox').getByRole('option')).toHaveText([/error\s+50/]);
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await expect(count(page)).toHaveText('50 events');

  await page.keyboard.type('-é | stast');
  await expect(editor(page)).toHaveAccessibleDescription(/Unknown pipe.*stats/);
  await expect(page.locator('.wrong')).toHaveText('stast');
  await expectAccessible(page);
  await screenshot(page, 'search-completion');
  await page.keyboard.press('Tab');
  await page.keyboard.type('count() as n by host');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('row', { name: 'web-1 50' })).toBeVisible();
  await screenshot(page, 'search-stats');

  await page.goBack();
  await expect(editor(page)).toHaveValue('level:=error ');
  await expect(list(page)).toContainText('request 490');
  await expect(page.getByRole('link', { name: 'Create alert' })).toHaveAttribute(
    'href',
    '/rules/new?q=level%3A%3Derror',
  );

  await editor(page).fill('hots:web-1');
  await button(page, 'Run').click();
  await expect(page.getByText(/No event in this time range has the field/)).toBeVisible();
});

test('filters by field, pages, zooms, shares and downloads', async ({ page, context }) => {
  await search(page, { q: 'request' });
  await refreshUntil(
    page,
    () => list(page).locator('button[tabindex="0"]').press('End'),
    (expectSoon) => expectSoon(list(page)).toContainText('request 0 finished'),
  );
  expect(await list(page).getByRole('row').count()).toBeLessThan(80);

  await button(page, 'Exclude level info').click();
  await expect(count(page)).toHaveText('100 events');
  await button(page, 'web-1 50').click();
  await expect(editor(page)).toHaveValue('request -level:=info host:=web-1');
  await button(page, 'Show service as column').click();
  await expect.poll(() => param(page, 'col')).toBe('host');
  await page.reload();
  await expect(list(page).getByRole('columnheader')).toHaveText(['Time (UTC)', 'Level', 'host', 'Message']);

  await button(page, 'Download').click();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'CSV').click()]);
  expect((await readFile(await download.path(), 'utf8')).trim().split('\n')).toHaveLength(51);

  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.keyboard.press('y');
  await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toMatch(/from=\d{4}-.*to=\d{4}-/);

  // Ten bars of one minute, with two of these events in each.
  const histogram = page.getByRole('slider', { name: 'Events over time' });
  await histogram.press('PageDown');
  await histogram.press('Shift+PageDown');
  await histogram.press('Shift+ArrowRight');
  await histogram.press('Enter');
  await expect(count(page)).toHaveText('20 events');
  await settled(page);
  const { x, y, width } = (await histogram.boundingBox())!;
  await page.mouse.move(x + 2, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + width / 2 - 2, y + 20);
  await page.mouse.up();
  await expect(count(page)).toHaveText('10 events');
  await button(page, 'Histogram as table').click();
  await expect(button(page, /^Zoom in to/)).toHaveCount(10);
});

test('shows an event exactly, as text, with its proof and its surroundings', async ({ page }) => {
  await search(page);
  await page.keyboard.press('j');
  await page.keyboard.press('Enter');
  await expect(panel(page)).toContainText('9223372036854775807');
  await expect(panel(page)).toContainText(HOSTILE);
  await expect(page.locator('main img, main script')).toHaveCount(0);
  await expect(panel(page)).toContainText('Unchanged since site-a signed it');
  expect((await panel(page).innerText()).length).toBeLessThan(5000);
  await expectAccessible(page);
  await screenshot(page, 'search-event');
  const [proof] = await Promise.all([page.waitForEvent('download'), button(page, 'Download proof').click()]);
  expect(await readFile(await proof.path(), 'utf8')).toContain('"vigil_bundle":1');

  for (const name of ['order', HOSTILE, ...Object.keys(AWKWARD)]) await button(page, `Filter for this ${name}`).click();
  await expect.poll(() => param(page, 'q')).toContain('tiny');
  await expect(count(page)).toHaveText('1 event');

  await page.keyboard.press('c');
  await page.reload();
  const surrounding = page.getByRole('list', { name: 'Surrounding events' }).getByRole('listitem');
  await page.getByLabel('in order of arrival').check();
  await expect(surrounding).toHaveCount(26);
  await button(page, 'Show earlier lines').click();
  await expect(surrounding).toHaveCount(76);
  await page.keyboard.press('Escape');
  await expect(list(page).getByRole('button')).toBeFocused();
});

test('merges spellings of a column, highlights terms, collapses hints and offers examples', async ({ page, nodes }) => {
  const mixed = await nodes.start();
  await mixed.ingest([
    { host: 'web-1', message: `Timeout ${HOSTILE}` },
    { 'host.name': 'db-1', time: '2005-06-01T00:00:00Z', message: 'old timeout' },
  ]);
  await search(page, { q: 'timeout OR nope:x OR never:x' }, mixed);
  await page.getByText('2 hints about this query').click();
  await expect(page.getByText(/has the field `nope`/)).toBeVisible();
  await button(page, /^Time range/).click();
  await button(page, 'All time').click();
  await expect(list(page).locator('[role=cell].column')).toHaveText(['web-1', 'db-1']);
  await expect(list(page).locator('mark')).toHaveText(['Timeout', 'timeout']);
  await expect(list(page)).toContainText(HOSTILE);

  await button(page, 'Syntax').click();
  await expectAccessible(page);
  await button(page, /^\* \| top 5/).click();
  await expect(editor(page)).toBeFocused();
  await editor(page).fill('* | stats count() by host, literal(host)');
  await button(page, 'Run').click();
  await expect(page.getByRole('row', { name: 'db-1 (empty) 1' })).toBeVisible();
});

test('cancels a running query', async ({ page }) => {
  await search(page);
  // The request is held back, since a real query over 500 events is too fast to cancel.
  await page.route('**/v1/query', () => {});
  await ignoreBusy(page);
  await editor(page).fill('slow');
  await button(page, 'Run').click();
  await Promise.all([page.waitForEvent('requestfailed'), button(page, 'Cancel').click()]);
  await expect(page.getByText('Query cancelled. These are the results of the previous query.')).toBeVisible();
});

test('follows new events, pauses, resumes after a restart, and names a missing site', async ({ page, nodes }) => {
  const [a, b] = await nodes.cluster(2);
  await search(page, {}, a);
  await expect(page.getByRole('link', { name: 'Send your first event' })).toHaveAttribute('href', '/start');

  await button(page, 'Live').click();
  await b.ingest([{ message: 'first' }]);
  await expect(list(page)).toContainText('first');
  await button(page, 'Pause').click();
  await a.ingest([{ message: 'second' }, { message: 'third' }]);
  await expect(button(page, '2 new')).toBeVisible();
  await expect(list(page)).not.toContainText('second');
  await button(page, 'Resume').click();

  await a.stop();
  await expect(page.getByText(/Disconnected since/)).toBeVisible();
  // The event arrives while the page is still cut off, so the page must resume where it stopped.
  await page.route('**/v1/tail*', (route) => route.abort());
  await a.restart();
  await a.ingest([{ message: 'fourth' }]);
  await page.unrouteAll();
  await expect(list(page).locator('.text')).toHaveText(['fourth', 'third', 'second', 'first']);

  await nodes.settle();
  await b.stop();
  await expect(page.getByTestId('completeness')).toContainText(/Complete to [\d:]{8} UTC\s+site-b missing since/);
  await button(page, 'Why?').click();
  await expectAccessible(page);
  await screenshot(page, 'search-live');
});
