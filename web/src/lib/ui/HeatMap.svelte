<!--
  Counts by time and bucket, as shaded cells. With `onselect`, dragging or the keys select a region.
  Import it by its path: the index of this folder is part of every page's first load.
-->
<script lang="ts" module>
  /** The times from `from` until `to`, and the values above `min` up to `max`. */
  export interface Region {
    from: number;
    to: number;
    min: number;
    max: number;
  }
</script>

<script lang="ts">
  import { timeTicks } from '#lib/dashboards/scale.ts';
  import { formatCompact, formatNumber, formatZoned } from '#lib/format.ts';

  interface Props {
    label: string;
    /** The edges of the columns in milliseconds, ascending: one more than there are columns. */
    times: number[];
    /** The edges of the rows, ascending: one more than there are rows. All rows are drawn equally high. */
    bounds: number[];
    /** Shown instead of the bounds, if the rows are not ranges of values. */
    rowNames?: string[];
    /** By column, and then by row from the bottom. */
    counts: number[][];
    /** How many of `counts` have errors. Such cells get a dot. */
    errors?: number[][];
    formatBound: (bound: number) => string;
    formatCount?: (count: number) => string;
    /** In pixels, with the time axis and without the legend. */
    height?: number;
    selection?: Region;
    onselect?: (region: Region | undefined) => void;
  }
  let {
    label,
    times,
    bounds,
    rowNames,
    counts,
    errors,
    formatBound,
    formatCount = formatNumber,
    height = 220,
    selection,
    onselect,
  }: Props = $props();

  interface Cell {
    column: number;
    row: number;
  }

  const TOP = 8;
  const AXIS_HEIGHT = 20;
  const LABEL_WIDTH = 90;
  const LABEL_HEIGHT = 22;
  const CHARACTER_WIDTH = 7;
  /** The palest must still show a single outlier. */
  const OPACITIES = [0.25, 0.37, 0.5, 0.65, 0.82, 1];
  const id = $props.id();

  let width = $state(0);
  let pointed = $state.raw<Cell>();
  /** The corner at which the region that is being selected began. */
  let anchor = $state.raw<Cell>();
  let usesKeys = $state(false);

  const clamp = (value: number, low: number, high: number) => Math.max(low, Math.min(high, value));

  const columnCount = $derived(times.length - 1);
  const rowCount = $derived(bounds.length - 1);
  const start = $derived(times[0]);
  const end = $derived(times[columnCount]);
  const boundLabels = $derived(rowNames ?? bounds.map((bound) => formatBound(bound)));
  const left = $derived(10 + CHARACTER_WIDTH * Math.max(...boundLabels.map(({ length }) => length)));
  const plotWidth = $derived(Math.max(width - left, 1));
  const rowHeight = $derived((height - TOP - AXIS_HEIGHT) / rowCount);
  const rowsPerLabel = $derived(Math.ceil(LABEL_HEIGHT / rowHeight));

  const x = (time: number) => Math.round(left + clamp((time - start) / (end - start), 0, 1) * plotWidth);
  const y = (edge: number) => Math.round(height - AXIS_HEIGHT - edge * rowHeight);

  function confine({ column, row }: Cell): Cell {
    return { column: clamp(column, 0, columnCount - 1), row: clamp(row, 0, rowCount - 1) };
  }

  const filled = $derived(
    counts
      .flatMap((rows, column) => rows.map((count, row) => ({ column, row, count })))
      .filter(({ count }) => count > 0),
  );
  const least = $derived(filled.reduce((low, { count }) => Math.min(low, count), Infinity));
  const most = $derived(filled.reduce((high, { count }) => Math.max(high, count), 0));
  const failed = $derived(filled.filter(({ column, row }) => errors?.[column][row]));

  /** Logarithmic, because the rare cells are those that people look for. */
  function opacityOf(count: number): number {
    const share = most > least ? Math.log(count / least) / Math.log(most / least) : 1;
    return OPACITIES[Math.round(share * (OPACITIES.length - 1))];
  }

  function cellPath({ column, row }: Cell): string {
    const gap = plotWidth / columnCount > 5 && rowHeight > 5 ? 1 : 0;
    const cellLeft = x(times[column]);
    const cellWidth = Math.max(1, x(times[column + 1]) - cellLeft - gap);
    return `M${cellLeft} ${y(row)}V${y(row + 1) + gap}h${cellWidth}V${y(row)}z`;
  }

  const dotPath = ({ column, row }: Cell) => `M${x((times[column] + times[column + 1]) / 2)} ${y(row + 0.5)}h0`;

  function regionBetween(...corners: Cell[]): Region {
    // A refresh may have shrunk the grid since a corner was chosen.
    const columns = corners.map((corner) => confine(corner).column);
    const rows = corners.map((corner) => confine(corner).row);
    return {
      from: times[Math.min(...columns)],
      to: times[Math.max(...columns) + 1],
      min: bounds[Math.min(...rows)],
      max: bounds[Math.max(...rows) + 1],
    };
  }

  function boxOf({ from, to, min, max }: Region) {
    const edgeOf = (value: number) => Math.min(rowCount, bounds.filter((bound) => bound < value).length);
    const top = y(edgeOf(max));
    return { x: x(from), y: top, width: x(to) - x(from), height: y(edgeOf(min)) - top };
  }

  /** The cell at the cursor, or the region that is being selected. */
  const draft = $derived(pointed && regionBetween(pointed, anchor ?? pointed));

  function describe({ from, to, min, max }: Region): string {
    const inPeriod = filled.filter(({ column }) => times[column] >= from && times[column] < to);
    const cells = inPeriod.filter(({ row }) => bounds[row] >= min && bounds[row] < max);
    const total = cells.reduce((sum, { count }) => sum + count, 0);
    const withErrors = cells.reduce((sum, { column, row }) => sum + (errors?.[column][row] ?? 0), 0);
    const amount = formatCount(total) + (withErrors > 0 ? `, ${formatNumber(withErrors)} with errors` : '');
    const rows = rowNames?.[bounds.indexOf(min)] ?? `${formatBound(min)} to ${formatBound(max)}`;
    return `${amount}\n${rows}\n${formatZoned(from)}`;
  }

  function point(event: PointerEvent & { currentTarget: HTMLElement }) {
    const box = event.currentTarget.getBoundingClientRect();
    const column = times.findLastIndex((time) => x(time) <= event.clientX - box.left);
    const row = Math.floor((y(0) - (event.clientY - box.top)) / rowHeight);
    if (usesKeys) anchor = undefined;
    usesKeys = false;
    pointed = confine({ column, row });
    if (onselect && event.type === 'pointerdown' && event.button === 0) {
      anchor = pointed;
      event.currentTarget.setPointerCapture(event.pointerId);
    }
  }

  function select() {
    if (draft) onselect?.(draft);
    anchor = undefined;
  }

  function hideCursor() {
    pointed = undefined;
    anchor = undefined;
  }

  /** The keys begin at the latest of the highest cells. */
  function showCursor(): Cell {
    usesKeys = true;
    pointed ??= filled.reduce<Cell>((top, cell) => (cell.row >= top.row ? cell : top), { column: 0, row: 0 });
    return pointed;
  }

  function move(columns: number, rows: number, extendsRegion: boolean) {
    const cell = showCursor();
    anchor = extendsRegion && onselect ? (anchor ?? cell) : undefined;
    pointed = confine({ column: cell.column + columns, row: cell.row + rows });
  }

  function cancel() {
    if (anchor) anchor = undefined;
    else if (selection) onselect?.(undefined);
    else hideCursor();
  }

  function onkeydown(event: KeyboardEvent) {
    const { key, shiftKey } = event;
    const command = {
      ArrowLeft: () => move(-1, 0, shiftKey),
      ArrowRight: () => move(1, 0, shiftKey),
      ArrowUp: () => move(0, 1, shiftKey),
      ArrowDown: () => move(0, -1, shiftKey),
      Home: () => move(-Infinity, 0, shiftKey),
      End: () => move(Infinity, 0, shiftKey),
      Enter: select,
      Escape: cancel,
    }[key];
    if (!command || event.altKey || event.metaKey || event.ctrlKey) return;
    // Escape must still close a dialog around the map.
    if (key !== 'Escape') event.preventDefault();
    command();
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions (no widget role has two axes) -->
<div
  class={['plot', { selectable: onselect }]}
  role="application"
  tabindex="0"
  aria-roledescription="heat map"
  aria-label={label}
  aria-describedby="{id}-hint"
  bind:clientWidth={width}
  {onkeydown}
  onpointerdown={point}
  onpointermove={point}
  onpointerup={() => anchor && select()}
  onpointercancel={hideCursor}
  onpointerleave={hideCursor}
  onfocus={({ currentTarget }) => currentTarget.matches(':focus-visible') && !anchor && showCursor()}
  onblur={hideCursor}
>
  <svg width="100%" {height} aria-hidden="true">
    {#each boundLabels as text, edge (edge)}
      {#if (rowCount - edge) % rowsPerLabel === 0}
        <path class="grid" d="M{left} {y(edge) + 0.5}H{width}" />
        <text x={left - 8} y={y(rowNames ? edge + 0.5 : edge) + 4} text-anchor="end">{text}</text>
      {/if}
    {/each}
    {#each timeTicks(start, end, plotWidth / LABEL_WIDTH) as tick (tick.time)}
      {#if x(tick.time) < width - LABEL_WIDTH / 3}
        <text x={x(tick.time)} y={height - 4} text-anchor="middle">{tick.label}</text>
      {/if}
    {/each}
    {#each OPACITIES as opacity (opacity)}
      {const cells = $derived(filled.filter(({ count }) => opacityOf(count) === opacity))}
      <path class="cells" {opacity} d={cells.map(cellPath).join('')} />
    {/each}
    <path class="halos" d={failed.map(dotPath).join('')} />
    <path class="dots" d={failed.map(dotPath).join('')} />
    {#if selection && !anchor}<rect class="selection" {...boxOf(selection)} />{/if}
    {#if draft}<rect class={{ selection: anchor }} {...boxOf(draft)} />{/if}
  </svg>
  <div aria-live={usesKeys ? 'polite' : 'off'}>
    {#if draft}
      <div class="tooltip" style:left={x(draft.to) > width / 2 ? `${left}px` : undefined}>{describe(draft)}</div>
    {/if}
  </div>
</div>
<div class="legend note">
  <span class="hint" id="{id}-hint">
    {#if onselect && usesKeys}Move with the arrow keys, hold Shift to mark a region, and press Enter.
    {:else if onselect}Drag across a region to see what sets it apart.{/if}
  </span>
  {#if failed.length > 0}<span class="key"><span class="dot"></span>With errors</span>{/if}
  {#if most > least}
    <span class="key">{formatCompact(least)}<span class="shades"></span>{formatCount(most)}</span>
  {/if}
</div>

<style>
  .plot {
    position: relative;
    user-select: none;
  }
  .selectable {
    cursor: crosshair;
    touch-action: pinch-zoom;
  }
  svg {
    display: block;
    overflow: visible;
    stroke-linecap: round;
  }
  text {
    fill: var(--text-2);
    font-size: var(--size-note);
  }
  .grid {
    stroke: var(--line);
  }
  .cells {
    fill: var(--series-1);
  }
  .halos {
    stroke: var(--surface);
    stroke-width: 6;
  }
  .dots {
    stroke: var(--bad-mark);
    stroke-width: 4.5;
  }
  rect {
    fill: none;
    stroke: var(--text);
  }
  .selection {
    fill: color-mix(in srgb, var(--series-2) 15%, transparent);
    stroke: var(--series-2);
    stroke-width: 2;
  }
  .tooltip {
    position: absolute;
    z-index: 4;
    /* The outliers are at the top. */
    bottom: var(--s6);
    right: 0;
    width: max-content;
    padding: var(--s1) var(--s2);
    border-radius: var(--round);
    background: var(--float);
    box-shadow:
      0 0 0 1px var(--line),
      var(--shadow);
    font-size: var(--size-note);
    white-space: pre-line;
    pointer-events: none;
  }
  .tooltip::first-line {
    font-weight: var(--bold);
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s4);
    margin-top: var(--s1);
  }
  .hint {
    margin-inline-end: auto;
  }
  .key {
    display: flex;
    align-items: center;
    gap: 6px;
  }
  .dot {
    border: 3px solid var(--bad-mark);
    border-radius: 50%;
  }
  .shades {
    width: 56px;
    height: 8px;
    background: linear-gradient(to right, color-mix(in srgb, var(--series-1) 25%, transparent), var(--series-1));
    forced-color-adjust: none;
  }
</style>
