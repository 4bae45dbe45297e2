<!-- The fields of a window rule. -->
<script lang="ts">
  import { capitalize, plural } from '#lib/format.ts';
  import { vql } from '#lib/search/language.ts';
  import QueryEditor from '#lib/search/QueryEditor.svelte';
  import { Field } from '#lib/ui/index.ts';
  import {
    ANOMALIES,
    describeMeasure,
    groupFields,
    learns,
    MEASURES,
    needsField,
    onlyGrows,
    slides,
    type Draft,
  } from './draft';
  import { DURATIONS, including, labelOf, LEVELS } from './options';

  let { draft = $bindable() }: { draft: Draft } = $props();

  const OPERATORS = [
    { value: '>=', label: 'at least' },
    { value: '>', label: 'more than' },
    { value: '<', label: 'less than' },
    { value: '<=', label: 'at most' },
    { value: '=', label: 'equal to' },
    { value: '!=', label: 'different from' },
    ...ANOMALIES,
  ];

  const MEASURE_OPTIONS = [...MEASURES].map(([value, name]) => ({ value, label: capitalize(name) }));

  const windows = $derived(including(DURATIONS, draft.window));
  const measures = $derived(including(MEASURE_OPTIONS, draft.measure));
  const fields = $derived(groupFields(draft));
  const comparesPeers = $derived(draft.measure === 'mix');
  const windowHint = $derived.by(() => {
    if (slides(draft)) return 'Any stretch of this length';
    return onlyGrows(draft) ? 'Starts at fixed times' : 'Checked when it ends';
  });
</script>

<Field label="Title" bind:value={draft.title} required hint="The title of the rule's incidents and notifications." />
<div>
  <strong aria-hidden="true">Query</strong>
  <QueryEditor bind:value={draft.query} language={vql()} />
</div>
<div class="fields">
  <Field label="Measure" bind:value={draft.measure} options={measures} />
  {#if needsField(draft)}<Field label="Field" mono required bind:value={draft.field} />{/if}
  {#if !comparesPeers}<Field label="Comparison" bind:value={draft.operator} options={OPERATORS} />{/if}
  {#if !learns(draft)}<Field label="Threshold" required bind:value={draft.threshold} />{/if}
  <Field label="Window" bind:value={draft.window} options={windows} hint={windowHint} />
  <Field
    label="Group by"
    mono
    bind:value={draft.groupBy}
    required={comparesPeers}
    hint="{comparesPeers ? 'The peers' : 'Optional'}: host, user, …"
  />
  <Field label="Severity" bind:value={draft.level} options={LEVELS} />
</div>
<p class="summary">
  {#if comparesPeers}
    An incident opens when the <strong>{describeMeasure(draft)}</strong> for one
    <strong>{fields.join(' and ') || '…'}</strong>
    is <strong>unlike that of its peers</strong> within
  {:else if draft.measure === 'count' && !learns(draft)}
    An incident opens when <strong>
      {labelOf(OPERATORS, draft.operator)}
      {plural(Number(draft.threshold) || 0, 'event')}
    </strong>
    {#if fields.length}with the same <strong>{fields.join(' and ')}</strong>{/if}
    {Number(draft.threshold) > 1 ? 'match' : 'matches'} the query within
  {:else}
    An incident opens when the <strong>{describeMeasure(draft)}</strong>
    {#if fields.length}for one <strong>{fields.join(' and ')}</strong>{/if}
    is <strong>{labelOf(OPERATORS, draft.operator)} {learns(draft) ? '' : draft.threshold || '…'}</strong> within
  {/if}
  <strong>{labelOf(windows, draft.window)}</strong>.
  {#if learns(draft)}The rule first learns from {comparesPeers ? 3 : 20} windows.{/if}
</p>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(9.5rem, 1fr));
    gap: var(--s3);
  }
  .summary {
    overflow-wrap: anywhere;
  }
</style>
