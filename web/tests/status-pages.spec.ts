// Posting on a status page, and the public page itself, against a real node.
import { expect, expectAccessible, screenshot, test } from './harness';

test('what an administrator posts appears on the public page', async ({ page, nodes, browser }) => {
  const node = await nodes.start({ admin: true });
  const components = [{ name: 'Website', checks: ['website'] }, { name: 'API', checks: ['api'] }, { name: 'Support' }];
  const text = JSON.stringify({
    title: 'Example status',
    url: 'https://status.example.com',
    mail: 'public',
    components,
  });
  await node.api('PUT', '/v1/documents/status-pages/main', { text, activate: true });
  await node.signIn(page);

  await page.goto(`${node.url}/status-pages`);
  await page.getByRole('button', { name: 'Announce a disruption' }).click();
  await page.getByLabel('Title').fill('<b>Phones are down');
  await page.getByLabel('Message').fill('Please write to us.');
  await page.getByRole('checkbox', { name: 'Support' }).check();
  await page.getByRole('button', { name: 'Publish' }).click();
  await expect(page.getByRole('button', { name: /Update.*Phones are down/ })).toBeVisible();
  await page.getByRole('button', { name: 'Plan maintenance' }).click();
  await page.getByLabel('Title').fill('Database upgrade');
  await page.getByLabel('Message').fill('Orders pause.');
  await page.getByRole('checkbox', { name: 'API' }).check();
  await expectAccessible(page);
  await screenshot(page, 'status-page-maintenance');
  await page.getByRole('button', { name: 'Publish' }).click();
  await expect(page.getByRole('row', { name: /Database upgrade.*In progress/ })).toBeVisible();
  await screenshot(page, 'status-page-administration');

  // A visitor has no session and no scripts.
  const visitors = await browser.newContext({ javaScriptEnabled: false });
  const visitor = await visitors.newPage();
  await visitor.goto(`${node.url}/status/main`);
  await expect(visitor.getByRole('heading', { name: '<b>Phones are down' })).toBeVisible();
  await expect(visitor.getByRole('img', { name: /90 have no data/ }).first()).toHaveCSS('display', 'flex');
  await visitor.getByLabel('E-mail address').fill('ann@example.com');
  await visitor.getByRole('button', { name: 'Subscribe' }).click();
  await expect(visitor.getByRole('heading', { name: 'Check your mail' })).toBeVisible();
  await visitors.close();

  await page.getByRole('button', { name: 'Subscribers' }).click();
  await expect(page.getByRole('rowheader', { name: 'ann@example.com Not confirmed' })).toBeVisible();
  await page.goto(`${node.url}/status/main`);
  await expectAccessible(page);
});
