<!-- One rule. Keyed by id, so that unsaved text never carries over to another rule. -->
<script lang="ts">
  import { page } from '$app/state';
  import RulePage from '#lib/rules/RulePage.svelte';

  const id = $derived(page.params.id ?? '');
</script>

{#key id}<RulePage {id} />{/key}
