// The zoomable time axis of the waterfall, in nanoseconds.
import { roundValues, type Tick } from '#lib/dashboards/scale.ts';
import { formatIn, multipleFor } from '#lib/dashboards/units.ts';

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
