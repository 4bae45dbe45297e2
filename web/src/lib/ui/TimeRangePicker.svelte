<!-- Chooses a time range: a preset, days of a calendar, or a typed start and end. -->
<script lang="ts">
  import { formatTime } from '#lib/format.ts';
  import { editableTime, readRange } from '#lib/time-input.ts';
  import { describeRange, resolveRange, type TimeRange } from '#lib/time-range.ts';
  import DayPicker from './DayPicker.svelte';
  import Field from './Field.svelte';
  import Icon from './Icon.svelte';
  import Popover from './Popover.svelte';
  import TimeZoneField from './TimeZoneField.svelte';

  let {
    range,
    onchange,
    open = $bindable(),
  }: { range: TimeRange; onchange: (range: TimeRange) => void; open?: boolean } = $props();

  const untilNow = (from: string) => ({ from, to: 'now' });
  const PRESETS = [
    ...['-5m', '-15m', '-1h', '-3h', '-12h', '-24h', 'today'].map(untilNow),
    { from: 'yesterday', to: 'yesterday' },
    ...['-7d', '-30d', '-1y', '0'].map(untilNow),
  ];

  /** What has been typed or clicked. It stays when the time zone changes, while an untouched end is converted. */
  let edits = $state<Partial<TimeRange>>({});
  let errors = $state<Partial<TimeRange>>();

  const label = $derived(describeRange(range));
  const typed = $derived({ from: editableTime(range.from), to: editableTime(range.to), ...edits });
  const understood = $derived(readRange(typed).range);
  const resolved = $derived(understood && resolveRange(understood));

  $effect.pre(() => {
    if (!open) return;
    edits = {};
    errors = undefined;
  });

  function apply(chosen: TimeRange) {
    const reading = readRange(chosen);
    errors = reading.errors;
    if (!reading.range) return;
    open = false;
    onchange(reading.range);
  }

  // The picker may be inside another form, so it cannot be one itself.
  function onkeydown(event: KeyboardEvent) {
    if (event.key !== 'Enter') return;
    event.preventDefault();
    apply(typed);
  }
</script>

<Popover label="Time range" icon="clock" wide bind:open>
  {#snippet trigger()}<span class="sr-only">Time range:</span> <span data-range>{label}</span><Icon
      name="down"
    />{/snippet}
  <div class="picker">
    <div class="presets" data-dense>
      {#each PRESETS as preset (preset.from)}
        {const name = $derived(describeRange(readRange(preset).range ?? preset))}
        <button class="menu-item" type="button" aria-current={name === label} onclick={() => apply(preset)}>
          {name}
        </button>
      {/each}
    </div>
    <div class="custom">
      <div class="ends">
        <Field
          label="From"
          mono
          bind:value={() => typed.from, (text) => (edits.from = text)}
          error={errors?.from}
          {onkeydown}
        />
        <Field
          label="To"
          mono
          bind:value={() => typed.to, (text) => (edits.to = text)}
          error={errors?.to}
          {onkeydown}
        />
      </div>
      <p class="note">
        {#if understood && (edits.from || edits.to)}{describeRange(understood)}
        {:else}For example 09:10, yesterday, Friday 14:00 or -90m{/if}
      </p>
      <DayPicker
        first={resolved && formatTime(resolved.from, 'date')}
        last={resolved && formatTime(resolved.to - 1, 'date')}
        onchoose={(from, to) => (edits = { from, to })}
      />
      <div class="last">
        <TimeZoneField />
        <button class="button primary" type="button" onclick={() => apply(typed)}>Apply</button>
      </div>
    </div>
  </div>
</Popover>

<style>
  .picker {
    --face: var(--row-wide);
    display: grid;
    grid-template-columns: 9rem 22.5rem;
    gap: var(--s2);
  }
  .menu-item {
    min-height: var(--row-wide);
  }
  .custom {
    display: grid;
    align-content: space-between;
    gap: var(--s2);
    padding: var(--s1) var(--s1) 0 var(--s3);
    border-inline-start: 1px solid var(--line);
  }
  .ends,
  .last {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(10.25rem, 1fr));
    column-gap: var(--s2);
  }
  p {
    margin-top: calc(-1 * var(--s2));
  }
  .last {
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: end;
  }
  @media (max-width: 599px) {
    .picker {
      grid-template-columns: minmax(0, 22.5rem);
    }
    .presets {
      columns: 6.25rem;
      column-gap: 0;
    }
    .menu-item {
      padding-inline: var(--s1);
      white-space: nowrap;
    }
    .custom {
      padding: var(--s2) 0 0;
      border-top: 1px solid var(--line);
      border-inline-start: 0;
    }
  }
</style>
