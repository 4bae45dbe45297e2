// Where a node's own file must change, the page shows the lines, and the node takes them while it runs.
import type { Page } from '@playwright/test';
import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, expectAccessible, freePort, screenshot, test, type VigilNode } from './harness';

const lines = (page: Page, text: string) => page.locator('pre', { hasText: text }).innerText();
const fileOf = (page: Page, { name }: VigilNode) =>
  page
    .getByRole('list', { name: /^Nodes that need/ })
    .getByRole('listitem')
    .filter({ hasText: name });
const save = (node: VigilNode, path: string, content: object) =>
  node.api('PUT', `/v1/documents/${path}`, { text: JSON.stringify(content), activate: true });

test('a node without a file is led to a running check, and opens a port for status pages', async ({ page, nodes }) => {
  const node = await nodes.start({ config: null });
  await save(node, 'checks/shop', { name: 'Shop', http: `${node.url}/healthz`, interval: '1h' });
  await page.goto(`${node.url}/checks?id=shop`);
  await expect(fileOf(page, node)).toContainText(`${node.configPath} Waiting for this new file`);
  writeFileSync(node.configPath, await lines(page, 'delegate'));

  const allowing = await lines(page, '127.0.0.1/32');
  await expect(fileOf(page, node)).toContainText('Waiting for the change');
  await expectAccessible(page);
  await screenshot(page, 'file-change-check');
  const listen = `127.0.0.1:${await freePort()}`;
  writeFileSync(node.configPath, `${allowing}\nstatus_page: {listen: '${listen}'}`);
  await expect(page.getByRole('table', { name: 'Sites' })).toContainText('Up');
  expect(node.log).not.toContain('at the next start');

  const status = async () => (await fetch(`http://${listen}/v1/status`).catch(() => undefined))?.status;
  await expect.poll(status).toBe(404);
  writeFileSync(node.configPath, allowing);
  await expect.poll(status).toBeUndefined();
});

test('a source is rolled out once each node allows its directory', async ({ page, nodes }) => {
  const [a, b] = await nodes.cluster(2, { args: ['--delegate'] });
  expect(await a.api('GET', '/v1/status')).toMatchObject({ delegated: ['secrets', 'checks', 'scrape'] });
  mkdirSync(`${a.directory}/logs`);
  await save(a, 'fleet/app', {
    nodes: 'all',
    sources: { app: { input: 'file', paths: [`${a.directory}/logs/*.log`] } },
  });
  await page.goto(`${a.url}/settings/fleet?id=app`);

  const allowing = await lines(page, 'directories');
  writeFileSync(a.configPath, allowing);
  writeFileSync(b.configPath, 'fleet: [');
  await expect(fileOf(page, a)).toContainText('In effect');
  await expect(fileOf(page, b)).toContainText(`${b.configPath} Cannot use the changed file`);
  await screenshot(page, 'file-change-source');
  writeFileSync(b.configPath, allowing);
  await expect(page.getByText('Rolled out').first()).toBeVisible();

  await b.stop();
  await page.goto(`${a.url}/settings/notifications`);
  await page.getByRole('button', { name: 'Address in links' }).click();
  await expect(fileOf(page, b)).toContainText('Unreachable');
  writeFileSync(a.configPath, await lines(page, 'alerts:'));
  await expect(fileOf(page, a)).toContainText('In effect');
  await screenshot(page, 'file-change-links');
});
