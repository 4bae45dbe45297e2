// Fleet settings and the roles of members, on two nodes.
import type { Page } from '@playwright/test';
import { expect, expectAccessible, screenshot, test } from './harness';

const row = (page: Page, table: string, name: string) =>
  page
    .getByRole('table', { name: table, exact: true })
    .getByRole('row')
    .filter({ has: page.getByRole('rowheader', { name }) });
const click = (scope: Pick<Page, 'getByRole'>, name: string) =>
  scope.getByRole('button', { name, exact: true }).click();

test('a fleet setting is previewed, rolled out, fails on its first site and is rolled back', async ({
  page,
  nodes,
}) => {
  const [a, b] = await Promise.all([nodes.start(), nodes.start({ config: 'retention: {logs: {age: 90d}}' })]);
  await b.join(a);
  await a.ingest([{ message: 'stored today' }]);
  const dialog = page.getByRole('dialog');
  const editor = page.getByRole('textbox', { name: /YAML/ });

  await page.goto(`${a.url}/settings/scrubbing`);
  await page.getByRole('link', { name: 'fleet settings' }).click();
  await page.getByLabel('ID', { exact: true }).fill('shops');
  await page.getByRole('tab', { name: 'YAML' }).click();
  await page.getByLabel('Sample lines').fill('{"message":"<b>door</b> opened by EMP-123456"}');
  await click(page, 'Preview');
  const stored = row(page, 'Fields of line 1', 'message').getByRole('cell').last();
  await expect(stored).toContainText('<b>door</b> opened by');
  await expect(stored).not.toContainText('123456');
  await screenshot(page, 'fleet-preview');

  const working = 'nodes: all\nfirst: site-a\nretention: {logs: {age: 3d}}\n';
  await editor.fill(working);
  await expect(stored).toBeHidden();
  const site = page.getByRole('combobox', { name: 'Node' });
  await expect(site.getByRole('option')).toHaveCount(2);
  await site.selectOption('site-a');
  await click(page, 'Dry run');
  await expect(page.getByText('site-a would delete nothing now')).toBeVisible();
  const cells = row(page, 'Retention by class', 'Logs').getByRole('cell');
  await expect(cells).toHaveText(['3 days', /B/, /\d/, '1', '0', '1', '0']);
  await click(page, 'Save and activate');
  await expect(page.getByText('runs on 2 of 2 nodes')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'fleet-rollout');

  await page.getByRole('tab', { name: 'YAML' }).click();
  const busyPort = new URL(a.url).host;
  await editor.fill(`${working}sources: {tills: {input: syslog, listen: ['tcp://${busyPort}']}}\n`);
  await click(page, 'Save and activate');
  await expect(row(page, 'Rollout by node', 'site-a')).toContainText('Failed');
  await expect(row(page, 'Rollout by node', 'site-b')).toContainText('Not applied');
  await screenshot(page, 'fleet-failed');
  await click(page, 'Try again');
  await expect(page.getByText('Rolling out version').first()).toBeVisible();
  await expect(row(page, 'Rollout by node', 'site-a')).toContainText('Failed');
  await click(page, 'Roll back');
  await click(dialog, 'Roll back');
  await expect(page.getByText('runs on 2 of 2 nodes')).toBeVisible();
  await page.getByRole('link', { name: 'All fleet settings' }).click();
  await expect(row(page, 'Fleet settings', 'shops')).toContainText('Rolled out');
  await screenshot(page, 'fleet-list');

  await page.goto(`${a.url}/sites`);
  await expect(row(page, 'Fleet', 'site-a')).toContainText(/shops\s+[0-9a-f]{10}\s*None/);
  await expect(row(page, 'Fleet', 'site-b')).toContainText('1 difference');
  await screenshot(page, 'fleet-sites');
});

test('a site is invited as restricted, is granted a class and a user, and becomes a full member', async ({
  page,
  nodes,
}) => {
  const [a, b] = await Promise.all([nodes.start({ admin: true }), nodes.start()]);
  await a.createUser('clerk', 'reader');
  await a.signIn(page);
  const dialog = page.getByRole('dialog');
  await page.goto(`${a.url}/sites`);
  await click(page, 'Create invitation');
  await dialog.getByLabel('Role').selectOption('restricted');
  await screenshot(page, 'fleet-invite');
  await click(dialog, 'Create');
  const command = await dialog.getByText('vigil join').innerText();
  await b.joinBy(command.split(' ').at(-1)!);
  await page.keyboard.press('Escape');
  await expect(row(page, 'Fleet', 'site-b')).toContainText(/Restricted\s*\d+\.\d+/);

  await click(page, 'Details of site-b');
  await click(dialog, 'Change role');
  for (const label of ['Metrics', 'Of all nodes', 'site-a', 'clerk']) await dialog.getByLabel(label).click();
  await expectAccessible(page);
  await screenshot(page, 'fleet-role');
  await click(dialog, 'Save');
  await expect(dialog).toBeHidden();

  await click(page, 'Details of site-b');
  await expect(dialog).toContainText('metrics of site-a');
  await click(dialog, 'Change role');
  await expect(dialog.getByLabel('clerk')).toBeChecked();
  await dialog.getByRole('combobox').selectOption('full');
  await click(dialog, 'Save');
  await expect(row(page, 'Fleet', 'site-b')).toContainText('Full');
});
