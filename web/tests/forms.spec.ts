// The forms that are derived from the schemas of documents, against a real node.
import type { Page } from '@playwright/test';
import { expect, expectAccessible, freePort, screenshot, test, type VigilNode } from './harness';
import { startWebsite } from './harness/website';

type Scope = Pick<Page, 'getByRole' | 'getByLabel'>;
const click = (scope: Scope, name: string) => scope.getByRole('button', { name, exact: true }).click();
const field = (scope: Scope, name: string) => scope.getByLabel(name, { exact: true });

let node: VigilNode;
const stored = async (path: string) => (await node.api<{ text: string }>('GET', `/v1/documents/${path}`)).text;

test.beforeAll(async ({ sharedNodes }) => {
  node = await sharedNodes.start({ admin: true, args: ['--delegate'] });
  await node.api('PUT', '/v1/documents/receivers/ops', {
    text: `webhook: ${(await startWebsite()).url}`,
    activate: true,
  });
});
test.beforeEach(({ page }) => node.signIn(page));

test('a receiver takes its secret in the form, and is tested', async ({ page }) => {
  const slack = await startWebsite();
  await page.goto(`${node.url}/oncall/receivers?new=1`);
  await field(page, 'Name').fill('Team chat');
  await click(page, 'Add Slack');
  await click(page, 'Save and activate');
  await expect(field(page, 'Webhook URL')).toBeFocused();
  await field(page, 'Webhook URL').fill(slack.url);
  await page.getByText('Add a channel').click();
  await screenshot(page, 'form-receiver');
  await click(page, 'Save and activate');
  await page.getByRole('button', { name: 'Send test to team-chat' }).click();
  await click(page.getByRole('dialog'), 'Send test');
  await expect(page.getByText('Delivered', { exact: true })).toBeVisible();
  expect(await stored('receivers/team-chat')).not.toContain(slack.url);

  // Without activation, the new secret would not fit the version that is in force.
  await page.goto(`${node.url}/oncall/receivers?id=team-chat`);
  await field(page, 'Webhook URL').fill(`${slack.url}/new`);
  await expect(page.getByRole('button', { name: 'Save', exact: true })).toBeHidden();
  await click(page, 'Discard changes');
  await expect(field(page, 'Webhook URL')).toBeEmpty();
});

test('a receiver does not travel through a sign-in in the URL', async ({ page }) => {
  await page.goto(`${node.url}/oncall/receivers?new=1`);
  await click(page, 'Add ntfy');
  await field(page, 'Topic').fill('tulip2031');
  await node.signOut(page);
  await expect(page).toHaveURL(/login.*receivers/);
  expect(page.url()).not.toContain('tulip2031');
});

test('editing a route changes only what was edited', async ({ page }) => {
  const text = '# Ours\ngroup_wait: 30s # calm\nmatch: severity=high\nreceiver: ops\n';
  await node.api('PUT', '/v1/documents/routes/urgent', { text });
  await page.goto(`${node.url}/oncall/routes?id=urgent`);
  await field(page, 'Value').fill('critical');
  const wait = field(page, 'Wait before the first message');
  await wait.clear();
  await wait.pressSequentially('1x');
  await expect(wait).toHaveAccessibleDescription(/1x/);
  await wait.fill('1m');
  await click(page, 'Add nested route');
  await field(field(page, 'Nested route 1'), 'Receiver').selectOption('ops');
  await screenshot(page, 'form-route');
  await click(page, 'Save');
  const edited = text.replace('30s', '1m').replace('severity=high', '"severity=critical"');
  await expect.poll(() => stored('routes/urgent')).toBe(`${edited}routes:\n  - receiver: ops\n`);
});

test('a schedule is edited again, and keeps its overrides', async ({ page }) => {
  const layer = { start: '2024-06-03T09:00', people: ['ana', 'bo'], rotation: { unit: 'week' } };
  const overrides = [{ from: '2024-06-04T09:00', to: '2024-06-05T09:00', person: null }];
  const schedule = { zone: 'UTC', layers: [layer], overrides };
  await node.api('PUT', '/v1/documents/schedules/primary', { text: JSON.stringify(schedule) });
  await page.goto(`${node.url}/documents/schedules/primary`);
  await field(page, 'Turn 2').selectOption('admin');
  await click(page, 'Move Turn 2 up');
  await field(page, 'Length of a turn').fill('2');
  await expectAccessible(page);
  await click(page, 'Save');
  const layers = [{ ...layer, people: [['bo', 'admin'], 'ana'], rotation: { unit: 'week', every: 2 } }];
  await expect
    .poll(() => node.api('GET', '/v1/documents/schedules/primary'))
    .toMatchObject({ content: { ...schedule, layers } });
});

test('every template of a workflow is valid once its blanks are filled', async ({ page }) => {
  type Described = { schema: { 'x-templates': { text: string }[] } };
  for (const template of (await node.api<Described>('GET', '/v1/schemas/documents/workflows')).schema['x-templates']) {
    const text = template.text.replaceAll('to: null', 'to: ops').replace('token: null', 'token: {secret: a}');
    expect(await node.api('POST', '/v1/lint/documents/workflows', { text })).toMatchObject({ errors: [] });
  }
  await page.goto(`${node.url}/workflows?new=1`);
  await click(page, 'Open and close a ticket');
  await field(page, 'Token: name of the secret').fill('tracker');
  // Two steps need the secret.
  await expect(page.locator('pre', { hasText: "'tracker': {value: SECRET" })).toHaveCount(1);
  await click(page, 'Watch a metric and escalate');
  await click(page, 'Start again');
  await field(field(page, 'Step 1'), 'Receivers').selectOption('ops');
  await field(field(page, 'Step 2'), 'Does').selectOption('Ask a person');
  await field(page, 'Question').fill('Restart: yes? # really');
  await screenshot(page, 'form-workflow');
  await click(page, 'Move Step 2 up');
  await click(page, 'Save and activate');
  await expect(page.getByRole('row', { name: 'checkout-errors' })).toContainText('Active');
  expect(await stored('workflows/checkout-errors')).toMatch(/"Restart: yes\? # really"\s+- notify: \{to: ops\}/);
});

test('a source, a target and retention each end with their rollout', async ({ page }) => {
  const dialog = page.getByRole('dialog');
  async function rollOut(name: string) {
    await screenshot(page, `form-${name}`);
    await click(dialog, 'Save and activate');
    await expect(dialog).toContainText('runs on 1 of 1 node');
    await click(dialog, 'Done');
  }

  await page.goto(`${node.url}/settings`);
  await click(page, 'Add source');
  await field(dialog, 'Name').pressSequentially('gate');
  await field(dialog, 'Type').selectOption('Syslog');
  await field(dialog, 'Listen on').fill(`tcp://127.0.0.1:${await freePort()}`);
  await expectAccessible(page);
  await rollOut('source');
  await expect(page.getByRole('row', { name: /^gate/ })).toBeVisible();

  await page.goto(`${node.url}/explore/targets`);
  await click(page, 'Add target');
  await field(dialog, 'Job name').fill('shop');
  await field(dialog, 'Hosts and ports').fill(new URL((await startWebsite()).url).host);
  await rollOut('target');
  await expect(page.getByRole('cell', { name: 'shop', exact: true })).toBeVisible();

  await page.goto(`${node.url}/sites/storage`);
  await click(page, 'Change retention');
  await field(field(dialog, 'Traces'), 'Keep for').fill('7d');
  await field(field(dialog, 'Traces'), 'Keep for').clear();
  await field(field(dialog, 'Logs'), 'Keep for').fill('30d');
  await rollOut('retention');
  expect(await stored('fleet/retention')).toBe('name: Retention\nnodes: all\nretention:\n  logs:\n    age: 30d\n');
});
