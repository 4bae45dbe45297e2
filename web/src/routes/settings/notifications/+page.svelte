<!-- Settings: who is notified of incidents, and through which channels. -->
<script lang="ts">
  import LinkAddress from '#lib/settings/LinkAddress.svelte';
  import Receivers from '#lib/settings/Receivers.svelte';
  import RouteTest from '#lib/settings/RouteTest.svelte';
  import { watchStatus } from '#lib/settings/status.ts';
  import { Card, Loaded, Page } from '#lib/ui/index.ts';

  const status = watchStatus();
</script>

<Page title="Notifications">
  {#snippet actions()}<LinkAddress />{/snippet}
  <Loaded resource={status}>
    {#snippet children(data)}
      <div class="columns">
        <Card title="Receivers"><Receivers status={data} /></Card>
        <Card title="Test routing"><RouteTest /></Card>
      </div>
    {/snippet}
  </Loaded>
</Page>
