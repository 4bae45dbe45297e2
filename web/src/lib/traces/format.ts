// How the trace pages write durations and rates, and colour services.
import { formatValue } from '#lib/dashboards/units.ts';

export const NANOS_PER_MS = 1e6;

export const formatNanos = (nanos: number, digits = 3) => formatValue(nanos / 1e9, 'seconds', digits);

export const formatShare = (part: number, whole: number) => formatValue(whole ? part / whole : 0, 'ratio', 2);

const RATE_UNITS = Object.entries({ s: 1, min: 60, h: 3600, d: 86_400 });
/** A longer time range is "All time", and a mean since 1970 would mislead. */
const RATE_SECONDS_MAX = 20 * 365 * 86_400;

/** Writes rates in the shortest unit of time in which the `highest` count reaches one. */
export function rateFormat(highest: number, seconds: number): (count: number) => string {
  if (seconds > RATE_SECONDS_MAX) return (count) => `${formatValue(count, 'none', 2)} total`;
  const [unit, size] = RATE_UNITS.find(([, size]) => highest * size >= seconds) ?? RATE_UNITS[RATE_UNITS.length - 1];
  return (count) => `${formatValue((count * size) / seconds, 'none', 2)}/${unit}`;
}

/** The numbers of the colour tokens. Red means an error here, so it is left out and what resembles it comes last. */
const SERVICE_COLORS = [1, 2, 3, 8, 7, 6, 10, 5, 4];

export const serviceColor = (index: number) => `var(--series-${SERVICE_COLORS[index % SERVICE_COLORS.length]})`;

/** The nanoseconds between two RFC 3339 times. A double cannot hold the nanoseconds since 1970 exactly. */
export function nanosBetween(earlier: string, later: string): number {
  const belowMs = (time: string) => Number((/\.\d{3}(\d{1,6})/.exec(time)?.[1] ?? '').padEnd(6, '0'));
  return (Date.parse(later) - Date.parse(earlier)) * NANOS_PER_MS + (belowMs(later) - belowMs(earlier));
}
