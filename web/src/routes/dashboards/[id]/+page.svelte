<!-- One dashboard, built in or stored. -->
<script lang="ts">
  import { page } from '$app/state';
  import { builtinFor } from '#lib/dashboards/builtin.ts';
  import BuiltinDashboard from '#lib/dashboards/BuiltinDashboard.svelte';
  import StoredDashboard from '#lib/dashboards/StoredDashboard.svelte';
  import { session } from '#lib/session.svelte.ts';

  const id = $derived(page.params.id ?? '');
  const builtin = $derived(builtinFor(id, session.can('readAudit')));
</script>

{#key id}
  {#if builtin}<BuiltinDashboard dashboard={builtin} />{:else}<StoredDashboard {id} />{/if}
{/key}
