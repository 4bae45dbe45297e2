// The workflow editor, a question in an incident, and the history of runs, against a real node.
import { expect, expectAccessible, screenshot, test } from './harness';

const RULE = 'title: Disk full\nid: disk\nlevel: high\nquery: disk\ngroup-by: host\nwindow: 1d\nwhen: count > 0\n';
const WORKFLOW = `policy:
\tname: Clean up
\tconditions: ["rule:=disk"]
\tworkflow:
\t\t- query: host:={{ labels.host }} | fields message
\t\t- ask: Clean up {{ labels.host }}?
`;

test('a workflow made in the editor asks a question in its incident', async ({ page, nodes }) => {
  const node = await nodes.start({ admin: true });
  await node.api('POST', '/v1/rules', { rules: [{ name: 'rule', text: RULE }], activate: true });
  await node.signIn(page);

  await page.goto(`${node.url}/workflows`);
  await page.getByRole('button', { name: 'New workflow' }).click();
  await page.getByLabel('ID', { exact: true }).fill('clean');
  await page.getByRole('tab', { name: 'YAML' }).click();
  await page.getByLabel('Document YAML').fill(WORKFLOW.replace('ask:', 'aks:'));
  await expect(page.getByText('Error in line 6')).toBeVisible();
  await page.getByLabel('Document YAML').fill(WORKFLOW);
  await page.getByLabel('Labels').fill('host=db-2');
  await page.getByRole('button', { name: 'Try it' }).click();
  await expect(page.getByText('would ask: Clean up db-2?')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'workflow-editor');
  await page.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByRole('row', { name: 'clean' })).toContainText('Active');

  await page.goto(`${node.url}/workflows/runs`);
  await node.ingest([{ host: '<b>web-1', message: 'disk full' }]);
  const question = page.getByRole('group', { name: 'Clean up <b>web-1?' });
  await expect(question).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'workflow-runs');
  await page.getByRole('link', { name: 'Clean up' }).click();
  await expect(page.getByText('message=disk full')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'workflow-run');

  await page.getByRole('link', { name: 'Disk full' }).click();
  await expect(page.getByText('Clean up: ask waiting')).toBeVisible();
  await expect(page.getByRole('list', { name: 'Summary' })).toBeVisible();
  await question.getByRole('button', { name: 'Yes' }).click();
  await expect(page.getByText('Clean up: ended: succeeded')).toBeVisible();
  await screenshot(page, 'workflow-incident');
});
