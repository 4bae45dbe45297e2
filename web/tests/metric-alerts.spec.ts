// From words to a metric, from its chart to an alert, and back into the form, without PromQL or YAML.
import { expect, expectAccessible, screenshot, sendSeries, test } from './harness';
import { waitForSpans } from './harness/spans';

const ROUTES = `alerts:
  receivers:
    chat: { command: { run: [/usr/bin/true] } }
    phone: { command: { run: [/usr/bin/true] } }
  route:
    receiver: chat
    routes: [{ match: 'queue="mail"', receiver: phone }]
`;

test('a chart becomes an alert that is backtested, edited again, and fires', async ({ page, nodes }) => {
  const node = await nodes.start({ config: ROUTES });
  const name = 'queue_wait_seconds';
  await sendSeries(node, [
    { name, labels: { queue: 'mail', host: 'a' }, value: (seconds) => (seconds < 120 ? 0.2 : 0.9) },
    { name, labels: { queue: 'print', host: 'a' }, value: (seconds) => (seconds >= 180 && seconds < 300 ? 0.7 : 0.1) },
  ]);
  await page.goto(`${node.url}/explore`);
  await page.getByLabel('Find a metric').fill('wait queue');
  await page.getByRole('button', { name: /^queue_wait_seconds gauge/ }).click();
  await page.getByRole('group', { name: 'Break down by' }).getByRole('button', { name: 'queue' }).click();
  await expect(page).toHaveURL(/q=avg/);
  await page.getByRole('link', { name: 'Create alert' }).click();

  await page.getByLabel('Title').fill('A queue is slow');
  await page.getByLabel('Threshold').fill('500ms');
  // The peak of `print` is shorter than five minutes.
  await expect(page.getByText(/fired 1 time, for 1\s+of 2 series/)).toBeVisible();
  await page.getByLabel('For at least').selectOption('No waiting');
  await expect(page.getByText(/fired 2 times, for 2\s+of 2 series/)).toBeVisible();
  await expect(page.getByRole('slider').locator('.threshold')).toBeAttached();
  await expect(page.getByText('The receiver phone, for 1 of 2 series')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'alert-new');
  await page.getByLabel('Time range').selectOption('Last 7 days');
  await expect(page.getByText('This is an estimate')).toBeVisible();
  await page.getByRole('button', { name: 'Create and activate rule' }).click();
  await expect(page).toHaveURL(/rules\/metrics.a-queue-is-slow$/);

  await page.getByRole('tab', { name: 'YAML' }).click();
  const yaml = page.getByLabel('Rule YAML');
  const text = (await yaml.inputValue()).replace('    rules:', '    interval: 1s # in a hurry\n    rules:');
  await yaml.fill(text);
  await page.getByRole('tab', { name: 'Form' }).click();
  await page.getByLabel('Threshold').fill('800 ms');
  await page.getByRole('button', { name: 'Save and activate' }).click();
  await expect(page.getByRole('list', { name: 'Incidents' })).toContainText('queue=mail');
  await expect
    .poll(() => node.api('GET', '/v1/rules/metrics.a-queue-is-slow'))
    .toMatchObject({ state: 'active', text: text.replace('> 0.5', '> 0.8') });
  await screenshot(page, 'alert-edit');
});

test('the metrics of the host are described on another member, and found by words', async ({ page, nodes }) => {
  const host = await nodes.start({
    config: 'sources:\n  machine: { input: host, collect: [metrics], interval: 1s, sensor: off }\n',
  });
  const node = await nodes.start();
  await node.join(host);
  const metadata = async () =>
    (await node.api<{ data: Record<string, { help: string }[]> }>('GET', '/api/v1/metadata')).data;
  await expect.poll(metadata).toMatchObject({ node_cpu_seconds_total: [{ type: 'counter', unit: 'seconds' }] });
  expect(Object.entries(await metadata()).filter(([, [{ help }]]) => !help)).toEqual([]);

  await page.goto(`${node.url}/explore?from=-1m`);
  await page.getByLabel('Find a metric').fill('usage cpu');
  await page.getByRole('list', { name: 'Metrics' }).getByRole('button').first().click();
  await page.getByRole('group', { name: 'Break down by' }).getByRole('button', { name: 'mode' }).click();
  await expect(page.getByRole('textbox', { name: 'Query', exact: true })).toHaveValue(
    'sum by (mode) (rate(node_cpu_seconds_total[$__rate_interval]))',
  );
  await screenshot(page, 'metrics-breakdown');
});

test('a LogQL chart becomes a rule on the same lines', async ({ page, nodes }) => {
  const node = await nodes.start();
  await node.ingest(['a.b', 'a-b'].flatMap((message) => ['shop', 'mail'].map((service) => ({ service, message }))));
  const q = 'sum(count_over_time({service_name=~"sh.*"} |= "a.b" [$__auto]))';
  await page.goto(`${node.url}/rules/new?${new URLSearchParams({ language: 'logql', q })}`);
  await page.getByRole('button', { name: 'Run backtest' }).click();
  await expect(page.getByRole('heading', { name: '1 matching event, 1 incident' })).toBeVisible();
});

test('the chart of a trace search becomes an alert on its latency', async ({ page, nodes }) => {
  const node = await nodes.start();
  const spans = Array.from({ length: 12 }, (_, index) => {
    const start = Date.now() - (index + 1) * 60_000;
    const id = String(index + 1);
    const times = { startTimeUnixNano: `${start}000000`, endTimeUnixNano: `${start + 900}000000` };
    return { traceId: id.padStart(32, '0'), spanId: id.padStart(16, '0'), name: 'pay', kind: 2, ...times };
  });
  const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'shop' } }] };
  await node.api('POST', '/v1/traces', { resourceSpans: [{ resource, scopeSpans: [{ spans }] }] });
  await waitForSpans(node, spans[0].traceId, 1);
  await nodes.settle();
  await page.goto(`${node.url}/traces?service=shop&min=1ms`);
  await page.getByRole('link', { name: 'Create alert' }).click();
  await expect(page.getByText('left out: duration >= 1ms')).toBeVisible();
  await page.getByLabel('Threshold').fill('500ms');
  await expect(page.getByText('It would have fired 1 time')).toBeVisible();
});
