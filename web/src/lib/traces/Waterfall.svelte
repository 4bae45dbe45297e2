<!--
  The spans of a trace on a time axis. Only the rows in sight are rendered. The details of the open span lie in a gap
  below its row. Dragging across the bars zooms in.
-->
<script lang="ts">
  import { tick, untrack } from 'svelte';
  import type { Params } from '#lib/nav.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { offsetTicks, percentOf, stretch } from './axis';
  import type { LogLine } from './logs';
  import { spansOf } from './repeats';
  import SpanDetails from './SpanDetails.svelte';
  import SpanRow from './SpanRow.svelte';
  import type { WaterfallState } from './state.svelte';

  let { view, lines, logSearch }: { view: WaterfallState; lines: LogLine[]; logSearch: Params } = $props();

  const OVERSCAN = 10;
  const HEAD_HEIGHT = 28;
  const TICK_WIDTH = 90;
  const INDENT_MIN = 5;
  const INDENT_MAX = 12;
  const DRAG_MIN = 6;
  const id = $props.id();

  let scroller: HTMLElement;
  let tree: HTMLElement;
  let ruler: HTMLElement;
  let details = $state<HTMLElement>();
  let scrollTop = $state(0);
  let width = $state(0);
  let height = $state(0);
  let rulerWidth = $state(0);
  let rowHeight = $state(24);
  let detailsHeight = $state(0);
  /** As shares of the ruler. */
  let drag = $state<{ start: number; end: number }>();

  const { rows, open, active, zoom } = $derived(view);
  const linesBySpan = $derived(Map.groupBy(lines, ({ spanId }) => spanId));
  const openLines = $derived((open && linesBySpan.get(open.span.span_id)) ?? []);
  const openLineCount = $derived(openLines.length);
  const matches = $derived(new Set(view.matches));
  const openRow = $derived(open ? rows.indexOf(open) : -1);
  const activeRow = $derived(rows.indexOf(active));
  const gap = $derived(openRow < 0 ? 0 : detailsHeight);

  const topOf = (row: number) => row * rowHeight + (row > openRow ? gap : 0);
  function rowAt(y: number): number {
    const row = Math.floor(y / rowHeight);
    return row <= openRow ? row : Math.max(openRow, Math.floor((y - gap) / rowHeight));
  }

  /** The active row is always among them, since screen readers are pointed to it. */
  const rendered = $derived.by(() => {
    const first = Math.max(0, rowAt(scrollTop) - OVERSCAN);
    const end = Math.min(rows.length, rowAt(scrollTop + height) + OVERSCAN);
    const inSight = Array.from({ length: end - first }, (_, offset) => first + offset);
    return [...new Set([activeRow, ...inSight])].sort((a, b) => a - b).map((row) => ({ row, node: rows[row] }));
  });
  const indent = $derived.by(() => {
    const room = width / 6;
    const step = Math.max(INDENT_MIN, Math.min(INDENT_MAX, Math.floor(room / (view.deepest + 1))));
    return { step, levels: Math.floor(room / step) };
  });
  const selection = $derived.by(() => {
    if (!drag || Math.abs(drag.end - drag.start) * rulerWidth < DRAG_MIN) return undefined;
    return { start: Math.min(drag.start, drag.end), end: Math.max(drag.start, drag.end) };
  });

  $effect(() => {
    void view.openKey;
    untrack(() => view.moveTo(open));
  });
  $effect(() => {
    void view.cursor;
    // Log lines arrive later and make the details taller.
    void openLineCount;
    void tick().then(revealActive);
  });

  /** Scrolls as little as possible, but leaves some rows above one that was far away. */
  async function revealActive() {
    // The observer reports a new height only in the next frame.
    detailsHeight = details?.offsetHeight ?? 0;
    await tick();
    if (!scroller) return;
    const room = scroller.clientHeight - HEAD_HEIGHT;
    const top = topOf(activeRow);
    const isFar = top < scroller.scrollTop - 2 * rowHeight || top > scroller.scrollTop + room + rowHeight;
    const wanted = isFar ? top - room / 4 : scroller.scrollTop;
    scroller.scrollTop = Math.min(top, Math.max(wanted, topOf(activeRow + 1) - room));
    scrollTop = scroller.scrollTop;
  }

  export function focus() {
    tree.focus({ preventScroll: true });
  }

  function close() {
    focus();
    view.showDetails(undefined);
  }

  function onkeydown(event: KeyboardEvent) {
    const step = (by: number) => view.moveTo(rows[Math.max(0, Math.min(rows.length - 1, activeRow + by))]);
    const pageRows = Math.floor((height - HEAD_HEIGHT) / rowHeight);
    const isExpanded = view.isExpanded(active);
    const command = {
      ArrowDown: () => step(1),
      ArrowUp: () => step(-1),
      PageDown: () => step(pageRows),
      PageUp: () => step(-pageRows),
      Home: () => step(-Infinity),
      End: () => step(Infinity),
      ArrowRight: () => (isExpanded === false ? view.toggleChildren(active) : step(isExpanded ? 1 : 0)),
      ArrowLeft: () => (isExpanded ? view.toggleChildren(active) : view.moveTo(active.parent)),
      Enter: () => view.toggleDetails(active),
      ' ': () => view.toggleDetails(active),
    }[event.key];
    if (!command || event.altKey || event.metaKey || event.ctrlKey) return;
    event.preventDefault();
    command();
  }

  const shareAt = ({ clientX }: PointerEvent) =>
    Math.max(0, Math.min(1, (clientX - ruler.getBoundingClientRect().left) / rulerWidth));

  function onpointerdown(event: PointerEvent) {
    const isOnTrack = event.target instanceof Element && event.target.closest('[data-track]');
    if (isOnTrack && event.button === 0) drag = { start: shareAt(event), end: shareAt(event) };
  }

  function onpointermove(event: PointerEvent) {
    if (!drag) return;
    drag.end = shareAt(event);
    // With the pointer captured, the end of the drag is no click on a row.
    if (selection) scroller.setPointerCapture(event.pointerId);
  }

  function onpointerup() {
    if (selection) view.zoomTo(stretch(zoom, selection.start, selection.end - 1));
    drag = undefined;
  }

  function stepAndFocus(by: number) {
    focus();
    view.moveTo(rows[activeRow + by]);
  }

  shortcuts('Spans', [
    { keys: 'j', label: 'Next span', run: () => stepAndFocus(1) },
    { keys: 'k', label: 'Previous span', run: () => stepAndFocus(-1) },
    { keys: 'Escape', label: 'Close the span details', run: () => open && close() },
  ]);
</script>

<svelte:window {onpointerdown} {onpointermove} {onpointerup} onpointercancel={() => (drag = undefined)} />

<div
  class="waterfall"
  bind:this={scroller}
  bind:clientWidth={width}
  bind:clientHeight={height}
  onscroll={() => (scrollTop = scroller.scrollTop)}
>
  <div class="probe" bind:offsetHeight={null, (measured) => (rowHeight = measured || rowHeight)}></div>
  <div class="head note" style:height="{HEAD_HEIGHT}px" aria-hidden="true">
    <span class="caption">Service and operation</span>
    <span class="caption num">Duration</span>
    <div class="ruler" title="Drag to zoom in" data-track bind:this={ruler} bind:clientWidth={rulerWidth}>
      {#each offsetTicks(zoom, rulerWidth / TICK_WIDTH) as { value, label }, index (index)}
        {const left = $derived(percentOf(value, zoom))}
        <span class="tick" style:left="{left}%">{(1 - left / 100) * rulerWidth > 7 * label.length ? label : ''}</span>
      {/each}
      {#if selection}
        <span
          class="selection"
          style:left="{100 * selection.start}%"
          style:right="{100 - 100 * selection.end}%"
          style:height="{height}px"
        ></span>
      {/if}
    </div>
  </div>
  <div
    class="tree"
    role="tree"
    tabindex="0"
    aria-label="Spans"
    aria-activedescendant="{id}-{active.index}"
    style:height="{topOf(rows.length)}px"
    bind:this={tree}
    {onkeydown}
  >
    {#each rendered as { row, node } (node.key)}
      <SpanRow
        id="{id}-{node.index}"
        {node}
        {view}
        {indent}
        lines={spansOf(node).flatMap(({ span }) => linesBySpan.get(span.span_id) ?? [])}
        top={topOf(row)}
        serviceAbove={rows[row - 1]?.span.service}
        isMatch={matches.has(node)}
      />
    {/each}
  </div>
  {#if open && openRow >= 0}
    <div
      class="details"
      style:top="{HEAD_HEIGHT + topOf(openRow) + rowHeight}px"
      bind:this={details}
      bind:offsetHeight={detailsHeight}
    >
      {#key open.key}
        <SpanDetails node={open} lines={openLines} {logSearch} onzoom={() => view.zoomToSpan(open)} onclose={close} />
      {/key}
    </div>
  {/if}
</div>

<style>
  .waterfall {
    --span-row: max(var(--row), 1.5rem);
    --columns: min(44%, 760px) 3.75rem minmax(0, 1fr);
    position: relative;
    max-height: 85dvh;
    overflow: hidden auto;
    overflow-anchor: none;
    background: var(--surface);
    scroll-padding-top: var(--s8);
    scrollbar-gutter: stable;
    touch-action: pan-y pinch-zoom;
  }
  .probe {
    position: absolute;
    height: var(--span-row);
  }
  .head {
    position: sticky;
    z-index: 1;
    top: 0;
    display: grid;
    grid-template-columns: var(--columns);
    align-items: center;
    gap: var(--s3);
    padding-inline: var(--s2) var(--gutter);
    background: var(--surface);
    box-shadow: inset 0 -1px var(--line);
    white-space: nowrap;
    user-select: none;
  }
  .caption:first-child {
    padding-inline-start: var(--s2);
  }
  .ruler {
    position: relative;
    height: 100%;
    cursor: col-resize;
  }
  .tick {
    position: absolute;
    inset-block: 5px 0;
    padding-inline-start: var(--s1);
    border-inline-start: 1px solid var(--edge);
  }
  .selection {
    position: absolute;
    border-inline: 1px solid var(--accent);
    background: color-mix(in srgb, var(--accent) 15%, transparent);
  }
  .tree {
    position: relative;
    user-select: none;
  }
  /* The active row shows the focus. */
  .tree:focus-visible {
    --active-outline: 2px solid var(--focus);
    outline-color: transparent;
  }
  .details {
    position: absolute;
    inset-inline: 0;
  }
  @media (min-width: 900px) and (min-height: 640px) {
    .waterfall {
      flex: 1;
      min-height: 200px;
      max-height: none;
    }
  }
  /* The bar goes below the name. */
  @media (max-width: 699px) {
    .waterfall {
      --span-row: 2.75rem;
      --columns: minmax(0, 1fr) auto;
    }
    .caption {
      display: none;
    }
    .ruler {
      grid-column: 1 / -1;
    }
  }
</style>
