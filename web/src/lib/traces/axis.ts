// The axes of the trace pages, in nanoseconds: durations in the scatter plot, and the zoomable time of the waterfall.
import { roundValues, type Tick } from '$lib/dashboards/scale';
import { formatIn, multipleFor } from '$lib/dashboards/units';

const DURATION_MIN = 1000;
const DURATION_TICKS_MAX = 7;

/** A logarithmic axis, so that one slow trace does not flatten the others. `share` is 0 at its bottom, 1 at its top. */
export function durationAxis(durations: number[]): { ticks: number[]; share: (nanos: number) => number } {
  const low = Math.max(Math.min(...durations), DURATION_MIN);
  const high = Math.max(...durations, low);
  const between = (base: number, factors: number[]) => {
    const all = Array.from({ length: 21 }, (_, power) => factors.map((factor) => factor * base ** power)).flat();
    const first = all.findLastIndex((tick) => tick <= low);
    return all.slice(first, all.findIndex((tick) => tick > high) + 1);
  };
  const finer = [between(10, [1, 2, 5]), between(10, [1, 3]), between(10, [1])];
  const ticks = finer.find(({ length }) => length <= DURATION_TICKS_MAX) ?? between(1000, [1]);
  const height = Math.log(ticks[ticks.length - 1] / ticks[0]);
  return { ticks, share: (nanos) => Math.log(Math.max(nanos, ticks[0]) / ticks[0]) / height };
}

/** A part of a trace, in nanoseconds since its start. */
export interface Interval {
  start: number;
  end: number;
}

const ZOOM_MIN = 100;

/** Moves an interval into a trace of length `total`, keeping its length if possible. */
export function confine({ start, end }: Interval, total: number): Interval {
  const length = Math.round(Math.max(ZOOM_MIN, Math.min(end - start, total)));
  const confined = Math.round(Math.max(0, Math.min(start, total - length)));
  return { start: confined, end: confined + length };
}

/** Moves the start and the end by multiples of the interval's length. */
export function stretch({ start, end }: Interval, startBy: number, endBy: number): Interval {
  return { start: start + startBy * (end - start), end: end + endBy * (end - start) };
}

/** Reads `START-END` from the URL. Anything else is the whole trace. */
export function readZoom(text: string, total: number): Interval {
  const [, start = 0, end = total] = /^(\d{1,19})-(\d{1,19})$/.exec(text) ?? [];
  return confine({ start: Number(start), end: Number(end) }, total);
}

export const percentOf = (nanos: number, { start, end }: Interval) => (100 * (nanos - start)) / (end - start);

/** About `count` round times within an interval, with enough digits to tell them apart. */
export function offsetTicks({ start, end }: Interval, count: number): Tick[] {
  const multiple = multipleFor(end / 1e9, 'seconds');
  const size = multiple.size * 1e9;
  return roundValues(start / size, end / size, Math.max(count, 1), 0)
    .map((tick) => ({ value: tick * size, label: tick === 0 ? '0' : formatIn(tick * multiple.size, multiple, 12) }))
    .filter(({ value }) => value >= start && value < end);
}
