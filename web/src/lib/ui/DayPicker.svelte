<!-- A month's calendar. One click chooses a day, and a second click the days up to another one. -->
<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { formatTime } from '#lib/format.ts';
  import { weekdayOf, WEEKDAYS } from '#lib/time-input.ts';
  import { addDays } from '#lib/time-zone.ts';
  import Icon from './Icon.svelte';

  interface Props {
    /** The chosen days, such as `2026-01-31`. */
    first?: string;
    last?: string;
    onchoose: (first: string, last: string) => void;
  }
  let { first = '', last = '', onchoose }: Props = $props();

  const today = $derived(formatTime(Date.now(), 'date'));
  /** The day that Tab stops at. Its month is shown. */
  let cursor = $state(untrack(() => (Date.parse(last) ? last : today)));
  let anchor: string | undefined;
  let grid: HTMLElement;

  const month = $derived(cursor.slice(0, 7));
  const days = $derived(
    Array.from({ length: 31 }, (_, index) => addDays(`${month}-01`, index)).filter((day) => day.startsWith(month)),
  );
  const title = $derived(
    new Date(`${month}-01`).toLocaleDateString('en', { month: 'long', year: 'numeric', timeZone: 'UTC' }),
  );
  const previousMonth = $derived(addDays(days[0], -1));
  const nextMonth = $derived(addDays(days[0], days.length));

  function choose(day: string) {
    const [start, end] = [anchor ?? day, day].sort();
    anchor = anchor ? undefined : day;
    cursor = day;
    onchoose(start, end);
  }

  async function onkeydown(event: KeyboardEvent) {
    const by = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 }[event.key];
    const target = by ? addDays(cursor, by) : { PageUp: previousMonth, PageDown: nextMonth }[event.key];
    if (!target) return;
    event.preventDefault();
    cursor = target;
    await tick();
    grid.querySelector<HTMLElement>('[tabindex="0"]')?.focus();
  }
</script>

<div role="group" aria-label="Calendar" data-dense>
  <div class="month">
    <button class="icon-button" type="button" aria-label="Previous month" onclick={() => (cursor = previousMonth)}>
      <Icon name="left" />
    </button>
    <strong aria-live="polite">{title}</strong>
    <button class="icon-button" type="button" aria-label="Next month" onclick={() => (cursor = nextMonth)}>
      <Icon name="right" />
    </button>
  </div>
  <div class="days" bind:this={grid}>
    {#each WEEKDAYS as name (name)}<span class="note" aria-hidden="true">{name.slice(0, 2)}</span>{/each}
    {#each days as day, index (index)}
      <button
        type="button"
        tabindex={day === cursor ? 0 : -1}
        aria-label="{WEEKDAYS[weekdayOf(day)]}, {index + 1} {title}"
        aria-pressed={first <= day && day <= last}
        aria-current={day === today ? 'date' : undefined}
        class={{ end: day === first || day === last }}
        style:grid-column={weekdayOf(day) + 1}
        onclick={() => choose(day)}
        {onkeydown}
      >
        {index + 1}
      </button>
    {/each}
  </div>
</div>

<style>
  .month {
    display: flex;
    align-items: center;
    justify-content: space-between;
  }
  .days {
    display: grid;
    grid-template-columns: repeat(7, 1fr);
    row-gap: 2px;
    text-align: center;
  }
  .days button {
    height: max(28px, var(--row));
    padding: 0;
    border: 0;
    background: none;
    cursor: pointer;
  }
  .days :is(button:hover, [aria-pressed='true']) {
    background: var(--selected);
  }
  .days button.end[aria-pressed] {
    border-radius: var(--round);
    background: var(--accent);
    color: var(--on-accent);
  }
  [aria-current] {
    font-weight: var(--bold);
    text-decoration: underline;
  }
</style>
