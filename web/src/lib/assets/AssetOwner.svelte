<!-- The owner of an asset, with a warning if nobody of that name can be paged. -->
<script lang="ts">
  import { Status, Text } from '#lib/ui/index.ts';
  import type { Asset } from './api';

  let { asset }: { asset: Asset } = $props();
</script>

{#if asset.owner}
  <Text text={asset.owner} />
  {#if !asset.owner_known}<Status tone="warn">Unknown</Status>{/if}
{:else}
  <span class="muted">No owner</span>
{/if}
