// The policy editor, the acknowledgement page and escalation in the timeline, against a real node.
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, expectAccessible, screenshot, test } from './harness';

const RULE = 'title: Disk full\nid: disk\nlevel: high\nquery: disk\ngroup-by: host\nwindow: 1d\nwhen: count > 0\n';

type Notice = { address: string | null; acknowledge_url: string };
const notices: Notice[] = [];
let receiver: Server;

test.beforeAll(async () => {
  receiver = createServer((request, response) => {
    void json(request).then((body) => {
      notices.push((body as { data: Notice }).data);
      response.end();
    });
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
});
test.afterAll(() => void receiver.close());

test('a policy made in the editor pages a user, who acknowledges without signing in', async ({
  page,
  browser,
  nodes,
}) => {
  const webhook = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const alerts = { receivers: { ops: { webhook } }, route: { policy: 'night', group_wait: '0s' } };
  const node = await nodes.start({ config: JSON.stringify({ alerts }), admin: true });
  await node.createUser('rosalind', 'reader');
  await node.api('PUT', '/v1/oncall/contacts/rosalind', { methods: [{ via: 'ops', address: 'pager-4711' }] });
  await node.signIn(page);

  await page.goto(`${node.url}/oncall/policies`);
  await page.getByRole('button', { name: 'New policy' }).click();
  await page.getByLabel('Name').fill('night');
  const field = (name: string, label: string) => page.getByRole('group', { name }).getByLabel(label, { exact: true });
  await expect(page.getByRole('link', { name: 'Create a schedule' }).first()).toBeVisible();
  await field('Step 1', 'Schedules').selectOption('Type a name…');
  await field('Step 1', 'Schedules').fill('ops');
  await field('Step 1', 'Escalate after').fill('1s');
  await page.getByRole('button', { name: 'Add step' }).click();
  await field('Step 2', 'People').selectOption('rosalind');
  await field('Last resort', 'Receivers').selectOption('ops');
  await expect(page.getByRole('row', { name: 'Step 1' })).toContainText('there is no schedule ops');
  await expect(page.getByRole('row', { name: 'Step 2' })).toContainText('rosalind/ops');
  await expectAccessible(page);
  await screenshot(page, 'policy-editor');

  await page.getByRole('tab', { name: 'YAML' }).click();
  const yaml = page.getByRole('textbox', { name: /YAML/ });
  await yaml.fill((await yaml.inputValue()).replace('schedule', 'receiver'));
  await page.getByRole('tab', { name: 'Form' }).click();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('link', { name: 'night' }).click();
  await expect(field('Step 2', 'Remove rosalind')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Discard changes' })).toBeHidden();

  await node.api('PUT', '/v1/rules/disk', { text: RULE, activate: true });
  await node.ingest([{ message: 'disk full', host: 'db-1' }]);
  const link = () => notices.find(({ address }) => address === 'pager-4711')?.acknowledge_url ?? '';
  await expect.poll(link).toContain('/ack/');
  const anonymous = await browser.newContext({ viewport: { width: 390, height: 700 } });
  const phone = await anonymous.newPage();
  await phone.goto(link());
  await screenshot(phone, 'acknowledge');
  await phone.getByRole('button', { name: 'Acknowledge' }).click();
  await expect(phone.getByText('acknowledged by rosalind')).toBeVisible();

  await page.goto(node.url + (await phone.getByRole('link', { name: 'Open in Vigil' }).getAttribute('href')));
  await expect(page.getByRole('list', { name: 'Timeline' })).toContainText('to step 2 of night: pages rosalind');
  await screenshot(page, 'escalation-timeline');
  const records = async () => JSON.stringify(await node.api('GET', '/v1/query?class=findings&q=*'));
  await expect.poll(records).toContain('incident.escalate');
  expect(await records()).not.toMatch(/rosalind|pager-4711/);

  await node.api('POST', '/v1/users/rosalind/disable');
  await expect.poll(async () => (await phone.request.get(link())).status()).toBe(403);
  await anonymous.close();
});
