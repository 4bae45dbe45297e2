<!-- Chooses the time zone of the whole interface. -->
<script lang="ts">
  import { preferences } from '#lib/preferences.svelte.ts';
  import { browserZone } from '#lib/time-zone.ts';
  import Field from './Field.svelte';

  const zones = ['UTC', ...Intl.supportedValuesOf('timeZone').filter((zone) => zone !== 'UTC')];
  const options = [
    { value: '', label: `Local (${browserZone()})` },
    ...zones.map((zone) => ({ value: zone, label: zone.replaceAll('_', ' ') })),
  ];
</script>

<Field label="Time zone" {options} bind:value={preferences.timeZone} />
