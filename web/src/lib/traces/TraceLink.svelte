<!-- A link to the trace that an event names: a word at the end of its line, or the children, which are else shown plain. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Row } from '#lib/search/row.ts';
  import { session } from '#lib/session.svelte.ts';
  import { shortId, traceHref, traceOf } from './id';

  let { row, tabbable = true, children }: { row: Row; tabbable?: boolean; children?: Snippet } = $props();

  const trace = $derived(session.can('readTraces') ? traceOf(row) : undefined);
</script>

{#if trace}
  {const title = $derived(`Open trace ${shortId(trace.traceId)}`)}
  <a
    href={traceHref(trace)}
    class={{ word: !children }}
    {title}
    aria-label={children ? undefined : title}
    tabindex={tabbable ? undefined : -1}
    data-dense
  >
    {#if children}{@render children()}{:else}Trace{/if}
  </a>
{:else}
  {@render children?.()}
{/if}

<style>
  a {
    display: block;
    min-width: var(--row);
    min-height: var(--row);
    align-content: center;
    overflow: hidden;
    overflow-wrap: anywhere;
    outline-offset: -2px;
    text-overflow: ellipsis;
  }
  .word {
    flex: none;
    font-family: var(--sans);
    font-size: var(--size-note);
  }
  :global(li) > .word {
    padding-inline: var(--s2) var(--s4);
  }
</style>
