<!--
  Lines or stacks over time. The pointer and the arrow keys move a cursor, whose values a tooltip shows.
  Dragging, or Shift with the arrow keys and then Enter, zooms the page's time range.
-->
<script lang="ts">
  import { formatNumber, formatTime } from '$lib/format';
  import ExemplarMarks from '$lib/metrics/ExemplarMarks.svelte';
  import type { Exemplar } from '$lib/metrics/exemplars';
  import { setParams } from '$lib/nav';
  import ChartLegend from './ChartLegend.svelte';
  import ChartTooltip from './ChartTooltip.svelte';
  import { crosshair } from './crosshair.svelte';
  import { areaPath, barPath, countAxis, linePaths, stack, timeTicks, unitAxis } from './scale';
  import { sum, type Series, type TimeChart } from './series';
  import { strokeOf } from './strokes';
  import { formatValue, type Unit } from './units';

  interface Period {
    from: number;
    to: number;
  }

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
    /** A period to shade, such as that of an incident. */
    marked?: Period;
    /** A value to draw a line at. */
    threshold?: number;
    /** From when on a site's data is missing. */
    missingFrom?: number;
    exemplars?: Exemplar[];
  }
  let {
    label,
    chart,
    stacked,
    range,
    step,
    unit,
    height = 184,
    marked,
    threshold,
    missingFrom,
    exemplars,
  }: Props = $props();

  const TOP = 8;
  const BOTTOM = 22;
  const LABEL_WIDTH = 64;
  const TICK_HEIGHT = 30;
  const CHARACTER_WIDTH = 7;
  /** How many series a screen reader hears at each position of the cursor. */
  const READOUT_MAX = 10;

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
  const series = $derived(
    chart.series.map((each, index) => ({ ...each, index, stroke: strokeOf(each.name, index, unit !== undefined) })),
  );
  // A refresh may remove a chosen series.
  const chosen = $derived(chosenNames.filter((name) => series.some((each) => each.name === name)));
  const drawn = $derived(series.filter(({ name }) => chosen.length === 0 || chosen.includes(name)));

  const last = $derived(times.length - 1);
  const at = $derived(Math.min(cursor ?? last, last));
  const selection = $derived.by(() => {
    const other = Math.min(anchor ?? at, last);
    return { from: times[Math.min(at, other)], to: times[Math.max(at, other)] + span };
  });
  const from = $derived(Math.min(range.from, times[0]));
  const to = $derived(Math.max(range.to, times[last] + span));
  const segments = $derived(stacked ? stack(drawn) : []);
  const plotHeight = $derived(height - TOP - BOTTOM);
  const ticks = $derived.by(() => {
    const values = stacked ? segments.flat(2) : drawn.flatMap(({ values }) => values.filter((v) => v !== undefined));
    if (threshold !== undefined) values.push(threshold);
    return unit ? unitAxis(values, unit, Math.floor(plotHeight / TICK_HEIGHT)) : countAxis(values);
  });
  const left = $derived(Math.max(44, 10 + CHARACTER_WIDTH * Math.max(...ticks.map(({ label }) => label.length))));

  const x = (time: number) => left + ((time - from) / (to - from)) * Math.max(width - left, 0);
  const y = (value: number) =>
    TOP + (1 - (value - ticks[0].value) / (ticks[ticks.length - 1].value - ticks[0].value)) * plotHeight;
  const frame = $derived({ times, step, span, x, y });

  const format = (value: number | undefined, digits = 4) =>
    value === undefined ? 'none' : unit ? formatValue(value, unit, digits) : formatNumber(value);
  /** Stacked buckets are counts: an empty one is zero, and together they have a total. */
  const isCounted = $derived(stacked && !unit);
  const valueAt = ({ values }: Series) => values[at] ?? (isCounted ? 0 : undefined);
  const summary = ({ values }: Series) => (isCounted ? sum(values) : values.findLast((value) => value !== undefined));

  const readings = $derived(
    drawn.flatMap((each, position) => {
      const value = valueAt(each);
      if (value === undefined) return [];
      const middle = stacked ? sum(segments[position][at]) / 2 : value;
      return { ...each, value, text: format(value), y: y(middle) };
    }),
  );
  const nearest = $derived.by(() => {
    const target = pointerY;
    if (target === undefined) return undefined;
    return readings.toSorted((a, b) => Math.abs(a.y - target) - Math.abs(b.y - target)).at(0)?.index;
  });
  const readout = $derived.by(() => {
    const values = drawn.slice(0, READOUT_MAX).map((each) => `${each.name} ${format(valueAt(each))}`);
    if (drawn.length > READOUT_MAX) values.push(`and ${drawn.length - READOUT_MAX} more`);
    return `${formatTime(times[at])} UTC: ${values.join(', ')}`;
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
    void setParams({ from, to });
  }

  function hideCursor() {
    cursor = anchor = pointerY = undefined;
  }

  function onkeydown(event: KeyboardEvent) {
    if (event.key === 'Enter') return zoom();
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

  function placeHatching({ style }: HTMLElement) {
    const { x, y, width, height } = band({ from: missingFrom ?? to, to });
    Object.assign(style, { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` });
  }
</script>

<div class="frame">
  <div
    class="plot"
    role="slider"
    tabindex="0"
    aria-label="{label}. Shift and the arrow keys select a period, Enter zooms in."
    aria-valuemin={0}
    aria-valuemax={last}
    aria-valuenow={at}
    aria-valuetext={readout}
    bind:clientWidth={width}
    {onkeydown}
    onpointerdown={point}
    onpointermove={point}
    onpointerup={() => (anchor === undefined || anchor === cursor ? (anchor = undefined) : zoom())}
    onpointerleave={hideCursor}
    onfocus={() => (cursor ??= last)}
    onblur={hideCursor}
  >
    {#if missingFrom !== undefined && missingFrom < to}<div class="missing" {@attach placeHatching}></div>{/if}
    <svg width="100%" {height} aria-hidden="true">
      {#if marked && marked.from < to && marked.to > from}<rect class="marked" {...band(marked)} />{/if}
      {#if cursor !== undefined}<rect class="cursor" {...band(selection)} />{/if}
      {#if cursor === undefined && crosshair.time !== undefined && crosshair.time >= from && crosshair.time <= to}
        <path class="crosshair" d="M{x(crosshair.time)} {TOP}v{plotHeight}" />
      {/if}
      {#each ticks as { value, label }, index (index)}
        <path class="grid" d="M{left} {Math.round(y(value)) + 0.5}H{width}" />
        <text x={left - 8} y={y(value) + 4} text-anchor="end">{label}</text>
      {/each}
      {#each timeTicks(from, to, (width - left) / LABEL_WIDTH) as { time, label } (time)}
        {#if x(time) < width - LABEL_WIDTH / 2}<text x={x(time)} y={height - 4} text-anchor="middle">{label}</text>{/if}
      {/each}
      {#if threshold !== undefined}<path class="threshold" d="M{left} {y(threshold)}H{width}" />{/if}
      {#each drawn as { values, stroke, index }, position (index)}
        <g color={stroke.color} class:faint={isEmphasizing && index !== pointed}>
          {#if isCounted}
            <path class="bars" d={barPath(segments[position], frame)} />
          {:else if stacked}
            <path class="area" d={areaPath(values, segments[position], frame)} />
          {:else}
            {@const { line, dots } = linePaths(values, frame)}
            <path class="line" class:thin={unit} d={line} stroke-dasharray={stroke.dashes} />
            <path class="dots" d={dots} />
          {/if}
        </g>
      {/each}
      {#each readings.filter(({ index }) => !stacked && index === nearest) as reading (reading.index)}
        <circle cx={x(times[at] + span / 2)} cy={reading.y} r="4" color={reading.stroke.color} />
      {/each}
    </svg>
    {#if cursor !== undefined}
      <ChartTooltip
        time={times[at]}
        entries={readings.map((reading) => ({ ...reading, isNearest: reading.index === nearest }))}
        filled={stacked}
        x={x(times[at] + span / 2)}
        {width}
      />
    {/if}
  </div>
  {#if unit && exemplars?.length}<ExemplarMarks {exemplars} {unit} {x} {y} top={TOP} bottom={TOP + plotHeight} />{/if}
</div>
<ChartLegend
  {label}
  entries={series.map((each) => ({ ...each, value: format(summary(each), 3) }))}
  filled={stacked}
  caption={isCounted ? 'Total' : 'Last value'}
  {chosen}
  onchoose={(names) => (chosenNames = names)}
  onpoint={(index) => (pointed = index)}
/>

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
