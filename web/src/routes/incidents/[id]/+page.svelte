<!-- One incident. Keyed by id, so that drafts and data never carry over to another incident. -->
<script lang="ts">
  import { page } from '$app/state';
  import IncidentPage from '#lib/incidents/IncidentPage.svelte';

  const id = $derived(page.params.id ?? '');
</script>

{#key id}<IncidentPage {id} />{/key}
