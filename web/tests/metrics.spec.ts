// Metrics against real nodes: exploring, PromQL panels, cardinality, targets, rules, and a site that goes missing.
import type { Page } from '@playwright/test';
import {
  expect,
  expectAccessible,
  freePort,
  refreshUntil,
  screenshot,
  sendSeries,
  test,
  type Series,
  type VigilNode,
} from './harness';

const HOSTILE = '<img src=x onerror=alert(1)> "} or $host \\';
const GIB = 2 ** 30;

const REQUESTS: Series[] = [
  { name: 'shop_requests_total', labels: { path: '/cart' }, value: (seconds) => 2 * seconds },
  { name: 'shop_requests_total', labels: { path: '/search' }, value: (seconds) => 5 * seconds },
  { name: 'shop_requests_total', labels: { path: HOSTILE }, value: (seconds) => 9 * seconds },
];

const host = (instance: string, busy: number): Series[] => [
  { name: 'node_boot_time_seconds', labels: { instance }, value: () => 1e9 },
  { name: 'node_memory_MemTotal_bytes', labels: { instance }, value: () => 8 * GIB },
  { name: 'node_memory_MemAvailable_bytes', labels: { instance }, value: () => 6 * GIB },
  ...Object.entries({ user: busy, idle: 1 - busy }).map(([mode, share]) => ({
    name: 'node_cpu_seconds_total',
    labels: { instance, cpu: '0', mode },
    value: (seconds: number) => share * seconds,
  })),
];

const RULES = `groups:
  - name: hosts
    interval: 1s
    rules:
      - record: instance:cpus
        expr: count by (instance) (node_cpu_seconds_total{mode="idle"})
      - alert: HostIsBusy
        expr: avg by (instance) (rate(node_cpu_seconds_total{mode="user"}[2m])) > 0.5
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} is busy.", runbook_url: "https://wiki.example/busy"}
`;

const editor = (page: Page) => page.getByRole('textbox', { name: 'Query', exact: true });
const legend = (page: Page) => page.getByRole('list', { name: /^Legend/ }).getByRole('button');
const panel = (page: Page, name: string) =>
  page.getByTestId('panel').filter({ has: page.getByRole('heading', { name, exact: true }) });

let node: VigilNode;

test.beforeAll(async ({ sharedNodes }) => {
  node = await sharedNodes.start({ name: 'site-a' });
  await sendSeries(node, [...REQUESTS, ...host('db-1', 0.75), ...host('web-1', 0.1)]);
});

test('a metric is found, filtered by a label, and added to a dashboard', async ({ page }) => {
  await page.goto(`${node.url}/explore`);
  await page.getByLabel('Find a metric').fill('shop');
  await page.getByRole('button', { name: /^shop_requests_total counter Help for/ }).click();
  await expect(editor(page)).toHaveValue('rate(shop_requests_total[$__rate_interval])');
  await expect(legend(page)).toContainText(['2/s', '5/s', '9/s']);
  await expectAccessible(page);
  await screenshot(page, 'metrics-explore');

  await page.getByRole('group', { name: 'Label path' }).getByRole('button', { name: HOSTILE }).click();
  await expect(legend(page)).toContainText([HOSTILE]);
  await expect(legend(page)).toHaveCount(1);
  await page.getByRole('tab', { name: 'Table' }).click();
  await expect(page.getByRole('row').nth(1).getByRole('cell')).toHaveText([HOSTILE, '9/s']);

  await page.getByRole('button', { name: 'Add to dashboard' }).click();
  await page.getByLabel('Title of the new dashboard').fill('Shop');
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await expect(panel(page, 'shop_requests_total').getByRole('cell')).toHaveText([HOSTILE, '9/s']);
});

test('the editor completes names, labels and values, and marks an error', async ({ page }) => {
  await page.goto(`${node.url}/explore`);
  for (const [typed, offered] of [
    ['shop_r', 'shop_requests_total'],
    ['{pa', 'path'],
    ['"/se', '/search'],
  ]) {
    await editor(page).pressSequentially(typed);
    await expect(page.getByRole('listbox').getByRole('option').first()).toContainText(offered);
    await editor(page).press('Tab');
  }
  await editor(page).pressSequentially('}');
  await editor(page).press('Enter');
  await expect(legend(page)).toContainText(['shop_requests_total{path="/search"}']);

  // The position is in what the user typed, although the node gets the query without the variable.
  await editor(page).fill('rate(up[$__rate_interval]) + nonsense(up)');
  await editor(page).press('Enter');
  await expect(page.getByRole('alert')).toContainText(/Column 30.*nonsense/s);
  await screenshot(page, 'metrics-error');
});

test('the built-in dashboard shows one host at a time', async ({ page }) => {
  await page.goto(`${node.url}/dashboards`);
  await page.getByRole('link', { name: 'Hosts' }).click();
  await expect(panel(page, 'CPU busy')).toContainText('75%');
  await expect(panel(page, 'Memory used')).toContainText('25%');
  await page.getByLabel('host', { exact: true }).selectOption('web-1');
  await expect(panel(page, 'CPU busy')).toContainText('10%');
  await panel(page, 'CPU by mode').getByRole('slider').hover();
  await expect(panel(page, 'Memory by use').locator('.crosshair')).toBeAttached();
  await expectAccessible(page);
  await expect(page.getByRole('alert')).toHaveCount(0);

  await page.getByRole('link', { name: 'Create alert: CPU by mode' }).click();
  await expect(editor(page)).toHaveValue(/"web-1".*\[5m\]/);
  await page.getByLabel('Threshold').fill('5%');
  await expect(page.getByText('It would have fired 1 time')).toBeVisible();
});

test('the cardinality report leads to the series that it counts', async ({ page }) => {
  await page.goto(`${node.url}/explore/cardinality?top=25`);
  await expect(page.getByRole('row', { name: /^node_cpu_seconds_total 4 / })).toBeVisible();
  await expectAccessible(page);
  await page.getByRole('link', { name: `path=${HOSTILE}` }).click();
  await expect(page.getByRole('row').nth(1).getByRole('cell')).toHaveText(['shop_requests_total', '1']);
});

test('an imported rule raises an incident with the graph of its series', async ({ page }) => {
  await page.goto(`${node.url}/rules`);
  await page.getByRole('button', { name: 'Import…' }).click();
  const file = { name: 'hosts.yml', mimeType: 'text/yaml', buffer: Buffer.from(RULES) };
  await page.locator('input[accept]').setInputFiles(file);
  await page.getByLabel('Activate the imported rules').check();
  await page.getByRole('button', { name: 'Import 1 rule' }).click();
  await page.getByRole('button', { name: 'Done' }).click();
  await page.getByRole('link', { name: 'Metric rules: hosts' }).click();
  await expect(page.getByRole('row', { name: /^HostIsBusy Alert 1 firing/ })).toBeVisible();
  await expect(page.getByRole('row', { name: /^instance:cpus Recording OK/ })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'metrics-rule');

  await page.getByRole('list', { name: 'Incidents' }).getByRole('link', { name: 'HostIsBusy' }).click();
  await expect(legend(page)).toContainText([/db-1.*0\.75/]);
  await expect(legend(page)).toHaveCount(1);
  await expect(page.getByRole('slider').locator('.threshold')).toBeAttached();
  await expect(page.getByRole('link', { name: 'https://wiki.example/busy' })).toBeVisible();
  await page.getByLabel('Compare with 1 other series').check();
  await expect(legend(page)).toHaveCount(2);
  await expectAccessible(page);
  await screenshot(page, 'metrics-incident');
  await page.getByRole('link', { name: 'View rule' }).click();
  await expect(page.getByRole('heading', { name: 'Group hosts' })).toBeVisible();
});

test('an erasure says how many series it takes', async ({ page }) => {
  await page.goto(`${node.url}/sites/privacy`);
  await page.getByRole('button', { name: 'Erase events' }).click();
  await page.getByLabel('Filter').fill('instance:="db-1" __name__:node_memory*');
  await page.getByRole('button', { name: 'Preview' }).click();
  await expect(page.getByRole('dialog')).toContainText('This erases 2 series of metrics');
});

const runUntil = (page: Page, check: Parameters<typeof refreshUntil>[2]) =>
  refreshUntil(page, () => page.getByRole('button', { name: 'Run', exact: true }).click(), check);

test('a target that is down is listed first, with its error', async ({ page, nodes }) => {
  const closedPort = await freePort();
  const scraper = await nodes.start({
    config: (port) => {
      const targets = [port, closedPort].map((each) => `127.0.0.1:${each}`);
      const job = { job_name: 'vigil', scrape_interval: '2s', static_configs: [{ targets }] };
      return JSON.stringify({ scrape: { scrape_configs: [job] } });
    },
  });
  await page.goto(`${scraper.url}/explore/targets`);
  await expect(page.getByRole('row')).toContainText([/:\d+\/metrics.*Down/s, 'Cannot connect', /\/metrics.*Up/s]);
  await expectAccessible(page);
  await page.getByRole('link', { name: `:${closedPort}/` }).click();
  // A chart ends at a whole step, which can lie before the first scrape.
  const isDown = new RegExp(`^\\s*up\\{instance="127.0.0.1:${closedPort}".* 0\\s*$`);
  await runUntil(page, (expectSoon) => expectSoon(legend(page)).toContainText([isDown]));
});

test('a chart says which site is missing', async ({ page, nodes }) => {
  const [a, b] = await nodes.cluster(2);
  await page.goto(`${a.url}/explore`);
  await expect(page.getByText('No metrics in this time range')).toBeVisible();
  await page.goto(`${a.url}/dashboards/builtin:hosts`);
  await expect(page.getByText('No host has metrics in this time range')).toBeVisible();
  await sendSeries(b, [...REQUESTS, ...host('db-1', 0.5)]);
  await nodes.settle();
  await page.goto(`${a.url}/explore?q=shop_requests_total`);
  await runUntil(page, (expectSoon) => expectSoon(legend(page)).toHaveCount(3));

  await b.stop();
  await runUntil(page, (expectSoon) => expectSoon(page.getByText(/^Missing data: site-b/)).toBeVisible());
  await expect(legend(page)).toHaveCount(3);
  await screenshot(page, 'metrics-missing');
  // A backtest ends at a whole minute, which could lie before the outage.
  await page.goto(`${a.url}/rules/new?language=promql&q=shop_requests_total&from=-1h&to=now%2B1m`);
  await expect(page.getByText('This backtest may be incomplete')).toBeVisible();
  await page.goto(`${a.url}/dashboards/builtin:hosts`);
  await expect(page.getByTestId('completeness')).toContainText('site-b missing since');
});
