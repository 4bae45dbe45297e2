<!-- Settings: where this node's events come from. -->
<script lang="ts">
  import { FLEET_PAGE } from '#lib/fleet/fleet.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import Sources from '#lib/settings/Sources.svelte';
  import { watchStatus } from '#lib/settings/status.ts';
  import SendEvents from '#lib/setup/SendEvents.svelte';
  import { Card, Loaded, Page } from '#lib/ui/index.ts';

  const status = watchStatus();
</script>

<Page title="Sources">
  <Loaded resource={status}>
    {#snippet children(data)}
      <Card title="Sources of {session.node}">
        {#snippet actions()}<span class="note">Counted since the node started</span>{/snippet}
        <Sources status={data} />
        {#if session.can('admin')}
          <p class="prose">
            To change or remove a source that was added here, open <a href={href(FLEET_PAGE)}>fleet settings</a>.
          </p>{/if}
      </Card>
      <Card title="Connect a sender"><SendEvents status={data} /></Card>
    {/snippet}
  </Loaded>
</Page>
