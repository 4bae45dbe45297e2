<!-- Form fields that select events by filter, time and class. -->
<script lang="ts">
  import { zoneName } from '#lib/time-zone.ts';
  import { Field } from '#lib/ui/index.ts';
  import type { Selection } from './selection';

  let {
    selection = $bindable(),
    hint,
    error,
    required = false,
  }: { selection: Selection; hint: string; error?: string; required?: boolean } = $props();

  const CLASSES = [
    { value: '', label: 'All classes, including audit' },
    { value: 'logs', label: 'Logs' },
    { value: 'audit', label: 'Audit' },
    { value: 'findings', label: 'Findings' },
    { value: 'metrics', label: 'Metrics' },
    { value: 'traces', label: 'Traces' },
  ];
</script>

<Field label="Filter" bind:value={selection.filter} {hint} {error} {required} mono autocomplete="off" />
<div class="times">
  <Field label="From ({zoneName()}, optional)" type="datetime-local" bind:value={selection.from} />
  <Field label="To ({zoneName()}, optional)" type="datetime-local" bind:value={selection.to} />
</div>
<Field label="Class" bind:value={selection.class} options={CLASSES} />

<style>
  .times {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 200px), 1fr));
    gap: var(--s3);
  }
</style>
