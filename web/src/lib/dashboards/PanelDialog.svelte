<!-- Edits one panel, with a preview on real data. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { capitalize } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import QueryList from '#lib/metrics/QueryList.svelte';
  import { withoutBlanks } from '#lib/metrics/url.ts';
  import { vql } from '#lib/search/language.ts';
  import QueryEditor from '#lib/search/QueryEditor.svelte';
  import { Checkbox, Dialog, Field } from '#lib/ui/index.ts';
  import OverrideFields from './OverrideFields.svelte';
  import { lookKeysOf, type Override } from './overrides';
  import { withIds, withoutUnusedIds } from './query-ids';
  import { LOKI_TYPE_OPTIONS, METRIC_TYPE_OPTIONS, panelTypes, TYPE_OPTIONS } from './panel-types';
  import PanelView from './PanelView.svelte';
  import {
    CLASSES,
    GRID_COLUMNS,
    HEIGHT_MAX,
    HEIGHT_MIN,
    isOverTime,
    parseOverride,
    parsePanel,
    REDUCERS,
    type Display,
    type EventPanel,
    type MetricPanel,
    type Panel,
  } from './schema';
  import DisplayFields from './DisplayFields.svelte';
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
    { value: 'loki', label: 'logs (LogQL)' },
    { value: 'text', label: 'none: a note' },
    { value: 'section', label: 'none: a section heading' },
  ];
  const REDUCE_OPTIONS = [
    { value: '', label: 'At the end of the range' },
    ...REDUCERS.map((value) => ({ value, label: `${capitalize(value)} of the range` })),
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
  let common = $state({
    title: initial.title,
    description: initial.description ?? '',
    source: initial.class ?? initial.type,
    width: String(initial.width),
    height: String(initial.height ?? ''),
  });
  // All are kept, so that trying another language loses nothing.
  let events = $state({ ...('query' in initial ? initial : NEW_EVENTS) });
  const initialMetrics = 'queries' in initial ? initial : NEW_METRICS;
  let metrics = $state({
    reduce: '' as const,
    distribution: false,
    ...initialMetrics,
    queries: withIds(initialMetrics.queries, initialMetrics.overrides),
  });
  let overrides = $state.raw((initial.class && initial.overrides) ?? []);
  let note = $state({ text: '', collapsed: false, ...(initial.class ? {} : initial) });
  let display = $state.raw<Display>(
    initial.class ? { unit: initial.unit, thresholds: initial.thresholds, max: initial.max, words: initial.words } : {},
  );
  const hasSeries = $derived(common.source === 'metrics' || common.source === 'loki');
  /** The queries in the preview. They follow the editor on request, since a query can be expensive. */
  let previewed = $state({ query: events.query, queries: withoutBlanks(metrics.queries) });

  const widths = [...new Set([...Object.keys(WIDTH_NAMES).map(Number), initial.width])].map((width) => ({
    value: String(width),
    label: WIDTH_NAMES[width] ?? `${width} of ${GRID_COLUMNS} columns`,
  }));
  const variables = (builtIn: string[]) =>
    [...builtIn, ...context.bindings.map(({ name }) => name)].map((name) => `$${name}`).join(' ');

  /** The preview does without an override that is still being typed. */
  function validOnly(override: Override): Override[] {
    try {
      return [parseOverride(override, 'override')];
    } catch {
      return [];
    }
  }

  function panelWith(title: string, width: number, { query, queries }: typeof previewed, overrides: Override[]): Panel {
    const { source } = common;
    if (source === 'section') return { title, width, type: source, collapsed: note.collapsed };
    if (source === 'text') return { title, width, type: source, text: note.text.trim() || undefined };
    const shown = { ...display, overrides: overrides.length > 0 ? overrides.flatMap(validOnly) : undefined };
    if (source !== 'metrics' && source !== 'loki')
      return { title, width, type: events.type, query, class: source, ...shown };
    const reduce = metrics.reduce || undefined;
    return {
      title,
      width,
      type: metrics.type,
      class: source,
      queries: withoutUnusedIds(queries, overrides),
      reduce,
      distribution: (metrics.type === 'heatmap' && metrics.distribution) || undefined,
      ...shown,
      unit: display.unit ?? 'none',
    };
  }
  const settledOverrides = debounced(() => overrides);
  const preview = $derived(panelWith('Preview', GRID_COLUMNS, previewed, settledOverrides.value));
  const language = $derived(vql(scopeOf({ query: '*', class: common.source }, context)));
  const edited = () => ({
    query: events.query.trim() || '*',
    queries: withoutBlanks($state.snapshot(metrics.queries)),
  });
  const isBlank = (panel: Panel) => 'queries' in panel && panel.queries.length === 0;

  function setEventType(type: EventPanel['type']) {
    // An example that the user has not changed follows the type.
    if (events.query === panelTypes[events.type].example) previewed.query = events.query = panelTypes[type].example;
    events.type = type;
  }

  const apply = action(async () => {
    const result = panelWith(common.title.trim(), Number(common.width), edited(), overrides);
    if (isBlank(result)) throw new Error(`enter a ${result.class === 'loki' ? 'LogQL' : 'PromQL'} query`);
    const invalid = overrides.findIndex((override) => validOnly(override).length === 0);
    if (invalid >= 0) throw new Error(`override ${invalid + 1} needs a name or a valid regular expression`);
    const description = common.description.trim() || undefined;
    onapply(parsePanel({ ...result, description, height: Number(common.height) || undefined }, 'panel'));
    onclose();
  });
  const run = () => (previewed = edited());
</script>

<Dialog
  open
  wide
  title={panel ? 'Edit panel' : 'Add panel'}
  submitLabel="Apply"
  onsubmit={apply.run}
  error={apply.error}
  {onclose}
>
  <Field label="Title" bind:value={common.title} required pattern=".*\S.*" />
  {#if common.source !== 'section'}<Field label="Description" multiline rows={2} bind:value={common.description} />{/if}
  <div class="options">
    <Field label="Data" bind:value={common.source} options={DATA_OPTIONS} />
    {#if hasSeries}
      <Field
        label="Type"
        bind:value={metrics.type}
        options={common.source === 'loki' ? LOKI_TYPE_OPTIONS : METRIC_TYPE_OPTIONS}
      />
      {#if !isOverTime(metrics) && metrics.type !== 'logs'}<Field
          label="Value"
          bind:value={metrics.reduce}
          options={REDUCE_OPTIONS}
        />{/if}
    {:else if preview.class}
      <Field
        label="Type"
        bind:value={() => events.type, (type) => setEventType(type as EventPanel['type'])}
        options={TYPE_OPTIONS}
      />
    {/if}
    {#if common.source !== 'section'}
      <Field label="Width" bind:value={common.width} options={widths} />
      <Field
        label="Height in rows"
        type="number"
        min={HEIGHT_MIN}
        max={HEIGHT_MAX}
        placeholder="Automatic"
        bind:value={common.height}
      />
    {/if}
    {#if preview.class && preview.type !== 'logs'}<DisplayFields bind:display type={preview.type} />{/if}
  </div>
  {#if common.source === 'section'}
    <Checkbox
      label="Closed at first"
      hint="Its panels run no queries until it is opened."
      bind:checked={note.collapsed}
    />
  {:else if common.source === 'text'}
    <Field label="Text" multiline rows={8} bind:value={note.text} />
  {:else}
    <div>
      <strong aria-hidden="true">Query</strong>
      {#if hasSeries}
        <QueryList
          loki={common.source === 'loki'}
          queries={metrics.queries}
          {context}
          onchange={(queries) => (metrics.queries = withIds(queries, overrides))}
          onrun={run}
        >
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
    {#if preview.type === 'heatmap'}
      <Checkbox
        label="Count values in ranges"
        hint="Otherwise each bucket of a histogram, or each series, is a row."
        bind:checked={metrics.distribution}
      />
    {:else if hasSeries ? lookKeysOf(preview.type).length > 0 : isOverTime(preview)}
      <OverrideFields bind:overrides type={preview.type} queries={hasSeries ? metrics.queries : []} />
    {/if}
    {#if isBlank(preview)}
      <p class="muted blank">The preview appears here.</p>
    {:else}
      <PanelView panel={preview} {context}>{#snippet controls()}{/snippet}</PanelView>
    {/if}
  {/if}
</Dialog>

<style>
  .options {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 170px), 1fr));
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
