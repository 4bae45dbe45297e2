<!-- The warnings of an answer, such as those about missing nodes. -->
<script lang="ts">
  import { formatZoned, sentence } from '#lib/format.ts';
  import { Notice } from '#lib/ui/index.ts';

  let { warnings = [] }: { warnings?: string[] } = $props();

  const SHOWN_MAX = 5;

  const withPlainTime = (warning: string) =>
    warning.replace(/(?<= since )\d{4}-[\d:T-]+Z$/, (time) => formatZoned(time));
</script>

{#if warnings.length > 0}
  <Notice tone="warn">
    {#each warnings.slice(0, SHOWN_MAX) as warning, index (index)}<p>{sentence(withPlainTime(warning))}</p>{/each}
    {#if warnings.length > SHOWN_MAX}<p>And {warnings.length - SHOWN_MAX} more.</p>{/if}
  </Notice>
{/if}
