<!-- A few events as log lines, each linked to its details in Search. -->
<script lang="ts">
  import OriginLinks from '#lib/entities/OriginLinks.svelte';
  import { formatTime } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { levelOf, messageOf, pairsOf } from '#lib/search/common.ts';
  import { eventId, text, truncate, type Row } from '#lib/search/row.ts';
  import TraceLink from '#lib/traces/TraceLink.svelte';
  import { Severity, Text } from '#lib/ui/index.ts';

  let { rows, query = '' }: { rows: Row[]; query?: string } = $props();

  const MARGIN_MS = 5 * 60_000;

  function link(row: Row): string {
    const at = (offset: number) => new Date(Date.parse(text(row._time)) + offset).toJSON();
    return href('/search', { q: query, from: at(-MARGIN_MS), to: at(MARGIN_MS), event: eventId(row) });
  }
</script>

<ul class="mono" data-dense>
  {#each rows as row, index (index)}
    <li>
      <div class="line">
        <span>{formatTime(text(row._time))}</span>
        {#if levelOf(row)}<Severity level={truncate(levelOf(row), 13)} />{/if}
        <span class="muted"><OriginLinks {row} /></span>
        <a class="message" href={link(row)}><Text text={truncate(messageOf(row) || pairsOf(row, 200), 200)} /></a>
      </div>
      <TraceLink {row} />
    </li>
  {/each}
</ul>

<style>
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  .line {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s3);
    align-items: baseline;
    min-height: var(--row);
    padding: var(--s1) var(--s4);
    overflow-wrap: anywhere;
  }
  .line:hover {
    background: var(--inset);
  }
  .message {
    flex: 1 1 40ch;
    color: inherit;
    line-height: var(--row);
    text-decoration: none;
  }
</style>
