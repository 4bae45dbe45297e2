// A first visit from start to end, with nothing but what the pages show.
import type { Page } from '@playwright/test';
import { exec } from 'node:child_process';
import { promisify } from 'node:util';
import { ADMIN, expect, expectAccessible, screenshot, test } from './harness';
import { startWebsite } from './harness/website';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const code = (page: Page, start: string) => page.locator('pre', { hasText: start }).first().innerText();

const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true });
const field = (page: Page, label: string) => page.getByLabel(label, { exact: true });

async function createAdmin(page: Page, url: string) {
  await page.goto(url);
  await field(page, 'Password').fill(ADMIN.password);
  await field(page, 'Repeat password').fill(ADMIN.password);
  await button(page, 'Create administrator').click();
}

test('from an empty node to a test page, a status page and a metric alert, without YAML', async ({ page, nodes }) => {
  const [slack, shop] = await Promise.all([startWebsite(), startWebsite()]);
  // `--delegate` lets checks reach public addresses. The setting makes loopback stand in for one.
  const node = await nodes.start({ args: ['--delegate'], config: 'checks: {allow: [127.0.0.1/32]}' });
  await createAdmin(page, node.url);

  await test.step('data arrives, and a rule watches it', async () => {
    await button(page, 'Monitor this machine').click();
    await expect(page.getByText('Metrics received')).toBeVisible();
    await page.getByRole('region', { name: 'Hosts' }).getByRole('button', { name: 'Turn on' }).click();
    await expect(page.getByText('Turned on')).toBeVisible();
  });

  await test.step('the path continues from the home page, and delivers a test page', async () => {
    await page.goto(node.url);
    await link(page, 'Choose who is told').click();
    await button(page, 'Slack').click();
    await field(page, 'Webhook URL').fill(`${slack.url}/services/tulip2031`);
    await expectAccessible(page);
    await screenshot(page, 'start-receiver');
    await button(page, 'Save and activate').click();
    await button(page, 'Send a test page').click();
    await expect(page.getByText('The test page was delivered')).toBeVisible();
    expect(slack.posts).toContainEqual({ path: '/services/tulip2031', body: expect.stringContaining('Fire drill') });
    expect(JSON.stringify(await node.api('GET', '/v1/documents/receivers/slack'))).not.toContain('tulip2031');
    await screenshot(page, 'start-done');
    await button(page, 'I got it, end the drill').click();
    await expect(button(page, 'I got it, end the drill')).toBeHidden();
  });

  await test.step('a check feeds a status page', async () => {
    await link(page, 'Watch a website').click();
    await field(page, 'Name').fill('Shop');
    await field(page, 'URL').fill(shop.url);
    await button(page, 'Save and activate').click();
    await expect(page).toHaveURL(/\/checks\?id=shop/);
    await link(page, 'Status pages').click();
    await button(page, 'New status page').click();
    await field(page, 'Title').fill('Acme');
    const component = page.getByRole('group', { name: 'Component 1' });
    await component.getByLabel('Name', { exact: true }).fill('Web shop');
    await component.getByLabel('Checks', { exact: true }).selectOption('shop');
    await button(page, 'Save and activate').click();
    await expect(button(page, 'Announce a disruption')).toBeVisible();
  });

  await test.step('a chart becomes an alert that goes to the same receiver', async () => {
    await link(page, 'Explore').click();
    await link(page, 'Metrics').click();
    await page.getByLabel('Find a metric').fill('memory available');
    await page.getByRole('button', { name: /^node_memory_MemAvailable_bytes/ }).click();
    await link(page, 'Create alert').click();
    await field(page, 'Title').fill('Memory is available');
    await field(page, 'Comparison').selectOption('>');
    await field(page, 'Threshold').fill('1');
    await field(page, 'For at least').selectOption('No waiting');
    await button(page, 'Create and activate rule').click();
    await expect(page).toHaveURL(/rules\/metrics/);
    // Metric rules are evaluated on the minute.
    await expect.poll(() => JSON.stringify(slack.posts), { timeout: 120_000 }).toContain('Memory is available');
  });

  await page.goto(node.url);
  await expect(page.getByRole('link', { name: 'Memory is available' })).toBeVisible();
  await expect(page.getByText('1 of 1 check is up')).toBeVisible();
  await expect(page.getByText('before you can rely on being paged')).toBeHidden();
  await expect.poll(async () => (await fetch(`${node.url}/status/acme`)).text()).toMatch(/Web shop.*Operational/s);
});

test('from a fresh node to an incident acknowledged on another site', async ({ page, nodes }) => {
  const [a, b] = await Promise.all([nodes.start(), nodes.start()]);

  await createAdmin(page, a.url);
  await button(page, 'Connect an app or agent').click();
  await button(page, 'Create a writer token').click();
  const command = await code(page, 'Bearer vigil_token_');
  const send = () => promisify(exec)(command, { env: { PATH: process.env.PATH } });
  await send();
  await page.getByRole('link', { name: 'Open in Search' }).click();
  await page.getByRole('search').locator('textarea').fill('curl');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/q=curl/);
  await expect(page.getByText('Hello from curl').first()).toBeVisible();

  await page.getByRole('link', { name: 'Create alert' }).click();
  await button(page, 'Create and activate rule').click();
  await expect(page.getByText('Rule created')).toBeVisible();
  await send();
  const navigation = page.getByRole('navigation', { name: 'Main' });
  await navigation.getByRole('link', { name: 'Incidents 1 open' }).click();
  await page.getByRole('link', { name: 'Events matching curl' }).click();
  await expect(button(page, 'Acknowledge')).toBeVisible();
  const incident = page.url();

  await navigation.getByRole('link', { name: 'Admin' }).click();
  await page.getByRole('link', { name: 'Nodes', exact: true }).click();
  await button(page, 'Create invitation').click();
  await page.getByRole('dialog').locator('[type=submit]').click();
  const ticket = await code(page, 'vigil join');
  await page.goto(incident);

  // Cookies ignore ports, so another host name keeps the two sites apart.
  const other = await page.context().newPage();
  await other.goto(b.url.replace('127.0.0.1', 'localhost'));
  await other.getByRole('tab', { name: 'Join a cluster' }).click();
  await other.getByLabel('Ticket or address').fill(ticket);
  await button(other, 'Join cluster').click();
  await expect(button(other, 'Sign in')).toBeVisible();
  await other.getByLabel('User name').fill(ADMIN.name);
  await other.getByLabel('Password', { exact: true }).fill(ADMIN.password);
  await button(other, 'Sign in').click();
  await other.getByRole('link', { name: 'Incidents 1 open' }).click();
  await other.getByRole('link', { name: 'Events matching curl' }).click();
  await button(other, 'Acknowledge').click();

  await expect(button(page, 'Acknowledge')).toBeHidden();
  await expect(page.getByRole('listitem').filter({ hasText: 'Acknowledged' })).toContainText(ADMIN.name);
});
