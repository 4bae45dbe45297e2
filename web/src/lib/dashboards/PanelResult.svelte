<!-- Draws a query result as the panel's type, or says why it cannot. -->
<script lang="ts">
  import { formatNumber, plural, sentence } from '$lib/format';
  import type { Answer } from '$lib/search/query';
  import ResultTable from '$lib/search/ResultTable.svelte';
  import { get, text, truncate } from '$lib/search/row';
  import { Notice } from '$lib/ui';
  import BarChart from './BarChart.svelte';
  import BigNumber from './BigNumber.svelte';
  import LogList from './LogList.svelte';
  import { panelTypes } from './panel-types';
  import type { EventPanel } from './schema';
  import { labelOf, shortestGap, splitColumns, toTimeChart } from './series';
  import TimeSeries from './TimeSeries.svelte';
  import { intervalOf, scopeOf, type Context } from './variables';

  let { panel, context, answer, asTable }: { panel: EventPanel; context: Context; answer: Answer; asTable: boolean } =
    $props();

  const TABLE_ROWS_MAX = 1000;

  const { rows } = $derived(answer);
  const type = $derived(asTable ? 'table' : panel.type);
  const { numbers, labels } = $derived(splitColumns(rows));
  const chart = $derived(type === 'line' || type === 'column' ? toTimeChart(rows, type === 'column') : undefined);
  const step = $derived(
    (!panel.query.includes('$interval') && shortestGap(chart?.times ?? [])) || intervalOf(context).ms,
  );
  const shown = $derived(type === 'table' ? rows.slice(0, TABLE_ROWS_MAX) : rows);
  const isCut = $derived(answer.cursor !== null || shown.length < rows.length);

  function formatValue(): string {
    // Without a numeric column, the value is missing, text, or an integer too large for a double.
    const value = get(rows[0], numbers[0] ?? labels[0]);
    return typeof value === 'number' ? formatNumber(value) : truncate(text(value), 60) || '–';
  }
</script>

{#if rows.length === 0}
  <div class="padded">
    <p class="muted">No matching events in this time range.</p>
    {#each answer.hints ?? [] as hint, index (index)}<p class="note">{sentence(hint)}</p>{/each}
  </div>
{:else if type === 'table'}
  <div class="rows"><ResultTable rows={shown} label="{panel.title}: table" /></div>
{:else if type === 'logs'}
  <div class="lines"><LogList {rows} label={panel.title} search={scopeOf(panel, context)} /></div>
{:else}
  <div class="padded stack">
    {#if type === 'number' && !('_id' in rows[0])}
      <BigNumber text={formatValue()} />
    {:else if type === 'bar' && numbers.length > 0}
      <BarChart bars={rows.map((row) => ({ label: labelOf(row, labels), value: Number(get(row, numbers[0]) ?? 0) }))} />
    {:else if chart?.series.length}
      <TimeSeries label={panel.title} {chart} stacked={type === 'column'} range={context} {step} />
      {#if type === 'line' && chart.omitted > 0}
        <p class="note">{plural(chart.omitted, 'smaller series is', 'smaller series are')} only in the table.</p>
      {/if}
    {:else}
      <Notice tone="info">
        <p>Nothing to draw. This panel needs {panelTypes[type].expects}.</p>
        <p>For example: <code>{panelTypes[type].example}</code></p>
      </Notice>
    {/if}
  </div>
{/if}
{#if isCut}
  <p class="note padded cut">
    Limited to {plural(shown.length, 'row')}. Open the panel in Search for more.
  </p>
{/if}

<style>
  .padded {
    overflow-wrap: anywhere;
    padding: var(--s3) var(--s4);
  }
  .cut {
    padding-top: 0;
  }
  .rows {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    max-height: 344px;
    margin-bottom: var(--s2);
  }
  .rows :global(table) {
    min-width: 100%;
  }
  .lines {
    padding-block: var(--s2);
  }
</style>
