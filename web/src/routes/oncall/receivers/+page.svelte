<!-- The receivers that all nodes share, and the secrets that they can use on this node. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { watchRouting } from '#lib/paging/api.ts';
  import Problems from '#lib/paging/Problems.svelte';
  import RoutingDocuments from '#lib/paging/RoutingDocuments.svelte';
  import Secrets from '#lib/secrets/Secrets.svelte';
  import SendTest from '#lib/settings/SendTest.svelte';
  import { Page } from '#lib/ui/index.ts';

  const routing = watchRouting();
</script>

<Page title="Receivers">
  <Problems routing={routing.data} />
  <RoutingDocuments noun="receiver" summary="Channels">
    {#snippet intro()}
      These receivers are the same on every node. <a href={href('/settings/notifications')}>Notifications</a> also lists those
      in this node's file.
    {/snippet}
    {#snippet above({ id, active_version })}
      <!-- The outcome of a test says nothing about the next version. -->
      {#key active_version}{#if active_version}<SendTest receiver={id} />{/if}{/key}
    {/snippet}
    {#snippet test({ id, active_version })}
      {#if active_version}<SendTest receiver={id} />{/if}
    {/snippet}
  </RoutingDocuments>
  {#if routing.data}
    <Secrets declared={routing.data.secrets} />
  {/if}
</Page>
