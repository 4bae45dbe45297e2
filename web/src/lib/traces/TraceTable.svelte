<!-- The traces that a search found, each a link to its waterfall. -->
<script lang="ts">
  import { formatNumber, plural } from '#lib/format.ts';
  import { truncate } from '#lib/search/row.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Status, Table, Text, Time } from '#lib/ui/index.ts';
  import { titleOf, type FoundTrace } from './api';
  import { formatNanos } from './format';
  import { shortId } from './id';

  let { traces, linkTo }: { traces: FoundTrace[]; linkTo: (trace: FoundTrace) => string } = $props();

  const columns = $derived([
    'Trace',
    `Start (${zoneName()})`,
    'Services',
    { label: 'Spans', numeric: true },
    { label: 'Duration', numeric: true },
  ]);
  const SERVICES_MAX = 3;
  const STEP = 100;

  let limit = $state(STEP);
  const longest = $derived(Math.max(1, ...traces.map(({ duration_ns }) => duration_ns)));
</script>

<div data-dense>
  <Table label="Traces" {columns} rows={traces.slice(0, limit)} key={({ trace_id }) => trace_id}>
    {#snippet row(trace)}
      {const services = $derived(trace.services.toSorted((a, b) => b.errors - a.errors || b.spans - a.spans))}
      <td>
        <div class="row">
          <span class="mono muted">{shortId(trace.trace_id)}</span>
          <a href={linkTo(trace)}><Text text={titleOf(trace)} /></a>
          {#if trace.error_count > 0}<Status tone="bad">{plural(trace.error_count, 'error')}</Status>{/if}
        </div>
      </td>
      <td><Time value={trace.start} /></td>
      <td>
        <div class="row services" title={services.map(({ name }) => name).join(', ')}>
          {#each services.slice(0, SERVICES_MAX) as { name, errors } (name)}
            <span class={['badge', { failed: errors > 0 }]}><Text text={truncate(name, 40)} /></span>
          {/each}
          {#if services.length > SERVICES_MAX}<span class="note">+{services.length - SERVICES_MAX}</span>{/if}
        </div>
      </td>
      <td>{formatNumber(trace.span_count)}</td>
      <td class="duration">
        {formatNanos(trace.duration_ns)}
        <svg width="96" height="6" aria-hidden="true">
          <rect width="{Math.max(1, (100 * trace.duration_ns) / longest)}%" height="6" />
        </svg>
      </td>
    {/snippet}
  </Table>
  {#if traces.length > limit}
    <button class="button" type="button" onclick={() => (limit += 3 * STEP)}>
      Show more traces ({formatNumber(traces.length - limit)})
    </button>
  {/if}
</div>

<style>
  a {
    min-height: var(--row);
    align-content: center;
    overflow-wrap: anywhere;
  }
  .services {
    gap: 2px var(--s1);
  }
  .failed {
    background: var(--bad-soft);
    font-weight: var(--bold);
  }
  .duration {
    white-space: nowrap;
  }
  svg {
    margin-inline-start: var(--s2);
    border-radius: 2px;
    background: var(--inset);
    fill: var(--series-1);
    vertical-align: middle;
  }
  .button {
    margin: var(--s1) var(--s4);
  }
  @media (max-width: 999px) {
    svg {
      display: none;
    }
  }
</style>
