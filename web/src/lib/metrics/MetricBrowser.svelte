<!-- Lists the metrics with their type and help. The chosen one also shows its labels. -->
<script lang="ts">
  import { formatNumber, plural } from '#lib/format.ts';
  import { truncate } from '#lib/search/row.ts';
  import { Field, Text } from '#lib/ui/index.ts';
  import { NAMES_MAX, type Metric, type Period } from './api';
  import { findMetrics } from './find';
  import MetricLabels from './MetricLabels.svelte';

  interface Props {
    metrics: Metric[];
    /** There are more metrics than these. */
    more: boolean;
    period: Period;
    onchoose: (metric: Metric) => void;
    onfilter: (metric: Metric, label: string, value: string) => void;
  }
  let { metrics, more, period, onchoose, onfilter }: Props = $props();

  const PAGE = 50;

  let filter = $state('');
  let opened = $state<string>();
  /** Starts again when the filter changes. */
  let shown = $derived((void filter, PAGE));

  const found = $derived(findMetrics(metrics, filter));

  function toggle(metric: Metric) {
    opened = opened === metric.name ? undefined : metric.name;
    if (opened) onchoose(metric);
  }
</script>

<div class="filter">
  <Field label="Find a metric" type="search" placeholder="disk free, memory, cpu, …" bind:value={filter} />
  <p class="note" role="status">
    {filter.trim() ? `${formatNumber(found.length)} of ` : ''}{plural(metrics.length, 'metric')}
    {#if more}(only the first {formatNumber(NAMES_MAX)} are listed){/if}
  </p>
</div>
<ul aria-label="Metrics" data-dense>
  {#each found.slice(0, shown) as metric (metric.name)}
    {const isOpen = $derived(metric.name === opened)}
    <li>
      <button class="metric" type="button" aria-expanded={isOpen} onclick={() => toggle(metric)}>
        <code><Text text={metric.name} /></code>
        <span class="note">
          {#if metric.type && metric.type !== 'unknown'}<span class="badge">{metric.type}</span>{/if}
          <Text text={truncate(metric.help ?? '', isOpen ? 1000 : 80)} />
        </span>
      </button>
      {#if isOpen}
        <MetricLabels metric={metric.name} {period} onfilter={(label, value) => onfilter(metric, label, value)} />
      {/if}
    </li>
  {/each}
  {#if found.length > shown}
    <li class="filter"><button class="button" type="button" onclick={() => (shown += 4 * PAGE)}>Show more</button></li>
  {/if}
</ul>

<style>
  .filter {
    padding: var(--s2) var(--s4);
  }
  ul {
    max-height: max(320px, 100dvh - 340px);
    overflow-y: auto;
    scroll-padding-block: var(--s8);
  }
  li {
    border-top: 1px solid var(--line);
  }
  .metric {
    display: grid;
    width: 100%;
    min-height: var(--row-wide);
    align-content: center;
    padding: 6px var(--s4);
    border: 0;
    background: none;
    text-align: start;
    overflow-wrap: anywhere;
    outline-offset: -2px;
    cursor: pointer;
  }
  .metric:hover {
    background: var(--inset);
  }
  .metric[aria-expanded='true'] {
    background: var(--selected);
  }
</style>
