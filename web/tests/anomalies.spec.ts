// Rules that learn what is normal, from the form to the chart of their incident.
import { expect, expectAccessible, screenshot, test } from './harness';

/** Events for each of 40 minutes that have ended. */
function minutes(eventsOf: (minute: number) => object[]) {
  const start = Date.now() - 42 * 60_000;
  return Array.from({ length: 40 }, (_, minute) =>
    eventsOf(minute).map((event) => ({ ...event, time: start + minute * 60_000 })),
  ).flat();
}
const acts = (host: string, action: string, length: number) => Array.from({ length }, () => ({ host, action }));

test('a search for anomalies becomes a rule that learns, and its incident has a chart', async ({ page, nodes }) => {
  const node = await nodes.start();
  const query = 'action:order | stats by (_time:1m, host) count() as n | anomaly n by (host)';
  await page.goto(`${node.url}/rules/new?q=${encodeURIComponent(query)}`);
  await expect(page.getByLabel('Comparison')).toHaveValue('anomaly');
  await page.getByLabel('Comparison').selectOption('unusually high');
  await page.getByRole('button', { name: 'Create and activate rule' }).click();
  await expect(page.getByText('Learning: 0 of 20 windows')).toBeVisible();

  await node.ingest(minutes((minute) => acts('web-1', 'order', minute === 39 ? 90 : 9 + (minute % 3))));
  await page.getByRole('link', { name: /host=web-1/ }).click();
  await expect(page.getByText(/The count was 90; about \d+ was expected/).first()).toBeVisible();
  await expect(page.getByRole('heading', { name: 'Count per window' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'anomaly-incident');

  await page.goto(`${node.url}/rules/new?q=${encodeURIComponent(query)}`);
  await expect(page.getByText('web-1').first()).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'anomaly-rule');
});

test('a rule on the mix of events reports the host that leaves its peers', async ({ page, nodes }) => {
  const node = await nodes.start();
  await page.goto(`${node.url}/rules/new?window=1m&groupBy=host`);
  await page.getByLabel('Measure').selectOption('mix');
  await page.getByLabel('Field', { exact: true }).fill('action');
  await page.getByRole('button', { name: 'Create and activate rule' }).click();
  await expect(page.getByText('Learning: 0 of 3 windows')).toBeVisible();

  const usual = ['web-1', 'web-2', 'web-3'].flatMap((host) => acts(host, 'read', 10));
  await node.ingest(minutes((minute) => [...usual, ...acts('web-2', 'export', minute === 39 ? 30 : 0)]));
  await page.getByRole('link', { name: /action=export.*host=web-2/ }).click();
  await expect(page.getByText('made up 75% of its events').first()).toBeVisible();
  await screenshot(page, 'outlier-incident');
});
