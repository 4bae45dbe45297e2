<!-- What the node has warned of after a change. A warning may begin with a name, so its case is kept. -->
<script lang="ts">
  import { Notice } from '#lib/ui/index.ts';

  let { warnings }: { warnings: string[] } = $props();
</script>

{#if warnings.length}
  <Notice tone="warn">
    {#each warnings as warning, index (index)}<p>Note: {warning}.</p>{/each}
  </Notice>
{/if}
