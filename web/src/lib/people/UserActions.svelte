<!-- The menu of what an administrator can do to an account. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type { ErasedUser } from '#lib/api/types.ts';
  import { session } from '#lib/session.svelte.ts';
  import { confirm, Icon, Popover, toast } from '#lib/ui/index.ts';
  import { tick } from 'svelte';
  import type { User } from './api';

  type Props = { user: User; onreset: () => void; onsessions: () => void; onchanged: () => void };
  let { user, onreset, onsessions, onchanged }: Props = $props();

  let open = $state(false);
  const path = $derived(`/v1/users/${user.id}`);
  const name = $derived(user.name || user.id);

  async function change<T>(action: string, message: string, send: () => Promise<T>, done: (answer: T) => string) {
    const title = `${action} ${name}?`;
    if (!(await confirm({ title, message, action, danger: action !== 'Enable' }))) return;
    await send().then((answer) => toast(done(answer)), toast.error);
    onchanged();
  }

  const signOut = () =>
    change(
      'Sign out',
      'All their sessions end, on every connected node. They can sign in again.',
      () => api.post(`${path}/logout`),
      () => `Signed out ${name}`,
    );
  const enable = () =>
    change(
      'Enable',
      'They can sign in again.',
      () => api.post(`${path}/enable`),
      () => `Enabled ${name}`,
    );
  const disable = () =>
    change(
      'Disable',
      'Their sessions end and they cannot sign in until you enable the account. API tokens that they know keep working.',
      () => api.post<User>(`${path}/disable`),
      ({ warning }) => (warning ? `Disabled ${name}; ${warning}` : `Disabled ${name}`),
    );
  const erase = () =>
    change(
      'Erase',
      'Their name, email address and credentials are destroyed on every node. This cannot be undone, and it does not keep out somebody whom your identity provider still accepts.',
      () => api.delete<ErasedUser>(path),
      ({ warnings }) => [`Erased ${name}`, ...warnings].join('; '),
    );

  const canReset = $derived(user.provider === 'local' && user.state === 'active' && user.id !== session.user?.id);

  // The menu closes first, so that a dialog returns the focus to its button.
  async function choose(run: () => unknown) {
    open = false;
    await tick();
    await run();
  }
</script>

{#snippet item(label: string, run: () => unknown, danger = false)}
  <button class={['menu-item', { danger }]} type="button" onclick={() => choose(run)}>{label}</button>
{/snippet}

<Popover label="More actions for {name}" bare bind:open>
  {#snippet trigger()}<Icon name="more" /><span class="sr-only">More actions for {name}</span>{/snippet}
  {#if canReset}{@render item('Reset password', onreset)}{/if}
  {#if user.state === 'disabled'}
    {@render item('Enable', enable)}
  {:else}
    {@render item('Sessions', onsessions)}
    {@render item('Sign out everywhere', signOut)}
    {@render item('Disable', disable)}
  {/if}
  {@render item('Erase', erase, true)}
</Popover>

<style>
  .danger {
    color: var(--bad-text);
  }
</style>
