<!-- Signs in with a name and a password, of a local account (with its second factor) or of the LDAP directory. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { ErrorMessage, Field } from '#lib/ui/index.ts';
  import { Credentials } from './credentials.svelte';
  import RecoveryCodes from './RecoveryCodes.svelte';
  import SecondFactor from './SecondFactor.svelte';
  import TotpEnrollment from './TotpEnrollment.svelte';

  type Props = { ldap?: boolean; name?: string; onsignedin: () => Promise<void> };
  let { ldap = false, name = $bindable(''), onsignedin }: Props = $props();

  let credentials = $state.raw(new Credentials());
  let recoveryCodes = $state<string[]>();
  const secondStep = $derived(Boolean(credentials.challenge ?? credentials.enrollment));

  const signIn = action(async (withPasskey: boolean) => {
    const body = { name, cookie: true };
    if (ldap) {
      await api.post('/v1/sso/ldap', { ...body, password: credentials.password }, { keep401: true });
    } else {
      const answer = await credentials.post<Api.SignInAnswer>('/v1/auth/login', body, withPasskey);
      recoveryCodes = answer?.recovery_codes;
      if (!answer || recoveryCodes) return;
    }
    await onsignedin();
  });

  /** Signs in with a password that the user has just chosen. */
  export function submit(password: string) {
    credentials.password = password;
    return signIn.run(false);
  }

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void signIn.run(false);
  }

  function startOver() {
    credentials.reset();
    signIn.reset();
  }
</script>

{#if recoveryCodes}
  <RecoveryCodes codes={recoveryCodes} />
  <button class="button primary" type="button" onclick={onsignedin}>Continue</button>
{:else}
  <form class="stack" {onsubmit}>
    {#if credentials.enrollment}
      <p>This node requires a second factor.</p>
      <TotpEnrollment offer={credentials.enrollment} bind:code={credentials.code} />
    {:else if credentials.challenge}
      <p>Confirm that you are <strong>{name}</strong> with your second factor.</p>
      <SecondFactor bind:credentials onpasskey={() => signIn.run(true)} />
    {:else}
      <Field label="User name" bind:value={name} autocomplete="username" autocapitalize="off" required />
      <Field
        label="Password"
        type="password"
        bind:value={credentials.password}
        autocomplete="current-password"
        required
      />
    {/if}
    <ErrorMessage error={signIn.error} />
    <button class="button primary" aria-disabled={signIn.busy}>{secondStep ? 'Verify' : 'Sign in'}</button>
    {#if secondStep}<button class="button ghost" type="button" onclick={startOver}>Use another account</button>{/if}
  </form>
{/if}
