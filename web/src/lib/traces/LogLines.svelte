<!-- Log lines of a trace. The time of each is a link to the event in Search. -->
<script lang="ts">
  import OriginLinks from '#lib/entities/OriginLinks.svelte';
  import { formatNumber, formatTime } from '#lib/format.ts';
  import { href, type Params } from '#lib/nav.ts';
  import { colouredMessageOf, levelOf, pairsOf } from '#lib/search/common.ts';
  import LongText from '#lib/search/LongText.svelte';
  import { eventId, text } from '#lib/search/row.ts';
  import { Severity } from '#lib/ui/index.ts';
  import type { LogLine } from './logs';
  import TraceLink from './TraceLink.svelte';

  interface Props {
    lines: LogLine[];
    search: Params;
    /** For the lines of several spans: names the service of each, and links to its span. */
    mixed?: boolean;
  }
  let { lines, search, mixed = false }: Props = $props();

  const STEP = 200;
  let limit = $derived(mixed ? STEP : 10);
</script>

<ol class="mono" aria-label="Log lines" data-dense>
  {#each lines.slice(0, limit) as { row, spanId } (row)}
    <li>
      <a href={href('/search', { ...search, event: eventId(row) })} title="Open in Search">
        {formatTime(text(row._time), 'millis')}
      </a>
      {#if mixed}<span class="muted service"><OriginLinks {row} kinds={['service']} /></span>{/if}
      {#if levelOf(row)}<Severity level={levelOf(row)} />{/if}
      <div class="message"><LongText value={colouredMessageOf(row) || pairsOf(row, 400)} lines={3} length={400} /></div>
      {#if mixed && spanId}<TraceLink {row}>Span</TraceLink>{/if}
    </li>
  {/each}
</ol>
{#if lines.length > limit}
  <button class="button" type="button" onclick={() => (limit += STEP)}>
    Show more lines ({formatNumber(lines.length - limit)})
  </button>
{/if}

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 var(--s3);
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  a {
    line-height: var(--row);
  }
  .service {
    width: 24ch;
    white-space: nowrap;
  }
  .message {
    flex: 1 1 30ch;
    min-width: 0;
    padding-bottom: 2px;
  }
</style>
