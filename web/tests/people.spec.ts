// Signing in by every method, the profile, and the administration of accounts, groups and tokens.
import type { Page } from '@playwright/test';
import { createHmac } from 'node:crypto';
import { ADMIN, expect, expectAccessible, freePort, screenshot, test, waitWheneverBusy, type User } from './harness';
import { LDAP_GROUP, LDAP_USER, startLdap, startOidc } from './providers';

const HOSTILE = '<img src=x onerror=alert(1)>';
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const field = (page: Page, label: string) => page.getByLabel(label, { exact: true });

async function submit(page: Page, values: Record<string, string>) {
  for (const [label, value] of Object.entries(values)) await field(page, label).fill(value);
  await page.keyboard.press('Enter');
}

const signIn = (page: Page, { name, password }: User) => submit(page, { 'User name': name, Password: password });

/** The code of RFC 6238 for a base32 key, `steps` half-minutes from now. Each code is accepted once. */
function totp(key: string, steps = 0): string {
  const bits = [...key].map((char) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(char).toString(2).padStart(5, '0'));
  const secret = Buffer.from((bits.join('').match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeBigInt64BE(BigInt(Math.floor(Date.now() / 30_000) + steps));
  const mac = createHmac('sha1', secret).update(counter).digest();
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

/** Password managers return credentials that inherit the browser's methods, which throw when they are called. */
function imitatePasswordManager() {
  const copy = (original: object, properties: Record<string, unknown>) =>
    Object.setPrototypeOf(properties, Object.getPrototypeOf(original));
  for (const method of ['create', 'get'] as const) {
    const native = navigator.credentials[method].bind(navigator.credentials) as (options: unknown) => Promise<unknown>;
    navigator.credentials[method] = async (options: unknown) => {
      const credential = (await native(options)) as PublicKeyCredential;
      const { id, rawId, type } = credential;
      const { clientDataJSON, attestationObject, authenticatorData, signature } =
        credential.response as AuthenticatorAttestationResponse & AuthenticatorAssertionResponse;
      const response = copy(credential.response, { clientDataJSON, attestationObject, authenticatorData, signature });
      return copy(credential, { id, rawId, type, response });
    };
  }
}

test('password, authenticator app, recovery code and passkey, under a path prefix', async ({ page, nodes }) => {
  const node = await nodes.start({
    admin: true,
    config: (port) => `web: {public_url: "http://localhost:${port}/vigil"}`,
  });
  const url = `${node.url.replace('127.0.0.1', 'localhost')}/vigil`;
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasUserVerification: true, isUserVerified: true },
  });
  await page.addInitScript(imitatePasswordManager);
  const signInAgain = async (user: User) => {
    await page.goto(`${url}/profile`);
    await signIn(page, user);
  };
  const signOut = async () => {
    await button(page, 'Sign out').click();
    await expect(page).toHaveURL(`${url}/login`);
  };

  await signInAgain({ ...ADMIN, password: 'not the password' });
  await expect(page.getByRole('alert')).toContainText('The sign-in failed');
  await screenshot(page, 'login');
  // Pasted, as from a password manager (WCAG 3.3.9).
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate((password) => navigator.clipboard.writeText(password), ADMIN.password);
  await field(page, 'Password').clear();
  await page.keyboard.press('ControlOrMeta+V');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(`${url}/profile`);

  await button(page, 'Set up authenticator app').click();
  await submit(page, { 'Current password': 'not the password' });
  await expect(page.getByRole('alert')).toContainText('The current password is wrong');
  await submit(page, { 'Current password': ADMIN.password });
  const key = await page.locator('dialog pre').innerText();
  await expectAccessible(page);
  await screenshot(page, 'profile-totp');
  await submit(page, { 'One-time code': totp(key) });
  const recoveryCodes = page.getByRole('list', { name: 'Recovery codes' }).getByRole('listitem');
  await expect(recoveryCodes).toHaveCount(10);
  const codes = await recoveryCodes.allInnerTexts();
  await screenshot(page, 'profile-recovery-codes');
  await button(page, 'Done').click();

  await button(page, 'Add a passkey').click();
  await submit(page, { 'Current password': ADMIN.password, 'Passkey name': HOSTILE });
  await expect(field(page, 'One-time code')).toBeFocused();
  await submit(page, { 'One-time code': codes[0] });
  await expect(page.getByText(`${HOSTILE} for localhost`)).toBeVisible();
  await expect(page.getByText('9 codes left')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'profile');

  const changed = { ...ADMIN, password: 'walnut-ferry-comet-12' };
  await button(page, 'Change password').click();
  await submit(page, {
    'Current password': ADMIN.password,
    'New password': changed.password,
    'Repeat new password': changed.password,
  });
  await button(page, 'Use a passkey').click();
  await expect(page.getByRole('dialog')).toBeHidden();

  await signOut();
  await signInAgain(changed);
  await submit(page, { 'One-time code': codes[0] });
  await expect(page.getByRole('alert')).toContainText('already used');
  await expectAccessible(page);
  await screenshot(page, 'login-second-factor');
  await submit(page, { 'One-time code': totp(key, 1) });
  await expect(page.getByText('Password and one-time code')).toBeVisible();
  await signOut();
  await signInAgain(changed);
  await button(page, 'Use a passkey').click();
  await expect(page.getByText('Password and passkey')).toBeVisible();

  await button(page, 'Generate new codes').click();
  await submit(page, { 'Current password': changed.password });
  await button(page, 'Use a passkey').click();
  await expect(recoveryCodes).toHaveCount(10);
  await button(page, 'Done').click();
  await button(page, 'Remove authenticator app').click();
  await submit(page, { 'Current password': changed.password });
  await button(page, 'Use a passkey').click();
  await expect(button(page, 'Set up authenticator app')).toBeVisible();

  await button(page, 'Sign out everywhere').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Sign out everywhere' }).click();
  await expect(page).toHaveURL(`${url}/login`);
});

test('sessions are listed and ended, in the profile and by an administrator', async ({ page, nodes }) => {
  const node = await nodes.start({ admin: true });
  const signInAs = async (client: string): Promise<string> => {
    const request = { method: 'POST', headers: { 'User-Agent': client }, body: JSON.stringify(ADMIN) };
    return (await (await fetch(`${node.url}/v1/auth/login`, request)).json()).session;
  };
  const status = async (session: string) =>
    (await fetch(`${node.url}/v1/me`, { headers: { Authorization: `Bearer ${session}` } })).status;
  const [command, hostile] = [await signInAs('vigil/0.1.0'), await signInAs(HOSTILE)];
  await node.signIn(page);

  await page.goto(`${node.url}/profile`);
  const sessions = page.getByRole('list', { name: 'Sessions' });
  await expect(sessions).toContainText('this session');
  await expectAccessible(page);
  await screenshot(page, 'profile-sessions');
  await button(page, 'End the session of Command line').click();
  await expect(sessions).not.toContainText('Command line');
  expect([await status(command), await status(hostile)]).toEqual([401, 200]);

  await page.goto(`${node.url}/people`);
  await button(page, `More actions for ${ADMIN.name}`).click();
  await button(page, 'Sessions').click();
  await expect(sessions).toContainText(HOSTILE);
  await screenshot(page, 'people-sessions');
  await button(page, `End the session of ${HOSTILE}`).click();
  await expect(sessions).not.toContainText(HOSTILE);
  expect(await status(hostile)).toBe(401);
});

test('an invitation leads through a second factor that the node requires', async ({ page, nodes }) => {
  const node = await nodes.start({ config: 'accounts: {second_factor: required}' });
  node.token = (await node.api<{ secret: string }>('POST', '/v1/tokens', { name: 'root', role: 'admin' })).secret;
  await node.api('POST', '/v1/users', { name: 'user1', role: 'reader' });
  const { invitation } = await node.api<{ invitation: string }>('POST', '/v1/users/user1/invitation', {});

  await page.goto(`${node.url}/login/invitation`);
  await submit(page, { Invitation: invitation, Password: ADMIN.password, 'Repeat password': 'another-password' });
  await expect(field(page, 'Repeat password')).toHaveJSProperty('validationMessage', 'The two passwords differ.');
  await screenshot(page, 'invitation');
  await submit(page, { 'Repeat password': ADMIN.password });
  await submit(page, { 'One-time code': totp(await page.locator('pre').innerText()) });
  await expect(page.getByRole('list', { name: 'Recovery codes' })).toBeVisible();
  await expectAccessible(page);
  await button(page, 'Continue').click();
  await expect(page).toHaveURL(`${node.url}/`);
  await page.goto(`${node.url}/profile`);
  await expect(page.getByText('10 codes left')).toBeVisible();

  await page.goto(`${node.url}/people`);
  await expect(page.getByText('Ask an administrator for access')).toBeVisible();
});

test('an administrator manages groups, accounts and tokens', async ({ page, nodes, browser }) => {
  test.slow();
  const node = await nodes.start({ admin: true });
  await node.ingest([{ team: 'blue' }, { team: 'red' }]);
  await node.signIn(page);
  const tab = (name: string) => page.getByRole('link', { name, exact: true }).first().click();
  const confirm = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  const act = async (item: string, action = item) => {
    await button(page, 'More actions for user1').click();
    await button(page, item).click();
    await confirm(action);
  };

  await page.goto(`${node.url}/people/groups`);
  await button(page, 'Create a group').click();
  await page.getByLabel('Limit access to some events').check();
  await submit(page, { Name: 'blue', Filter: 'team:=(' });
  await expect(page.getByRole('alert')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'people-group-dialog');
  await submit(page, { Filter: 'team:=blue' });
  await expect(page.getByRole('row', { name: /blue Reader of logs matching team:=blue/ })).toBeVisible();

  await tab('Accounts');
  await button(page, 'Invite a user').click();
  await field(page, 'Role').selectOption('No role');
  await page.getByRole('checkbox', { name: 'blue' }).check();
  await submit(page, {
    'User name': 'user1',
    'Full name (optional)': HOSTILE,
    'Email (optional)': 'user1@example.com',
  });
  const link = await page.locator('dialog pre').innerText();
  await screenshot(page, 'people-invitation');
  await button(page, 'Done').click();
  const row = page.getByRole('row', { name: 'user1' });
  await expect(row).toContainText(HOSTILE);
  await expectAccessible(page);
  await screenshot(page, 'people-accounts');

  const guest = await waitWheneverBusy(await browser.newPage());
  await guest.goto(link);
  await submit(guest, { Password: ADMIN.password, 'Repeat password': ADMIN.password });
  await expect(guest).toHaveURL(`${node.url}/search`);
  await guest.goto(`${node.url}/profile`);
  await expect(guest.getByText('Reader of logs matching team:=blue')).toBeVisible();
  const query = () => guest.request.get(`${node.url}/v1/query?q=*`);
  expect((await (await query()).json()).rows).toMatchObject([{ team: 'blue' }]);

  await button(page, 'Edit user1').click();
  await field(page, 'Role').selectOption('Operator');
  await page.getByRole('checkbox', { name: 'blue' }).uncheck();
  await submit(page, { 'Full name (optional)': 'On call' });
  await expect(row).toHaveAccessibleName(/On call .* Operator – Local/);
  await act('Sign out everywhere', 'Sign out');
  await expect.poll(async () => (await query()).status()).toBe(401);
  await guest.close();
  await act('Reset password');
  await expect(page.locator('dialog pre')).toContainText('/login/invitation#');
  await button(page, 'Done').click();
  await act('Disable');
  await expect(row).toContainText('Disabled');
  await act('Enable');
  await expect(row).toContainText('Active');

  await tab('Groups');
  await button(page, 'Edit blue').click();
  await page.getByRole('checkbox', { name: 'user1' }).check();
  await confirm('Save');
  await expect(page.getByRole('row', { name: /matching team:=blue user1/ })).toBeVisible();
  await screenshot(page, 'people-groups');

  await tab('API tokens');
  await button(page, 'Create a token').click();
  await submit(page, { Name: 'shipper' });
  const headers = { Authorization: `Bearer ${await page.locator('dialog pre').innerText()}` };
  const send = async () => (await fetch(`${node.url}/v1/ingest`, { method: 'POST', headers, body: '{"a":1}' })).status;
  expect(await send()).toBe(200);
  await button(page, 'Done').click();
  await expect(page.getByText('vigil_token_')).toBeHidden();
  await expectAccessible(page);
  await screenshot(page, 'people-tokens');

  await tab('Roles');
  await expect(page.getByText('user1 (through blue)')).toBeVisible();
  await screenshot(page, 'people-roles');

  await tab('API tokens');
  await button(page, 'Revoke shipper').click();
  await confirm('Revoke');
  await expect(page.getByText('No active tokens')).toBeVisible();
  expect(await send()).toBe(401);
  await page.getByLabel('Show expired and revoked').check();
  await expect(page.getByRole('row', { name: 'shipper' })).toContainText('Revoked');
  await tab('Groups');
  await button(page, 'Delete blue').click();
  await confirm('Delete');
  await expect(page.getByText('No groups yet')).toBeVisible();
  await tab('Accounts');
  await act('Erase');
  await expect(row).toBeHidden();
});

test('single sign-on with OpenID Connect and LDAP, and its test', async ({ page, nodes, browserErrors }) => {
  const [oidcPort, ldapPort] = [await freePort(), await freePort()];
  const oidc = {
    issuer: `http://127.0.0.1:${oidcPort}`,
    client_id: 'vigil',
    client_secret: 'client secret+&%',
    scopes: ['profile', 'groups'],
  };
  const ldap = { url: `ldap://127.0.0.1:${ldapPort}`, starttls: false, user_base: 'dc=corp', group_base: 'dc=corp' };
  const node = await nodes.start({
    admin: true,
    config: (port) => JSON.stringify({ web: { public_url: `http://127.0.0.1:${port}` }, sso: { oidc, ldap } }),
  });
  const [stopOidc, stopLdap] = await Promise.all([
    startOidc(oidcPort, `${node.url}/v1/sso/oidc/callback`),
    startLdap(ldapPort, node.directory),
  ]);
  await node.api('PUT', '/v1/groups/staff', { role: 'reader', external: ['blue-team', LDAP_GROUP] });

  // The provider's own pages ask for a web font and an icon; neither request leaves the browser.
  await page.route(/^https:|favicon\.ico$/, (route) => route.fulfill({ contentType: 'text/css' }));
  const atProvider = async (account: string) => {
    await page.context().clearCookies();
    await page.goto(`${node.url}/profile`);
    await page.getByRole('link', { name: 'Use single sign-on' }).click();
    await page.locator('[name=login]').fill(account);
    await page.locator('[name=password]').fill('any');
    await page.keyboard.press('Enter');
    await button(page, 'Continue').click();
  };
  await atProvider('id-outsider');
  await expect(page.getByRole('alert')).toContainText('None of your groups has access');
  await screenshot(page, 'login-sso');
  await atProvider('id-grace');
  await expect(page.getByText('OpenID Connect')).toBeVisible();
  browserErrors.splice(0, Infinity, ...browserErrors.filter((error) => !error.includes('fonts.googleapis.com')));

  await page.context().clearCookies();
  await page.goto(`${node.url}/profile`);
  await expect(field(page, 'Account type')).toHaveValue('ldap');
  await signIn(page, LDAP_USER);
  await expect(page.getByText('Your identity provider manages')).toBeVisible();

  await page.goto(`${node.url}/login?next=/people/sso`);
  await field(page, 'Account type').selectOption('Local account');
  await signIn(page, ADMIN);
  await submit(page, { 'LDAP user (optional)': LDAP_USER.name });
  await expect(page.getByText('OpenID Connect works')).toBeVisible();
  await expect(page.getByText(`found, in the groups: ${LDAP_GROUP}`)).toBeVisible();
  await expect(page.getByText(oidc.client_secret)).toBeHidden();
  await Promise.all([stopOidc(), stopLdap()]);
  await button(page, 'Test').click();
  await expect(page.getByText('LDAP failed')).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, 'people-sso');
});
