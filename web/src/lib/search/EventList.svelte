<!-- A virtual list of events: only the rows in view exist in the DOM. Wrapped rows are measured as they appear. -->
<script lang="ts">
  import { tick, untrack, type Snippet } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import { capitalize, formatTime } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { announce, reveal } from '#lib/ui/index.ts';
  import { severityTone } from '#lib/ui/severity.ts';
  import ColumnHeader from './ColumnHeader.svelte';
  import EventRow from './EventRow.svelte';
  import { allColumns, kindOf } from './columns';
  import { cellOf, levelOf } from './common';
  import { eventId, text, type FieldActions, type Row } from './row';
  import { RowLayout } from './row-layout';
  import './event-list.css';

  interface Props {
    rows: Row[];
    actions: FieldActions;
    /** What to highlight in messages. */
    terms?: RegExp;
    lines: boolean;
    /** The ID of the event that is open in the side panel. */
    openId: string;
    onopen: (id: string) => void;
    /** The end of the list is in view. */
    onend?: () => void;
    /** Whether someone is pointing at the list, moving through it, or has scrolled down. */
    onreading?: (reading: boolean) => void;
    footer: Snippet;
  }

  let { rows, actions, terms, lines, openId, onopen, onend, onreading, footer }: Props = $props();

  const OVERSCAN = 8;
  const RULER_CHARACTERS = 20;
  const phone = new MediaQuery('max-width: 699px');
  let viewport: HTMLElement;
  let scrollTop = $state(0);
  let viewportHeight = $state(0);
  let measuredHeight = $state(0);
  let viewportWidth = $state(0);
  let messageWidth = $state(0);
  let rulerWidth = $state(0);
  let body: HTMLElement;
  const heights = new WeakMap<Row, number>();
  /** Counts the changes of `heights`. */
  let measurements = $state(0);
  let pointed = $state(false);
  let focused = $state(false);
  /** The row of the keyboard cursor. It is a row, not an index, since the live tail shifts the indexes. */
  let cursor = $state.raw<Row>();

  const rowHeight = $derived(measuredHeight || 24);
  const wrap = $derived(preferences.wrapLines);
  const layout = $derived.by(() => {
    void measurements;
    return new RowLayout(rows, rowHeight, wrap ? heights : undefined);
  });
  const room = $derived.by(() => {
    if (wrap) return { lines: 12, length: 1500 };
    // A phone shows two lines. Badges and ragged line ends take some of the width.
    const width = phone.current ? 1.5 * viewportWidth : messageWidth;
    const characters = Math.floor((width / rulerWidth) * RULER_CHARACTERS) || 100;
    return { lines: 1, length: 500, visible: characters - 12 };
  });
  const timeHeading = $derived(`Time (${zoneName()})`);
  const start = $derived(Math.max(0, layout.indexAt(scrollTop) - OVERSCAN));
  const end = $derived(Math.min(rows.length, layout.indexAt(scrollTop + viewportHeight) + OVERSCAN));
  const visible = $derived(rows.slice(start, end));
  const tabbable = $derived(
    cursor && visible.includes(cursor) ? cursor : rows[Math.min(layout.indexAt(scrollTop + rowHeight - 1), end - 1)],
  );
  const withDate = $derived(
    [rows[0], rows.at(-1)].some(
      (row) => row?._time && formatTime(text(row._time), 'date') !== formatTime(Date.now(), 'date'),
    ),
  );

  // Columns only grow, so that they do not jitter while events stream in.
  const widest: Record<string, number> = Object.create(null);
  const sized = $derived(
    (lines ? allColumns([]) : actions.columns).map((name) => {
      const chosen = preferences.columnWidths.find((column) => column.name === name);
      if (chosen) return { name, width: `${chosen.width}px` };
      if (kindOf(name) !== 'column') return { name, width: undefined };
      const lengths = rows.slice(0, 100).map((row) => reveal(cellOf(row, name).text.slice(0, 100)).length);
      widest[name] = Math.min(32, Math.max(widest[name] ?? name.length, ...lengths));
      return { name, width: `${widest[name] + 0.5}ch` };
    }),
  );

  $effect(() => onreading?.(pointed || focused || scrollTop > 0));
  $effect(() => {
    if (rows.length - end < 20) onend?.();
  });

  $effect(() => {
    void [visible, sized, lines, messageWidth, viewportWidth, rowHeight];
    if (wrap) untrack(measure);
  });

  // The row at the top stays there when wrapping is turned on or off.
  let topRow = 0;
  $effect(() => {
    void wrap;
    untrack(() => scrollTo(layout.top(topRow)));
  });

  function headingOf(name: string): string {
    if (name === '_time') return timeHeading;
    return kindOf(name) === 'column' ? reveal(name) : capitalize(name);
  }

  function onscroll() {
    scrollTop = viewport.scrollTop;
    topRow = layout.indexAt(scrollTop + 1);
  }

  function scrollTo(position: number) {
    scrollTop = Math.max(0, position);
    // The list has its new height only after the next update.
    void tick().then(() => viewport?.scrollTo({ top: scrollTop }));
  }

  /** Replaces estimated heights by real ones, without moving what is in view. */
  function measure() {
    const anchor = layout.indexAt(scrollTop);
    const anchorTop = layout.top(anchor);
    const measured = [...body.children].map((line) => line.getBoundingClientRect().height);
    if (visible.every((row, at) => heights.get(row) === measured[at])) return;
    visible.forEach((row, at) => heights.set(row, measured[at]));
    measurements += 1;
    const shift = layout.top(anchor) - anchorTop;
    if (shift) scrollTo(scrollTop + shift);
  }

  function position(): number {
    const open = openId ? rows.findIndex((row) => eventId(row) === openId) : -1;
    return open >= 0 ? open : cursor ? rows.indexOf(cursor) : -1;
  }

  function open(row: Row) {
    cursor = row;
    const id = eventId(row);
    if (id) onopen(id);
  }

  async function moveTo(target: number, focus = true) {
    const index = Math.max(0, Math.min(rows.length - 1, target));
    if (!rows[index]) return;
    cursor = rows[index];
    // Wrapped rows are measured once they are in view, which can push this one out again.
    for (let pass = 0; pass < (wrap ? 3 : 1); pass++) {
      const belowHeader = viewportHeight - rowHeight;
      scrollTo(Math.min(layout.top(index), Math.max(scrollTop, layout.top(index + 1) - belowHeader)));
      await tick();
    }
    if (focus) viewport.querySelector<HTMLElement>(`[data-row="${index}"]`)?.focus();
  }

  /** Moves the cursor; an open side panel follows it and keeps the focus if it has it. */
  export function step(by: number) {
    const inPanel = openId !== '' && !focused;
    void moveTo(position() + by, !inPanel);
    if (openId && cursor) open(cursor);
  }

  export function focusCursor() {
    return moveTo(position());
  }

  export function scrollToTop() {
    viewport.scrollTop = 0;
  }

  function stepToError(direction: 1 | -1) {
    const from = position();
    const isNext = (row: Row, at: number) => (at - from) * direction > 0 && severityTone(levelOf(row)) === 'bad';
    const found = direction > 0 ? rows.findIndex(isNext) : rows.findLastIndex(isNext);
    if (found >= 0) step(found - from);
    else announce('No further error among the loaded events');
  }

  function onkeydown(event: KeyboardEvent) {
    const page = Math.max(1, layout.indexAt(scrollTop + viewportHeight) - layout.indexAt(scrollTop) - 1);
    const by = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -rows.length, End: rows.length }[
      event.key
    ];
    if (by === undefined) return;
    event.preventDefault();
    step(by);
  }

  function onfocusin({ target }: FocusEvent) {
    focused = true;
    if (target instanceof HTMLElement && target.dataset.row) cursor = rows[Number(target.dataset.row)];
  }

  shortcuts('Events', [
    { keys: 'j', label: 'Next event', run: () => step(1) },
    { keys: 'k', label: 'Previous event', run: () => step(-1) },
    { keys: 'e', label: 'Next error', run: () => stepToError(1) },
    { keys: 'E', label: 'Previous error', run: () => stepToError(-1) },
    { keys: 'c', label: 'Surrounding events', run: () => showContext() },
  ]);

  function showContext() {
    const id = openId || eventId(rows[Math.max(position(), 0)] ?? {});
    if (id) void setParams({ event: id, tab: 'context' });
  }
</script>

<div
  class={['event-list', { dated: withDate, wrap }]}
  bind:this={viewport}
  bind:clientHeight={viewportHeight}
  bind:clientWidth={viewportWidth}
  style:--time-heading="{timeHeading.length + 0.5}ch"
  {onscroll}
>
  <div
    class="ruler mono"
    style:width="{RULER_CHARACTERS}ch"
    bind:offsetWidth={rulerWidth}
    bind:offsetHeight={measuredHeight}
  ></div>
  <!-- svelte-ignore a11y_no_noninteractive_element_interactions (the events come from the rows' buttons) -->
  <div
    role="table"
    aria-label="Events"
    aria-rowcount={rows.length + 1}
    data-dense
    onpointermove={(event) => (pointed = event.pointerType === 'mouse')}
    onpointerleave={() => (pointed = false)}
    onfocusout={() => (focused = false)}
    {onfocusin}
    {onkeydown}
  >
    <div role="row" class="line head" aria-rowindex="1">
      {#each sized as { name, width } (name)}
        <ColumnHeader
          {name}
          heading={headingOf(name)}
          {width}
          {actions}
          isMovable={!lines}
          onmeasure={name === 'message' ? (pixels) => (messageWidth = pixels) : undefined}
        />
      {/each}
    </div>
    <div
      role="rowgroup"
      bind:this={body}
      style:padding-top="{layout.top(start)}px"
      style:height="{layout.top(rows.length)}px"
    >
      <!-- Keyed by position: a fast tail then rewrites text instead of rebuilding every row. -->
      {#each visible as row, at (start + at)}
        <EventRow
          {row}
          index={start + at}
          columns={sized}
          {terms}
          {lines}
          {room}
          {withDate}
          tabbable={row === tabbable}
          current={openId !== '' && eventId(row) === openId}
          onopen={() => open(row)}
        />
      {/each}
    </div>
  </div>
  {@render footer()}
</div>
