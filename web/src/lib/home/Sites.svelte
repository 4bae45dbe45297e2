<!-- The nodes that are behind or out of reach. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { missingSince } from '#lib/search/query.ts';
  import { session } from '#lib/session.svelte.ts';
  import { appearance, summarize } from '#lib/sites/peers.ts';
  import { Card, Loaded, Status, Text, Time } from '#lib/ui/index.ts';
  import { laggingMembers, type Overview } from './overview';

  let { sites }: { sites: Overview['sites'] } = $props();
</script>

<Card title="Nodes">
  {#snippet actions()}
    {#if session.can('operate')}<a class="link" href={href('/sites')}>All nodes</a>{/if}
  {/snippet}
  <Loaded resource={sites}>
    {#snippet children(data)}
      {const lagging = $derived(laggingMembers(data))}
      {#each lagging as member (member.node)}
        {const { tone, label } = $derived(appearance(member))}
        <div class="row"><strong><Text text={member.name} /></strong><Status {tone}>{label}</Status></div>
      {/each}
      {#each data.missing as site, index (index)}
        {const since = $derived(missingSince(site))}
        <p>
          Events and incidents of <Text text={site.node} /> may be missing here.
          {#if since}The gap began <Time value={since} format="ago" />.{/if}
        </p>
      {/each}
      {#if lagging.length === 0 && data.missing.length === 0 && !sites.error}
        {#if data.members}
          {const { tone, headline, detail } = $derived(summarize(data.members))}
          <Status {tone}>{headline}</Status>
          {#if detail}<p class="note">{detail}</p>{/if}
        {:else}
          <Status tone="good">No node is missing</Status>
        {/if}
      {/if}
    {/snippet}
  </Loaded>
</Card>
