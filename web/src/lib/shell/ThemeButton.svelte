<!-- Switches between the light and the dark theme. -->
<script lang="ts">
  import { preferences } from '#lib/preferences.svelte.ts';
  import { Icon } from '#lib/ui/index.ts';
  import { MediaQuery } from 'svelte/reactivity';

  const systemIsDark = new MediaQuery('prefers-color-scheme: dark');
  const dark = $derived(preferences.theme === 'system' ? systemIsDark.current : preferences.theme === 'dark');

  // Switching back to the system's theme follows the system again.
  const toggle = () => (preferences.theme = dark !== systemIsDark.current ? 'system' : dark ? 'light' : 'dark');
</script>

<button
  class="button ghost"
  type="button"
  aria-label="Dark theme"
  title="Dark theme"
  aria-pressed={dark}
  onclick={toggle}
>
  <Icon name="theme" />
</button>

<style>
  button[aria-pressed='true']:not(:hover) {
    background-color: transparent;
  }
</style>
