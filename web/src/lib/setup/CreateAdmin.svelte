<!-- Creates the first administrator and signs in as them. -->
<script lang="ts">
  import { api, type Options } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import NewPassword from '#lib/auth/NewPassword.svelte';
  import SignInForm from '#lib/auth/SignInForm.svelte';
  import { ErrorMessage, Field } from '#lib/ui/index.ts';
  import { tick, type Snippet } from 'svelte';

  type Props = { options: Options; onsignedin: () => Promise<void>; children: Snippet };
  let { options, onsignedin, children }: Props = $props();

  let name = $state('admin');
  let password = $state('');
  let created = $state(false);
  let form = $state<SignInForm>();

  const create = action(async () => {
    await api.post('/v1/auth/setup', { name, password }, options);
    created = true;
    await tick();
    await form?.submit(password);
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void create.run();
  }
</script>

{#if created}
  <!-- Stays on screen only if the node asks for more, such as setting up a second factor. -->
  <SignInForm bind:this={form} {name} {onsignedin} />
{:else}
  <form class="stack" {onsubmit}>
    {@render children()}
    <div class="fields">
      <Field label="User name" bind:value={name} autocomplete="username" autocapitalize="off" required />
      <NewPassword bind:value={password} />
    </div>
    <ErrorMessage error={create.error} />
    <div><button class="button primary" aria-disabled={create.busy}>Create administrator</button></div>
  </form>
{/if}

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 200px), 1fr));
    gap: var(--s2) var(--s3);
    align-items: start;
  }
</style>
