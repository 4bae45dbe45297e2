<!-- The owner of a service or a host, from the inventory of assets. -->
<script lang="ts">
  import type { Resource } from '#lib/api/resource.svelte.ts';
  import type { AssetList } from '#lib/api/types.ts';
  import { assetHref, type Asset } from '#lib/assets/api.ts';
  import AssetDialog from '#lib/assets/AssetDialog.svelte';
  import AssetOwner from '#lib/assets/AssetOwner.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Loaded, Text } from '#lib/ui/index.ts';
  import type { Subject } from './profile';

  let { subject, asset, lookup }: { subject: Subject; asset?: Asset; lookup: Resource<AssetList | undefined> } =
    $props();

  let dialog: AssetDialog;
</script>

<Card title="Owner">
  {#snippet actions()}
    {#if lookup.data && session.can('operate')}
      <button class="button" type="button" onclick={() => dialog.show(asset, subject)}>
        {asset?.owner ? 'Change' : 'Set'} owner
      </button>
    {/if}
  {/snippet}
  <Loaded resource={lookup}>
    {#if asset}
      <p><strong><AssetOwner {asset} /></strong></p>
      <p class="note">
        From the asset <a href={assetHref(asset)}><Text text={asset.name} /></a>
        {#if asset.criticality}· Criticality: {asset.criticality}{/if}
        {#if asset.tags.length > 0}· Tags: <Text text={asset.tags.join(', ')} />{/if}
      </p>
    {:else if lookup.data?.complete}
      <p class="muted">This {subject.kind} has no owner yet.</p>
    {:else}
      <p class="muted">The owner is not known, because this node cannot read all assets yet.</p>
    {/if}
  </Loaded>
</Card>
<AssetDialog bind:this={dialog} onchange={lookup.reload} />

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
