<!-- What would keep this node from delivering a notification. -->
<script lang="ts">
  import type * as Api from '#lib/api/types.ts';
  import { capitalize } from '#lib/format.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Notice, Text } from '#lib/ui/index.ts';

  let { routing }: { routing?: Api.RoutingStatus | null } = $props();
</script>

{#if routing && (routing.problems.length || !routing.complete)}
  <Notice tone="warn">
    {#if !routing.complete}<p>This node cannot read some documents or contacts yet.</p>{/if}
    {#each routing.problems as { kind, id, message }, at (at)}
      <p><strong>{capitalize(kind)} {id}:</strong> <Text text={readable(message)} /></p>
    {/each}
  </Notice>
{/if}
