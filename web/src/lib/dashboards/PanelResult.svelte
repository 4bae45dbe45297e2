<!-- Draws a query result as the panel's type, or says why it cannot. -->
<script lang="ts">
  import { plural, sentence } from '#lib/format.ts';
  import { href, type Params } from '#lib/nav.ts';
  import { completeUntil } from '#lib/search/query.ts';
  import ResultTable from '#lib/search/ResultTable.svelte';
  import { get, text, truncate, type Row } from '#lib/search/row.ts';
  import { absoluteRange, pinRange } from '#lib/search/url.ts';
  import { resolveRange } from '#lib/time-range.ts';
  import { Notice } from '#lib/ui/index.ts';
  import { aggregationOf, finalStepOf, withValue } from './aggregation';
  import BarChart from './BarChart.svelte';
  import BigNumbers from './BigNumbers.svelte';
  import { getBoard } from './board';
  import { linesBehind, type Figure } from './lines';
  import { areAdditive, isSorted, runSorted, type Result } from './load';
  import LogList from './LogList.svelte';
  import { panelTypes } from './panel-types';
  import type { Display, EventPanel } from './schema';
  import { byUnit, labelOf, shortestGap, splitColumns, timeOf, timesOf, toTimeChart, type Series } from './series';
  import TimeSeries from './TimeSeries.svelte';
  import { formatResult } from './units';

  interface Props {
    panel: Pick<EventPanel, 'title' | 'type'> & Display;
    result: Result;
    asTable?: boolean;
    /** The height for a chart with its legend. */
    room?: number;
    /** Search pages through a table itself. */
    inSearch?: boolean;
    /** Gets the changes to the search that narrow it to a clicked value. Without it, nothing in a chart is a link. */
    onfilter?: (params: Params) => void;
  }
  let { panel, result, asTable = false, room, inSearch = false, onfilter }: Props = $props();

  const TABLE_ROWS_MAX = 1000;
  const BARS_MAX = 20;
  const BUCKETS_MAX = 60;
  const NOTE_HEIGHT = 32;
  const STEP_DEFAULT = 60_000;

  const isWall = getBoard()?.isWall;
  const { search, answer, columns } = $derived(result);
  const { rows } = $derived(answer);
  const type = $derived(asTable ? 'table' : panel.type);
  const aggregation = $derived(aggregationOf(search.q));
  const { numbers, labels } = $derived(splitColumns(rows, columns.keys));
  const times = $derived(timesOf(rows));
  const step = $derived(finalStepOf(search.q) ?? shortestGap(times) ?? STEP_DEFAULT);
  const range = $derived.by(() => {
    const asked = resolveRange({ from: search.from ?? '0', to: search.to ?? 'now' }, answer.answeredAt);
    // "All time" fits the data.
    return asked?.from ? asked : { from: times[0], to: times[times.length - 1] + step };
  });
  const chart = $derived(
    type === 'line' || type === 'column'
      ? toTimeChart(rows, type === 'column', columns, { ...range, step })
      : undefined,
  );
  // Whoever stacks computed columns means them to add up.
  const measured = $derived(numbers.filter((name) => aggregation?.measures.some(({ column }) => column === name)));
  const additive = $derived(areAdditive(type === 'column' ? measured : numbers, aggregation));
  const shown = $derived(type === 'table' && !inSearch ? rows.slice(0, TABLE_ROWS_MAX) : rows);
  const isCut = $derived(answer.cursor !== null || shown.length < rows.length);
  const format = (value: number, column: string) => formatResult(value, columns.units?.get(column));

  // The buckets of a histogram mean little out of their order.
  const isHistogram = $derived(rows.length <= BUCKETS_MAX && aggregation?.keys.some(({ bucket }) => bucket));
  const keepsOrder = $derived(isSorted(search.q) || isHistogram);
  const barsMax = $derived(isHistogram ? BUCKETS_MAX : BARS_MAX);
  const bars = $derived.by(() => {
    const valueOf = (row: Row) => Number(get(row, numbers[0]) ?? 0);
    const valued = rows.filter((row) => get(row, numbers[0]) != null);
    const ordered = keepsOrder ? valued : valued.toSorted((a, b) => valueOf(b) - valueOf(a));
    const keys = labels.filter((name) => columns.keys?.includes(name));
    return ordered.slice(0, barsMax).map((row) => ({
      label: labelOf(row, labels),
      value: valueOf(row),
      isAnomaly: row.anomaly === true,
      href: linesHref(row),
      onclick: onfilter && (() => filter(row, keys.length > 0 ? keys : labels, false)),
    }));
  });

  function linesOf(figures: Figure[]): Params | undefined {
    const asked = pinRange({ from: search.from ?? '0', to: search.to ?? 'now' }, answer.answeredAt);
    const lines = linesBehind(search.q, figures, resolveRange(asked));
    return lines && { ...lines, class: search.class, archive: search.archive || null };
  }

  function linesHref(row: Row): string | undefined {
    const lines = onfilter && linesOf([{ row, column: numbers[0] }]);
    return lines && href('/search', lines);
  }

  const linesAt = (series: Series[], time: number) =>
    linesOf(series.flatMap(({ figures = [] }) => figures.filter(({ row }) => timeOf(row) === time)));

  function bigNumber(label: string) {
    // Without a numeric column, the value is missing, text, or an integer too large for a double.
    const value = get(rows[0], label);
    if (typeof value === 'number') return { label, value, text: format(value, label) };
    return { label, text: truncate(text(value), 60) || '–' };
  }

  function filter(row: Row, names: string[], exclude: boolean) {
    const fields = names.filter((name) => name !== '_time');
    const q = fields.reduce((query, name) => withValue(query, name, get(row, name) ?? null, exclude), search.q);
    const [time] = names.includes('_time') ? timesOf([row]) : [];
    onfilter?.({ q, ...(time !== undefined && absoluteRange(time, time + step)) });
  }

  const fetchSorted = async (column: string, descending: boolean, signal: AbortSignal) =>
    (await runSorted({ ...search, limit: shown.length }, column, descending, signal)).rows;
</script>

{#if rows.length === 0}
  <div class="padded">
    <p class="muted">No matching events in this time range.</p>
    {#each answer.hints ?? [] as hint, index (index)}<p class="note">{sentence(hint)}</p>{/each}
  </div>
{:else if type === 'table'}
  <ResultTable
    rows={shown}
    label="{panel.title}: table"
    units={columns.units}
    thresholds={panel.thresholds}
    fetchSorted={isCut ? fetchSorted : undefined}
    onfilter={onfilter && ((row, name, exclude) => filter(row, [name], exclude))}
  />
{:else if type === 'logs'}
  <div class="lines"><LogList {rows} label={panel.title} search={isWall ? undefined : { ...search }} /></div>
{:else}
  <div class="padded stack">
    {#if type === 'number' && !('_id' in rows[0])}
      <BigNumbers numbers={(numbers.length > 0 ? numbers : labels.slice(0, 1)).map(bigNumber)} display={panel} />
    {:else if type === 'bar' && numbers.length > 0}
      <BarChart {bars} format={(value) => format(value, numbers[0])} display={panel} />
      {#if rows.length > barsMax}
        <p class="note">
          The {keepsOrder ? 'first' : 'largest'}
          {BARS_MAX} of {isCut ? 'more than ' : ''}{plural(rows.length, 'row')}.
        </p>
      {/if}
      {#if numbers.length > 1}<p class="note">The bars show {numbers[0]}.</p>{/if}
    {:else if chart?.series.length}
      {#each inSearch ? byUnit(chart) : [chart] as part, index (index)}
        <TimeSeries
          label={panel.title}
          chart={part}
          stacked={type === 'column'}
          {range}
          {step}
          room={room && room - (type === 'line' && chart.omitted > 0 ? NOTE_HEIGHT : 0)}
          thresholds={panel.thresholds}
          {additive}
          overrides={panel.overrides}
          linesOf={onfilter && linesAt}
          missingFrom={answer.missing.length > 0 ? (completeUntil(answer) ?? range.from) : undefined}
        />
      {/each}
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
{#if isCut && chart}
  <div class="padded cut">
    <Notice tone="warn">
      The chart has only the first {plural(rows.length, 'row')}. Use wider buckets, fewer groups or a shorter time
      range.
    </Notice>
  </div>
{:else if isCut && type !== 'bar' && !inSearch && !isWall}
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
  .lines {
    padding-block: var(--s2);
  }
</style>
