<!-- The service map, and the rate, errors and duration of services, operations and calls. Its state is the URL. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import Toolbar from '#lib/dashboards/Toolbar.svelte';
  import { createView, delayRefresh } from '#lib/dashboards/view.svelte.ts';
  import { servicePath } from '#lib/entities/paths.ts';
  import { href, setParams } from '#lib/nav.ts';
  import { truncate } from '#lib/search/row.ts';
  import { fetchServiceMap, type Requests } from '#lib/traces/api.ts';
  import { rateFormat } from '#lib/traces/format.ts';
  import Gaps from '#lib/traces/Gaps.svelte';
  import NoTraces from '#lib/traces/NoTraces.svelte';
  import { callRows, operationRows, serviceRows } from '#lib/traces/request-rows.ts';
  import RequestTable from '#lib/traces/RequestTable.svelte';
  import ServiceGraph from '#lib/traces/ServiceGraph.svelte';
  import { Card, Empty, Icon, Loaded, Page, Tabs, Text } from '#lib/ui/index.ts';

  const TABLES = [
    { id: 'services', label: 'Services', titles: ['Service'], rowsOf: serviceRows },
    { id: 'operations', label: 'Operations', titles: ['Service', 'Operation'], rowsOf: operationRows },
    { id: 'calls', label: 'Calls', titles: ['From', 'To'], rowsOf: callRows },
  ];
  const ORDERS: { value: string; label: string; rank: (row: Requests) => number }[] = [
    { value: '', label: 'Busiest first', rank: ({ calls }) => calls },
    { value: 'errors', label: 'Most errors first', rank: ({ errors }) => errors },
    { value: 'duration', label: 'Slowest first', rank: ({ p95_ns }) => p95_ns },
  ];

  const params = $derived(page.url.searchParams);
  const chosen = $derived(params.get('service') ?? '');
  const order = $derived(ORDERS.find(({ value }) => value === params.get('sort')) ?? ORDERS[0]);

  const view = createView(() => ({ from: '-1h', variables: [] }));
  const result = resource(async (signal) => view.context && delayRefresh(fetchServiceMap(view.context, signal)));
  const map = $derived(result.data);

  const usualTable = $derived.by(() => {
    if (!chosen) return 'services';
    return map?.services.some(({ service }) => service === chosen) ? 'operations' : 'calls';
  });
  const table = $derived(TABLES.find(({ id }) => id === (params.get('view') ?? usualTable)) ?? TABLES[0]);
  const rows = $derived(map ? table.rowsOf(map, chosen).sort((a, b) => order.rank(b) - order.rank(a)) : []);

  const choose = (service: string) => setParams({ service, view: params.get('view') === 'calls' ? 'calls' : null });
</script>

<Page title="Service map">
  {#snippet actions()}<Toolbar {view} panels={[]} />{/snippet}
  <Loaded resource={result}>
    {#if map}<Gaps answer={map} />{/if}
    {#if map?.services.length}
      {const seconds = $derived((Date.parse(map.to) - Date.parse(map.from)) / 1000)}
      {const formatRate = $derived(rateFormat(Math.max(...map.services.map(({ calls }) => calls)), seconds))}
      <Card flush><ServiceGraph {map} {chosen} {formatRate} onchoose={choose} /></Card>
      <Card flush>
        <div class="row bar" aria-busy={result.loading}>
          <Tabs label="Table" tabs={TABLES} value={table.id} onchange={(id) => setParams({ view: id })} />
          {#if chosen && table.id !== 'services'}
            <button class="button" type="button" title="Show all services" onclick={() => choose('')}>
              <span>Only <Text text={truncate(chosen, 30)} /></span><Icon name="close" />
            </button>
          {/if}
          {#if chosen}
            <a class="button" href={href(servicePath(chosen), view.range)}>Open the service’s page</a>
          {/if}
          <select
            class="input"
            aria-label="Order"
            value={order.value}
            onchange={(event) => setParams({ sort: event.currentTarget.value })}
          >
            {#each ORDERS as { value, label } (value)}<option {value}>{label}</option>{/each}
          </select>
        </div>
        {#if rows.length > 0}
          {#key table}<RequestTable
              label={table.label}
              titles={table.titles}
              {rows}
              range={view.range}
              {formatRate}
            />{/key}
        {:else}
          <Empty title="No {table.id} in this time range">Choose a longer one, or another service.</Empty>
        {/if}
      </Card>
    {:else}
      <Card flush><NoTraces /></Card>
    {/if}
  </Loaded>
</Page>

<style>
  .bar {
    padding-inline: 6px var(--s4);
    border-bottom: 1px solid var(--line);
  }
  select {
    width: auto;
    margin-inline-start: auto;
  }
</style>
