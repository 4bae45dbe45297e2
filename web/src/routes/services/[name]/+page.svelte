<!-- One service. A name that a path cannot hold is a parameter. -->
<script lang="ts">
  import { page } from '$app/state';
  import EntityPage from '#lib/entities/EntityPage.svelte';

  const name = $derived(page.url.searchParams.get('name') ?? page.params.name ?? '');
</script>

{#key name}<EntityPage kind="service" {name} />{/key}
