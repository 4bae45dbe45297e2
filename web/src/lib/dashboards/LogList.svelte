<!-- Events as log lines, each a link to the event in Search if its search is given. -->
<script lang="ts">
  import OriginLinks from '#lib/entities/OriginLinks.svelte';
  import { href, type Params } from '#lib/nav.ts';
  import { levelOf, messageOf, originOf, pairsOf } from '#lib/search/common.ts';
  import { eventId, text, truncate, type Row } from '#lib/search/row.ts';
  import TraceLink from '#lib/traces/TraceLink.svelte';
  import { Severity, Text, Time } from '#lib/ui/index.ts';
  import { getBoard } from './board';

  let { rows, search, label }: { rows: Row[]; search?: Params; label: string } = $props();

  const LINE_LENGTH = 300;
  const isWall = getBoard()?.isWall;
</script>

<ol data-dense aria-label={label}>
  {#each rows as row, index (index)}
    <li>
      <div class="line">
        <span class="muted">
          {#if row._time}<Time value={text(row._time)} />{/if}
        </span>
        <span>
          {#if levelOf(row)}<Severity level={truncate(levelOf(row), 12)} />{/if}
        </span>
        <span class="muted origin">
          {#if isWall}<Text text={truncate(originOf(row), 60)} />{:else}<OriginLinks {row} />{/if}
        </span>
        <a class="message" href={search && href('/search', { ...search, event: eventId(row) })}>
          <Text text={truncate(messageOf(row), LINE_LENGTH) || pairsOf(row, LINE_LENGTH)} />
        </a>
      </div>
      <TraceLink {row} />
    </li>
  {/each}
</ol>

<style>
  ol {
    container-type: inline-size;
    font: var(--size-note) / 1.5 var(--mono);
  }
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
  }
  .line {
    display: grid;
    grid-template-columns: 19ch 7ch 26ch minmax(0, 1fr);
    align-items: center;
    gap: 0 var(--s3);
    min-height: var(--row);
    padding-inline: var(--s4);
  }
  a {
    line-height: var(--row);
    color: inherit;
    text-decoration: none;
    outline-offset: -2px;
  }
  .line:hover {
    background: var(--inset);
  }
  .origin {
    display: flex;
    align-items: baseline;
    overflow: hidden;
    white-space: pre;
  }
  .message {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  @container (max-width: 760px) {
    .line {
      grid-template-columns: auto auto minmax(0, 1fr);
      padding-block: var(--s1);
      border-bottom: 1px solid var(--line);
    }
    .message {
      grid-column: 1 / -1;
    }
  }
  @container (max-width: 440px) {
    .origin {
      grid-column: 1 / -1;
    }
  }
</style>
