<!-- A number that should be zero, with a warning sign if it is not. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';
  import { Status } from '#lib/ui/index.ts';

  let { count }: { count: number } = $props();
</script>

{#if count > 0}<Status tone="warn">{formatNumber(count)}</Status>{:else}0{/if}
