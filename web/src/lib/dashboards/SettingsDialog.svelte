<!-- Edits a dashboard's title, description, default time range and variables. -->
<script lang="ts">
  import { action } from '$lib/api/resource.svelte';
  import { Checkbox, Dialog, Field, Icon } from '$lib/ui';
  import { parseDashboard, VARIABLES_MAX, type Dashboard, type Variable } from './schema';

  let {
    dashboard,
    onapply,
    onclose,
  }: { dashboard: Dashboard; onapply: (dashboard: Dashboard) => void; onclose: () => void } = $props();

  const SOURCES = [
    { value: 'fields', label: 'Fields of events' },
    { value: 'label', label: 'A label of metrics' },
  ];

  function toDraft({ name, fields, label = '', series = '', required = false }: Variable) {
    return { name, source: label ? 'label' : 'fields', fields: fields.join(', '), label, series, required };
  }

  function fromDraft({ name, source, fields, label, series, required }: ReturnType<typeof toDraft>) {
    if (source === 'label')
      return { name: name.trim(), label: label.trim(), series: series.trim() || undefined, required };
    const names = fields.split(',').map((field) => field.trim());
    return { name: name.trim(), fields: names.filter(Boolean) };
  }

  // svelte-ignore state_referenced_locally
  let draft = $state({
    ...dashboard,
    variables: dashboard.variables.map(toDraft),
  });

  const apply = action(async () => {
    const variables = draft.variables.map(fromDraft);
    onapply({ ...parseDashboard({ ...draft, variables }), panels: dashboard.panels });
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
  <h3>Variables</h3>
  <p class="note">
    A variable named host with the field host adds a list of hosts above the panels. Write <code>$host</code> in a query to
    filter by the chosen one. Separate alternative fields with commas; without fields it is a text search.
  </p>
  <p class="note">
    For metrics, take the values from a label such as instance, and write <code>{'up{instance="$host"}'}</code>.
  </p>
  {#each draft.variables as variable, index (variable)}
    <div class="variable" role="group" aria-label="Variable {index + 1}">
      <Field label="Name" bind:value={variable.name} mono required />
      <Field label="Values from" bind:value={variable.source} options={SOURCES} />
      {#if variable.source === 'label'}
        <Field label="Label" bind:value={variable.label} mono required />
        <Field label="Of these series" bind:value={variable.series} placeholder="All" mono />
        <Checkbox label="Without “All”" bind:checked={variable.required} />
      {:else}
        <Field label="Fields" bind:value={variable.fields} mono />
      {/if}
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
    flex: 1 1 12rem;
  }
</style>
