// From a search to a chart, a dashboard and a rule; and arranging, importing and sharing dashboards.
import type { Locator, Page } from '@playwright/test';
import { expect, expectAccessible, refreshUntil, screenshot, sendSeries, test, type VigilNode } from './harness';
import { click, expectNumber, panel, panels } from './harness/dashboards';

const minutesAgo = (minutes: number, now = Date.now()) => new Date(now - minutes * 60_000).toJSON();

/** More paths than a panel fetches. The slowest is the last by name. */
const EVENTS = Array.from({ length: 1200 }, (_, n) => ({
  _time: minutesAgo(5 + (n % 29)),
  service: n % 3 ? 'shop' : 'billing',
  level: n % 10 ? 'info' : 'error',
  path: `/p${1000 + n}`,
  took_ms: n + 2 / 3,
  message: `request ${n}`,
}));
const TOTAL = { title: 'Total', type: 'number', width: 3, query: 'request | stats count()' };
const TRAFFIC = { title: 'Traffic', type: 'line', query: 'request | stats by (_time:1m, service) count()' };
const SLOWEST = { title: 'Slowest', type: 'bar', query: 'request | stats by (path) max(took_ms)' };

let node: VigilNode;
const search = (page: Page, q: string) => page.goto(`${node.url}/search?${new URLSearchParams({ q })}`);

async function openDashboard(page: Page, id: string, panels: object[]) {
  await node.api('PUT', `/v1/dashboards/${id}`, { dashboard: { title: id, panels } });
  await page.goto(`${node.url}/dashboards/${id}`);
}

async function dragBy(handle: Locator, x: number, y: number) {
  const { mouse } = handle.page();
  await handle.hover({ position: { x: 10, y: 10 } });
  const start = await handle.evaluate((element) => element.getBoundingClientRect().toJSON());
  await mouse.down();
  await mouse.move(start.x + 10 + x, start.y + 10 + y, { steps: 3 });
  await mouse.up();
}

test.beforeAll(async ({ sharedNodes }) => {
  node = await sharedNodes.start({ admin: true });
  await node.ingest(EVENTS);
});
test.beforeEach(({ page }) => node.signIn(page));

test('a search is drawn, sorted, filtered and added to a dashboard', async ({ page }) => {
  const chart = page.getByTestId('chart');
  const firstRow = page.getByRole('region', { name: 'Results: table' }).getByRole('row').nth(1);
  await search(page, SLOWEST.query);
  await expect(chart.getByRole('listitem').first()).toHaveText('/p2199 1.2 s');
  await click(page, 'max(took_ms)');
  await expect(firstRow.getByRole('cell')).toHaveText(['/p2199', '1.2 s']);
  await screenshot(page, 'search-bars');
  await click(chart, '/p2198');
  await expect(chart.getByRole('listitem')).toHaveCount(1);
  await page.getByLabel('Unit').selectOption('none');
  await expect(firstRow.getByRole('cell')).toHaveText(['/p2198', '1,198.67']);

  await search(page, 'request | stats by (_time:5m, level) count() as n');
  await expect(page.getByRole('button', { name: 'Columns', pressed: true })).toBeVisible();
  await expect(chart.getByRole('button')).toHaveText(['error 120', 'info 1,080']);
  await expectAccessible(page);
  await screenshot(page, 'search-columns');
  await click(page, 'Lines');
  await expect(page.getByRole('button', { name: 'Lines', pressed: true })).toBeVisible();
  await page.getByRole('button', { name: 'Exclude info' }).first().click();
  await expect(chart.getByRole('button')).toHaveText(['error 120']);
  await chart.getByRole('slider').press('Home');
  await expect(chart.getByRole('slider')).toHaveAttribute('aria-valuetext', /: error 0$/);

  await click(page, 'Add to dashboard');
  await page.getByLabel('Title of the new dashboard').fill('From search');
  await click(page.getByRole('dialog'), 'Add');
  await expect(panel(page, 'N by level').getByRole('button', { name: 'error 120' })).toBeVisible();
});

test('anomalies are marked instead of being drawn as series', async ({ page }) => {
  const now = Date.now();
  await node.ingest(
    Array.from({ length: 55 }, (_, n) => ({ _time: minutesAgo(n + 1, now), queue: n === 3 ? 900 : 20 })),
  );
  await search(page, 'queue:* | stats by (_time:1m) max(queue) as depth | anomaly depth');
  await expect(page.getByTestId('anomaly')).toHaveCount(1);
  await expect(page.getByTestId('chart').getByRole('button')).toHaveText(['depth 20']);
  await screenshot(page, 'search-anomaly');
});

test('averages and percentiles become rules that fire, and charts mark their incidents', async ({ page }) => {
  for (const figure of ['avg', 'p95']) {
    await search(page, `* | stats by (_time:1m, service) ${figure}(took_ms)`);
    await page.getByRole('link', { name: 'Create alert' }).click();
    await page.getByLabel('Threshold').fill('2000');
    await expect(page.getByRole('slider', { name: 'Preview' })).toBeVisible();
    await screenshot(page, 'rule-figure');
    await click(page, 'Create and activate rule');
    await expect(page.getByText('Earlier events do not count.')).toBeVisible();
  }
  // Their window is over, so it is judged at once. Only the percentile of billing is too high.
  const _time = minutesAgo(2);
  const durations = { shop: [3000, 3000], billing: [...Array(8).fill(1), 5000, 5000], mail: [1] };
  await node.ingest(
    Object.entries(durations).flatMap(([service, all]) => all.map((took_ms) => ({ _time, service, took_ms }))),
  );
  await expect(async () => {
    const { incidents } = await node.api<{ incidents: { title: string; labels: { service: string } }[] }>(
      'GET',
      '/v1/incidents',
    );
    expect(incidents.map(({ title, labels }) => `${title}: ${labels.service}`).sort()).toEqual([
      '95th percentile of took_ms is high: billing',
      '95th percentile of took_ms is high: shop',
      'Average of took_ms is high: shop',
    ]);
  }).toPass({ timeout: 120_000 });

  await openDashboard(page, 'marked', [TRAFFIC]);
  const flag = page.getByRole('link', { name: /Incident: Average of took_ms/ });
  await expect(flag).toBeVisible();
  await click(page, 'Mark incidents in charts');
  await expect(flag).toBeHidden();
});

test('panels are dragged and resized by pointer and keyboard, and get thresholds', async ({ page }) => {
  const handle = (name: string) => page.getByRole('button', { name });
  const titles = panels(page).getByRole('heading');
  await openDashboard(page, 'arranged', [TRAFFIC, TOTAL, SLOWEST]);
  await click(page, 'Edit');
  await expect(handle('Drag Total')).toBeVisible();
  await dragBy(handle('Drag Total'), -400, 40);
  await expect(titles).toHaveText(['Total', 'Traffic', 'Slowest']);
  await dragBy(handle('Resize Traffic'), 340, 160);
  await handle('Drag Slowest').press('ArrowUp');
  await expect(titles).toHaveText(['Total', 'Slowest', 'Traffic']);
  await page.keyboard.press('End');
  await handle('Resize Slowest').focus();
  for (let step = 0; step < 3; step++) await page.keyboard.press('ArrowLeft');

  await click(page, 'Edit Total');
  await page.getByLabel('Warning threshold').fill('1000');
  await page.getByLabel('Gauge maximum').fill('2000');
  await click(page, 'Apply');
  await expect(panel(page, 'Total').getByRole('img', { name: 'Warning' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'dashboard-arranged');
  await click(page, 'Save');
  await expect(handle('Make a copy')).toBeVisible();
  const saved = [
    { thresholds: { warning: 1000 }, max: 2000 },
    { width: 9, height: 12 },
    { title: 'Slowest', width: 3 },
  ];
  expect(await node.api('GET', '/v1/dashboards/arranged')).toMatchObject({ dashboard: { panels: saved } });
});

test('a dashboard of Grafana is imported, and what it lacks is listed', async ({ page }) => {
  await sendSeries(node, [{ name: 'heap_bytes', value: () => 2048 }]);
  const datasource = { type: 'loki' };
  const lines = '{service=~"$service"} |= "request" |= "$text"';
  const count = [{ expr: `sum(count_over_time(${lines} [$__auto]))` }];
  const grafana = {
    title: 'Imported',
    templating: {
      list: [
        { name: 'service', type: 'query', datasource, query: 'label_values(service)', multi: true, includeAll: true },
        { name: 'text', type: 'textbox' },
      ],
    },
    panels: [
      { title: 'Heap', type: 'gauge', targets: [{ expr: 'heap_bytes' }], fieldConfig: { defaults: { unit: 'bytes' } } },
      { title: 'Requests', type: 'stat', datasource, targets: count, options: { reduceOptions: { calcs: ['sum'] } } },
      { title: 'Visitors', type: 'geomap' },
      {
        title: 'Details',
        type: 'row',
        collapsed: true,
        panels: [{ title: 'Lines', type: 'logs', datasource, targets: [{ expr: lines }] }],
      },
    ],
  };
  const dialog = page.getByRole('dialog');
  await page.goto(`${node.url}/dashboards`);
  await click(page, 'Import');
  await page.getByLabel('Or paste the JSON').fill('{');
  await click(dialog, 'Continue');
  await expect(dialog).toContainText('This is not JSON');
  await page.getByLabel('Or paste the JSON').fill(JSON.stringify(grafana));
  await click(dialog, 'Continue');
  await expect(page.getByRole('list', { name: 'Skipped' })).toContainText(/geomap.*Visitors/s);
  await click(dialog, 'Import');

  await expect(panel(page, 'Heap')).toContainText('2 KiB');
  await expectNumber(page, 'Requests', 1200);
  await expect(panels(page)).toHaveCount(2);
  await click(page, 'Details');
  await expect(panel(page, 'Lines')).toContainText(/request \d+/);
  await click(page, 'service: All');
  await page.getByRole('checkbox', { name: 'billing' }).check();
  await expectNumber(page, 'Requests', 400);
  await expectAccessible(page);
});

test('a reader with a scope sees their share', async ({ page }) => {
  await node.signIn(page, await node.createUser('bill', 'reader', { filter: 'service:=billing' }));
  await openDashboard(page, 'scoped', [TOTAL]);
  await expectNumber(page, 'Total', 400);
  await expect(page.getByRole('button', { name: 'Edit' })).toBeHidden();
  await page.goto(`${node.url}/rules`);
  await expect(page.getByRole('main')).toContainText('your account may see only some');
});

test('a wall display needs no session, refreshes, and ends when its token is revoked', async ({ page }) => {
  await openDashboard(page, 'lobby', [{ ...TOTAL, query: 'visitor | stats count()' }, TRAFFIC]);
  await click(page, 'Wall display');
  await screenshot(page, 'wall-dialog');
  await click(page, 'Create link');
  const link = (await page.getByRole('dialog').locator('pre').innerText()).trim();
  const [, token] = link.split('#token=');
  await page.goto('about:blank');
  await page.context().clearCookies();
  await page.clock.install();
  await page.goto(link);
  await expectNumber(page, 'Total', 0);
  await screenshot(page, 'wall');
  await expect(panels(page).getByRole('link')).toHaveCount(0);
  const deletion = await page.request.delete(`${node.url}/v1/dashboards/lobby`, {
    headers: { Authorization: `Bearer ${token}` },
  });
  expect(deletion.status()).toBe(403);

  const afterRefresh = (shown: Locator) =>
    refreshUntil(
      page,
      () => page.clock.fastForward(30_000),
      (expectSoon) => expectSoon(shown).toBeVisible(),
    );
  await node.ingest([{ message: 'visitor' }]);
  await afterRefresh(panel(page, 'Total').getByText('1', { exact: true }));
  await node.api('DELETE', `/v1/tokens/${token}`);
  await afterRefresh(page.getByText('This link no longer works'));
});

test('descriptions, overrides and heat maps are imported, and survive editing', async ({ page }) => {
  const buckets = ['0.1', '0.5', '2', '+Inf'].map((le, index) => ({
    name: 'wait_bucket',
    labels: { le },
    value: (seconds: number) => (index + 1) ** 2 * (1 + (seconds % 400)),
  }));
  await sendSeries(node, buckets);
  const override = (id: string, options: string, properties: object) => ({
    matcher: { id, options },
    properties: Object.entries(properties).map(([id, value]) => ({ id, value })),
  });
  const overrides = [
    override('byFrameRefID', 'took', { unit: 's', displayName: 'Latency', 'custom.lineWidth': 3 }),
    override('byRegexp', '/out/', {
      'custom.transform': 'negative-Y',
      color: { mode: 'fixed', fixedColor: '#052B51' },
    }),
  ];
  const targets = ['in', 'out', 'took'].map((refId) => ({
    refId,
    legendFormat: refId,
    expr: refId === 'took' ? 'vector(0.25)' : 'sum(wait_bucket)',
  }));
  const traffic = {
    title: 'Traffic',
    description: 'Of the uplink.',
    type: 'timeseries',
    targets,
    fieldConfig: { defaults: { unit: 'bytes' }, overrides },
  };
  const waits = {
    title: 'Waits',
    type: 'heatmap',
    targets: [{ expr: 'wait_bucket' }],
    options: { yAxis: { unit: 's' } },
  };
  const dialog = page.getByRole('dialog');
  await page.goto(`${node.url}/dashboards`);
  await click(page, 'Import');
  await page
    .getByLabel('Or paste the JSON')
    .fill(JSON.stringify({ title: 'Uplink', time: { from: 'now-15m' }, panels: [traffic, waits] }));
  await click(dialog, 'Continue');
  await expect(dialog).toContainText('“line width” is left out');
  await click(dialog, 'Import');
  await expect(panel(page, 'Waits').getByRole('application')).toContainText('500 ms');
  await screenshot(page, 'dashboard-overrides');

  await click(page, 'Edit');
  await page.locator('[data-edit-panel="0"]').click();
  await click(dialog, 'Remove query 1');
  await dialog.getByText('Overrides for single series').click();
  await dialog.getByLabel('Regular expression').fill('(');
  await click(dialog, 'Apply');
  await expect(dialog).toContainText('Override 2 needs');
  await dialog.getByLabel('Regular expression').fill('^out');
  await dialog.getByLabel('Display name').last().fill('Sent');
  await screenshot(page, 'panel-overrides');
  await expectAccessible(page);
  await click(dialog, 'Apply');
  await click(page, 'Save');
  await expect(page.getByRole('link', { name: 'Create alert: Traffic' })).toBeVisible();
  await expect(panel(page, 'Traffic')).toContainText(/-\d+ KiB.*Sent.*Latency\s+\(right axis\)\s+250 ms/s);
  await expect(page.getByTestId('right-axis')).toContainText('ms');
  await click(page, 'About Traffic');
  await expect(page.getByText('Of the uplink.')).toBeVisible();
});
