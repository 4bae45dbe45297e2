// The Integrations page, on a node with one of each. A script stands in for the program that runs models.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, expectAccessible, screenshot, test } from './harness';

const RUNNER =
  "require('readline').createInterface(process.stdin).on('line', (line) => { " +
  'const { protocol, id, events } = JSON.parse(line); console.log(JSON.stringify({ protocol, id, events })); })';

const scored = (message: string, active: number, candidate: number) => ({
  message,
  model: { fraud: { version: 1, score: active, candidate: { version: 2, score: candidate } } },
});

const failingTarget = createServer((_, response) => response.writeHead(503).end());
test.beforeAll(() => once(failingTarget.listen(0, '127.0.0.1'), 'listening'));
test.afterAll(() => failingTarget.close().closeAllConnections());

test('integrations are shown, a model is activated and rolled back, and a subscription is deleted', async ({
  page,
  nodes,
}) => {
  const node = await nodes.start({
    config: JSON.stringify({
      plugins: { models: { kind: 'transform', command: [process.execPath, '-e', RUNNER], timeout: '60s' } },
      forwarders: { siem: { to: 'otlp', url: `http://127.0.0.1:${(failingTarget.address() as AddressInfo).port}` } },
    }),
  });
  const row = (name: string) =>
    page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();

  await page.goto(`${node.url}/settings/integrations`);
  await expect(page.getByText('No subscriptions')).toBeVisible();
  await expect(page.getByText('No models')).toBeVisible();

  await node.api('PUT', '/v1/subscriptions/billing', { query: 'paid' });
  await node.api('POST', '/v1/models/fraud/versions?features=amount', 'first file');
  await node.api('POST', '/v1/models/fraud/activate', { force: true });
  await node.api('POST', '/v1/models/fraud/versions?features=amount,hour', 'second file');
  await node.ingest([scored('paid <b>at night</b>', 0.2, 0.9), scored('paid at noon', 0.1, 0.1)]);
  await page.reload();
  await expect(row('billing')).toContainText(/\d blocks?/);
  await expect(row('siem')).toContainText('Retrying');
  await expect(row('models')).toContainText('Running');
  await expect(row('site-a')).toContainText('Ready');

  await click('Compare versions');
  await expect(page.getByText('1 of 2 events')).toBeVisible();
  await expect(page.getByRole('cell', { name: 'paid <b>at night</b>' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'integrations');

  await click('Activate 2');
  await click('Activate');
  await expect(row('Version 2')).toContainText('Active');
  await click('Roll back to 1');
  await click('Roll back');
  await expect(row('Version 1')).toContainText('Active');

  await click('Test siem');
  await expect(page.getByText('did not reach siem').first()).toBeVisible();
  await click('Delete billing');
  await click('Delete');
  await expect(page.getByText('No subscriptions')).toBeVisible();
});
