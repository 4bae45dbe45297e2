<!-- The unit and the thresholds of a panel. -->
<script lang="ts">
  import { Field } from '#lib/ui/index.ts';
  import type { Display, QueryPanel } from './schema';
  import { UNIT_NAMES, UNIT_OPTIONS } from './units';

  let { display = $bindable(), type }: { display: Display; type: QueryPanel['type'] } = $props();

  const SIDES = [
    { value: 'above', label: 'At or above these' },
    { value: 'below', label: 'Below these' },
  ];
  // svelte-ignore state_referenced_locally
  const draft = $state({
    unit: display.unit ?? '',
    warning: String(display.thresholds?.warning ?? ''),
    critical: String(display.thresholds?.critical ?? ''),
    side: display.thresholds?.below ? 'below' : 'above',
    max: String(display.max ?? ''),
  });
  const numberOf = (text: string) => (text === '' ? undefined : Number(text));

  function onchange() {
    const thresholds = {
      warning: numberOf(draft.warning),
      critical: numberOf(draft.critical),
      below: draft.side === 'below' || undefined,
    };
    display = {
      ...display,
      unit: UNIT_NAMES.find((name) => name === draft.unit),
      thresholds: draft.warning || draft.critical ? thresholds : undefined,
      max: numberOf(draft.max),
    };
  }
</script>

<div {onchange}>
  <Field label="Unit" bind:value={draft.unit} options={[{ value: '', label: 'Automatic' }, ...UNIT_OPTIONS]} />
  {#if type !== 'heatmap'}
    <Field label="Warning threshold" type="number" step="any" bind:value={draft.warning} />
    <Field label="Critical threshold" type="number" step="any" bind:value={draft.critical} />
    <Field label="Mark numbers" bind:value={draft.side} options={SIDES} />
  {/if}
  {#if type === 'number' || type === 'bar'}<Field
      label="Gauge maximum"
      type="number"
      step="any"
      bind:value={draft.max}
    />{/if}
</div>

<style>
  div {
    display: contents;
  }
</style>
