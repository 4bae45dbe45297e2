<!-- Edits a dashboard's title, description, default time range and variables. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { Checkbox, Dialog, Field, Icon } from '#lib/ui/index.ts';
  import { parseDashboard, REFRESH_INTERVALS, VARIABLES_MAX, type Dashboard, type Variable } from './schema';
  import { splitList } from './variables';

  let {
    dashboard,
    onapply,
    onclose,
  }: { dashboard: Dashboard; onapply: (dashboard: Dashboard) => void; onclose: () => void } = $props();

  const SOURCES = [
    { value: 'fields', label: 'Fields of events' },
    { value: 'label', label: 'A label of metrics' },
    { value: 'loki', label: 'A label of log streams' },
    { value: 'options', label: 'A fixed list' },
  ];
  const REFRESHES = [
    { value: '', label: 'Off' },
    ...REFRESH_INTERVALS.map((value) => ({ value, label: `Every ${value}` })),
  ];

  // As in Grafana, `\,` is a comma within an item.
  const join = (items: string[] = []) => items.map((item) => item.replaceAll(',', '\\,')).join(', ');

  function sourceOf({ label, loki, options }: Variable): string {
    if (label) return loki ? 'loki' : 'label';
    return options ? 'options' : 'fields';
  }

  function toDraft(variable: Variable) {
    const blank = { label: '', series: '', default: '', required: false };
    return {
      ...blank,
      ...variable,
      source: sourceOf(variable),
      fields: join(variable.fields),
      options: join(variable.options),
    };
  }

  /** Keeps the keys that only the JSON shows. */
  function fromDraft({ source, fields, options, label, series, regex, required, ...rest }: ReturnType<typeof toDraft>) {
    const common = {
      ...rest,
      name: rest.name.trim(),
      default: rest.default.trim() || undefined,
      loki: source === 'loki' || undefined,
    };
    if (source === 'fields') return { ...common, fields: splitList(fields) };
    if (source === 'options') return { ...common, fields: splitList(fields), options: splitList(options), required };
    return { ...common, label: label.trim(), series: series.trim() || undefined, regex, required };
  }

  // svelte-ignore state_referenced_locally
  let draft = $state({
    refresh: '',
    ...dashboard,
    variables: dashboard.variables.map(toDraft),
  });

  const apply = action(async () => {
    const variables = draft.variables.map(fromDraft);
    onapply({
      ...parseDashboard({ ...draft, refresh: draft.refresh || undefined, variables }),
      panels: dashboard.panels,
    });
    onclose();
  });
</script>

<Dialog open wide title="Dashboard settings" submitLabel="Apply" onsubmit={apply.run} error={apply.error} {onclose}>
  <Field label="Title" bind:value={draft.title} required />
  <Field label="Description" bind:value={draft.description} />
  <Field
    label="Default time range"
    bind:value={draft.from}
    hint="Where it starts, such as -1h or -7d. It ends now."
    mono
    required
  />
  <Field label="Default auto-refresh" bind:value={draft.refresh} options={REFRESHES} />
  <h3>Variables</h3>
  <p class="note">
    A variable named host with the field host adds a list of hosts above the panels. Write <code>$host</code> in a query to
    filter by the chosen ones. Separate alternative fields with commas; without fields it is a text search.
  </p>
  <p class="note">
    For metrics, take the values from a label such as instance, and write <code>{'up{instance="$host"}'}</code>.
  </p>
  {#each draft.variables as variable, index (variable)}
    <div class="variable" role="group" aria-label="Variable {index + 1}">
      <Field label="Name" bind:value={variable.name} mono required />
      <Field label="Values from" bind:value={variable.source} options={SOURCES} />
      {#if variable.source === 'label' || variable.source === 'loki'}
        <Field label="Label" bind:value={variable.label} mono required />
        <Field label="Of these series" bind:value={variable.series} placeholder="All" mono />
      {:else if variable.source === 'options'}
        <Field label="List" bind:value={variable.options} placeholder="a, b, c" mono required />
      {:else}
        <Field label="Fields" bind:value={variable.fields} mono />
      {/if}
      <Field label="Default" bind:value={variable.default} mono />
      {#if variable.source !== 'fields'}<Checkbox label="Without “All”" bind:checked={variable.required} />{/if}
      <button
        class="button ghost"
        type="button"
        aria-label="Remove variable {index + 1}"
        onclick={() => draft.variables.splice(index, 1)}
      >
        <Icon name="trash" />
      </button>
    </div>
  {/each}
  {#if draft.variables.length < VARIABLES_MAX}
    <div>
      <button class="button" type="button" onclick={() => draft.variables.push(toDraft({ name: '', fields: [] }))}>
        Add variable
      </button>
    </div>
  {/if}
</Dialog>

<style>
  .variable {
    display: flex;
    flex-wrap: wrap;
    align-items: end;
    gap: 0 var(--s2);
    padding-top: var(--s2);
    border-top: 1px solid var(--line);
  }
  .variable > :global(.field) {
    flex: 1 1 9rem;
  }
</style>
