// Creating, editing and importing rules against a real node.
import { expect, expectAccessible, screenshot, test } from './harness';

const rule = (id: string, query: string) =>
  `title: Rule ${id}\nid: ${id}\nquery: ${query}\nwindow: 5m\nwhen: count >= 1\n`;
const file = (name: string, text: string) => ({ name, mimeType: 'text/yaml', buffer: Buffer.from(text) });

test('a query becomes an active rule, and a test event opens its incident', async ({ page, nodes }) => {
  const node = await nodes.start();
  const event = { level: 'error', host: 'web-1', service: 'checkout', message: 'payment refused' };
  await node.ingest([event, event]);
  await page.goto(
    `${node.url}/rules/new?q=${encodeURIComponent('level:error "payment refused" | stats count() | limit 5')}`,
  );
  await expect(page.getByText('was left out: | limit 5')).toBeVisible();

  const title = "Refused: <b>it's</b> bad";
  await page.getByLabel('Title').fill(title);
  await page.getByLabel('Severity').selectOption('high');
  await page.getByLabel('Threshold').fill('2');
  await page.getByLabel('Group by').fill('host');
  await page.getByRole('tab', { name: 'YAML' }).click();
  await expect(page.getByLabel('Rule YAML')).toHaveValue(
    /group-by: \[host\]\nwindow: 5m\nsliding: true\nwhen: count >= 2/,
  );
  await page.getByRole('button', { name: 'Run backtest' }).click();
  await expect(page.getByRole('heading', { name: '2 matching events, 1 incident' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'rule-new');

  await page.getByRole('button', { name: 'Create and activate rule' }).click();
  await expect(page.getByText('Earlier events do not count.')).toBeVisible();
  await screenshot(page, 'rule-waiting');
  await page.getByRole('button', { name: 'Send a test event' }).click();
  await page.getByRole('button', { name: 'Send 2 events' }).click();
  await page.getByRole('link', { name: /host=web-1/ }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText(title);
  await expect(page.getByText('Nobody is notified: no route sends this incident')).toBeVisible();

  await page.goto(`${node.url}/rules/new`);
  await page.getByLabel('Title').fill(title);
  await page.keyboard.press('Enter');
  await expect(page.getByRole('alert')).toContainText('Choose another title');
  await page.getByRole('tab', { name: 'YAML' }).click();
  await page.getByLabel('Rule YAML').fill(rule('by-hand', 'timeout'));
  await page.getByRole('button', { name: 'Create and activate rule' }).click();
  await expect(page).toHaveURL(/rules\/by-hand$/);
});

test('the editor marks errors and keeps concurrent versions', async ({ page, nodes }) => {
  const node = await nodes.start();
  await node.api('PUT', '/v1/rules/a', { text: rule('a', 'first'), activate: true });
  await page.goto(`${node.url}/rules/a`);
  await expect(page.getByLabel('Title')).toHaveValue('Rule a');
  await page.getByRole('tab', { name: 'YAML' }).click();
  const editor = page.getByLabel('Rule YAML');
  await editor.fill(rule('a', 'mine AND ('));
  await page.getByRole('button', { name: 'Error in line 3' }).click();
  await page.keyboard.type('X');
  await expect(editor).toHaveValue(/query: Xmine/);
  await screenshot(page, 'rule-error');

  await editor.fill(rule('a', 'mine'));
  await node.api('PUT', '/v1/rules/a', { text: rule('a', 'theirs') });
  await expect(page.getByText('while you were editing')).toBeVisible();
  await page.getByRole('button', { name: 'Save only' }).click();
  await expect(page.locator('mark')).toHaveCount(2);
  await editor.fill(rule('a', 'mine OR ('));
  await expect(page.getByRole('button', { name: 'Error in line 3' })).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'rule-conflict');

  await editor.fill(rule('a', 'mine OR theirs'));
  await page.getByRole('button', { name: 'Save only' }).click();
  await page.getByRole('button', { name: 'Activate the latest version' }).click();
  await expect(page.getByText('Older version', { exact: true })).toBeHidden();
  await expect
    .poll(() => node.api('GET', '/v1/rules/a'))
    .toMatchObject({ latest: 1, text: rule('a', 'mine OR theirs') });

  await page.getByRole('button', { name: 'Delete' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await expect(page.getByText('This rule is deleted')).toBeVisible();
  await page.locator('summary').last().click();
  await page.getByRole('button', { name: 'into the editor' }).click();
  await page.getByRole('button', { name: 'Save and activate' }).click();
  await expect.poll(() => node.api('GET', '/v1/rules/a')).toMatchObject({ state: 'active', text: rule('a', 'first') });
});

test('imported rules are checked, paged, filtered and switched', async ({ page, nodes }) => {
  const node = await nodes.start();
  await page.goto(`${node.url}/rules`);
  await page.getByRole('button', { name: 'Import' }).click();
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Choose files' }).click();
  const files = Array.from({ length: 54 }, (_, index) => file(`r${index}.yml`, rule(`r${index}`, `word${index}`)));
  const sigma =
    'title: Shell\nid: s\ntags: [attack.execution]\nlogsource: {product: linux}\ndetection: {k: [nc], condition: k}';
  await (await chooser).setFiles([...files, file('sigma.yml', sigma), file('bad.yml', rule('bad', 'a AND ('))]);
  await expect(page.getByRole('dialog')).toContainText('bad.yml:3');
  await page.getByLabel('Activate the imported rules').check();
  await screenshot(page, 'rules-import');
  await page.getByRole('button', { name: 'Import 55 rules' }).click();
  await expect(page.getByRole('dialog')).toContainText('Imported: 55 new');
  await page.getByRole('button', { name: 'Done' }).click();

  const rows = page.getByRole('rowheader');
  await expect(rows).toHaveCount(50);
  await page.getByRole('button', { name: 'Next' }).click();
  await expect(rows).toHaveCount(5);
  await expectAccessible(page);
  await page.getByLabel('ATT&CK tactic').selectOption({ label: 'Execution (1 active)' });
  await expect(rows).toHaveText(['Shell']);
  await page.getByRole('button', { name: 'Deactivate' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Deactivate' }).click();
  await page.getByRole('button', { name: /^Activate/ }).click();
  await expect(page.getByRole('heading', { name: '1 rule, 1 active' })).toBeVisible();

  await node.ingest([{ message: 'word7' }]);
  await expect.poll(() => node.api('GET', '/v1/incidents')).toMatchObject({ incidents: [{ rule: 'r7' }] });
  await page.goto(`${node.url}/rules`);
  await expect(rows.first()).toHaveText('Rule r7');
  await screenshot(page, 'rules');
});

test('rules are activated and deactivated in bulk, all or none', async ({ page, nodes }) => {
  const node = await nodes.start();
  const rules = Array.from({ length: 60 }, (_, index) => ({
    name: `r${index}`,
    text: rule(`r${index}`, `word${index}`),
  }));
  await node.api('POST', '/v1/rules', { rules });
  await expect(node.api('POST', '/v1/switch/rules', { enable: ['r1', 'typo'] })).rejects.toThrow('typo');
  await expect(node.api('POST', '/v1/switch/rules', { enable: ['r1'], disable: ['r1'] })).rejects.toThrow('twice');

  // A live update can change the heading earlier. Only the response says that the switch has taken effect.
  const confirm = (name: string) =>
    Promise.all([
      page.waitForResponse('**/v1/switch/rules'),
      page.getByRole('dialog').getByRole('button', { name }).click(),
    ]);

  await page.goto(`${node.url}/rules`);
  await page.getByRole('button', { name: 'Activate all 60' }).click();
  await confirm('Activate');
  await expect(page.getByRole('heading', { name: '60 rules, 60 active' })).toBeVisible();
  await page.getByLabel('Select Rule r10').check();
  await page.getByLabel('Select Rule r11').check();
  await page.getByRole('button', { name: 'Deactivate 2 selected' }).click();
  await confirm('Deactivate');
  await expect(page.getByRole('heading', { name: '60 rules, 58 active' })).toBeVisible();
  await node.ingest([{ message: 'word10' }, { message: 'word59' }]);
  await expect.poll(() => node.api('GET', '/v1/incidents')).toMatchObject({ incidents: [{ rule: 'r59' }] });
});

test('a Sigma incident shows names instead of ids, and links to the events of its rule', async ({ page, nodes }) => {
  const node = await nodes.start({ admin: true });
  const id = '0b1c2d3e-1111-4222-8333-444455556666';
  // As an address, this filter is longer than the node accepts.
  const others = Array.from({ length: 30 }, (_, n) => `${'é'.repeat(40)}${n}.exe`);
  const text = `title: Who am I\nid: ${id}\nlogsource: {product: windows, category: process_creation}\ndetection: {s: {Image|endswith: [whoami.exe, ${others.join(', ')}]}, condition: s}`;
  await node.api('PUT', `/v1/rules/${id}`, { text, activate: true });
  const process = { Channel: 'Microsoft-Windows-Sysmon/Operational', EventID: 1, host: 'pc-1' };
  await node.ingest(['whoami.exe', 'notepad.exe'].map((Image) => ({ ...process, Image, message: `ran ${Image}` })));
  await node.api('POST', '/v1/silences', {
    tests: [`rule="${id}"`],
    comment: 'drill',
    until: new Date(Date.now() + 3_600_000),
  });
  await node.signIn(page);
  await page.goto(`${node.url}/incidents`);
  await page.getByRole('link', { name: /Who am I/ }).click();
  const main = page.getByRole('main');
  await page.getByText('Who is notified next, and why').click();
  await expect(main).toContainText('a silence of admin (drill)');
  await expect(main).toContainText('rule="Who am I"');
  await expect(main).not.toContainText(id);
  const incident = new URL(page.url()).pathname;
  expect(JSON.stringify(await node.api('GET', `/v1${incident}/postmortem`))).not.toContain(id);

  await page.getByRole('button', { name: /^Silence/ }).click();
  await expect(page.getByLabel('Only the rule "Who am I"')).toBeChecked();
  await expect(page.getByLabel('Matchers')).toHaveValue('host="pc-1"');
  await screenshot(page, 'silence-rule');
  await page.keyboard.press('Escape');

  await page.getByRole('link', { name: 'Open in Search' }).click();
  const results = page.getByRole('region', { name: 'Results' });
  await expect(results).toContainText('ran whoami.exe');
  await expect(results).not.toContainText('notepad');
  await page.getByRole('button', { name: 'Histogram as table' }).click();
  await expect(page).toHaveURL(/histogram=table#q=/);
  await page.reload();
  await expect(page.getByTestId('count')).toHaveText('1 event');
  await screenshot(page, 'search-sigma');
});
