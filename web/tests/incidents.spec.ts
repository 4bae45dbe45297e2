// Incidents, silences and risk against real nodes.
import { expect, expectAccessible, screenshot, test, type VigilNode } from './harness';

const HOSTILE = '<img src=x onerror=alert(1)>"\\';
const CONFIG = `alerts:
  receivers:
    ops-chat: { command: { run: [/usr/bin/true] } }
    ops-phone: { command: { run: [/usr/bin/false] } }
  route:
    receiver: ops-chat
    group_wait: 1s
    routes:
      - { match: 'severity="critical"', receiver: ops-phone, continue: true }
      - { match: 'severity=~".*"', receiver: ops-chat }
`;
const RULES = [
  `title: Database disk is full\nid: disk-full\nlevel: critical\ndescription: Free space on the data volume.
query: '"No space left"'\ngroup-by: host\nwindow: 1d\nwhen: count >= 1`,
  `title: Failed logins\nid: failed-logins\nlevel: low\ntags: [attack.credential-access]
query: outcome:failure\ngroup-by: user\nwindow: 1d\nwhen: count >= 1`,
];

const diskFull = (host: string) => ({
  level: 'error',
  host,
  service: 'postgres',
  message: 'could not extend file "base/16384/24711": No space left on device',
});
const failedLogin = (user: string) => ({
  host: 'web-1',
  user,
  outcome: 'failure',
  message: `login failed for ${user}`,
});

const addRules = (node: VigilNode) =>
  node.api('POST', '/v1/rules', { rules: RULES.map((text) => ({ name: 'rule', text })), activate: true });

test('an incident appears live, shows its deliveries, and is handled on another site', async ({ page, nodes }) => {
  const [a, b] = await nodes.cluster(2, { config: CONFIG, admin: true });
  await addRules(a);
  await nodes.settle();
  await b.signIn(page);
  await page.goto(`${b.url}/incidents`);
  await expect(page.getByText('No unresolved incidents')).toBeVisible();
  await a.ingest([diskFull('db-1'), diskFull('db-2'), diskFull('db-2')]);
  await page.getByRole('link', { name: /host=db-2/ }).click();

  const timeline = page.getByRole('list', { name: 'Timeline' });
  await expect(timeline).toContainText(/ops-chat\s*Delivered/);
  await expect(timeline).toContainText(/ops-phone\s*Not delivered\s*ended with 1/);
  await expect(timeline.getByRole('link', { name: 'Database disk is full (host=db-1)' })).toBeVisible();
  await expect(page.getByRole('link', { name: /No space left/ })).toHaveCount(2);

  await page.getByRole('button', { name: 'Acknowledge', exact: true }).press('Enter');
  await expect(timeline).toContainText(/Acknowledged\s*by admin/);
  await expect(page.getByRole('button', { name: 'Resolve' })).toBeFocused();
  await page.getByRole('button', { name: 'Assign…' }).click();
  await page.getByLabel('Assignee').fill('oncall');
  await page.keyboard.press('Enter');
  await expect(timeline).toContainText(/Assigned\s*to oncall\s*by admin/);
  await page.getByLabel('Comment', { exact: true }).fill(HOSTILE);
  await page.getByRole('button', { name: 'Add comment' }).click();
  await expect(timeline).toContainText(HOSTILE);
  await expectAccessible(page);
  await screenshot(page, 'incident');

  await page.getByRole('button', { name: 'Unacknowledge' }).click();
  await page.getByRole('button', { name: 'Acknowledge for…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Acknowledge' }).click();
  await expect(timeline).toContainText(/by admin\s*until \d{4}-/);
  for (const name of ['Resolve', 'Reopen']) {
    await page.getByRole('button', { name }).click();
    await page.getByRole('dialog').getByRole('button', { name }).click();
  }
  await expect(timeline).toContainText(/Resolved\s*by admin.*Reopened\s*by admin/s);
  await expect
    .poll(() => a.api('GET', '/v1/incidents?label=host=db-2'))
    .toMatchObject({ incidents: [{ assigned: 'oncall' }] });

  await page.getByRole('link', { name: 'Open in Search' }).click();
  await expect(page.getByRole('textbox', { name: 'Query' })).toHaveValue(/No space left.*host:=db-2/);

  await page.goBack();
  await a.api('POST', '/v1/rules/disk-full/disable', {});
  await expect(timeline).toContainText('Resolved automatically');
  await expect(page.getByRole('button', { name: 'Reopen' })).toBeHidden();
  await screenshot(page, 'incident-without-rule');
});

test('filters, bulk actions, risk and silences', async ({ page, nodes }) => {
  const node = await nodes.start({ admin: true });
  await addRules(node);
  await node.ingest([diskFull('db-1'), diskFull('db-2'), failedLogin(HOSTILE)]);
  await node.signIn(page);
  await page.goto(`${node.url}/incidents`);
  const rows = page.getByRole('list', { name: 'Incidents' }).getByRole('link');
  await expect(rows).toHaveCount(3);

  await page.getByRole('button', { name: 'Pause updates' }).click();
  await node.ingest([failedLogin('user1')]);
  await expect(page.getByRole('button', { name: 'Resume updates (1 new)' })).toBeVisible();
  await expect(rows).toHaveCount(3);
  await page.getByRole('button', { name: 'Resume updates' }).click();
  await page.getByRole('checkbox', { name: /db-1/ }).check();
  await page.getByRole('button', { name: 'Acknowledge 1' }).click();
  await expect(rows.filter({ hasText: 'db-1' })).toContainText(/Acknowledged\s*by admin/);
  await expectAccessible(page);
  await screenshot(page, 'incidents');

  await page.getByLabel('Min. severity').selectOption('critical');
  await expect(rows).toHaveCount(2);
  await page.getByLabel('Filter', { exact: true }).pressSequentially('db-2');
  await expect(page).toHaveURL(/severity=critical&q=db-2/);
  await page.reload();
  await expect(rows).toHaveCount(1);

  await page.getByRole('link', { name: 'Risk' }).click();
  await expect(page.getByRole('row', { name: /db-1/ })).toContainText('Critical');
  await expectAccessible(page);
  await screenshot(page, 'risk');
  await page.getByRole('link', { name: HOSTILE }).click();
  await expect(rows).toHaveCount(1);
  await page.keyboard.press('j');
  await page.keyboard.press('Enter');

  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Silence…' }).click();
  await expect(dialog).toContainText('Matches 1 unresolved incident');
  await dialog.getByLabel('Only the rule').uncheck();
  await dialog.getByLabel('Matchers').fill('host');
  await expect(dialog).toContainText('host=~"web.*" or');
  await dialog.getByLabel('Matchers').fill('host=~"web.*"');
  await expect(dialog).toContainText('Matches 2 unresolved incidents');
  await dialog.getByLabel('Reason').fill('penetration test');
  await expectAccessible(page);
  await screenshot(page, 'silence-dialog');
  await dialog.getByRole('button', { name: 'Silence for 2 hours' }).click();
  await expect(page.getByText(/Silenced by admin until .*: penetration test/)).toBeVisible();
  await page.getByRole('button', { name: 'Acknowledge', exact: true }).click();
  await expect(page.getByRole('button', { name: 'Unacknowledge' })).toBeVisible();
  await page.reload();
  await expect(page.getByText(/Silenced by admin until .*: penetration test/)).toBeVisible();

  await page.getByRole('link', { name: 'Silences' }).click();
  await page.getByRole('button', { name: 'End silence' }).click();
  await dialog.getByRole('button', { name: 'End silence' }).click();
  await expect(page.getByText('Ended by admin')).toBeVisible();
  await page.getByRole('button', { name: 'Recreate' }).click();
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  await dialog.getByLabel('Start (UTC').fill(`${tomorrow}T20:00`);
  await dialog.getByRole('button', { name: 'Silence for 2 hours' }).click();
  await expect(page.getByRole('row', { name: /Scheduled/ })).toContainText(`${tomorrow} 22:00:00`);
  await expectAccessible(page);
  await screenshot(page, 'silences');

  await node.signIn(page, await node.createUser('user1', 'reader'));
  await page.goto(`${node.url}/incidents?q=db-2`);
  await rows.click();
  await expect(page.getByText('Ask an administrator for the operator role')).toBeVisible();
  await expect(page.getByRole('button', { name: /Acknowledge|Resolve|Silence/ })).toHaveCount(0);
});
