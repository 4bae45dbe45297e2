<!-- Edits one panel, with a preview on real data. -->
<script lang="ts">
  import QueryList from '$lib/metrics/QueryList.svelte';
  import { withoutBlanks } from '$lib/metrics/url';
  import { vql } from '$lib/search/language';
  import QueryEditor from '$lib/search/QueryEditor.svelte';
  import { Dialog, Field } from '$lib/ui';
  import { METRIC_TYPE_OPTIONS, panelTypes } from './panel-types';
  import PanelView from './PanelView.svelte';
  import { CLASSES, GRID_COLUMNS, PANEL_TYPES, type EventPanel, type MetricPanel, type Panel } from './schema';
  import { UNIT_OPTIONS } from './units';
  import { scopeOf, type Context } from './variables';

  interface Props {
    /** Undefined for a new panel. */
    panel?: Panel;
    context: Context;
    onapply: (panel: Panel) => void;
    onclose: () => void;
  }
  let { panel, context, onapply, onclose }: Props = $props();

  const WIDTH_NAMES: Record<number, string> = {
    3: 'Quarter',
    4: 'Third',
    6: 'Half',
    8: 'Two thirds',
    9: 'Three quarters',
    12: 'Full',
  };
  const DATA_OPTIONS = [
    ...CLASSES.map((value) => ({ value, label: `${value} (VQL)` })),
    { value: 'metrics', label: 'metrics (PromQL)' },
  ];
  const NEW_EVENTS: EventPanel = {
    title: '',
    type: 'column',
    query: panelTypes.column.example,
    class: 'logs',
    width: 6,
  };
  const NEW_METRICS: MetricPanel = {
    title: '',
    type: 'line',
    class: 'metrics',
    width: 6,
    unit: 'none',
    queries: [{ query: '', legend: '' }],
  };

  // svelte-ignore state_referenced_locally
  const initial = panel ?? NEW_EVENTS;
  let common = $state({ title: initial.title, class: initial.class, width: String(initial.width) });
  // Both are kept, so that trying the other language loses nothing.
  let events = $state({ ...(initial.class === 'metrics' ? NEW_EVENTS : initial) });
  let metrics = $state({ ...(initial.class === 'metrics' ? initial : NEW_METRICS) });
  /** The queries in the preview. They follow the editor on request, since a query can be expensive. */
  let previewed = $state({ query: events.query, queries: withoutBlanks(metrics.queries) });
  let error = $state<Error>();

  const widths = [...new Set([...Object.keys(WIDTH_NAMES).map(Number), initial.width])].map((width) => ({
    value: String(width),
    label: WIDTH_NAMES[width] ?? `${width} of ${GRID_COLUMNS} columns`,
  }));
  const variables = (builtIn: string[]) =>
    [...builtIn, ...context.bindings.map(({ name }) => name)].map((name) => `$${name}`).join(' ');

  function panelWith(title: string, width: number, { query, queries }: typeof previewed): Panel {
    if (common.class !== 'metrics') return { title, type: events.type, query, class: common.class, width };
    return { title, type: metrics.type, class: 'metrics', width, unit: metrics.unit, queries };
  }
  const preview = $derived(panelWith('Preview', GRID_COLUMNS, previewed));
  const language = $derived(vql(scopeOf({ query: '*', class: common.class }, context)));
  const edited = () => ({
    query: events.query.trim() || '*',
    queries: withoutBlanks($state.snapshot(metrics.queries)),
  });
  const isBlank = (panel: Panel) => panel.class === 'metrics' && panel.queries.length === 0;

  function setEventType(type: EventPanel['type']) {
    // An example that the user has not changed follows the type.
    if (events.query === panelTypes[events.type].example) previewed.query = events.query = panelTypes[type].example;
    events.type = type;
  }

  function apply() {
    const result = panelWith(common.title.trim(), Number(common.width), edited());
    error = isBlank(result) ? new Error('enter a PromQL query') : undefined;
    if (error) return;
    onapply(result);
    onclose();
  }
  const run = () => (previewed = edited());
</script>

<Dialog open wide title={panel ? 'Edit panel' : 'Add panel'} submitLabel="Apply" onsubmit={apply} {error} {onclose}>
  <Field label="Title" bind:value={common.title} required pattern=".*\S.*" />
  <div class="options">
    <Field label="Data" bind:value={common.class} options={DATA_OPTIONS} />
    {#if common.class === 'metrics'}
      <Field label="Type" bind:value={metrics.type} options={METRIC_TYPE_OPTIONS} />
      <Field label="Unit" bind:value={metrics.unit} options={UNIT_OPTIONS} />
    {:else}
      <Field
        label="Type"
        bind:value={() => events.type, (type) => setEventType(type as EventPanel['type'])}
        options={PANEL_TYPES.map((value) => ({ value, label: panelTypes[value].label }))}
      />
    {/if}
    <Field label="Width" bind:value={common.width} options={widths} />
  </div>
  <div>
    <strong aria-hidden="true">Query</strong>
    {#if common.class === 'metrics'}
      <QueryList queries={metrics.queries} {context} onchange={(queries) => (metrics.queries = queries)} onrun={run}>
        <button class="button" type="button" onclick={run}>Preview</button>
      </QueryList>
      <p class="note">Variables: <code>{variables(['__rate_interval', '__interval', '__range'])}</code></p>
    {:else}
      <div class="query">
        <!-- A query with variables is not valid VQL until they are substituted; the preview shows its errors. -->
        <QueryEditor bind:value={events.query} {language} onrun={run} validate={!events.query.includes('$')} />
        <button class="button" type="button" onclick={run}>Preview</button>
      </div>
      <p class="note">
        The result needs {panelTypes[events.type].expects}. Variables: <code>{variables(['interval'])}</code>
      </p>
    {/if}
  </div>
  {#if isBlank(preview)}
    <p class="muted blank">The preview appears here.</p>
  {:else}
    <PanelView panel={preview} {context}>{#snippet controls()}{/snippet}</PanelView>
  {/if}
</Dialog>

<style>
  .options {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 170px), 1fr));
    gap: var(--s3);
  }
  .query {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: start;
    gap: var(--s2);
  }
  /* Room for the editor's suggestions. */
  .blank {
    min-height: 160px;
  }
  @media (max-width: 699px) {
    .query {
      grid-template-columns: minmax(0, 1fr);
      gap: 0;
    }
  }
</style>
