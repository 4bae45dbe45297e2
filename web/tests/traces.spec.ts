// Traces against real nodes: search, the waterfall, the service map, links from elsewhere, and what is missing.
import type { Page } from '@playwright/test';
import { expect, expectAccessible, refreshUntil, screenshot, test, type VigilNode } from './harness';
import { attributes, sendSpans, spanId, unixNanos, waitForSpans, type Span } from './harness/spans';

const FAILED = 'fa11ed00'.repeat(4);
const QUICK = '600dcafe'.repeat(4);
const HOSTILE = '<img src=x onerror=alert(1)> "} || { \\';
const START = Date.now() - 5 * 60_000;
const RULE = 'title: Declined\nid: declined\nlevel: high\nquery: declined\nwindow: 5m\nwhen: count > 0\n';

const FAILURE = {
  status: { code: 2, message: 'the bank said no' },
  attributes: attributes({ 'card.brand': 'visa' }),
  events: [{ name: 'exception', timeUnixNano: unixNanos(START + 600), attributes: attributes({ type: 'Refusal' }) }],
  links: [{ traceId: QUICK, spanId: spanId(1) }],
};
const CHECKOUT: Span[] = [
  { id: 1, service: 'shop', name: 'POST /checkout', duration: 800 },
  { id: 2, parent: 1, service: 'cart', name: HOSTILE, offset: 10, duration: 50 },
  { id: 3, parent: 1, service: 'payment', name: 'charge', offset: 100, duration: 600, extra: FAILURE },
  { id: 4, parent: 3, service: 'shop', name: 'callback', offset: 200, duration: 100 },
];
const LOG_FIELDS = { level: 'error', service: 'payment', traceId: FAILED, spanId: spanId(3) };

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const spans = (page: Page, name?: string) => page.getByRole('treeitem', { name });
const details = (page: Page) => page.getByRole('region', { name: 'Span details' });
const found = (page: Page) => page.getByRole('table', { name: 'Traces' }).getByRole('link');

test.describe('with two traces', () => {
  let node: VigilNode;

  test.beforeAll(async ({ sharedNodes }) => {
    node = await sharedNodes.start({ admin: true });
    await sendSpans(node, FAILED, START, CHECKOUT);
    await sendSpans(node, QUICK, START + 9000, [{ id: 1, service: 'shop', name: 'GET /', duration: 20 }]);
    await node.ingest([{ time: new Date(START + 500), message: 'insufficient funds', ...LOG_FIELDS }]);
    await waitForSpans(node, FAILED, 4);
    await waitForSpans(node, QUICK, 1);
    const logLines = () => node.api<{ rows: unknown[] }>('POST', '/v1/query', { q: 'insufficient' });
    await expect.poll(async () => (await logLines()).rows).toHaveLength(1);
  });
  test.beforeEach(({ page }) => node.signIn(page));

  test('the form and TraceQL find traces, and a result opens at its matching span', async ({ page }) => {
    await page.goto(`${node.url}/traces?from=-1m`);
    await page.getByRole('link', { name: 'Show that hour' }).click();
    await expect(found(page)).toHaveText(['shop: GET /', 'shop: POST /checkout']);

    await page.getByLabel('Max. duration').fill('soon');
    await button(page, 'Search').click();
    await expect(page.getByRole('alert')).toContainText('Enter a duration');
    await page.getByLabel('Max. duration').fill('100');
    await button(page, 'Search').click();
    await expect(found(page)).toHaveText(['shop: GET /']);
    await page.getByLabel('Operation').fill(HOSTILE);
    await button(page, 'Search').click();
    await expect(found(page)).toHaveText(['shop: POST /checkout']);
    await page.reload();
    await expect(page.getByLabel('Operation')).toHaveValue(HOSTILE);

    await page.getByRole('tab', { name: 'TraceQL' }).click();
    const editor = page.getByLabel('TraceQL query');
    await expect(editor).toHaveValue(/duration <= 100ms/);
    await editor.fill('{ brand');
    await page.getByRole('option', { name: 'span.card.brand' }).click();
    await page.getByRole('option', { name: 'visa' }).click();
    await expect(editor).toHaveValue('{ span.card.brand = "visa"');
    await expect(editor).toHaveAttribute('aria-invalid', 'true');
    await editor.press('}');
    await editor.press('Enter');
    await expect(found(page)).toHaveAttribute('href', new RegExp(spanId(3)));
    await expectAccessible(page);
    await found(page).click();
    await expect(details(page)).toContainText('the bank said no');
  });

  test('the node ranks the traces, and describes their durations', async ({ page }) => {
    await page.goto(`${node.url}/traces`);
    await expect(page.getByRole('region', { name: 'Durations' })).toContainText('slowest 800 ms');
    await page.getByLabel('Order').selectOption('Slowest first');
    await expect(found(page)).toHaveText(['shop: POST /checkout', 'shop: GET /']);
  });

  test('a pasted ID opens its trace', async ({ page, context }) => {
    await context.grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.goto(`${node.url}/traces`);
    await page.getByLabel('Trace ID').click();
    await page.evaluate((text) => navigator.clipboard.writeText(text), QUICK.toUpperCase());
    await page.keyboard.press('ControlOrMeta+v');
    await expect(spans(page, 'shop: GET /')).toBeVisible();
  });

  test('a log line leads to its span, and the waterfall works with keys and pointer', async ({ page }) => {
    await page.goto(`${node.url}/search?q=insufficient`);
    await page.getByRole('link', { name: 'Open trace fa11ed00' }).click();
    for (const text of ['insufficient funds', 'visa', 'Refusal', /Self time\s*500 ms/]) {
      await expect(details(page)).toContainText(text);
    }
    await expectAccessible(page);
    await screenshot(page, 'trace');

    const tree = page.getByRole('tree');
    await tree.press('ArrowLeft');
    await expect(spans(page)).toHaveCount(3);
    await tree.press('ArrowUp');
    await tree.press('Enter');
    await expect(details(page).getByRole('heading', { level: 2 })).toHaveText(HOSTILE);
    await tree.press('z');
    await expect(page).toHaveURL(/zoom=9000000-61000000/);
    await tree.press('0');
    await expect(page).not.toHaveURL(/zoom/);
    const track = spans(page).first().locator('[data-track]');
    await track.dragTo(track, { targetPosition: { x: 20, y: 5 } });
    await expect(page).toHaveURL(new RegExp(`span=${spanId(2)}&zoom=`));

    await page.getByLabel('Find a span').fill('callback');
    await expect(spans(page)).toHaveCount(4);
    await button(page, 'Next error').click();
    await details(page).getByRole('link', { name: 'of trace 600dcafe' }).click();
    await expect(spans(page)).toHaveCount(1);
    await page.getByRole('tab', { name: 'Log lines (0)' }).click();
    await expect(page.getByText('No log lines name this trace')).toBeVisible();
  });

  test('the service map leads to operations, calls and their traces', async ({ page }) => {
    await expect
      .poll(async () => (await node.api<{ edges: unknown[] }>('GET', '/v1/traces/services')).edges)
      .toHaveLength(3);
    await page.goto(`${node.url}/traces/services`);
    const boxes = page.getByRole('group', { name: 'Service map' }).getByRole('button');
    await expect(boxes).toHaveCount(3);
    await boxes.filter({ hasText: 'payment' }).click();
    const rows = (name: string) => page.getByRole('table', { name }).locator('tbody tr');
    await expect(rows('Operations')).toHaveText([/charge[^]*1 \(100%\)/]);
    await expectAccessible(page);
    await page.getByRole('tab', { name: 'Calls' }).click();
    await expect(rows('Calls')).toHaveCount(2);
    await rows('Calls')
      .filter({ hasText: /shop\s*payment/ })
      .getByTitle('Show traces with errors')
      .click();
    await expect(found(page)).toHaveText(['shop: POST /checkout']);
  });

  test('an exemplar links to its trace', async ({ page }) => {
    const exemplars = [{ timeUnixNano: unixNanos(START), asDouble: 0.8, traceId: FAILED, spanId: spanId(3) }];
    const point = { timeUnixNano: unixNanos(START), count: 1, explicitBounds: [1], bucketCounts: [1, 0], exemplars };
    const metrics = [{ name: 'checkout_seconds', histogram: { aggregationTemporality: 2, dataPoints: [point] } }];
    await node.api('POST', '/v1/metrics', { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
    const stored = () => node.api<{ data: unknown[] }>('GET', '/api/v1/query_exemplars?query=checkout_seconds_bucket');
    await expect.poll(async () => (await stored()).data).toHaveLength(1);

    await page.goto(`${node.url}/explore?q=histogram_quantile(0.9, checkout_seconds_bucket)`);
    await page.getByText('1 exemplar links to a trace').click();
    await expect(page.getByRole('table', { name: 'Exemplars' })).toContainText('800 ms');
    await expectAccessible(page);
    await screenshot(page, 'exemplar');
    await page.getByTestId('exemplar').click();
    await expect(details(page)).toContainText('the bank said no');
  });

  test('an incident links to the traces of its evidence', async ({ page }) => {
    await node.api('POST', '/v1/rules', { rules: [{ name: 'rule', text: RULE }], activate: true });
    await expect(async () => {
      await node.ingest([{ message: 'card declined', ...LOG_FIELDS }]);
      const { incidents } = await node.api<{ incidents: { id: string }[] }>('GET', '/v1/incidents');
      await page.goto(`${node.url}/incidents/${incidents[0].id}`);
    }).toPass({ timeout: 60_000 });
    const traces = page.getByRole('list', { name: 'Traces of the evidence' });
    await expect(traces).toContainText('4 spans in 800 ms');
    await screenshot(page, 'incident-traces');
    await traces.getByRole('link', { name: 'shop: POST /checkout' }).click();
    await expect(details(page)).toContainText('card declined');
  });
});

test('a region of the heat map tells what its traces have in common', async ({ page, nodes }) => {
  const node = await nodes.start();
  const traceId = (number: number) => spanId(number).repeat(2);
  for (let number = 1; number <= 30; number++) {
    const isSlow = number <= 8;
    const extra = { attributes: attributes({ bank: isSlow ? HOSTILE : 'quick', order: `A${number}` }) };
    await sendSpans(node, traceId(number), START + number * 5000, [
      { id: 1, service: 'shop', name: 'POST /checkout', duration: isSlow ? 3000 : 20 },
      { id: 2, parent: 1, service: 'payment', name: 'charge', duration: 10, extra },
    ]);
  }
  await waitForSpans(node, traceId(30), 2);
  await page.goto(`${node.url}/traces?service=shop`);

  const map = page.getByRole('application', { name: 'Traces by start and duration' });
  for (const key of ['End', 'Shift+Home', 'Enter']) await map.press(key);
  await expect(found(page)).toHaveCount(8);
  await page.keyboard.press('Escape');
  await expect(found(page)).toHaveCount(30);
  await expect(map).toBeFocused();

  const width = await map.evaluate(({ clientWidth }) => clientWidth);
  await map.dragTo(map, { sourcePosition: { x: width - 2, y: 2 }, targetPosition: { x: 100, y: 60 } });
  await expect(page).toHaveURL(/region=/);
  await page.reload();
  const differences = page.getByRole('list', { name: 'Differences' });
  await expect(differences.getByRole('heading')).toHaveText(['span.bank']);
  await expectAccessible(page);
  await differences.getByRole('button', { name: HOSTILE }).click();
  await expect(page.getByText('8 traces in the whole time range')).toBeVisible();
});

test('the waterfall folds equal spans, marks clock skew, and finds 64-bit numbers', async ({ page, nodes }) => {
  const node = await nodes.start();
  const account = (intValue: string) => ({ attributes: [{ key: 'account', value: { intValue } }] });
  const loop = Array.from({ length: 20 }, (_, turn): Span => {
    const extra = turn === 7 ? FAILURE : { attributes: attributes({ item: `item-${turn}` }) };
    return { id: 10 + turn, parent: 1, service: 'shop', name: 'SELECT', offset: 200 + 25 * turn, duration: 15, extra };
  });
  const early = { ...CHECKOUT[2], offset: -40, duration: 150, extra: account('9007199254740993') };
  await sendSpans(node, QUICK, START, [{ ...CHECKOUT[0], name: 'neighbour', extra: account('9007199254740992') }]);
  await sendSpans(node, FAILED, START, [CHECKOUT[0], early, ...loop]);
  await waitForSpans(node, FAILED, 22);

  await page.goto(`${node.url}/traces/${FAILED}`);
  await expect(spans(page, 'SELECT')).toHaveCount(2);
  await spans(page, '20 equal spans, 300 ms in total').click();
  await expect(spans(page, 'SELECT')).toHaveCount(21);
  await page.keyboard.press('ArrowLeft');
  await page.getByLabel('Find a span').fill('item-13');
  await expect(spans(page, 'SELECT')).toHaveCount(3);

  await spans(page, 'clock skew').click();
  await expect(details(page)).toContainText('starts 40 ms before its caller');
  await expect(details(page).getByRole('link', { name: 'payment' })).toHaveAttribute('href', /services\/payment/);
  await expectAccessible(page);
  await screenshot(page, 'trace-repeats');
  await page.getByRole('link', { name: 'Find traces with this account' }).click();
  await expect(found(page)).toHaveText(['shop: POST /checkout']);
});

test('a deep trace of several pages is loaded whole, and only what is in sight is rendered', async ({
  page,
  nodes,
}) => {
  const node = await nodes.start();
  const count = 10_050;
  const chain = Array.from({ length: count }, (_, index): Span => {
    return { id: index + 1, parent: index, service: 'deep', name: `step-${index + 1}`, duration: count - index };
  });
  await sendSpans(node, QUICK, START, chain);
  await waitForSpans(node, QUICK, count);

  await page.goto(`${node.url}/traces/${QUICK}?span=${spanId(count)}`);
  await expect(details(page)).toBeInViewport();
  await expect(spans(page, 'step-10050')).toHaveAttribute('aria-level', '10050');
  expect(await spans(page).count()).toBeLessThan(100);
  await button(page, 'Collapse all').click();
  await expect(spans(page)).toHaveCount(2);
  await page.getByLabel('Find a span').fill('step-7777');
  await expect(spans(page).getByText('step-7777', { exact: true })).toBeInViewport();
  await screenshot(page, 'trace-deep');
});

test('the pages say what is missing: any spans, a trace, a parent or a site', async ({ page, nodes }) => {
  const [here, other] = await nodes.cluster(2);
  await page.goto(`${here.url}/traces`);
  await expect(page.getByText(`TRACES_ENDPOINT=${here.url}/v1/traces`)).toBeVisible();
  await screenshot(page, 'traces-empty');
  await page.getByLabel('Trace ID').fill(FAILED);
  await button(page, 'Open').click();
  await expect(page.getByText('Trace not found')).toBeVisible();
  await screenshot(page, 'trace-not-found');

  await sendSpans(other, FAILED, Date.now(), CHECKOUT.slice(2));
  await waitForSpans(here, FAILED, 2);
  await button(page, 'Look again').click();
  await expect(spans(page, 'charge')).toContainText('parent missing');

  await other.stop();
  await refreshUntil(
    page,
    () => button(page, 'Refresh').click(),
    (expectSoon) => expectSoon(page.getByText('Spans from site-b may be missing')).toBeVisible(),
  );
  await screenshot(page, 'trace-incomplete');
});
