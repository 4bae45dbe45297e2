<!-- The routes that all nodes share, and a test of where an incident would go. -->
<script lang="ts">
  import { watchRouting } from '#lib/paging/api.ts';
  import Problems from '#lib/paging/Problems.svelte';
  import RoutingDocuments from '#lib/paging/RoutingDocuments.svelte';
  import RouteTest from '#lib/settings/RouteTest.svelte';
  import { Card, Page } from '#lib/ui/index.ts';

  const routing = watchRouting();
</script>

<Page title="Routes">
  <Problems routing={routing.data} />
  <RoutingDocuments noun="route" summary="Sends">
    {#snippet intro()}
      A route sends the incidents that it matches to a receiver or an escalation policy. Every matching route applies,
      beside those in the node's file.
    {/snippet}
  </RoutingDocuments>
  <Card title="Test the active routes"><RouteTest /></Card>
</Page>
