<!-- The assets that an incident is about, the most critical first. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import IncidentSeverity from '#lib/incidents/IncidentSeverity.svelte';
  import { Card, Text } from '#lib/ui/index.ts';
  import { assetHref, type Asset } from './api';
  import AssetOwner from './AssetOwner.svelte';

  let { assets }: { assets: Asset[] } = $props();
</script>

<Card title="Affected assets">
  <ul class="stack">
    {#each assets as asset (`${asset.kind} ${asset.name}`)}
      <li>
        <div class="row name">
          <a class="link" href={assetHref(asset)}><strong><Text text={asset.name} /></strong></a>
          {#if asset.criticality}<IncidentSeverity severity={asset.criticality} />{/if}
        </div>
        <p>{asset.owner ? 'Owned by' : ''} <AssetOwner {asset} /></p>
        <p class="note">
          {capitalize(asset.kind)}, found by {asset.matched_by}
          {#if asset.tags.length}· Tags: <Text text={asset.tags.join(', ')} />{/if}
        </p>
      </li>
    {/each}
  </ul>
</Card>

<style>
  li {
    overflow-wrap: anywhere;
  }
  .name {
    justify-content: space-between;
  }
</style>
