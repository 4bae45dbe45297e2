<!-- Says why the node rejected the last change of its configuration file. -->
<script lang="ts">
  import { sentence } from '#lib/format.ts';
  import { Notice } from '#lib/ui/index.ts';
  import type { NodeStatus } from './status';

  let { status }: { status: NodeStatus } = $props();
</script>

{#if status.settings_problem}
  <Notice tone="warn">{sentence(status.settings_problem)}</Notice>
{/if}
