<!-- Rate, errors and duration of services, operations or calls. The counts are links to their traces. -->
<script lang="ts">
  import { servicePath } from '#lib/entities/paths.ts';
  import { formatNumber } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { truncate } from '#lib/search/row.ts';
  import type { TimeRange } from '#lib/time-range.ts';
  import { Table, Text } from '#lib/ui/index.ts';
  import { formatNanos, formatShare } from './format';
  import type { RequestRow } from './request-rows';

  interface Props {
    label: string;
    /** The titles of the columns before the numbers. */
    titles: string[];
    rows: RequestRow[];
    range: TimeRange;
    formatRate: (calls: number) => string;
  }
  let { label, titles, rows, range, formatRate }: Props = $props();

  const NUMBERS = ['Requests', 'Rate', 'Errors', 'p50', 'p95', 'p99'].map((label) => ({ label, numeric: true }));
  const STEP = 100;

  let limit = $state(STEP);
</script>

<div data-dense>
  <Table {label} columns={[...titles, ...NUMBERS]} rows={rows.slice(0, limit)}>
    {#snippet row({ service, subject, kind, calls, errors, p50_ns, p95_ns, p99_ns, search })}
      <td class="name">
        <a href={href(servicePath(service), { ...range })}><Text text={truncate(service, 100)} /></a>
      </td>
      {#if subject !== undefined}
        <td class="name">
          <Text text={truncate(subject, 200)} />
          {#if kind}<span class="badge">{kind}</span>{/if}
        </td>
      {/if}
      <td><a href={href('/traces', { ...search(), ...range })} title="Show traces">{formatNumber(calls)}</a></td>
      <td>{formatRate(calls)}</td>
      <td>
        {#if errors > 0}
          <a class="errors" href={href('/traces', { ...search('error'), ...range })} title="Show traces with errors">
            {formatNumber(errors)} ({formatShare(errors, calls)})
          </a>
        {:else}<span class="muted">0</span>{/if}
      </td>
      {#each [p50_ns, p95_ns, p99_ns] as nanos, index (index)}<td>{calls > 0 ? formatNanos(nanos) : '–'}</td>{/each}
    {/snippet}
  </Table>
  {#if rows.length > limit}
    <button class="button" type="button" onclick={() => (limit += 3 * STEP)}>
      Show more rows ({formatNumber(rows.length - limit)})
    </button>
  {/if}
</div>

<style>
  a {
    display: inline-block;
    min-width: var(--row);
    min-height: var(--row);
    align-content: center;
  }
  .name {
    overflow-wrap: anywhere;
  }
  .errors {
    color: var(--bad-text);
    font-weight: var(--bold);
  }
  .button {
    margin: var(--s1) var(--s4);
  }
  @media (min-width: 1000px) {
    td:not(.name) {
      white-space: nowrap;
    }
  }
</style>
