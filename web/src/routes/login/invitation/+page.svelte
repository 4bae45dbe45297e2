<!-- Accepts an invitation or a password reset. Links carry it in the fragment, which no server or proxy sees. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import AuthPanel from '#lib/auth/AuthPanel.svelte';
  import NewPassword from '#lib/auth/NewPassword.svelte';
  import SignInForm from '#lib/auth/SignInForm.svelte';
  import { href, navigate } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Field, Notice } from '#lib/ui/index.ts';
  import { tick } from 'svelte';

  const linked = $derived(page.url.hash.slice(1));
  let pasted = $state('');
  let password = $state('');
  let name = $state('');
  let form = $state<SignInForm>();

  const accept = action(async () => {
    const body = { invitation: linked || pasted.slice(pasted.indexOf('#') + 1), password };
    ({ name } = await api.post<Api.AcceptedInvitation>('/v1/auth/accept', body, { keep401: true }));
    await tick();
    await form?.submit(password);
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void accept.run();
  }

  async function onsignedin() {
    await session.refresh();
    await navigate('/', undefined, { replace: true });
  }
</script>

<AuthPanel title="Choose your password">
  {#if name}
    <Notice tone="good">The password for <strong>{name}</strong> is set.</Notice>
    <SignInForm bind:this={form} {name} {onsignedin} />
  {:else}
    <p>Your invitation works once. Afterwards you can sign in on every node of this cluster.</p>
    <form class="stack" {onsubmit}>
      {#if !linked}
        <Field
          label="Invitation"
          hint="The code or link that you were sent."
          bind:value={pasted}
          autocomplete="off"
          mono
          required
        />
      {/if}
      <NewPassword bind:value={password} />
      <ErrorMessage error={accept.error} />
      <button class="button primary" aria-disabled={accept.busy}>Set password and sign in</button>
    </form>
    <p class="note">Already have a password? <a href={href('/login')}>Sign in</a>.</p>
  {/if}
</AuthPanel>
