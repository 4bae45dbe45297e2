<!-- Sign-in with every method that the node offers. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import AuthPanel from '#lib/auth/AuthPanel.svelte';
  import SignInForm from '#lib/auth/SignInForm.svelte';
  import { href, navigate, safeNext } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Field, Notice } from '#lib/ui/index.ts';

  const SSO_ERRORS = new Map([
    ['sso_no_group', 'None of your groups has access to Vigil. Ask an administrator to map one.'],
    ['sso_groups_unknown', 'The identity provider did not send your groups. Try again, or ask an administrator.'],
    ['sso_refused', 'The identity provider refused the sign-in, or it took too long. Try again.'],
    ['sign_in_failed', 'The sign-in failed. An administrator can tell whether your account is disabled.'],
  ]);
  const SSO_FAILED = 'The identity provider could not be used. An administrator can test it under People.';
  const ACCOUNT_TYPES = [
    { value: 'ldap', label: 'Company directory (LDAP)' },
    { value: 'local', label: 'Local account' },
  ];

  const methods = resource((signal) => api.get<Api.SsoMethods>('/v1/sso', { signal }));
  const next = $derived(safeNext(page.url.searchParams.get('next')));
  // The node refuses more than 2,048 bytes, which a query or an unsaved rule can exceed.
  const returnTo = $derived(next.length > 2048 ? next.split('?')[0] : next);
  const ssoError = $derived(page.url.searchParams.get('error'));
  let accountType = $state('ldap');

  async function onsignedin() {
    await session.refresh();
    await navigate(next, undefined, { replace: true });
  }

  const useCertificate = action(async () => {
    await api.post('/v1/sso/certificate', { cookie: true }, { keep401: true });
    await onsignedin();
  });
</script>

<AuthPanel title="Sign in to {session.node || 'Vigil'}">
  {#if next.startsWith('/search?')}<p>Your search is kept and opens again afterwards.</p>{/if}
  {#if ssoError}<Notice tone="bad">{SSO_ERRORS.get(ssoError) ?? SSO_FAILED}</Notice>{/if}
  {#if session.user && page.url.searchParams.get('warning') === 'groups_missing'}
    <Notice tone="warn">
      You are signed in, but this session lacks some rights that your groups at the identity provider give. Sign in
      again, or <a href={href(next)}>continue without them</a>.
    </Notice>
  {/if}
  <ErrorMessage error={methods.error} retry={methods.reload} />
  {#if methods.data?.ldap}<Field label="Account type" options={ACCOUNT_TYPES} bind:value={accountType} />{/if}
  <SignInForm ldap={methods.data?.ldap && accountType === 'ldap'} {onsignedin} />

  {#if methods.data?.oidc || methods.data?.certificate}<p class="or note">or</p>{/if}
  {#if methods.data?.oidc}
    <a class="button" data-sveltekit-reload href={href('/v1/sso/oidc/start', { return_to: returnTo })}>
      Use single sign-on
    </a>
  {/if}
  {#if methods.data?.certificate}
    <button class="button" type="button" onclick={() => useCertificate.run()}>Use a client certificate</button>
    <ErrorMessage error={useCertificate.error} />
  {/if}

  <p class="help note">
    {#if !session.needsSetup}
      New here, or forgot your password? Ask an administrator for an invitation, then
      <a href={href('/login/invitation')}>accept it</a>.
    {:else}
      This node has no accounts yet. <a href={href('/setup')}>Create the administrator</a>.
    {/if}
  </p>
</AuthPanel>

<style>
  .or {
    display: flex;
    align-items: center;
    gap: var(--s3);
  }
  .or::before,
  .or::after {
    content: '';
    flex: 1;
    border-top: 1px solid var(--line);
  }
  .help {
    margin-top: var(--s3);
    padding-top: var(--s3);
    border-top: 1px solid var(--line);
  }
</style>
