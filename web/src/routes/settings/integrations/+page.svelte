<!-- Settings: the programs that read, receive, change and score this node's events. -->
<script lang="ts">
  import Forwarders from '#lib/integrations/Forwarders.svelte';
  import Models from '#lib/integrations/Models.svelte';
  import Plugins from '#lib/integrations/Plugins.svelte';
  import Subscriptions from '#lib/integrations/Subscriptions.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Page } from '#lib/ui/index.ts';
</script>

<Page title="Integrations">
  <p class="muted">Subscriptions, forwarders and plugins are those of {session.node}. All nodes share the models.</p>
  <Subscriptions />
  {#if session.can('admin')}<Forwarders />{/if}
  <Plugins />
  {#if session.can('readAll')}<Models />{/if}
</Page>
