// Requesting, approving and reverting an action, against a real node and an executor with a network of its own.
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectAccessible, screenshot, test } from './harness';
import { BINARY } from './harness/node';

const RULE = 'title: Password guessing\nid: guess\nlevel: high\nquery: password\nwindow: 1d\nwhen: count > 0\n';
const NAMESPACES = [...(process.getuid?.() ? ['--map-root-user'] : []), '--net'];

let executor: ChildProcess | undefined;
test.afterEach(() => void executor?.kill('SIGKILL'));

test('a block is approved with a passkey and a key file, and reverted from its incident', async ({ page, nodes }) => {
  if (spawnSync('unshare', [...NAMESPACES, 'true']).status !== 0) {
    return console.log('skipped: the browser test of actions needs permission to create namespaces');
  }
  const node = await nodes.start({ config: 'actions: {socket: executor.socket}' });
  // A passkey needs a host name.
  const url = node.url.replace('127.0.0.1', 'localhost');
  const inDirectory = (name: string) => join(node.directory, name);
  const dialog = page.getByRole('dialog');
  const click = (name: string | RegExp) => page.getByRole('button', { name }).last().click();
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasUserVerification: true, isUserVerified: true },
  });

  await page.goto(`${url}/actions`);
  await click('Become an approver');
  await page.getByLabel('Login name').fill('ana');
  await click('Create passkey');
  const ana = await dialog.locator('pre').innerText();
  await page.keyboard.press('Escape');
  const ben = execFileSync(BINARY, ['-q', 'act', 'key', 'new', inDirectory('ben.key'), '--name', 'ben']).toString();
  const settings = [
    `socket: ${inDirectory('executor.socket')}`,
    `state: ${inDirectory('executor')}`,
    'actions: {block: {level: approve}}',
    ana,
    ben.split('\n')[2],
    '  required: 2',
  ];
  writeFileSync(inDirectory('executor.yaml'), settings.join('\n'), { mode: 0o600 });
  const command = [`${BINARY}-executor`, '--config', inDirectory('executor.yaml'), 'run'];
  executor = spawn('unshare', [...NAMESPACES, ...command], { stdio: 'ignore' });
  await expect.poll(() => existsSync(inDirectory('executor.socket'))).toBe(true);

  await node.api('POST', '/v1/rules', { rules: [{ text: RULE }], activate: true });
  const incidents = async () => (await node.api<{ incidents: { id: string }[] }>('GET', '/v1/incidents')).incidents;
  await node.ingest([{ message: 'Failed password' }]);
  await expect.poll(incidents).toHaveLength(1);
  const [{ id: incident }] = await incidents();
  await node.api('POST', '/v1/actions', {
    actions: [{ verb: 'block', target: '203.0.113.9', duration: '1h', reason: '<b>guesses</b> für', incident }],
  });

  const pending = page.getByRole('list', { name: 'Pending' });
  await expect(pending).toContainText('Drop all packets from and to 203.0.113.9');
  await expect(pending).toContainText('<b>guesses</b>');
  await click(/^Approve…/);
  await expectAccessible(page);
  await screenshot(page, 'action-approve');
  await click('Sign with passkey');
  await expect(pending).toContainText('Approved by ana');
  await click(/^Approve…/);
  await dialog.getByLabel('Key file').setInputFiles(inDirectory('executor.yaml'));
  await click('Sign with key file');
  await expect(dialog.getByRole('alert')).toContainText('not a key file');
  await dialog.getByLabel('Key file').setInputFiles(inDirectory('ben.key'));
  await click('Sign with key file');
  await expect(page.getByRole('list', { name: 'Active' })).toContainText(/left\s*Approved by ana, ben/);

  await click('New action');
  await page.getByLabel('Address or network').fill('203.0.113.64/26');
  await click('Show plan');
  await expect(dialog).toContainText('Everyone in this network');
  await click('Request');
  await expect(pending).toContainText('0 of 2 approvals');
  await expectAccessible(page);
  await screenshot(page, 'actions');
  await click('Stop all');
  await dialog.getByRole('button', { name: 'Stop all' }).click();
  await expect(page.getByRole('list', { name: 'Ended' })).toContainText('all actions are stopped');

  await page.getByRole('link', { name: 'Incident of block' }).click();
  const timeline = page.getByRole('list', { name: 'Timeline' });
  await expect(timeline).toContainText('approved by ana and ben');
  await screenshot(page, 'incident-actions');
  await click(/^Revert/);
  await dialog.getByRole('button', { name: 'Revert' }).click();
  await expect(timeline).toContainText('block 203.0.113.9 for 1h: reverted');
});
