<!-- Shifts as one row for each day. Dragging selects hours, a click selects a shift, and a day's button the day. -->
<script lang="ts">
  import type { ScheduleShifts } from '#lib/api/types.ts';
  import { toWall } from '#lib/time-zone.ts';
  import { now } from '#lib/ui/index.ts';
  import { names } from './api';
  import { HOUR, showDate, showTime, spanOf, within, type Day, type Span } from './calendar';

  interface Props {
    data: ScheduleShifts;
    days: Day[];
    zone: string;
    /** Absent if the user may not add overrides. */
    onselect?: (span: Span) => void;
  }
  let { data, days, zone, onselect }: Props = $props();

  /** The series colours before red, which is kept for gaps. */
  const COLORS = 8;
  /** A pointer that moves less than this has clicked. */
  const DRAG_PIXELS = 4;

  const shifts = $derived(data.shifts.map((shift) => ({ ...spanOf(shift), people: shift.on_call })));
  const overrides = $derived(data.overrides.map(spanOf));
  const tracks: HTMLElement[] = $state([]);
  let pressed: PointerEvent | undefined;
  let anchor: ReturnType<typeof locate>;
  let selection = $state.raw<Span>();

  const percent = (length: number, day: Day) => `${(length / (day.to - day.from)) * 100}%`;
  const clock = (instant: number, day: Day) => (instant === day.to ? '24:00' : toWall(instant, zone).slice(11));
  const color = ([first]: string[]) => first && `var(--series-${(data.people.indexOf(first) % COLORS) + 1})`;

  /** The instant under the pointer, and the hour that contains it. */
  function locate({ clientX, clientY }: PointerEvent) {
    const row = Math.max(
      0,
      tracks.findLastIndex((track) => track.getBoundingClientRect().top <= clientY),
    );
    const { left, width } = tracks[row].getBoundingClientRect();
    const length = days[row].to - days[row].from;
    const elapsed = Math.min(Math.max(((clientX - left) / width) * length, 0), length - 1);
    return { instant: days[row].from + elapsed, hour: days[row].from + Math.floor(elapsed / HOUR) * HOUR };
  }

  function press(event: PointerEvent) {
    if (!onselect || event.button !== 0) return;
    pressed = event;
    anchor = locate(event);
  }

  function drag(event: PointerEvent) {
    if (!pressed) return;
    if (!selection && Math.hypot(event.clientX - pressed.clientX, event.clientY - pressed.clientY) < DRAG_PIXELS)
      return;
    const { hour } = locate(event);
    selection = { from: Math.min(anchor.hour, hour), to: Math.max(anchor.hour, hour) + HOUR };
  }

  function release() {
    if (!pressed) return;
    const span = selection ?? shifts.find(({ to }) => anchor.instant < to);
    cancel();
    if (span) onselect?.(span);
  }

  function cancel() {
    pressed = selection = undefined;
  }
</script>

<svelte:window
  onpointermove={drag}
  onpointerup={release}
  onpointercancel={cancel}
  onkeydown={(event) => event.key === 'Escape' && cancel()}
/>

{#snippet marks(kind: string, day: Day, spans: Span[])}
  {#each within(day, spans) as { from, to }, index (index)}
    <div class={kind} style:left={percent(from - day.from, day)} style:width={percent(to - from, day)}></div>
  {/each}
{/snippet}

<div class={['calendar', { editable: onselect }]}>
  <div class="hours note" aria-hidden="true">
    {#each ['00', '06', '12', '18'] as hour (hour)}<span>{hour}:00</span>{/each}
  </div>
  {#each days as day, row (row)}
    {const date = $derived(showDate(day.date))}
    {#if onselect}
      <button class="button ghost date" aria-label="Override {date}" onclick={() => onselect(day)}>{date}</button>
    {:else}
      <span class="date">{date}</span>
    {/if}
    <div class="track" role="group" aria-label={date} bind:this={tracks[row]} onpointerdown={press}>
      {#each within(day, shifts) as { from, to, people } (from)}
        {const times = $derived(`${clock(from, day)}–${clock(to, day)}`)}
        <div
          class={['shift', { gap: !people.length }]}
          title="{names(people)} {times}"
          style:left={percent(from - day.from, day)}
          style:width={percent(to - from, day)}
          style:--person={color(people)}
        >
          <p><strong>{names(people)}</strong> {times}</p>
        </div>
      {/each}
      {@render marks('override', day, overrides)}
      {@render marks('now', day, [{ from: now(), to: now() + 1 }])}
      {@render marks('selection', day, selection ? [selection] : [])}
    </div>
  {/each}
</div>
<p class="note">
  {#if selection}
    {showTime(selection.from, zone)} to {showTime(selection.to, zone)}
  {:else}
    Gaps are red, and overrides are underlined.
    {#if onselect}To add an override, drag across hours or days, click a shift, or press a day.{/if}
  {/if}
</p>

<style>
  .calendar {
    display: grid;
    grid-template-columns: max-content minmax(0, 1fr);
    align-items: center;
    column-gap: var(--s2);
  }
  .hours {
    display: grid;
    grid-column: 2;
    grid-template-columns: repeat(4, 1fr);
    max-width: none;
  }
  .date {
    justify-content: end;
    text-align: end;
    font-variant-numeric: tabular-nums;
  }
  .track {
    position: relative;
    height: var(--touch);
  }
  .editable .track {
    cursor: crosshair;
    touch-action: pan-y;
    user-select: none;
  }
  .track > div {
    position: absolute;
    inset-block: var(--s1);
  }
  .shift {
    display: flex;
    align-items: center;
    overflow: clip;
    border-left: 3px solid var(--person);
    background: color-mix(in srgb, var(--person) 18%, var(--surface));
  }
  .shift p {
    overflow: hidden;
    padding-left: var(--s1);
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .gap {
    border: 1px dashed var(--bad-mark);
    background: var(--bad-soft);
    color: var(--bad-text);
  }
  .override,
  .now,
  .selection {
    pointer-events: none;
  }
  .override {
    border-bottom: 3px solid var(--text);
  }
  .track > .now {
    inset-block: 0;
    border-left: 2px solid var(--text);
  }
  .selection {
    outline: 2px solid var(--accent);
    background: color-mix(in srgb, var(--accent) 25%, transparent);
  }
  @media (max-width: 499px) {
    .calendar {
      grid-template-columns: minmax(0, 1fr);
    }
    .hours {
      grid-column: 1;
    }
    .date {
      justify-self: start;
    }
  }
</style>
