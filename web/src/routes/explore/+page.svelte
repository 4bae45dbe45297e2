<!-- The metrics page. Its state is the URL: controls change the URL, and a change of the URL runs the queries. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { MetricPanel, MetricQuery } from '#lib/dashboards/schema.ts';
  import Toolbar from '#lib/dashboards/Toolbar.svelte';
  import { UNIT_OPTIONS } from '#lib/dashboards/units.ts';
  import { coarseJson } from '#lib/dashboards/variables.ts';
  import { createView, delayRefresh } from '#lib/dashboards/view.svelte.ts';
  import { formatDuration, formatZoned, plural } from '#lib/format.ts';
  import AddToDashboard from '#lib/dashboards/AddToDashboard.svelte';
  import { fetchMetrics, isNativeHistogram, type Metric } from '#lib/metrics/api.ts';
  import { loadMetrics } from '#lib/metrics/load.ts';
  import MetricBrowser from '#lib/metrics/MetricBrowser.svelte';
  import MetricResult from '#lib/metrics/MetricResult.svelte';
  import NoMetrics from '#lib/metrics/NoMetrics.svelte';
  import { selectorsOf, withMatcher } from '#lib/metrics/promql.ts';
  import QueryList from '#lib/metrics/QueryList.svelte';
  import { firstRecipe, queryOf, recipeOf, unitOf, type Catalog, type Recipe } from '#lib/metrics/recipe.ts';
  import RecipeBar from '#lib/metrics/RecipeBar.svelte';
  import { queryParams, readUrl, withoutBlanks } from '#lib/metrics/url.ts';
  import { href, keepOnSignIn, setParams } from '#lib/nav.ts';
  import CreateAlert from '#lib/rules/CreateAlert.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Card, Empty, ErrorMessage, Loaded, Page, Tabs, Text } from '#lib/ui/index.ts';

  const TABS = [
    { id: 'line', label: 'Lines' },
    { id: 'column', label: 'Stacked' },
    { id: 'table', label: 'Table' },
  ] as const;
  const CHART_HEIGHT = 360;

  let list = $state<QueryList>();
  let main: HTMLElement;
  let adding = $state.raw<MetricPanel>();

  const url = $derived(readUrl(page.url));
  // As text, so that another unit or time range does not discard what is being typed.
  const queriesJson = $derived(JSON.stringify(url.queries));
  const queries: MetricQuery[] = $derived(JSON.parse(queriesJson));
  const view = createView(
    () => ({ from: '-1h', variables: [], panels: [{ class: 'metrics' }] }),
    () => queriesJson,
  );
  /** The text in the editors, which follows the URL until it is edited. */
  let drafts = $derived(queries.length > 0 ? queries : [{ query: '', legend: '' }]);
  const instant = $derived(url.view === 'table');
  const unit = $derived.by(() => {
    const guesses = new Set((answer?.queries ?? queries).map(({ query }) => unitOf(query, byName)));
    return url.unit ?? (guesses.size === 1 ? [...guesses][0] : 'none');
  });
  const firstMetric = $derived(selectorsOf(queries[0]?.query ?? '')[0]?.metric);

  // The list of metrics can be long, so not every refresh loads it again, except while the first ones are awaited.
  const catalogPeriod = $derived.by(() => view.context && coarseJson(view.context, hasNoMetrics ? 1 : 60_000));
  const catalog = resource(async (signal) =>
    catalogPeriod ? fetchMetrics(JSON.parse(catalogPeriod), signal) : undefined,
  );
  const hasNoMetrics: boolean = $derived(catalog.data?.metrics.length === 0);
  const byName: Catalog = $derived(new Map(catalog.data?.metrics.map((metric) => [metric.name, metric])));
  const recipe = $derived(recipeOf(drafts[drafts.length - 1].query, byName));
  const result = resource(async (signal) => {
    const { context } = view;
    if (!context || queries.length === 0) return undefined;
    return delayRefresh(loadMetrics({ queries, context, instant, width: main.clientWidth }, signal));
  });
  const answer = $derived(result.error ? undefined : result.data);

  /** The same queries again add no history entry. */
  async function run() {
    const wanted = withoutBlanks(drafts);
    if (JSON.stringify(wanted) !== queriesJson) await setParams(queryParams(wanted));
    else view.refresh();
  }

  /** The browser works on the last query. */
  function editLast(edit: (query: string) => string) {
    const last = drafts[drafts.length - 1];
    drafts = drafts.with(-1, { ...last, query: edit(last.query) });
    void run();
  }

  const follow = (changed: Recipe) => editLast(() => queryOf(changed));

  async function firstLookAt(name: string): Promise<Recipe> {
    const guess = firstRecipe(name, byName);
    if (guess.kind !== 'untyped' || !view.context) return guess;
    // If this fails, so does the query itself, which shows the error.
    const isNative = await isNativeHistogram(name, view.context).catch(() => false);
    return isNative ? firstRecipe(name, byName, 'native') : guess;
  }

  async function choose({ name }: Metric) {
    follow(await firstLookAt(name));
    // On a phone, the list is below the chart.
    main.scrollIntoView({ block: 'nearest' });
  }

  async function filter({ name }: Metric, label: string, value: string) {
    const { query } = drafts[drafts.length - 1];
    const used = selectorsOf(query).flatMap(({ metric }) => metric ?? []);
    // The average of a histogram reads two other metrics of its family.
    const names = recipe?.metric === name ? used : [name];
    const start = used.includes(names[0]) ? query : queryOf(await firstLookAt(name));
    editLast(() => names.reduce((text, metric) => withMatcher(text, metric, label, value), start));
  }

  function addToDashboard() {
    adding = { title: firstMetric ?? '', type: url.view, class: 'metrics', width: 6, unit, queries };
  }

  keepOnSignIn(() => queryParams(withoutBlanks(drafts)));
  shortcuts('Metrics', [{ keys: '/', label: 'Edit the query', run: () => list?.focus() }]);
</script>

<Page title="Metrics">
  {#snippet actions()}<Toolbar {view} panels={[]} />{/snippet}
  <div class="layout">
    <div class="stack" bind:this={main}>
      {#if view.context}
        <QueryList
          bind:this={list}
          queries={drafts}
          context={view.context}
          onchange={(changed) => (drafts = changed)}
          onrun={run}
        >
          <button class="button primary" type="button" onclick={run}>Run</button>
        </QueryList>
      {/if}
      <Card flush>
        {#if queries.length > 0}
          {#if recipe && view.context}<RecipeBar {recipe} period={view.context} onchange={follow} />{/if}
          <div class="row bar">
            <Tabs
              label="View"
              tabs={TABS}
              value={url.view}
              onchange={(id) => setParams({ view: id === 'line' ? null : id })}
            />
            <span class="note" role="status">
              {#if result.loading && answer}Updating…
              {:else if answer}
                {plural(answer.series.length, 'series', 'series')}
                {answer.grid ? `· step ${formatDuration(answer.grid.step)}` : `at ${formatZoned(answer.range.to)}`}
              {/if}
            </span>
            <select
              class="input"
              aria-label="Unit"
              value={url.unit ?? ''}
              onchange={(event) => setParams({ unit: event.currentTarget.value })}
            >
              <option value="">Automatic unit</option>
              {#each UNIT_OPTIONS as { value, label } (value)}<option {value}>{label}</option>{/each}
            </select>
            {#if session.can('operateAll')}
              <button class="button" type="button" onclick={addToDashboard}>Add to dashboard</button>
            {/if}
            <CreateAlert
              language="promql"
              query={queries.map(({ query }) => query)}
              unit={unit === 'none' ? undefined : unit}
            />
          </div>
          <ErrorMessage error={result.error} retry={result.error?.status === 400 ? undefined : result.reload} />
          {#if answer}
            <MetricResult label="Result" type={answer.grid ? url.view : 'table'} {unit} {answer} height={CHART_HEIGHT}>
              {#snippet empty()}
                <Empty title="No series match">
                  {#if firstMetric && catalog.data?.metrics.every(({ name }) => name !== firstMetric)}
                    There is no metric <code><Text text={firstMetric} /></code> in this time range.
                  {:else if instant}
                    The table shows the end of the time range. Series that ended earlier are in the chart.
                  {:else}
                    Check the labels and the time range. A function such as <code>rate</code> needs two samples in its
                    range, which <code>[$__rate_interval]</code> ensures.
                  {/if}
                </Empty>
              {/snippet}
            </MetricResult>
          {:else if result.loading}
            <p class="loading muted" aria-busy="true">Loading…</p>
          {/if}
        {:else if hasNoMetrics}
          <NoMetrics />
        {:else}
          <Empty title="Choose a metric, or type a PromQL query">
            Enter runs the query, Shift+Enter starts a new line, and Ctrl+Space shows suggestions.
            {#if catalog.data?.metrics.some(({ name }) => name === 'node_boot_time_seconds')}
              <a class="button" href={href('/dashboards/builtin:hosts')}>Open the dashboard of your hosts</a>
            {/if}
          </Empty>
        {/if}
      </Card>
    </div>
    <Card title="Browse" flush>
      <Loaded resource={catalog}>
        {#snippet children(found)}
          {#if found && view.context}
            <MetricBrowser {...found} period={view.context} onchoose={choose} onfilter={filter} />
          {/if}
        {/snippet}
      </Loaded>
    </Card>
  </div>
</Page>

{#if adding}<AddToDashboard panel={adding} onclose={() => (adding = undefined)} />{/if}

<style>
  .layout {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    align-items: start;
    gap: var(--s4);
  }
  @media (min-width: 1000px) {
    .layout {
      grid-template-columns: minmax(0, 1fr) 340px;
    }
  }
  .bar {
    padding-inline: var(--s2) var(--s4);
    border-bottom: 1px solid var(--line);
  }
  .bar .note {
    margin-inline: var(--s2) auto;
  }
  select {
    width: auto;
  }
</style>
