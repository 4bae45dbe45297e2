// The Nodes pages against a cluster of three nodes, one of which is stopped.
import type { Page } from '@playwright/test';
import { readFileSync } from 'node:fs';
import { expect, expectAccessible, screenshot, test, type VigilNode } from './harness';

const HOSTILE = '<img src=x onerror=alert(1)>';
const CONFIG = 'retention:\n  logs: {age: 30d, size: 1MiB}\nstorage:\n  max_disk: 2GiB\n';

/** The table of the fleet repeats the sites, and has tests of its own. */
const row = (page: Page, name: string) =>
  page
    .getByRole('table', { name: /^(?!Fleet$)/ })
    .getByRole('row')
    .filter({ has: page.getByRole('rowheader', { name, exact: true }) });
const click = (scope: Pick<Page, 'getByRole'>, name: string) =>
  scope.getByRole('button', { name, exact: true }).click();

async function downloaded(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, button)]);
  return readFileSync(await download.path(), 'utf8');
}

async function search(node: VigilNode, q: string) {
  return (await node.api<{ rows: { _id: string }[] }>('POST', '/v1/query', { q })).rows;
}

test('sites join by invitation and by approval, go offline and are removed', async ({ page, nodes }) => {
  const [a, b, c, d] = await Promise.all([nodes.start(), nodes.start(), nodes.start(), nodes.start()]);
  const dialog = page.getByRole('dialog');
  await page.goto(`${a.url}/sites`);
  await expect(page.getByText('Single node', { exact: true }).last()).toBeVisible();

  await click(page, 'Create invitation');
  await click(dialog, 'Create');
  await expect(dialog.getByRole('img', { name: 'QR code' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'sites-invitation');
  const command = await dialog.getByText('vigil join').innerText();
  await b.joinBy(command.split(' ').at(-1)!);
  await page.keyboard.press('Escape');
  await expect(row(page, 'site-b')).toContainText('In sync');

  const { listen: target } = await a.api<{ listen: string }>('GET', '/v1/cluster');
  const askToJoin = (node: VigilNode) => node.api<{ words: string }>('POST', '/v1/join', { target });
  const { words } = await askToJoin(c);
  await expect(page.getByRole('list', { name: 'Verification words' }).getByRole('listitem')).toHaveText(
    words.split(' '),
  );
  await click(page, 'Same words, approve');
  await click(dialog, 'Approve');
  await expect(page.getByText('Approved site-c')).toBeVisible();
  await c.joinBy(target);
  await expect(page.getByText('All 3 nodes are in sync')).toBeVisible();

  await c.stop();
  await a.ingest([{ message: 'written while site-c is away' }]);
  await askToJoin(d);
  await expect(row(page, 'site-c')).toContainText('Offline');
  await expect(row(page, 'site-c')).toContainText(/≈ [\d,]+ record/);
  await expect(page.getByText('Check that the node is running')).toBeVisible();
  await expect(page.getByRole('heading', { name: 'site-d asks to join' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'sites');

  await click(page, 'Reject');
  await click(dialog, 'Reject');
  await expect(page.getByRole('heading', { name: 'asks to join' })).toBeHidden();
  await expect(askToJoin(d)).rejects.toThrow('rejected');

  await click(page, 'Details of site-b');
  await click(dialog, 'Rename');
  await dialog.getByLabel('Name').fill('warehouse');
  await page.keyboard.press('Enter');
  await expect(row(page, 'warehouse')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Details of warehouse' })).toBeFocused();

  await click(page, 'Details of site-c');
  await expect(dialog.getByRole('heading', { name: 'Lag by log' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'sites-member');
  await click(dialog, 'Remove from cluster');
  await dialog.getByLabel('Its key was stolen').check();
  await screenshot(page, 'sites-remove');
  const removal = page.waitForRequest((request) => request.method() === 'DELETE');
  await click(dialog, 'Remove permanently');
  expect((await removal).url()).toContain('stolen=true');
  await expect(dialog.getByRole('heading', { name: 'Removed site-c' })).toBeVisible();
  await screenshot(page, 'sites-removed');
  await page.keyboard.press('Escape');
  await expect(row(page, 'site-c')).toContainText('Removed');
  await expect(page.getByText('All 2 nodes are in sync')).toBeVisible();
});

test.describe('storage, privacy and integrity', () => {
  let a: VigilNode, b: VigilNode, c: VigilNode;

  test.beforeAll(async ({ sharedNodes }) => {
    [a, b, c] = await sharedNodes.cluster(3, { config: CONFIG, admin: true });
    await a.ingest(Array.from({ length: 30 }, (_, n) => ({ message: 'signed in', user: `user${n % 3}`, n })));
    await Promise.all([b, c].map((node) => expect.poll(() => search(node, 'user:*')).toHaveLength(30)));
  });

  test('an erasure waits for a legal hold and for a stopped site', async ({ page }) => {
    await c.stop();
    const dialog = page.getByRole('dialog');
    await a.signIn(page);
    await page.goto(`${a.url}/sites/privacy`);

    await click(page, 'Place a hold');
    await dialog.getByLabel('Name').fill('case-7');
    await dialog.getByLabel('Filter').fill('user:(');
    await dialog.getByLabel('From (UTC').fill('2020-01-01T00:00');
    await dialog.getByLabel('Reason').fill(HOSTILE);
    await click(dialog, 'Place hold');
    await expect(dialog.getByRole('alert')).toBeVisible();
    await expectAccessible(page);
    await screenshot(page, 'sites-hold');
    await dialog.getByLabel('Filter').fill('user:=user1 n:<6');
    await click(dialog, 'Place hold');
    await expect(row(page, 'case-7')).toContainText('Active');
    await expect(page.getByText(`from 2020-01-01 00:00:00. Reason: ${HOSTILE}`)).toBeVisible();

    await click(page, 'Erase events');
    await dialog.getByLabel('Filter').fill('user:=user1');
    await click(dialog, 'Preview');
    await expect(dialog.getByRole('heading', { name: '10 events found' })).toBeFocused();
    await expect(dialog).toContainText('A legal hold keeps 2');
    expect(await search(a, 'user:=user1')).toHaveLength(10);
    await expectAccessible(page);
    await screenshot(page, 'sites-erase');
    await dialog.getByLabel('Reason').fill('request 17');
    await click(dialog, 'Erase permanently');
    await expect(page.getByText('Waiting for site-c.')).toBeVisible();
    await expect.poll(() => search(b, 'user:=user1')).toHaveLength(2);
    await expectAccessible(page);
    await screenshot(page, 'sites-privacy');

    await click(page, 'Release case-7');
    await click(dialog, 'Release hold');
    await expect(row(page, 'case-7')).toContainText('Released');
    await click(page, 'Receipts for request 17');
    await expect(row(page, 'site-b')).toContainText('Done');
    await expect(row(page, 'site-c')).toContainText('Waiting');
    await screenshot(page, 'sites-receipts');
    await c.restart();
    await expect(row(page, 'site-c')).toContainText('Done');
    expect(JSON.parse(await downloaded(page, 'Download receipts')).members).toHaveLength(3);
    await expect.poll(() => search(c, 'user:=user1')).toHaveLength(0);
  });

  test('integrity: checkpoint, verification and proof', async ({ page }) => {
    await a.signIn(page);
    await page.goto(`${a.url}/sites/integrity`);
    await click(page, 'Create checkpoint');
    await expect(page.getByRole('table', { name: 'Checkpoints' })).toContainText('2 of 2');
    await click(page, 'Verify now');
    await expect(page.getByText(/\d+ events verified/)).toBeVisible();
    await expect(page.getByRole('table', { name: 'Signed logs' }).getByText('No forks')).toHaveCount(3);

    await page.getByLabel('Event ID').fill(HOSTILE);
    await click(page, 'Download proof');
    await expect(page.getByRole('main').getByRole('alert')).toBeVisible();
    const [{ _id }] = await search(a, 'user:=user0');
    await page.getByLabel('Event ID').fill(_id);
    expect(JSON.parse(await downloaded(page, 'Download proof'))).toEqual(await a.api('GET', `/v1/audit/proof/${_id}`));
    await page.reload();
    await expect(page.getByRole('table', { name: 'Recent activity' })).toContainText('audit.prove');
    await expectAccessible(page);
    await screenshot(page, 'sites-integrity');
  });

  test('storage, and what a reader may do', async ({ page }) => {
    await a.signIn(page);
    await page.goto(`${a.url}/sites/storage`);
    await expect(row(page, 'Logs')).toContainText(/30 days.*of 1 MiB/s);
    await expect(page.getByText('of 2 GiB used')).toBeVisible();
    await expectAccessible(page);
    await screenshot(page, 'sites-storage');

    await page.context().clearCookies();
    await a.signIn(page, await a.createUser('viewer', 'reader'));
    await page.goto(`${a.url}/sites/privacy`);
    await expect(page.getByText('Only administrators can erase events')).toBeVisible();
    await page.goto(`${a.url}/sites`);
    await expect(page.getByText('Ask an administrator for access')).toBeVisible();
  });
});

test('the page shows who holds whose events, and a holder that is away', async ({ page, nodes }) => {
  const [a, , c] = (await nodes.cluster(3, { config: 'site: berlin\n' })) as [VigilNode, VigilNode, VigilNode];
  await page.goto(`${a.url}/sites`);
  await expect(page.getByText('Kept on every member: logs, metrics, traces.')).toBeVisible();

  await a.api('PUT', '/v1/placement/logs', { copies: 2 });
  const holders = page.getByRole('table', { name: 'Holders of logs' });
  await expect(holders.getByRole('listitem')).toHaveCount(6);
  await expect(holders).toContainText('only 1 of 2 sites can keep them');

  await a.api('PUT', '/v1/placement/logs', { copies: 2, across: 'node' });
  await nodes.settle();
  await c.stop();
  await expect(holders.getByText('site-c, offline')).toHaveCount(2);
  await expect(holders).not.toContainText('Too few copies');
  await expectAccessible(page);
  await screenshot(page, 'sites-placement');
});
