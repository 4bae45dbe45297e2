// Turns the node's series per log level into histogram buckets of errors, warnings and other events.
import { formatTime, plural } from '#lib/format.ts';
import { parseDuration } from '#lib/time-range.ts';
import { severityTone } from '#lib/ui/severity.ts';
import type { Hits } from './query';
import { levelOf } from './common';
import { literal } from './vql';

export interface Bucket {
  from: number;
  to: number;
  errors: number;
  warnings: number;
  total: number;
}

export function toBuckets({ series, step_s }: Hits): Bucket[] {
  const buckets = (series[0]?.timestamps ?? []).map((time) => {
    const from = Date.parse(time);
    return { from, to: from + step_s * 1000, errors: 0, warnings: 0, total: 0 };
  });
  for (const { fields, values } of series) {
    const tone = severityTone(levelOf(fields));
    buckets.forEach((bucket, at) => {
      const count = values[at] ?? 0;
      bucket.total += count;
      if (tone === 'bad') bucket.errors += count;
      if (tone === 'warn') bucket.warnings += count;
    });
  }
  return buckets;
}

/** The coloured parts of a bar. */
export type Part = 'bad' | 'warn';

/** The filter for the events that a part counts. */
export function conditionOf({ series }: Hits, part: Part): string {
  const levels = series.map(({ fields }) => levelOf(fields)).filter((level) => severityTone(level) === part);
  return `level:in(${levels.map(literal).join(', ')})`;
}

/** One bucket that spans all of these. */
export function merge(buckets: Bucket[]): Bucket {
  const sum = (key: keyof Bucket) => buckets.reduce((total, bucket) => total + bucket[key], 0);
  return {
    from: buckets[0].from,
    to: buckets[buckets.length - 1].to,
    errors: sum('errors'),
    warnings: sum('warnings'),
    total: sum('total'),
  };
}

/** Writes times only as precisely as these buckets need. */
export function timeLabels(buckets: Bucket[]): (time: number) => string {
  const step = buckets[0].to - buckets[0].from;
  if (step >= 7 * 86_400_000) return (time) => formatTime(time, 'date');
  // Before a change of the clocks, bars do not begin at midnight, and a date alone would name the wrong period.
  if (step >= 86_400_000) return (time) => formatTime(time).replace(/( 00:00)?:00$/, '');
  if (step * buckets.length > 86_400_000) return (time) => formatTime(time).slice(5, 16);
  return (time) => formatTime(time, step >= 60_000 ? 'minute' : step >= 1000 ? 'time' : 'millis');
}

const ROUND_INTERVALS = '10ms 50ms 100ms 500ms 1s 5s 10s 30s 1m 2m 5m 10m 30m 1h 3h 6h 12h 1d 2d 7d'
  .split(' ')
  .map((text) => parseDuration(text) ?? 0);

/** A round distance between axis labels that is a multiple of `step` and at least `bars` bars wide. */
export function tickInterval(step: number, bars: number): number {
  return ROUND_INTERVALS.find((interval) => interval % step === 0 && interval >= step * bars) ?? step * Math.ceil(bars);
}

export function describeBucket({ from, to, errors, warnings, total }: Bucket, label: (time: number) => string): string {
  return `${label(from)} – ${label(to)}: ${plural(total, 'event')}, ${plural(errors, 'error')}, ${plural(warnings, 'warning')}`;
}
