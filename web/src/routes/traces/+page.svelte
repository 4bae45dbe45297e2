<!-- Trace search. Its state is the URL: controls change the URL, and a change of the URL runs the search. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import Toolbar from '#lib/dashboards/Toolbar.svelte';
  import { createView, delayRefresh } from '#lib/dashboards/view.svelte.ts';
  import { formatNumber, plural, sentence } from '#lib/format.ts';
  import Warnings from '#lib/metrics/Warnings.svelte';
  import { href, setParams } from '#lib/nav.ts';
  import { searchTraces, type FoundTrace, type TraceDurations } from '#lib/traces/api.ts';
  import Comparison from '#lib/traces/Comparison.svelte';
  import Durations from '#lib/traces/Durations.svelte';
  import { matchesEverything, readFilter, toTraceql } from '#lib/traces/filter.ts';
  import { traceHref } from '#lib/traces/id.ts';
  import NoTraces from '#lib/traces/NoTraces.svelte';
  import { readRegion } from '#lib/traces/region.ts';
  import SearchForm from '#lib/traces/SearchForm.svelte';
  import TraceTable from '#lib/traces/TraceTable.svelte';
  import { Card, Empty, ErrorMessage, Notice, Page, Text } from '#lib/ui/index.ts';

  const LIMITS = [100, 500, 2000];
  const ORDERS = [
    { value: '', label: 'Newest first', heading: 'The newest' },
    { value: 'duration', label: 'Slowest first', heading: 'The slowest' },
    { value: 'errors', label: 'Most errors first', heading: 'The worst' },
    { value: 'spans', label: 'Most spans first', heading: 'The largest' },
  ];

  /** Cells stay wide enough to point at. */
  const COLUMNS = innerWidth < 700 ? 30 : 120;

  const params = $derived(page.url.searchParams);
  // As text, so that another order or time range does not discard what is being typed.
  const filterJson = $derived(JSON.stringify(readFilter(params)));
  const filter = $derived(JSON.parse(filterJson));
  const written = $derived(params.get('q')?.trim() ?? '');
  const query = $derived(written || toTraceql(filter));
  const limit = $derived(LIMITS.find((each) => each === Number(params.get('limit'))) ?? LIMITS[0]);
  const order = $derived(ORDERS.find(({ value }) => value === params.get('sort')) ?? ORDERS[0]);
  const regionText = $derived(params.get('region') ?? '');
  const region = $derived(readRegion(regionText));
  const readsWholeRange = $derived(Boolean(order.value || region));

  const view = createView(
    () => ({ from: '-1h', variables: [] }),
    () => query,
  );
  const result = resource(async (signal) => {
    if (!view.context) return undefined;
    const asked = { query, region };
    const ranking = readsWholeRange ? { sort: order.value, columns: COLUMNS, region: region && regionText } : undefined;
    return { ...(await delayRefresh(searchTraces(query, view.context, limit, signal, ranking))), asked };
  });
  // The newest traces are found at once, and should not wait until the whole range has been read.
  const overview = resource(async (signal) => {
    if (readsWholeRange || !view.context) return undefined;
    return delayRefresh(searchTraces(query, view.context, 1, signal, { columns: COLUMNS }));
  });
  const traces = $derived(result.data?.traces ?? []);
  const isAnswered = $derived(result.data?.asked.query === query && result.data.asked.region === region);
  const wholeRange = $derived(readsWholeRange ? result : overview);
  const warnings = $derived([...new Set([result, wholeRange].flatMap(({ data }) => data?.warnings ?? []))]);

  // Kept while the other request takes over, so that the heat map does not lose the focus when a region is selected.
  let durations = $state.raw<TraceDurations>();
  $effect(() => {
    if (!wholeRange.loading) durations = wholeRange.data?.durations;
  });

  /** Opens a trace at a matching span, unless all of them match. */
  function linkTo({ trace_id, spans, matched, span_count }: FoundTrace): string {
    return traceHref({ traceId: trace_id, spanId: matched < span_count ? spans.at(0)?.span_id : undefined });
  }
</script>

<Page title="Traces">
  {#snippet actions()}<Toolbar {view} panels={[]} />{/snippet}
  {#if view.context}<SearchForm {filter} query={written} context={view.context} onrepeat={view.refresh} />{/if}
  <ErrorMessage error={result.error} retry={result.error?.status === 400 ? undefined : result.reload} />
  <Warnings {warnings} />
  {#if overview.error && !result.error}
    <Notice tone="warn">The heat map could not be loaded. {sentence(overview.error.message)}</Notice>
  {:else if durations}
    <Card flush><Durations {durations} {query} {region} /></Card>
  {/if}
  {#if region}
    <Comparison {region} {query} answer={isAnswered ? result.data : undefined} loading={result.loading} />
  {/if}
  {#if result.data && (traces.length > 0 || !result.data.asked.region)}
    <Card flush>
      {#if traces.length > 0}
        {const noun = $derived(result.data.asked.region ? 'selected trace' : 'trace')}
        <div class="row bar">
          <p role="status" aria-busy={result.loading}>
            <strong>{result.data.more ? `${order.heading} ` : ''}{plural(traces.length, noun)}</strong>
            <span class="note">
              {#if result.loading || overview.loading}Updating…{:else if result.data.more && !durations}Older ones may
                match too.{/if}
            </span>
          </p>
          <select
            class="input"
            aria-label="Order"
            value={order.value}
            onchange={(event) => setParams({ sort: event.currentTarget.value })}
          >
            {#each ORDERS as { value, label } (value)}<option {value}>{label}</option>{/each}
          </select>
          <select
            class="input"
            aria-label="Limit"
            value={limit}
            onchange={(event) => setParams({ limit: event.currentTarget.value })}
          >
            {#each LIMITS as value (value)}<option {value}>Up to {formatNumber(value)}</option>{/each}
          </select>
        </div>
        <TraceTable {traces} {linkTo} />
      {:else if matchesEverything(query)}
        <NoTraces />
      {:else}
        <Empty title="No traces match">
          Nothing in this time range matches <code><Text text={query} /></code>. Names must be exact, and the conditions
          within braces must hold for the same span.
          <a class="button" href={href('/traces', view.range)}>Show all traces</a>
        </Empty>
      {/if}
    </Card>
  {:else if result.loading}
    <p class="muted" aria-busy="true">Loading…</p>
  {/if}
</Page>

<style>
  .bar {
    padding-inline: var(--s4);
    border-bottom: 1px solid var(--line);
  }
  .bar p {
    margin-inline-end: auto;
    padding-block: var(--s2);
  }
  .note {
    margin-inline-start: var(--s2);
  }
  select {
    width: auto;
  }
</style>
