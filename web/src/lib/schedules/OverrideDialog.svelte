<!-- Adds an override for a span that was selected in the calendar. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { OverridesChanged } from '#lib/api/types.ts';
  import { fromWall, toWall } from '#lib/time-zone.ts';
  import { Dialog, Field } from '#lib/ui/index.ts';
  import { addOverride, isoSpan } from './api';
  import { type Span } from './calendar';
  import SuggestingField from './SuggestingField.svelte';

  interface Props {
    id: string;
    span: Span;
    zone: string;
    people: string[];
    ondone: (changed: OverridesChanged) => void;
    onclose: () => void;
  }
  let { id, span, zone, people, ondone, onclose }: Props = $props();

  const EFFECTS = [
    { value: 'all', label: 'Takes over from everybody' },
    { value: 'add', label: 'Joins those on call' },
    { value: 'one', label: 'Stands in for one person' },
  ];
  let person = $state('');
  let mode = $state('all');
  let replaces = $state('');
  let from = $derived(toWall(span.from, zone));
  let to = $derived(toWall(span.to, zone));

  // A selected instant is kept, because its text is ambiguous in a repeated hour.
  const instant = (text: string, selected: number) =>
    text === toWall(selected, zone) ? selected : fromWall(text, zone);

  const save = action(async () => {
    const times = isoSpan({ from: instant(from, span.from), to: instant(to, span.to) });
    const effect = mode === 'one' ? { replaces } : { add: mode === 'add' };
    ondone(await addOverride(id, { person: person.trim() || null, ...times, ...effect }));
  });
</script>

<Dialog
  open
  title="Add an override"
  submitLabel="Add"
  onsubmit={save.run}
  busy={save.busy}
  error={save.error}
  {onclose}
>
  <SuggestingField
    label="Person"
    bind:value={person}
    suggestions={people}
    required={mode !== 'one'}
    hint={mode === 'one' ? 'Leave it empty to take somebody off without a replacement.' : undefined}
  />
  <Field label="Effect" bind:value={mode} options={EFFECTS} />
  {#if mode === 'one'}
    <Field
      label="Instead of"
      bind:value={replaces}
      options={people.map((value) => ({ value, label: value }))}
      required
    />
  {/if}
  <Field label="From" type="datetime-local" bind:value={from} required />
  <Field label="To" type="datetime-local" bind:value={to} required hint="Times are in {zone}." />
</Dialog>
