<!-- Draws the answer to PromQL queries as a chart, numbers or a table, with its warnings. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { resource } from '#lib/api/resource.svelte.ts';
  import BarChart from '#lib/dashboards/BarChart.svelte';
  import BigNumbers from '#lib/dashboards/BigNumbers.svelte';
  import { overrideColumns, overrideRows, overrideValues } from '#lib/dashboards/overrides.ts';
  import type { Display, MetricPanel } from '#lib/dashboards/schema.ts';
  import TimeSeries from '#lib/dashboards/TimeSeries.svelte';
  import { formatResult, formatValue, type Unit } from '#lib/dashboards/units.ts';
  import { plural, sentence } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import type { Period } from './api';
  import { fetchExemplars } from './exemplars';
  import ExemplarTable from './ExemplarTable.svelte';
  import type { MetricAnswer } from './load';
  import { DRAWN_MAX, hasHistograms, latestValues, toChart, toSummary, toTable } from './series';
  import SeriesTable from './SeriesTable.svelte';
  import Warnings from './Warnings.svelte';
  import { missingFrom, panelWarnings } from './warnings';

  interface Props {
    label: string;
    type: MetricPanel['type'];
    unit: Unit;
    answer: MetricAnswer;
    /** Of the chart or table, in pixels. */
    height?: number;
    marked?: Period | Period[];
    display?: Display;
    /** The height that a panel leaves for a chart with its legend. */
    room?: number;
    /** For a dashboard, whose header names the missing sites once, and whose readers need no hints on the query. */
    brief?: boolean;
    /** Replaces the sentence that there are no series. */
    empty?: Snippet;
  }
  let { label, type, unit, answer, height, marked, display, room, brief = false, empty }: Props = $props();

  const VALUES_MAX = { number: 12, bar: 20 };
  const INFOS_MAX = 3;

  const { grid, series } = $derived(answer);
  const warnings = $derived(brief ? panelWarnings(answer.warnings) : answer.warnings);
  const infos = $derived(brief ? [] : answer.infos.slice(0, INFOS_MAX));
  const histograms = $derived(series.filter(hasHistograms).length);
  // Counts of log lines keep their digits.
  const format = (value: number, ownUnit = unit) => (answer.lines ? formatResult : formatValue)(value, ownUnit);
  const overrides = $derived(display?.overrides);
  const queryIds = $derived(series.map(({ query }) => answer.queries[query].id));

  // Exemplars follow the chart, so that they never delay it. Until then, those of the previous answer stay.
  const wantsExemplars = $derived(grid !== undefined && type !== 'table' && session.can('readTraces'));
  const found = resource(async (signal) => (wantsExemplars ? fetchExemplars(answer, signal) : []));
  const exemplars = $derived(
    found.data?.filter(({ time }) => time >= answer.range.from && time <= answer.range.to) ?? [],
  );
</script>

<Warnings {warnings} />
{#if series.length === 0}
  {#if empty}{@render empty()}{:else}<p class="padded muted">No data in this time range.</p>{/if}
{:else if type === 'table'}
  <SeriesTable
    label="{label}: table"
    table={grid
      ? overrideRows(toSummary(answer, unit), queryIds, overrides)
      : overrideColumns(toTable(answer, unit), overrides)}
    tall={!!height}
    thresholds={display?.thresholds}
  />
{:else}
  <div class="padded stack">
    {#if type === 'number' || type === 'bar'}
      {const values = $derived(overrideValues(latestValues(answer), overrides))}
      {const shown = $derived(values.slice(0, VALUES_MAX[type]))}
      {#if type === 'bar'}
        <BarChart bars={shown} {format} {display} />
      {:else}
        <BigNumbers numbers={shown.map((each) => ({ ...each, text: format(each.value, each.unit) }))} {display} />
      {/if}
      {#if shown.length < values.length}<p class="note">The largest {shown.length} of {values.length} series.</p>{/if}
    {:else if grid}
      {const chart = $derived(toChart(answer, grid))}
      {#if chart.series.length > 0}
        <TimeSeries
          {label}
          {chart}
          stacked={type === 'column'}
          range={answer.range}
          step={grid.step}
          {unit}
          {height}
          {marked}
          {room}
          thresholds={display?.thresholds}
          missingFrom={missingFrom(answer.warnings)}
          {exemplars}
          {overrides}
        />
        {#if exemplars.length > 0}<ExemplarTable {exemplars} {unit} />{/if}
        {#if found.error}<p class="note">Exemplars are not shown. {sentence(found.error.message)}</p>{/if}
      {:else if histograms === 0}
        <p class="muted">Nothing to draw: every value is NaN or infinite, as after a division by zero.</p>
      {/if}
      {#if chart.omitted > 0}
        <p class="note">
          Only the {DRAWN_MAX} series with the highest peaks are drawn; {plural(
            chart.omitted,
            'other is',
            'others are',
          )}
          in the table. Combine series with <code>sum by (…)</code>.
        </p>
      {/if}
    {/if}
    {#if histograms > 0}
      <p class="note">
        {plural(histograms, 'series is a native histogram', 'series are native histograms')}, whose buckets are in the
        table. To draw one, use <code>histogram_quantile</code>, <code>histogram_avg</code> or
        <code>histogram_count</code>.
      </p>
    {/if}
  </div>
{/if}
{#each infos as info, index (index)}<p class="note padded info">{sentence(info)}</p>{/each}

<style>
  .padded {
    padding: var(--s3) var(--s4);
    overflow-wrap: anywhere;
  }
  .info {
    padding-top: 0;
  }
</style>
