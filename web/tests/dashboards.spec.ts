// Dashboards against two nodes: the built-in ones, variables, the editor, replication and invalid documents.
import { expect, expectAccessible, refreshUntil, screenshot, test, type VigilNode } from './harness';
import { click, expectNumber, panel, panels } from './harness/dashboards';

const HOSTILE = '<img src=x onerror=alert(1)> " OR * | \\';
const MINUTES = 50;

/** Traffic with a burst of errors. Some senders call the host `host.name`. */
const EVENTS = Array.from({ length: MINUTES }, (_, minute) =>
  Array.from({ length: 20 + ((minute * 7) % 13) }, (_, n) => {
    const failed = n < (minute > 15 && minute < 22 ? 9 : minute % 3);
    return {
      _time: new Date(Date.now() - (minute + 1) * 60_000 + n * 1000).toISOString(),
      ...(n % 4 === 3 ? { 'host.name': 'db-1' } : { host: `web-${1 + (n % 4)}` }),
      service: ['checkout', 'gateway', 'payments'][(n * n + minute) % 3],
      level: failed ? 'error' : n % 9 === 8 ? 'warn' : 'info',
      message: failed ? `upstream timed out after ${3000 + n} ms` : `GET /orders/${minute * 100 + n} 200`,
    };
  }),
).flat();

let a: VigilNode, b: VigilNode;

test.beforeAll(async ({ sharedNodes }) => {
  [a, b] = await sharedNodes.cluster(2);
  await a.ingest([...EVENTS, { host: HOSTILE, level: 'info', message: HOSTILE }]);
  // A dashboard that is loaded earlier rightly says that site-b is missing.
  await sharedNodes.settle();
});

test('built-in dashboards, variables and charts by keyboard', async ({ page }) => {
  await page.goto(`${a.url}/dashboards`);
  await page.getByRole('link', { name: 'Log overview' }).click();
  await expectNumber(page, 'Events', EVENTS.length + 1);
  await expectNumber(page, 'Errors', EVENTS.filter(({ level }) => level === 'error').length);
  await expectNumber(page, 'Hosts', 5);
  await expect(page.getByTestId('completeness')).toContainText('Complete to');
  await expect(panel(page, 'Latest events')).toContainText(HOSTILE);
  await expectAccessible(page);
  await screenshot(page, 'dashboard-overview');

  const cursor = page.getByRole('slider');
  await cursor.press('Home');
  await cursor.press('ArrowRight');
  await expect(cursor).toHaveAttribute('aria-valuenow', '1');
  await expect(cursor).toHaveAttribute('aria-valuetext', /UTC: error \d+, warn \d+, other \d+/);
  await cursor.press('Shift+ArrowRight');
  await cursor.press('Enter');
  await expect(page).toHaveURL(/from=20.*to=20/);
  await page.goBack();
  await expectNumber(page, 'Events', EVENTS.length + 1);
  await cursor.dragTo(cursor, { sourcePosition: { x: 600, y: 50 }, targetPosition: { x: 900, y: 50 } });
  await expect(page).toHaveURL(/from=20.*to=20/);
  await page.goBack();
  await page.getByRole('button', { name: 'Show as table: Events by severity' }).press('Enter');
  await expect(panel(page, 'Events by severity').getByRole('columnheader')).toHaveText([
    '_time',
    'error',
    'warn',
    'other',
  ]);

  await click(page, 'host: All');
  await page.getByRole('checkbox', { name: 'db-1' }).check();
  await expectNumber(page, 'Events', EVENTS.filter((event) => 'host.name' in event).length);
  await page.getByRole('checkbox', { name: HOSTILE }).check();
  await expectNumber(page, 'Events', EVENTS.filter((event) => 'host.name' in event).length + 1);
  await screenshot(page, 'dashboard-values');
  await click(page, `Only ${HOSTILE}`);
  await expectNumber(page, 'Events', 1);
  await page.getByRole('button', { name: 'Time range' }).click();
  await click(page, 'Last 24 hours');
  await expect(page).toHaveURL(/var-host=.*from=-24h/);
  await page.reload();
  await expectNumber(page, 'Events', 1);

  for (const [id, title] of [
    ['errors', 'Errors by service'],
    ['vigil', 'Events per second'],
  ]) {
    await page.goto(`${a.url}/dashboards/builtin:${id}`);
    await expect(panel(page, title).getByRole('slider')).toBeVisible();
    await expect(page.getByRole('main').getByRole('alert')).toHaveCount(0);
    await expect(page.getByText('Nothing to draw')).toHaveCount(0);
    await screenshot(page, `dashboard-${id}`);
  }
  await expect(panel(page, 'Last start of each node')).toContainText('site-b');
});

test('a dashboard is created, replicated, changed concurrently and deleted', async ({ page, sharedNodes }) => {
  const dialog = page.getByRole('dialog');
  await page.goto(`${a.url}/dashboards`);
  await click(page, 'New dashboard');
  await dialog.getByLabel('Title').fill('Checkout');
  await page.keyboard.press('Enter');

  await click(page, 'Settings');
  await click(dialog, 'Add variable');
  await dialog.getByLabel('Name').fill('service');
  await dialog.getByLabel('Fields').fill('service');
  await screenshot(page, 'dashboard-settings');
  await click(dialog, 'Apply');

  await click(page, 'Add panel');
  await dialog.getByLabel('Title').fill('Traffic');
  await dialog.getByLabel('Type').selectOption('line');
  await dialog.getByLabel('Query').fill('$service | stast count() ');
  await click(dialog, 'Preview');
  await expect(dialog.getByRole('alert')).toContainText('stast');
  await dialog.getByLabel('Query').fill('$service | stats by (_time:$interval, service) count() as events');
  await click(dialog, 'Preview');
  await expect(dialog.getByRole('slider')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'dashboard-panel');
  await click(dialog, 'Apply');

  await click(page, 'Add panel');
  await dialog.getByLabel('Title').fill('Total');
  await dialog.getByLabel('Type').selectOption('number');
  await dialog.getByLabel('Width').selectOption('Quarter');
  await click(dialog, 'Apply');
  await expect(page.getByRole('button', { name: 'Edit Total' })).toBeFocused();
  const earlier = page.getByRole('button', { name: 'Move earlier: Total' });
  await earlier.press('Enter');
  await expect(panels(page).getByRole('heading')).toHaveText(['Total', 'Traffic']);
  await expect(earlier).toBeFocused();
  await expectAccessible(page);
  await screenshot(page, 'dashboard-editor');
  await page.getByRole('link', { name: 'Admin', exact: true }).click();
  await expect(dialog).toContainText('Discard your changes?');
  await click(dialog, 'Cancel');
  await click(page, 'Save');
  await expect(page).toHaveURL(/dashboards\/checkout-/);
  const path = `/v1${new URL(page.url()).pathname}`;

  await sharedNodes.settle();
  await page.goto(`${b.url}/dashboards`);
  await expect(page.getByRole('link', { name: 'Checkout' })).toBeVisible();
  await screenshot(page, 'dashboards');
  await page.getByRole('link', { name: 'Checkout' }).click();
  await expectNumber(page, 'Total', EVENTS.length + 1);

  await click(page, 'Edit');
  await click(page, 'Remove Traffic');
  await click(dialog, 'Remove');
  const { dashboard, base } = await b.api<{ dashboard: object; base: string[] }>('GET', path);
  await b.api('PUT', path, { dashboard: { ...dashboard, title: 'Theirs' }, base });
  await click(page, 'Save');
  await click(page, 'Overwrite their version');
  await expect(page.getByRole('button', { name: 'Make a copy' })).toBeVisible();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Checkout');
  await expect(panels(page)).toHaveCount(1);

  await click(page, 'Delete');
  await click(dialog, 'Delete');
  await expect(page).toHaveURL(`${b.url}/dashboards`);
  await expect(page.getByRole('link', { name: 'Checkout' })).toBeHidden();
});

test('an invalid document is explained and can be repaired', async ({ page }) => {
  const broken = { title: HOSTILE, panels: [{ title: 'All', type: 'pie', query: '* | stats count()' }] };
  await a.api('PUT', '/v1/dashboards/broken', { dashboard: broken, base: [] });
  await page.goto(`${a.url}/dashboards/broken`);
  await expect(page.getByRole('heading', { level: 1 })).toHaveText(HOSTILE);
  await expect(page.getByRole('main').getByRole('alert')).toContainText('panels[0].type must be one of');
  await click(page, 'Edit JSON');
  await page.getByLabel('Document').fill(JSON.stringify(broken).replace('pie', 'number'));
  await click(page, 'Apply');
  await click(page, 'Save');
  await expect(page.getByRole('button', { name: 'Make a copy' })).toBeVisible();
  await expectNumber(page, 'All', EVENTS.length + 1);
});

test('a copy is incomplete while a site is stopped, and edits on both sites are reconciled', async ({
  page,
  sharedNodes,
}) => {
  await page.goto(`${a.url}/dashboards/builtin:errors`);
  await click(page, 'Make a copy');
  await click(page, 'Save');
  await expect(page).toHaveURL(/dashboards\/errors-copy-/);
  const path = `/v1${new URL(page.url()).pathname}`;
  const { dashboard, base } = await a.api<{ dashboard: object; base: string[] }>('GET', path);
  await sharedNodes.settle();
  expect(await b.api('GET', path)).toMatchObject({ dashboard });

  await b.stop();
  await refreshUntil(
    page,
    () => click(page, 'Refresh'),
    (expectSoon) => expectSoon(page.getByTestId('completeness')).toContainText('site-b missing'),
  );
  await expect(panel(page, 'Errors by host')).toContainText('Incomplete');

  await a.api('PUT', path, { dashboard: { ...dashboard, title: 'Version A' }, base });
  await a.stop();
  await b.restart();
  await b.api('PUT', path, { dashboard: { ...dashboard, title: 'Version B' }, base });
  await a.restart();
  await expect(page.getByText('changed on several nodes at once')).toBeVisible();
  await screenshot(page, 'dashboard-conflict');
  await click(page, 'Keep the version of site-a');
  await click(page.getByRole('dialog'), 'Keep');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Version A');
  await expect(page.getByText('changed on several nodes at once')).toBeHidden();
});
