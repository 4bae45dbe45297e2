<!-- Services or hosts with what they sent. Each number leads to its lines or spans. -->
<script lang="ts">
  import { capitalize, formatNumber } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { truncate } from '#lib/search/row.ts';
  import { equals } from '#lib/search/vql.ts';
  import type { TimeRange } from '#lib/time-range.ts';
  import { Table, Text } from '#lib/ui/index.ts';
  import { FAILED, type Counts, type Entity } from './api';
  import { entityPath, type EntityKind } from './paths';

  interface Props {
    kind: EntityKind;
    entities: Entity[];
    range: TimeRange;
    /** The filter that the counted events have passed. */
    within?: string;
    rowsAtFirst: number;
  }
  let { kind, entities, range, within = '', rowsAtFirst }: Props = $props();

  const STEP = 200;

  let limit = $derived(rowsAtFirst);
  const showsLogs = $derived(entities.some(({ logs }) => logs));
  const showsSpans = $derived(entities.some(({ spans }) => spans));
  const numbers = $derived([
    ...(showsLogs ? ['Log lines', 'Errors'] : []),
    ...(showsSpans ? ['Spans', 'Failed spans'] : []),
  ]);
  const columns = $derived([capitalize(kind), ...numbers.map((label) => ({ label, numeric: true }))]);
</script>

{#snippet cells(name: string, data: keyof typeof FAILED, counts?: Counts)}
  {const q = $derived(`${within} ${equals(kind, name)}`.trim())}
  <td>
    {#if counts}<a href={href('/search', { q, class: data, ...range })}>{formatNumber(counts.total)}</a>{:else}–{/if}
  </td>
  <td>
    {#if counts?.errors}
      <a class="errors" href={href('/search', { q: `${q} ${FAILED[data]}`, class: data, ...range })}>
        {formatNumber(counts.errors)}
      </a>
    {:else}{counts ? 0 : '–'}{/if}
  </td>
{/snippet}

<div data-dense>
  <Table label="{capitalize(kind)}s" {columns} rows={entities.slice(0, limit)} key={({ name }) => name}>
    {#snippet row({ name, logs, spans, hasMetrics })}
      <th scope="row">
        <a href={href(entityPath(kind, name), { ...range })}><Text text={truncate(name, 120)} /></a>
        {#if hasMetrics}<span class="badge">Metrics</span>{/if}
      </th>
      {#if showsLogs}{@render cells(name, 'logs', logs)}{/if}
      {#if showsSpans}{@render cells(name, 'traces', spans)}{/if}
    {/snippet}
  </Table>
  {#if entities.length > limit}
    <button class="button ghost" type="button" onclick={() => (limit += STEP)}>
      Show more ({formatNumber(entities.length - limit)})
    </button>
  {/if}
</div>

<style>
  a {
    display: inline-block;
    min-width: var(--row);
    line-height: var(--row);
  }
  th {
    overflow-wrap: anywhere;
  }
  .errors {
    color: var(--bad-text);
  }
</style>
