<!-- Links to other incidents by their titles, as part of a sentence. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { getIncident, incidentPath } from './api';
  import { describeIncident } from './labels';

  let { ids }: { ids: string[] } = $props();

  const SHOWN = 3;
  // A string, so that a refreshed array with the same ids loads nothing.
  const key = $derived(ids.slice(0, SHOWN).join());
  const found = resource((signal) => Promise.all(key.split(',').map((id) => getIncident(id, signal))));
</script>

{#each ids.slice(0, SHOWN) as id, index (id)}
  {const incident = $derived(found.data?.find(({ incident }) => incident.id === id)?.incident)}
  {index ? ', ' : ''}<a href={href(incidentPath(id))}>{incident ? describeIncident(incident) : 'another incident'}</a>
{/each}
{#if ids.length > SHOWN}and others{/if}
