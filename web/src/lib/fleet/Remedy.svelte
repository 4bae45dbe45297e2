<!-- If a change of a node's own file solves a problem that the node reports, shows that change. -->
<script lang="ts">
  import { session } from '#lib/session.svelte.ts';
  import { Notice, Text } from '#lib/ui/index.ts';
  import { changeFor } from './file-changes';
  import FileChange from './FileChange.svelte';

  type Props = { problem: string | null | undefined; nodes?: string[]; ondone?: () => void };
  let { problem, nodes, ondone }: Props = $props();

  const change = $derived(changeFor(problem ?? ''));
</script>

{#if change && session.can('operateAll')}
  <Notice>
    <p><strong><Text text={change.why} /></strong></p>
    {#key change.lines}
      <FileChange lines={change.lines} setting={change.setting} contains={change.contains} {nodes} {ondone} />
    {/key}
  </Notice>
{/if}

<style>
  p {
    margin-bottom: var(--s1);
  }
</style>
