<!-- The password, second factors and recovery codes of a local account. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { passkeysSupported } from '#lib/auth/passkey.ts';
  import RecoveryCodes from '#lib/auth/RecoveryCodes.svelte';
  import { plural } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Dialog, Loaded, Status, toast } from '#lib/ui/index.ts';
  import PasskeyDialog from './PasskeyDialog.svelte';
  import PasswordDialog from './PasswordDialog.svelte';
  import TotpDialog from './TotpDialog.svelte';
  import VerifyDialog from './VerifyDialog.svelte';

  type Step =
    | { kind: 'password' | 'totp' | 'passkey' | 'renew' }
    | { kind: 'remove'; factor: string; name: string }
    | { kind: 'codes'; codes: string[] };

  const factors = resource((signal) => api.get<Api.FactorsStatus>('/v1/account/factors', { signal }));
  let step = $state.raw<Step>();
  const onclose = () => (step = undefined);

  const done = (message: string) => (answer: Partial<Api.RecoveryCodes>) => {
    step = answer.recovery_codes?.length ? { kind: 'codes', codes: answer.recovery_codes } : undefined;
    toast(message);
    void factors.reload();
    void session.refresh();
  };

  const passkeyObstacle = $derived.by(() => {
    const address = session.state?.public_url;
    if (!address || /^[\d.]+$|^\[/.test(new URL(address).hostname)) {
      return 'Passkeys need the setting web.public_url, with a host name.';
    }
    if (new URL(address).origin !== location.origin) return `Passkeys work only at ${address}.`;
    return passkeysSupported() ? undefined : 'Passkeys need HTTPS and a current browser.';
  });
</script>

{#snippet button(label: string, next: Step, subject = '')}
  <button class={['button', { danger: next.kind === 'remove' }]} type="button" onclick={() => (step = next)}>
    {label}{#if subject}<span class="sr-only">&nbsp;{subject}</span>{/if}
  </button>
{/snippet}

<Card title="Password and second factor" flush>
  <Loaded resource={factors}>
    {#snippet children({ totp, passkeys, recovery_codes_left })}
      <ul>
        <li>
          <div>
            <h3>Password</h3>
            <p class="muted">It works on every node, and with “vigil login”.</p>
          </div>
          {@render button('Change password', { kind: 'password' })}
        </li>
        <li>
          <div>
            <h3>Authenticator app</h3>
            <p class="muted">
              {#if totp}<Status tone="good">On</Status>{:else}Off. It adds a one-time code (TOTP) to each sign-in.{/if}
            </p>
          </div>
          {@render button(totp ? 'Replace' : 'Set up', { kind: 'totp' }, 'authenticator app')}
          {#if totp}{@render button(
              'Remove',
              { kind: 'remove', factor: 'totp', name: 'the authenticator app' },
              'authenticator app',
            )}{/if}
        </li>
        <li>
          <div>
            <h3>Passkeys</h3>
            <p class="muted">
              {passkeyObstacle ?? 'Confirm a sign-in with your device or a security key instead of a code.'}
            </p>
          </div>
          {#if !passkeyObstacle}{@render button('Add a passkey', { kind: 'passkey' })}{/if}
        </li>
        {#each passkeys as { id, label, host } (id)}
          {const name = $derived(label || 'Passkey')}
          <li class="passkey">
            <div>{name} <span class="muted">for {host}</span></div>
            {@render button('Remove', { kind: 'remove', factor: id, name }, name)}
          </li>
        {/each}
        <li>
          <div>
            <h3>Recovery codes</h3>
            <p class="muted">
              {totp || passkeys.length
                ? `${plural(recovery_codes_left, 'code')} left. Each replaces your second factor once.`
                : 'You get them with your first second factor.'}
            </p>
          </div>
          {#if totp || passkeys.length}{@render button('Generate new codes', { kind: 'renew' })}{/if}
        </li>
      </ul>
    {/snippet}
  </Loaded>
</Card>

{#if step?.kind === 'password'}
  <PasswordDialog ondone={done('Password changed')} {onclose} />
{:else if step?.kind === 'totp'}
  <TotpDialog ondone={done('Authenticator app turned on')} {onclose} />
{:else if step?.kind === 'passkey'}
  <PasskeyDialog ondone={done('Passkey added')} {onclose} />
{:else if step?.kind === 'renew'}
  <VerifyDialog
    title="Generate new recovery codes"
    submitLabel="Generate"
    path="/v1/account/recovery-codes"
    onverified={done('Recovery codes replaced')}
    {onclose}
  >
    <p>Your current recovery codes stop working.</p>
  </VerifyDialog>
{:else if step?.kind === 'remove'}
  <VerifyDialog
    title="Remove {step.name}?"
    submitLabel="Remove"
    danger
    path="/v1/account/factors/remove"
    body={{ factor: step.factor }}
    onverified={done('Second factor removed')}
    {onclose}
  >
    <p>If it is your last second factor, your password alone will sign you in.</p>
  </VerifyDialog>
{:else if step?.kind === 'codes'}
  <Dialog open title="Recovery codes" {onclose}>
    <RecoveryCodes codes={step.codes} />
    {#snippet footer()}<button class="button primary" type="button" onclick={onclose}>Done</button>{/snippet}
  </Dialog>
{/if}

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s2);
    padding: var(--s3) var(--s4);
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  li.passkey {
    padding-block: 0 var(--s2);
    border-top: 0;
  }
  li > div {
    flex: 1 1 240px;
    overflow-wrap: anywhere;
  }
</style>
