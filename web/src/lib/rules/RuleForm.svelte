<!-- The fields of a threshold rule. -->
<script lang="ts">
  import { capitalize, plural } from '$lib/format';
  import { SEVERITIES } from '$lib/incidents/api';
  import { vql } from '$lib/search/language';
  import QueryEditor from '$lib/search/QueryEditor.svelte';
  import { Field } from '$lib/ui';
  import { groupFields, type Draft } from './draft';

  let { draft = $bindable() }: { draft: Draft } = $props();

  const LEVELS = SEVERITIES.map((value) => ({ value, label: capitalize(value) }));
  const WINDOWS = [
    { value: '1m', label: '1 minute' },
    { value: '5m', label: '5 minutes' },
    { value: '15m', label: '15 minutes' },
    { value: '1h', label: '1 hour' },
    { value: '1d', label: '1 day' },
  ];
  const fields = $derived(groupFields(draft));
</script>

<Field label="Title" bind:value={draft.title} required hint="The title of the rule's incidents and notifications." />
<div>
  <strong aria-hidden="true">Query</strong>
  <QueryEditor bind:value={draft.query} language={vql()} />
</div>
<div class="fields">
  <Field label="Severity" bind:value={draft.level} options={LEVELS} />
  <Field label="Threshold" type="number" min="1" required bind:value={draft.threshold} hint="Number of events" />
  <Field label="Window" bind:value={draft.window} options={WINDOWS} hint="Any stretch of this length" />
  <Field label="Group by" mono bind:value={draft.groupBy} hint="Optional: host, user, …" />
</div>
<p class="summary">
  An incident opens when <strong>at least {plural(Number(draft.threshold) || 1, 'event')}</strong>
  {#if fields.length}with the same <strong>{fields.join(' and ')}</strong>{/if}
  {Number(draft.threshold) > 1 ? 'match' : 'matches'} the query within
  <strong>{WINDOWS.find(({ value }) => value === draft.window)?.label}</strong>.
</p>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(7.5rem, 1fr));
    gap: var(--s3);
  }
  .summary {
    overflow-wrap: anywhere;
  }
</style>
