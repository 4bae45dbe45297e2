// Turns the series of a range query into the cells of a heat map.
import type { Sample } from '#lib/metrics/api.ts';
import type { Grid, MetricAnswer, MetricSeries } from '#lib/metrics/load.ts';
import { hasHistograms, namesOf, numberOf } from '#lib/metrics/series.ts';
import { roundValues } from './scale';

export interface HeatCells {
  /** The edges of the columns. A sample describes the step before its time. */
  times: number[];
  /** The edges of the rows. */
  bounds: number[];
  /** Given if the rows are series instead of ranges of values. */
  rowNames?: string[];
  /** By column, and then by row from the bottom. */
  counts: number[][];
}

interface Entry {
  seconds: number;
  /** The upper edge of its row. */
  bound: number;
  count: number;
}

type Rows = Pick<HeatCells, 'bounds' | 'rowNames'> & { entries: Entry[] };

const RANGES = 12;

const parseBound = (text: string) => Number(text.replace('Inf', 'Infinity'));
const ascending = (numbers: number[]) => [...new Set(numbers)].sort((a, b) => a - b);
const finite = (samples: Sample[]) => samples.filter((sample) => Number.isFinite(numberOf(sample)));
const isBucket = ({ labels }: MetricSeries) => !Number.isNaN(parseBound(labels.le ?? 'none'));

export const areHistograms = (series: MetricSeries[]) =>
  series.some(hasHistograms) || (series.length > 0 && series.every(isBucket));

/** Each bucket includes the lower ones of its histogram. Histograms may differ in their buckets. */
function classicBuckets(series: MetricSeries[]): Rows {
  const boundOf = ({ labels }: MetricSeries) => parseBound(labels.le);
  const countedSoFar = new Map<string, number>();
  const entries: Entry[] = [];
  for (const bucket of series.toSorted((a, b) => boundOf(a) - boundOf(b) || 0)) {
    const histogram = JSON.stringify([bucket.query, { ...bucket.labels, le: '' }]);
    for (const sample of finite(bucket.samples)) {
      const key = `${sample[0]} ${histogram}`;
      const below = countedSoFar.get(key) ?? 0;
      const count = numberOf(sample) - below;
      // Rounding errors of rates would show as faint cells.
      if (count <= below * 1e-9) continue;
      countedSoFar.set(key, below + count);
      entries.push({ seconds: sample[0], bound: boundOf(bucket), count });
    }
  }
  const uppers = ascending(series.map(boundOf));
  return { bounds: [uppers[0] > 0 ? 0 : -Infinity, ...uppers], entries };
}

function nativeBuckets(series: MetricSeries[]): Rows {
  const entries = series
    .flatMap(({ samples }) => samples)
    .flatMap(([seconds, value]) => {
      const buckets = typeof value === 'string' ? [] : (value.buckets ?? []);
      return buckets.map(([, low, high, count]) => ({
        seconds,
        low: parseBound(low),
        bound: parseBound(high),
        count: Number(count),
      }));
    });
  const edges = ascending(entries.flatMap(({ low, bound }) => [low, bound]));
  // The bucket of zero may have no width.
  const needsFloor = entries.some(({ bound }) => bound === edges[0]);
  return { bounds: needsFloor ? [-Infinity, ...edges] : edges, entries };
}

function countedValues(series: MetricSeries[]): Rows {
  const samples = series.flatMap(({ samples }) => finite(samples));
  const values = ascending([0, ...samples.map(numberOf)]);
  const bounds = roundValues(values[0], values[values.length - 1] || 1, RANGES, 0);
  const uppers = bounds.slice(1);
  const entries = samples.map((sample) => {
    const bound = uppers.find((upper) => numberOf(sample) <= upper) ?? uppers[uppers.length - 1];
    return { seconds: sample[0], bound, count: 1 };
  });
  return { bounds, entries };
}

type Result = Pick<MetricAnswer, 'queries' | 'series'>;

function rowPerSeries(result: Result): Rows {
  const names = namesOf(result);
  const rowNames = [...new Set(names)].sort((a, b) => parseBound(a) - parseBound(b) || a.localeCompare(b));
  const entries = result.series.flatMap(({ samples }, index) => {
    const bound = rowNames.indexOf(names[index]) + 1;
    return finite(samples).map((sample) => ({ seconds: sample[0], bound, count: numberOf(sample) }));
  });
  return { bounds: [...rowNames.keys(), rowNames.length], rowNames, entries };
}

function rowsOf(result: Result, distribution: boolean): Rows {
  if (result.series.some(hasHistograms)) return nativeBuckets(result.series);
  if (distribution) return countedValues(result.series);
  return result.series.every(isBucket) ? classicBuckets(result.series) : rowPerSeries(result);
}

export function toHeatCells(result: Result, { from, to, step }: Grid, distribution = false): HeatCells {
  const { bounds, rowNames, entries } = rowsOf(result, distribution);
  const times = Array.from({ length: Math.round((to - from) / step) + 2 }, (_, index) => from + (index - 1) * step);
  const rowByBound = new Map(bounds.slice(1).map((bound, row) => [bound, row]));
  const counts = times.slice(1).map(() => Array<number>(rowByBound.size).fill(0));
  for (const { seconds, bound, count } of entries) {
    const column = counts[Math.round((seconds * 1000 - from) / step)];
    if (column) column[rowByBound.get(bound) ?? 0] += count;
  }
  return { times, bounds, rowNames, counts };
}
