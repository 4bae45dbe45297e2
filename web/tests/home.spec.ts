// The home page: what it shows to whom, and that it reports good news only when it knows.
import { expect, expectAccessible, screenshot, test } from './harness';
import { startWebsite } from './harness/website';

const ALL_WELL = 'Nothing needs your attention';

test('home shows what is broken, who is on call and what changed', async ({ page, nodes }) => {
  const node = await nodes.start({ admin: true, config: 'checks: {allow: [127.0.0.1/32]}' });
  await node.signIn(page);
  await page.goto(node.url);
  await expect(page.getByText(ALL_WELL)).toBeVisible();
  await expect(page.getByRole('link', { name: 'Get data in' })).toHaveAttribute('href', '/start');

  await page.route('**/v1/checks?*', (route) => route.fulfill({ status: 503 }));
  await page.reload();
  await expect(page.getByText('Some information is missing')).toBeVisible();
  await page.unrouteAll();

  const shop = await startWebsite();
  shop.status = 503;
  const check = `name: Web shop\nhttp: ${shop.url}\ninterval: 10s\n`;
  await node.api('PUT', '/v1/documents/checks/shop', { text: check, base: [], activate: true });
  const schedule = `name: Operations
zone: UTC
layers: [{name: Week, start: 2024-01-01T09:00, people: [admin], rotation: {every: 1, unit: week}}]`;
  await node.api('PUT', '/v1/documents/schedules/ops', { text: schedule, base: [] });
  const rule = 'title: Payments fail\nid: payments\nlevel: high\nquery: refused\nwindow: 5m\nwhen: count > 0\n';
  await node.api('POST', '/v1/rules', { rules: [{ text: rule }], activate: true });
  await node.ingest([{ message: 'payment refused', host: 'web-1' }]);

  await expect(page.getByRole('link', { name: 'Payments fail' })).toBeVisible();
  await expect(page.getByRole('link', { name: 'Web shop', exact: true })).toBeVisible();
  await expect(page.getByText('admin for Operations')).toBeVisible();
  await expect(page.getByText('Saved rule payments')).toBeVisible();
  await expect(page.getByText('Saved check shop')).toBeVisible();
  await expect(page.getByText('things need attention')).toBeVisible();
  await expect(page.getByRole('link', { name: 'Choose who is told' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'home');
});

test('a reader is refused nothing, and learns that a site is missing', async ({ page, nodes }) => {
  const [a, b] = await nodes.cluster(2, { admin: true });
  const refused: string[] = [];
  page.on('response', (response) => response.status() === 403 && refused.push(response.url()));
  await a.signIn(page, await a.createUser('rita', 'reader'));
  await nodes.settle();
  await page.goto(a.url);
  await expect(page.getByText(ALL_WELL)).toBeVisible();

  await b.stop();
  await expect(page.getByText('Events and incidents of site-b may be missing')).toBeVisible();
  await expect(page.getByText(ALL_WELL)).toBeHidden();
  expect(refused).toEqual([]);

  await a.signIn(page);
  await page.reload();
  await expect(page.getByText('The health of site-b is unknown')).toBeVisible();
  await screenshot(page, 'home-site-missing');
});
