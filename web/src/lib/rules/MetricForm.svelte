<!-- The fields of an alert on metrics. -->
<script lang="ts">
  import { formatValue } from '#lib/dashboards/units.ts';
  import { promql } from '#lib/metrics/language.ts';
  import { href } from '#lib/nav.ts';
  import QueryEditor from '#lib/search/QueryEditor.svelte';
  import { Field } from '#lib/ui/index.ts';
  import { COMPARISONS, thresholdOf, unitOfDraft, type MetricDraft } from './metric-draft';
  import { DURATIONS, including, labelOf, LEVELS } from './options';
  import { exampleThreshold } from './threshold';

  let { draft = $bindable() }: { draft: MetricDraft } = $props();

  const HOUR_MS = 3_600_000;
  const OPERATORS = [
    ...Object.entries(COMPARISONS).map(([value, { label }]) => ({ value, label })),
    { value: '', label: 'any result' },
  ];

  const language = promql({ from: Date.now() - HOUR_MS, to: Date.now(), bindings: [] });
  const waits = $derived(including([{ value: '0s', label: 'No waiting' }, ...DURATIONS], draft.pending));
  const unit = $derived(unitOfDraft(draft));
  const threshold = $derived(thresholdOf(draft));
  const problem = $derived(threshold === undefined ? `Enter a value such as ${exampleThreshold(unit)}.` : '');
</script>

<Field label="Title" bind:value={draft.title} required hint="The title of the rule's incidents and notifications." />
<div>
  <strong aria-hidden="true">Query</strong>
  <QueryEditor bind:value={draft.query} {language} />
  {#if !draft.query.trim()}
    <p class="note">
      Or <a href={href('/explore')}>find a metric by words</a>, and choose “Create alert” on its chart.
    </p>
  {/if}
</div>
<div class="fields">
  <Field label="Comparison" bind:value={draft.operator} options={OPERATORS} />
  {#if draft.operator}
    <Field
      label="Threshold"
      required
      bind:value={draft.threshold}
      hint={problem}
      {@attach (input: HTMLInputElement) => input.setCustomValidity(problem)}
    />
  {/if}
  <Field label="For at least" bind:value={draft.pending} options={waits} />
  <Field label="Severity" bind:value={draft.level} options={including(LEVELS, draft.level)} />
</div>
<p>
  An incident opens for each series that
  {#if draft.operator}
    is <strong>
      {labelOf(OPERATORS, draft.operator)}
      {threshold === undefined ? '…' : formatValue(threshold, unit, 6)}
    </strong>
  {:else}
    <strong>the query returns</strong>
  {/if}
  {#if draft.pending === '0s'}even once.{:else}for <strong>{labelOf(waits, draft.pending)}</strong>.{/if}
  It resolves by itself when that ends.
</p>
<Field
  label="Message"
  multiline
  rows={2}
  bind:value={draft.summary}
  hint={'Optional. It may contain {{ $value }} and labels such as {{ $labels.instance }}.'}
/>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(8rem, 1fr));
    gap: var(--s3);
  }
</style>
