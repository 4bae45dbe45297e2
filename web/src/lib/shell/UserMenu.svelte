<!-- The menu with the user's profile, preferences, help and sign-out. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Icon, Popover, toast } from '#lib/ui/index.ts';
  import { overlays } from './overlays.svelte';
  import { tick } from 'svelte';

  let open = $state(false);

  async function show(overlay: keyof typeof overlays) {
    // The menu returns the focus to its button first, so that the dialog can do so later.
    open = false;
    await tick();
    overlays[overlay] = true;
  }
</script>

<Popover label="User menu" icon="user" bare bind:open>
  {#snippet trigger()}<span class="sr-only">User menu</span> <span class="name">{session.user?.name}</span>{/snippet}
  <p class="note">
    {session.user ? `Signed in as ${session.user.name}` : 'No sign-in required yet'}{session.node &&
      ` on ${session.node}`}
  </p>
  {#if session.user}
    <a class="menu-item" href={href('/profile')} onclick={() => (open = false)}><Icon name="user" />Profile</a>
  {/if}
  <button class="menu-item" type="button" onclick={() => show('preferences')}><Icon name="theme" />Preferences</button>
  <button class="menu-item" type="button" onclick={() => show('palette')}><Icon name="search" />Command palette</button>
  <button class="menu-item" type="button" onclick={() => show('help')}>
    <Icon name="keyboard" />Help and shortcuts
  </button>
  {#if session.user}
    <button class="menu-item" type="button" onclick={() => session.signOut().catch(toast.error)}>
      <Icon name="sign-out" />Sign out
    </button>
  {/if}
</Popover>

<style>
  p {
    padding: var(--s1) var(--s3) var(--s2);
    overflow-wrap: anywhere;
  }
  .name {
    max-width: 16ch;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .name:empty {
    display: none;
  }
  @media (max-width: 1099px) {
    .name {
      display: none;
    }
  }
</style>
