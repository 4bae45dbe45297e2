// Axis ticks and SVG paths for time-series charts.
import { formatCompact, formatTime } from '#lib/format.ts';
import { zoneOffset } from '#lib/time-zone.ts';
import type { Series } from './series';
import { formatIn, multipleFor, type Unit } from './units';

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const TIME_STEPS = [
  ...[1, 5, 15, 30].map((n) => n * 1000),
  ...[1, 2, 5, 10, 15, 30].map((n) => n * MINUTE),
  ...[1, 2, 3, 6, 12].map((n) => n * HOUR),
  ...[1, 2, 7, 14, 30, 90, 180].map((n) => n * DAY),
];

export interface Tick {
  value: number;
  label: string;
}

/** A value may exceed the axis by this share of a step, so that 100.1 % does not need a tick at 120 %. */
const OVERSHOOT = 0.03;

/** Multiples of a round step that span `low` to `high`, in at most about `count` steps of at least `stepMin`. */
export function roundValues(low: number, high: number, count: number, stepMin: number): number[] {
  const rough = Math.max((high - low) / (count + OVERSHOOT), stepMin);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10);
  const first = Math.floor(low / step + OVERSHOOT);
  const last = Math.max(Math.ceil(high / step - OVERSHOOT), first + 1);
  return Array.from({ length: last - first + 1 }, (_, index) => (first + index) * step);
}

const lowest = (values: number[]) => values.reduce((a, b) => Math.min(a, b), Infinity);
const highest = (values: number[]) => values.reduce((a, b) => Math.max(a, b), -Infinity);
const wholeStep = (values: number[]) => (values.every(Number.isInteger) ? 1 : 0);

/** Round values that span zero and all of `values`. */
export function countAxis(values: number[], count = 4): Tick[] {
  const low = Math.min(lowest(values), 0);
  const high = Math.max(highest(values), 0) || (low < 0 ? 0 : 1);
  return roundValues(low, high, count, wholeStep(values)).map((value) => ({ value, label: formatCompact(value) }));
}

/** Values that are round in a multiple of the unit. Zero is left out if it would flatten the lines. */
export function unitAxis(values: number[], unit: Unit, count: number): Tick[] {
  let low = lowest(values);
  let high = highest(values);
  const magnitude = Math.max(-low, high);
  const isFlat = high - low < magnitude * 1e-9;
  if (magnitude < 1e-290) {
    low = 0;
    high = 1;
  } else if (isFlat || high - low > magnitude / 2 || unit === 'percent' || unit === 'ratio') {
    low = Math.min(low, 0);
    high = Math.max(high, 0);
  }
  const multiple = multipleFor(Math.max(-low, high), unit);
  const { size } = multiple;
  const ticks = roundValues(
    low / size,
    high / size,
    count,
    unit === 'none' || unit === 'bytes' ? wholeStep(values) / size : 0,
  );
  // Enough digits to tell neighbours apart.
  const digits = Math.max(3, Math.ceil(Math.log10(Math.max(-low, high) / size / (ticks[1] - ticks[0]))) + 1);
  return ticks.map((tick) => {
    const value = tick * size;
    return { value, label: value === 0 ? '0' : formatIn(value, multiple, digits) };
  });
}

/** At most about `count` round times between `from` and `to`, in the chosen time zone. */
export function timeTicks(from: number, to: number, count: number): { time: number; label: string }[] {
  const rough = (to - from) / Math.max(count, 1);
  const step = TIME_STEPS.find((each) => each >= rough) ?? Math.ceil(rough / DAY) * DAY;
  const ticks = [];
  for (let wall = Math.ceil((from + zoneOffset(from)) / step) * step; wall < to + DAY; wall += step) {
    const time = wall - zoneOffset(wall - zoneOffset(wall));
    if (time >= to) break;
    // The clocks skip this time when they are put forward.
    if (time + zoneOffset(time) !== wall) continue;
    const date = formatTime(time, 'date').slice(step > 30 * DAY ? 0 : 5);
    ticks.push({ time, label: wall % DAY === 0 ? date : formatTime(time, step < MINUTE ? 'time' : 'minute') });
  }
  return ticks;
}

/** The lower and upper end of every bar segment. Negative values stack downwards from zero. */
export function stack(series: Series[]): [number, number][][] {
  const [above, below]: number[][] = [[], []];
  return series.map(({ values }) =>
    values.map((value = 0, index) => {
      const ends = value < 0 ? below : above;
      const start = ends[index] ?? 0;
      return [start, (ends[index] = start + value)];
    }),
  );
}

export interface Frame {
  times: number[];
  /** The distance between two times in milliseconds. */
  step: number;
  /** How long a value lasts: a step for a bucket, and 0 for a sample. */
  span: number;
  x: (time: number) => number;
  y: (value: number) => number;
}

export function barPath(segments: [number, number][], { times, step, x, y }: Frame): string {
  const bar = ([start, end]: [number, number], index: number) => {
    const [left, right] = [x(times[index]), x(times[index] + step)];
    const width = Math.max(1, (right - left) * 0.85);
    return start === end ? '' : `M${left} ${y(start)}V${y(end)}h${width}V${y(start)}z`;
  };
  return segments.map(bar).join('');
}

/** The band of a stacked series. It ends where a value is missing, and a value without neighbours gets a thin bar. */
export function areaPath(values: Series['values'], segments: [number, number][], { times, x, y }: Frame): string {
  let path = '';
  let run: number[] = [];
  const edge = (end: 0 | 1) => run.map((index) => `${x(times[index])} ${y(segments[index][end])}`);
  values.forEach((value, index) => {
    if (value === undefined) return;
    run.push(index);
    if (values[index + 1] !== undefined) return;
    if (run.length === 1) path += `M${edge(0)}h-2V${y(segments[index][1])}h2z`;
    else path += `M${[...edge(1), ...edge(0).reverse()].join('L')}z`;
    run = [];
  });
  return path;
}

export function pointsPath(values: Series['values'], { times, span, x, y }: Frame): string {
  return values
    .map((value, index) => (value === undefined ? '' : `M${x(times[index] + span / 2)} ${y(value)}h0`))
    .join('');
}

/** A line that breaks where a bucket has no value, and dots for the points that have no neighbour. */
export function linePaths(
  values: Series['values'],
  { times, step, span, x, y }: Frame,
): { line: string; dots: string } {
  // Calendar months differ in length, hence the tolerance.
  const joined = (a: number, b: number) =>
    values[a] !== undefined && values[b] !== undefined && times[b] - times[a] < 1.5 * step;
  const paths = { line: '', dots: '' };
  values.forEach((value, index) => {
    if (value === undefined) return;
    const point = `${x(times[index] + span / 2)} ${y(value)}`;
    if (joined(index - 1, index)) paths.line += `L${point}`;
    else if (joined(index, index + 1)) paths.line += `M${point}`;
    else paths.dots += `M${point}h0`;
  });
  return paths;
}
