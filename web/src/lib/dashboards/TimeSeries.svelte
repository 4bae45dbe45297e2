<!--
  Lines or stacks over time. The pointer and the arrow keys move a cursor, whose values a tooltip shows.
  Dragging, or Shift with the arrow keys and then Enter, zooms the page's time range.
  In a chart of events, a click or Enter opens the lines behind a bar.
-->
<script lang="ts">
  import { formatZoned } from '#lib/format.ts';
  import type { Period } from '#lib/metrics/api.ts';
  import ExemplarMarks from '#lib/metrics/ExemplarMarks.svelte';
  import type { Exemplar } from '#lib/metrics/exemplars.ts';
  import { navigate, setParams, type Params } from '#lib/nav.ts';
  import ChartLegend from './ChartLegend.svelte';
  import ChartTooltip from './ChartTooltip.svelte';
  import { crosshair } from './crosshair.svelte';
  import type { Axis, Override } from './overrides';
  import { extentOf, placeSeries, styleSeries } from './plot';
  import { areaPath, barPath, countAxis, linePaths, pointsPath, timeTicks, unitAxis, type Tick } from './scale';
  import IncidentMarks from './IncidentMarks.svelte';
  import type { Thresholds } from './schema';
  import { getBoard } from './board';
  import { limitsOf } from './thresholds';
  import { sum, type Series, type TimeChart } from './series';
  import { formatResult, formatValue, type Unit } from './units';

  interface Props {
    label: string;
    chart: TimeChart;
    stacked: boolean;
    range: Period;
    /** The distance between two times in milliseconds. */
    step: number;
    /** Given for metrics, whose values are samples at their times. Other values each cover a bucket of one step. */
    unit?: Unit;
    height?: number;
    /** The height of the plot and the legend together. It replaces `height`. */
    room?: number;
    /** A period to shade, such as that of an incident. */
    marked?: Period | Period[];
    thresholds?: Thresholds;
    /** Whether the values of a series add up to a total. By default, stacked buckets do. */
    additive?: boolean;
    /** From when on a site's data is missing. */
    missingFrom?: number;
    exemplars?: Exemplar[];
    overrides?: Override[];
    /** The search for the events behind some series at one time, if there is one. */
    linesOf?: (series: Series[], time: number) => Params | undefined;
  }
  let {
    label,
    chart,
    stacked,
    range,
    step,
    unit,
    height: plainHeight = 184,
    room,
    marked,
    thresholds,
    additive = stacked && !unit,
    missingFrom,
    exemplars,
    overrides,
    linesOf,
  }: Props = $props();

  const TOP = 8;
  const BOTTOM = 22;
  const LABEL_WIDTH = 64;
  const TICK_HEIGHT = 30;
  const CHARACTER_WIDTH = 7;
  /** How many series a screen reader hears at each position of the cursor. */
  const READOUT_MAX = 10;

  /** How far beside a thin bar or a line the pointer still means it, in pixels. */
  const REACH = 6;
  const HEIGHT_MIN = 60;
  /** The room that each row of the legend needs, so that most is left to the plot. */
  const ROOM_PER_LEGEND_ROW = 100;

  const board = getBoard();
  let legendHeight = $state(0);
  const height = $derived(room ? Math.max(room - legendHeight, HEIGHT_MIN) : plainHeight);
  const limits = $derived(limitsOf(thresholds));
  let width = $state(0);
  let cursor = $state<number>();
  /** The other end of the selection. */
  let anchor = $state<number>();
  let pointerY = $state<number>();
  let chosenNames = $state.raw<string[]>([]);
  /** The series whose legend entry has the pointer or the focus. */
  let pointed = $state<number>();

  const { times } = $derived(chart);
  const span = $derived(unit ? 0 : step);
  const series = $derived(styleSeries(chart.series, stacked, unit, overrides));
  // A refresh may remove a chosen series.
  const chosen = $derived(chosenNames.filter((name) => series.some((each) => each.name === name)));
  const shown = $derived(
    series.filter(({ name, isHidden }) => (chosen.length > 0 ? chosen.includes(name) : !isHidden)),
  );
  const drawn = $derived(placeSeries(shown));

  const last = $derived(times.length - 1);
  const at = $derived(Math.min(cursor ?? last, last));
  const selection = $derived.by(() => {
    const other = Math.min(anchor ?? at, last);
    return { from: times[Math.min(at, other)], to: times[Math.max(at, other)] + span };
  });
  const from = $derived(Math.min(range.from, times[0]));
  const to = $derived(Math.max(range.to, times[last] + span));
  const plotHeight = $derived(height - TOP - BOTTOM);

  function ticksOf(axis: Axis): Tick[] {
    const members = drawn.filter((each) => each.axis === axis);
    const values = members.flatMap(extentOf);
    if (axis === 'left') values.push(...limits.map(({ value }) => value));
    const count = Math.max(1, Math.floor(plotHeight / TICK_HEIGHT));
    const [first = unit ?? 'none', ...others] = new Set(members.map((each) => each.unit));
    const shared = others.length > 0 ? 'none' : first;
    if (unit) return unitAxis(values, shared, count);
    return shared === 'none' ? countAxis(values, Math.min(count, 4)) : unitAxis([0, ...values], shared, count);
  }
  const ticks = $derived({ left: ticksOf('left'), right: ticksOf('right') });
  const hasRightAxis = $derived(drawn.some(({ axis }) => axis === 'right'));
  const hasLeftAxis = $derived(!hasRightAxis || limits.length > 0 || drawn.some(({ axis }) => axis === 'left'));
  const widthOf = (axis: Axis) => 10 + CHARACTER_WIDTH * Math.max(...ticks[axis].map(({ label }) => label.length));
  const left = $derived(Math.max(44, widthOf('left')));
  const right = $derived(hasRightAxis ? width - widthOf('right') : width);

  const x = (time: number) => left + ((time - from) / (to - from)) * Math.max(right - left, 0);
  function y(value: number, axis: Axis = 'left'): number {
    const low = ticks[axis][0].value;
    const high = ticks[axis][ticks[axis].length - 1].value;
    return TOP + (1 - (value - low) / (high - low)) * plotHeight;
  }

  function format(value: number | undefined, of: Series, digits = 4): string {
    if (value === undefined) return 'none';
    return unit ? formatValue(value, of.unit ?? unit, digits) : formatResult(value, of.unit, digits);
  }
  /** The value at the cursor, with the verdict if it is an anomaly. */
  function describe(each: Series): string {
    const value = format(valueAt(each), each);
    if (!each.anomalies?.has(times[at])) return value;
    const expected = each.anomalies.get(times[at]);
    return `${value} (anomaly${expected === undefined ? '' : `, expected ${format(expected, each, 3)}`})`;
  }
  const anomalies = $derived(
    drawn.flatMap(({ anomalies, segments, axis }) =>
      times.flatMap((time, index) => (anomalies?.has(time) ? { time, axis, value: segments[index][1] } : [])),
    ),
  );
  const valueAt = ({ values }: Series) => values[at] ?? (stacked && additive ? 0 : undefined);
  const summary = ({ values }: Series) => (additive ? sum(values) : values.findLast((value) => value !== undefined));

  const readings = $derived(
    drawn.flatMap((each) => {
      const value = valueAt(each);
      if (value === undefined) return [];
      const ends = each.segments[at].map((end) => y(end, each.axis));
      return { ...each, value, text: describe(each), top: Math.min(...ends), bottom: Math.max(...ends) };
    }),
  );
  const nearest = $derived.by(() => {
    const target = pointerY;
    if (target === undefined) return undefined;
    const visible = readings.filter(({ shape, value }) => shape !== 'stack' || value !== 0);
    const measured = visible.map((each) => ({
      ...each,
      distance: Math.max(each.top - target, 0, target - each.bottom),
    }));
    return measured.sort((a, b) => a.distance - b.distance).at(0);
  });
  /** Away from every series, and with the keyboard, all that are drawn are meant. */
  const aimedAt = $derived(nearest && nearest.distance <= REACH ? nearest : undefined);
  const isSelecting = $derived(anchor !== undefined && anchor !== cursor);
  const lines = $derived(
    cursor === undefined || isSelecting ? undefined : linesOf?.(aimedAt ? [aimedAt] : drawn, times[at]),
  );
  const readout = $derived.by(() => {
    const values = drawn.slice(0, READOUT_MAX).map((each) => `${each.name} ${describe(each)}`);
    if (drawn.length > READOUT_MAX) values.push(`and ${drawn.length - READOUT_MAX} more`);
    return `${formatZoned(times[at])}: ${values.join(', ')}`;
  });
  const isEmphasizing = $derived(drawn.some(({ index }) => index === pointed));

  $effect(() => {
    if (cursor === undefined) return;
    crosshair.time = times[at] + span / 2;
    return () => (crosshair.time = undefined);
  });

  /** The part of a period that is within the chart, as the attributes of a rectangle. */
  function band(period: Period) {
    const [start, end] = [period.from, period.to].map((time) => x(Math.max(from, Math.min(to, time))));
    return { x: start, y: TOP, width: Math.max(end - start, 1), height: plotHeight };
  }

  function zoom() {
    // A single sample has no duration, so it gets a step on each side.
    const margin = selection.from === selection.to ? step : 0;
    const [from, to] = [selection.from - margin, selection.to + margin].map((time) => new Date(time).toISOString());
    anchor = undefined;
    if (!board?.isWall) void setParams({ from, to });
  }

  function onpointerup() {
    if (isSelecting) return zoom();
    if (anchor !== undefined && lines) void navigate('/search', lines);
    anchor = undefined;
  }

  function hideCursor() {
    cursor = anchor = pointerY = undefined;
  }

  function onkeydown(event: KeyboardEvent) {
    if (event.key === 'Enter') return lines ? navigate('/search', lines) : zoom();
    if (event.key === 'Escape') return hideCursor();
    const moves: Record<string, number> = {
      ArrowLeft: -1,
      ArrowDown: -1,
      ArrowRight: 1,
      ArrowUp: 1,
      PageDown: -10,
      PageUp: 10,
      Home: -Infinity,
      End: Infinity,
    };
    if (!(event.key in moves) || event.altKey || event.metaKey) return;
    event.preventDefault();
    pointerY = undefined;
    anchor = event.shiftKey ? (anchor ?? at) : undefined;
    cursor = Math.max(0, Math.min(last, at + moves[event.key]));
  }

  function point(event: PointerEvent & { currentTarget: HTMLElement }) {
    const box = event.currentTarget.getBoundingClientRect();
    const distance = (index: number) => Math.abs(x(times[index] + span / 2) - (event.clientX - box.left));
    cursor = times.reduce((best, _, index) => (distance(index) < distance(best) ? index : best), 0);
    pointerY = event.clientY - box.top;
    if (event.type === 'pointerdown' && event.button === 0) {
      anchor = cursor;
      // A drag may end beyond the edge.
      event.currentTarget.setPointerCapture(event.pointerId);
    }
  }

  /** Half a row shows that there are more. */
  function limitLegend({ style }: HTMLElement) {
    style.setProperty('--legend-rows', room ? String(Math.max(1, Math.floor(room / ROOM_PER_LEGEND_ROW)) + 0.5) : null);
  }

  function placeHatching({ style }: HTMLElement) {
    const { x, y, width, height } = band({ from: missingFrom ?? to, to });
    Object.assign(style, { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` });
  }
</script>

<div>
  <div class="frame">
    <div
      class={['plot', { linked: lines }]}
      role="slider"
      tabindex="0"
      aria-label="{label}. Shift and the arrow keys select a period, Enter zooms in.{linesOf
        ? ' Without a period, Enter shows the events.'
        : ''}"
      aria-valuemin={0}
      aria-valuemax={last}
      aria-valuenow={at}
      aria-valuetext={readout}
      bind:clientWidth={width}
      {onkeydown}
      onpointerdown={point}
      onpointermove={point}
      {onpointerup}
      onpointerleave={hideCursor}
      onfocus={() => (cursor ??= last)}
      onblur={hideCursor}
    >
      {#if missingFrom !== undefined && missingFrom < to}<div class="missing" {@attach placeHatching}></div>{/if}
      <svg width="100%" {height} aria-hidden="true">
        {#each [marked ?? []].flat() as period (period.from)}
          {#if period.from <= to && period.to > from}<rect class="marked" {...band(period)} />{/if}
        {/each}
        {#if cursor !== undefined}<rect class="cursor" {...band(selection)} />{/if}
        {#if cursor === undefined && crosshair.time !== undefined && crosshair.time >= from && crosshair.time <= to}
          <path class="crosshair" d="M{x(crosshair.time)} {TOP}v{plotHeight}" />
        {/if}
        {#each ticks[hasLeftAxis ? 'left' : 'right'] as { value, label }, index (index)}
          <path class="grid" d="M{left} {Math.round(y(value, hasLeftAxis ? 'left' : 'right')) + 0.5}H{right}" />
          {#if hasLeftAxis}<text x={left - 8} y={y(value) + 4} text-anchor="end">{label}</text>{/if}
        {/each}
        {#if hasRightAxis}
          <g data-testid="right-axis">
            {#each ticks.right as { value, label }, index (index)}
              <text x={right + 8} y={y(value, 'right') + 4}>{label}</text>
            {/each}
          </g>
        {/if}
        {#each timeTicks(from, to, (right - left) / LABEL_WIDTH) as { time, label } (time)}
          {#if x(time) < width - LABEL_WIDTH / 2}<text x={x(time)} y={height - 4} text-anchor="middle">
              {label}
            </text>{/if}
        {/each}
        {#each drawn as { heights, segments, shape, axis, stroke, index } (index)}
          {const frame = $derived({ times, step, span, x, y: (value: number) => y(value, axis) })}
          <g color={stroke.color} class={{ faint: isEmphasizing && index !== pointed }}>
            {#if shape === 'stack' && !unit}
              <path class="bars" d={barPath(segments, frame)} />
            {:else if shape === 'points'}
              <path class="dots" d={pointsPath(heights, frame)} />
            {:else if shape === 'stack'}
              <path class="area" d={areaPath(heights, segments, frame)} />
            {:else}
              {const { line, dots } = $derived(linePaths(heights, frame))}
              <path class={['line', { thin: unit }]} d={line} stroke-dasharray={stroke.dashes} />
              <path class="dots" d={dots} />
            {/if}
          </g>
        {/each}
        {#each limits.filter(({ value }) => y(value) >= 0 && y(value) <= height - BOTTOM) as { level, value } (level)}
          <path class="threshold {level}" d="M{left} {y(value)}H{right}" />
        {/each}
        {#each anomalies as { time, value, axis }, index (index)}
          <circle class="anomaly" data-testid="anomaly" cx={x(time + span / 2)} cy={y(value, axis)} r="5" />
        {/each}
        {#if nearest && nearest.shape !== 'stack'}
          <circle cx={x(times[at] + span / 2)} cy={nearest.top} r="4" color={nearest.stroke.color} />
        {/if}
      </svg>
      {#if cursor !== undefined}
        <ChartTooltip
          time={times[at]}
          entries={readings.map((reading) => ({
            ...reading,
            isNearest: reading.index === (lines ? aimedAt : nearest)?.index,
          }))}
          hint={lines && (aimedAt ? 'Click for the events of this series' : 'Click for the events of this time')}
          x={x(times[at] + span / 2)}
          {width}
        />
      {/if}
    </div>
    {#if unit && exemplars?.length}<ExemplarMarks {exemplars} {unit} {x} {y} top={TOP} bottom={TOP + plotHeight} />{/if}
    {#if board}<IncidentMarks {board} {from} {to} {x} height={TOP + plotHeight} />{/if}
  </div>
  <div class="legend" bind:clientHeight={legendHeight} {@attach limitLegend}>
    <ChartLegend
      {label}
      entries={series.map((each) => ({
        ...each,
        value: format(summary(each), each, 3),
        isShown: shown.includes(each),
      }))}
      caption={additive ? 'Total' : 'Last value'}
      {chosen}
      onchoose={(names) => (chosenNames = names)}
      onpoint={(index) => (pointed = index)}
    />
    {#if anomalies.length > 0}<p class="note">Rings mark anomalies: {anomalies.length}.</p>{/if}
  </div>
</div>

<style>
  .frame {
    position: relative;
  }
  .plot {
    position: relative;
    cursor: crosshair;
    user-select: none;
    touch-action: pan-y pinch-zoom;
  }
  .linked {
    cursor: pointer;
  }
  svg {
    position: relative;
    display: block;
  }
  text {
    fill: var(--text-2);
    stroke: none;
    font-size: var(--size-note);
  }
  .grid {
    stroke: var(--line);
    stroke-width: 1;
  }
  .cursor {
    fill: var(--selected);
    stroke: var(--edge);
    stroke-width: 1;
  }
  .crosshair {
    stroke: var(--edge);
    stroke-width: 1;
  }
  .marked {
    fill: var(--bad-soft);
    stroke: none;
  }
  .threshold {
    stroke: var(--bad-mark);
    stroke-width: 1.5;
    stroke-dasharray: 6 4;
  }
  .warning {
    stroke: var(--warn-mark);
    stroke-dasharray: 2 4;
  }
  .anomaly {
    fill: var(--surface);
    stroke: var(--bad-mark);
    stroke-width: 2.5;
  }
  .legend {
    padding-top: var(--s2);
  }
  .missing {
    position: absolute;
    background: var(--hatch);
    opacity: 0.45;
  }
  .bars,
  circle {
    fill: currentColor;
    stroke: none;
  }
  .area {
    fill: currentColor;
    fill-opacity: 0.75;
    stroke: none;
  }
  .line {
    fill: none;
    stroke: currentColor;
    stroke-width: 2;
    stroke-linejoin: round;
  }
  .thin {
    stroke-width: 1.5;
  }
  .dots {
    stroke: currentColor;
    stroke-width: 5;
    stroke-linecap: round;
  }
  .faint {
    opacity: 0.15;
  }
</style>
