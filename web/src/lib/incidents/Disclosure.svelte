<!-- Collapsed content that is rendered only while it is open. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Text } from '#lib/ui/index.ts';

  let { summary, open = $bindable(false), children }: { summary: string; open?: boolean; children: Snippet } = $props();
</script>

<details bind:open>
  <summary><Text text={summary} /></summary>
  {#if open}{@render children()}{/if}
</details>

<style>
  summary {
    color: var(--accent);
    overflow-wrap: anywhere;
  }
</style>
