<!-- A result of Search that is not a list of events: a fitting chart above its table. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { capitalize } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import type { Answer, QueryRequest } from '#lib/search/query.ts';
  import type { Row } from '#lib/search/row.ts';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Icon } from '#lib/ui/index.ts';
  import AddToDashboard from './AddToDashboard.svelte';
  import { aggregationOf } from './aggregation';
  import { fittingType, loadResult } from './load';
  import PanelResult from './PanelResult.svelte';
  import { CLASSES, isOverTime, type EventPanel } from './schema';
  import { splitColumns, timesOf } from './series';
  import { UNIT_NAMES, UNIT_OPTIONS } from './units';

  interface Props {
    search: QueryRequest;
    /** The first page. */
    answer: Answer;
    /** The pages that are loaded, and the cursor of the next one. */
    rows: Row[];
    cursor: string | null;
  }
  let { search, answer, rows, cursor }: Props = $props();

  const NAMES = { column: 'Columns', line: 'Lines', bar: 'Bars', number: 'Number', table: 'Table' };
  const CHART_HEIGHT = 260;

  let adding = $state.raw<EventPanel>();
  const keys = $derived(aggregationOf(search.q)?.keys.map(({ field }) => field) ?? []);
  const { numbers, labels } = $derived(splitColumns(answer.rows, keys));
  const types = $derived.by((): (keyof typeof NAMES)[] => {
    if (numbers.length === 0) return ['table'];
    if (timesOf(answer.rows).length > 0) return ['column', 'line', 'table'];
    if (answer.rows.length > 1) return ['bar', 'table'];
    return labels.length > 0 ? ['bar', 'number', 'table'] : ['number', 'table'];
  });
  const type = $derived(
    types.find((each) => each === page.url.searchParams.get('chart')) ?? fittingType(search.q, answer.rows),
  );
  const unit = $derived(UNIT_NAMES.find((each) => each === page.url.searchParams.get('unit')));

  const loaded = resource(async (signal) => {
    const panel = { title: 'Results', type, unit };
    return { panel, result: await loadResult(search, panel, signal, answer) };
  });
  // The table does not wait for the rest of the chart's rows.
  const table = $derived({ search, answer: { ...answer, rows, cursor }, columns: loaded.data?.result.columns ?? {} });

  function add() {
    const groups = keys.filter((key) => key !== '_time').join(' and ');
    adding = {
      title: capitalize(numbers.join(', ') || 'results') + (groups && ` by ${groups}`),
      type,
      unit,
      query: search.q,
      class: CLASSES.find((name) => name === search.class) ?? 'logs',
      width: type === 'number' ? 3 : isOverTime({ type }) ? 12 : 6,
    };
  }
</script>

<div class="view">
  <div class="row tools">
    {#if types.length > 1}
      <div class="types" role="group" aria-label="Chart">
        {#each types as each (each)}
          <button
            class="button ghost"
            type="button"
            aria-pressed={each === type}
            onclick={() => setParams({ chart: each })}
          >
            {NAMES[each]}
          </button>
        {/each}
      </div>
      <select
        class="input"
        aria-label="Unit"
        value={unit ?? ''}
        onchange={(event) => setParams({ unit: event.currentTarget.value })}
      >
        <option value="">Auto unit</option>
        {#each UNIT_OPTIONS as { value, label } (value)}<option {value}>{label}</option>{/each}
      </select>
    {/if}
    {#if session.can('operateAll')}
      <button class="button" type="button" onclick={add}><Icon name="plus" />Add to dashboard</button>
    {/if}
  </div>
  <ErrorMessage error={loaded.error} retry={loaded.reload} />
  {#if type !== 'table'}
    <div class="chart" data-testid="chart" aria-busy={loaded.loading}>
      {#if loaded.data && loaded.data.panel.type !== 'table'}
        <PanelResult {...loaded.data} room={CHART_HEIGHT} onfilter={setParams} inSearch />
      {/if}
    </div>
  {/if}
  <PanelResult panel={{ title: 'Results', type: 'table' }} result={table} onfilter={setParams} inSearch />
</div>
{#if adding}<AddToDashboard panel={adding} onclose={() => (adding = undefined)} />{/if}

<style>
  .view {
    --table-height: none;
    --table-width: min(100%, 32rem);
    flex: none;
  }
  .tools {
    justify-content: end;
    padding-inline: var(--gutter);
  }
  .types {
    display: flex;
    margin-inline-end: auto;
  }
  [aria-pressed='true'] {
    color: var(--accent);
    font-weight: var(--bold);
  }
  select {
    width: auto;
  }
  .chart {
    border-bottom: 1px solid var(--line);
  }
  @media (max-width: 699px) {
    .tools {
      justify-content: start;
    }
    select {
      max-width: 104px;
    }
  }
</style>
