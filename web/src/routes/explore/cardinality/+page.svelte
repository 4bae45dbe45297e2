<!-- The cardinality report: which metrics and labels make the most series. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import BigNumbers from '#lib/dashboards/BigNumbers.svelte';
  import { formatBytes, formatNumber } from '#lib/format.ts';
  import { fetchCardinality } from '#lib/metrics/api.ts';
  import CountCard from '#lib/metrics/CountCard.svelte';
  import NoMetrics from '#lib/metrics/NoMetrics.svelte';
  import { labelName, quote, selectorOf } from '#lib/metrics/promql.ts';
  import Warnings from '#lib/metrics/Warnings.svelte';
  import { setParams } from '#lib/nav.ts';
  import { Card, Icon, Loaded, Page } from '#lib/ui/index.ts';

  const LENGTHS = [10, 25, 100];

  const length = $derived(LENGTHS.find((each) => String(each) === page.url.searchParams.get('top')) ?? LENGTHS[0]);
  const report = resource((signal) => fetchCardinality(length, signal));

  /** The report also counts series that have ended, which a plain selector would not find. */
  const counted = (selector: string) => `last_over_time(${selector}[2h])`;
  const countBy = (label: string, selector: string) => `sort_desc(count by (${label}) (${counted(selector)}))`;

  const seriesByValue = (label: string) => countBy(labelName(label), `{${labelName(label)}!=""}`);

  function seriesByMetric(pair: string): string {
    const [label, ...value] = pair.split('=');
    return countBy('__name__', `{${labelName(label)}=${quote(value.join('='))}}`);
  }
</script>

<Page title="Cardinality">
  {#snippet actions()}
    <select
      class="input"
      aria-label="Length of the lists"
      value={length}
      onchange={(event) => setParams({ top: event.currentTarget.value })}
    >
      {#each LENGTHS as each (each)}<option value={each}>Top {each}</option>{/each}
    </select>
    <button class="button" type="button" onclick={report.reload}><Icon name="refresh" />Refresh</button>
  {/snippet}
  <p class="prose muted">
    Every combination of label values is a series, and each series costs memory. This report counts those of the last
    two hours. A label with very many values, such as a user ID, is best dropped by the sender.
  </p>
  <Loaded resource={report}>
    {#snippet children({ data, warnings })}
      {const total = $derived(data.headStats.numSeries)}
      <Warnings {warnings} />
      {#if total === 0}
        <Card flush><NoMetrics /></Card>
      {:else}
        <div class="cards">
          <Card title="Series"><BigNumbers numbers={[{ text: formatNumber(total) }]} /></Card>
          <Card title="Label pairs">
            <BigNumbers numbers={[{ text: formatNumber(data.headStats.numLabelPairs) }]} />
          </Card>
        </div>
        <div class="rankings">
          <CountCard
            title="Metrics with the most series"
            headings={['Metric', 'Series']}
            counts={data.seriesCountByMetricName}
            {total}
            queryOf={(metric) => counted(selectorOf(metric))}
          />
          <CountCard
            title="Labels with the most values"
            headings={['Label', 'Values']}
            counts={data.labelValueCountByLabelName}
            queryOf={seriesByValue}
          />
          <CountCard
            title="Label pairs with the most series"
            headings={['Label and value', 'Series']}
            counts={data.seriesCountByLabelValuePair}
            {total}
            queryOf={seriesByMetric}
          />
          <CountCard
            title="Labels with the most text"
            headings={['Label', 'Size']}
            counts={data.memoryInBytesByLabelName}
            format={formatBytes}
            queryOf={seriesByValue}
          />
        </div>
      {/if}
    {/snippet}
  </Loaded>
</Page>

<style>
  select {
    width: auto;
  }
  .rankings {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 480px), 1fr));
    align-items: start;
    gap: var(--s4);
  }
</style>
