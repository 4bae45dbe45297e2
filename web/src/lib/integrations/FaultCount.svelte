<!-- A number that should be zero, with a warning sign if it is not. -->
<script lang="ts">
  import { formatNumber } from '$lib/format';
  import { Status } from '$lib/ui';

  let { count }: { count: number } = $props();
</script>

{#if count > 0}<Status tone="warn">{formatNumber(count)}</Status>{:else}0{/if}
