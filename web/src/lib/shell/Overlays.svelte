<!-- Global shortcuts and the dialogs that they open. -->
<script lang="ts">
  import { goto } from '$app/navigation';
  import { rememberedHref } from '#lib/memory.svelte.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import { session } from '#lib/session.svelte.ts';
  import { handleShortcut, shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Checkbox, Dialog, Field } from '#lib/ui/index.ts';
  import TimeZoneField from '#lib/ui/TimeZoneField.svelte';
  import Help from './Help.svelte';
  import { overlays } from './overlays.svelte';
  import Palette from './Palette.svelte';
  import { allowedSections } from './sections';

  const THEMES = [
    { value: 'system', label: 'Same as the system' },
    { value: 'light', label: 'Light' },
    { value: 'dark', label: 'Dark' },
  ];
  const DENSITIES = [
    { value: 'compact', label: 'Compact' },
    { value: 'comfortable', label: 'Comfortable' },
  ];

  shortcuts('General', [
    { keys: 'mod+k', label: 'Command palette', run: () => (overlays.palette = true) },
    { keys: '?', label: 'Help and shortcuts', run: () => (overlays.help = true) },
  ]);
  shortcuts(
    'Go to',
    allowedSections(session).flatMap(({ pages }) =>
      pages.flatMap((page) =>
        page.key
          ? [{ keys: `g ${page.key}`, label: page.group ?? page.label, run: () => goto(rememberedHref(page.path)) }]
          : [],
      ),
    ),
  );
</script>

<svelte:window onkeydown={handleShortcut} />

<Dialog title="Command palette" bind:open={overlays.palette}><Palette /></Dialog>
<Dialog title="Help and shortcuts" wide bind:open={overlays.help}><Help /></Dialog>
<Dialog title="Preferences" bind:open={overlays.preferences}>
  <Field label="Theme" options={THEMES} bind:value={preferences.theme} />
  <TimeZoneField />
  <Field
    label="Density"
    hint="Comfortable makes rows and small buttons 44 pixels high."
    options={DENSITIES}
    bind:value={preferences.density}
  />
  <Checkbox
    label="Live updates"
    hint="Incidents, nodes and other lists update as they change."
    bind:checked={preferences.liveUpdates}
  />
  <Checkbox label="Single-key shortcuts" bind:checked={preferences.singleKeyShortcuts} />
  <p class="note">Changes apply at once and are saved in this browser.</p>
</Dialog>
