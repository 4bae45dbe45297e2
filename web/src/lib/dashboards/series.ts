// Turns result rows into chart data. `stats` returns group keys as text and aggregates as numbers.
import { columnsOf, get, text, type Row } from '#lib/search/row.ts';
import type { Figure } from './lines';
import type { Unit } from './units';

export interface Series {
  name: string;
  /** One for each time of the chart; undefined where the result has no value. */
  values: (number | undefined)[];
  unit?: Unit;
  /** The id of the PromQL or LogQL query that returned it. */
  queryId?: string;
  /** The numbers of a VQL result that it is made of. */
  figures?: Figure[];
  /** The times of its anomalies, each with the value that was expected. */
  anomalies?: Map<number, number | undefined>;
}

export interface TimeChart {
  times: number[];
  series: Series[];
  /** How many series are left out, or summed as "Other". */
  omitted: number;
}

/** As many as there are distinguishable colours. */
const SERIES_MAX = 6;

export const sum = (values: (number | undefined)[]) => values.reduce<number>((total, value) => total + (value ?? 0), 0);

/** What the query tells about the columns of its result. */
export interface Columns {
  /** They label rows even if they hold numbers, as the buckets of `by (size:100)` do. */
  keys?: string[];
  units?: Map<string, Unit>;
  /** A group without events has no row, and would have 0 in these. */
  counts?: string[];
  /** The one in which the pipe `anomaly` looks. */
  judged?: string;
}

const ANOMALY_COLUMNS = ['anomaly', 'anomaly_score', 'anomaly_expected'];

/** Separates the columns that hold numbers from those that label them. Verdicts on anomalies are neither. */
export function splitColumns(rows: Row[], keys: string[] = []): { numbers: string[]; labels: string[] } {
  const isJudged = rows.some((row) => typeof row.anomaly === 'boolean');
  const columns = columnsOf(rows).filter((column) => !(isJudged && ANOMALY_COLUMNS.includes(column)));
  const types = (column: string) =>
    new Set(rows.flatMap((row) => (get(row, column) == null ? [] : typeof row[column])));
  const numbers = columns.filter((column) => !keys.includes(column) && [...types(column)].join() === 'number');
  return { numbers, labels: columns.filter((column) => !numbers.includes(column)) };
}

export const labelOf = (row: Row, labels: string[]) =>
  labels
    .map((column) => text(get(row, column)))
    .filter(Boolean)
    .join(' · ');

const BUCKETS_MAX = 5000;

/** Adds the buckets of the period that have no row. Calendar months, which have no fixed step, stay as they are. */
function allBuckets(times: number[], { from, to, step }: Buckets): number[] {
  const isRegular = times.length > 0 && times.every((time) => (time - times[0]) % step === 0);
  if (!isRegular) return times;
  const first = times[0] - Math.max(0, Math.ceil((times[0] - from) / step)) * step;
  const length = Math.floor((Math.max(to - 1, times[times.length - 1]) - first) / step) + 1;
  return length > BUCKETS_MAX ? times : Array.from({ length }, (_, index) => first + index * step);
}

interface Buckets {
  from: number;
  to: number;
  step: number;
}

export const timeOf = (row: Row) => Date.parse(text(row._time));

export const timesOf = (rows: Row[]) => [...new Set(rows.map(timeOf))].filter(Number.isFinite).sort((a, b) => a - b);

/** One series for each combination of labels and each numeric column. Only the largest are kept. */
export function toTimeChart(rows: Row[], stacked: boolean, known: Columns = {}, buckets?: Buckets): TimeChart {
  const timed = rows.filter((row) => !Number.isNaN(timeOf(row)));
  const times = buckets && known.counts?.length ? allBuckets(timesOf(rows), buckets) : timesOf(rows);
  const columns = splitColumns(timed, known.keys);
  const labels = columns.labels.filter((column) => column !== '_time' && column !== '_id');
  const isGrouped = timed.some((row) => labelOf(row, labels));

  const points = new Map<
    string,
    { column: string; figures: Figure[]; byTime: Map<number, number>; anomalies: Map<number, number | undefined> }
  >();
  for (const row of timed) {
    const group = isGrouped ? labelOf(row, labels) || '(none)' : '';
    for (const column of columns.numbers) {
      const value = get(row, column);
      if (typeof value !== 'number') continue;
      const name = group && columns.numbers.length > 1 ? `${group} · ${column}` : group || column;
      const entry = points.get(name) ?? { column, figures: [] as Figure[], byTime: new Map(), anomalies: new Map() };
      entry.figures.push({ row, column });
      entry.byTime.set(timeOf(row), (entry.byTime.get(timeOf(row)) ?? 0) + value);
      if (row.anomaly === true && column === (known.judged ?? columns.numbers[0])) {
        entry.anomalies.set(timeOf(row), typeof row.anomaly_expected === 'number' ? row.anomaly_expected : undefined);
      }
      points.set(name, entry);
    }
  }

  const ranked = [...points]
    .map(([name, entry]) => ({ name, ...entry, size: sum([...entry.byTime.values()].map(Math.abs)) }))
    // An anomaly must not be hidden because its series is small.
    .sort((a, b) => Math.sign(b.anomalies.size) - Math.sign(a.anomalies.size) || b.size - a.size);
  // Stacked bars must add up to the total, so their remainder takes the last colour.
  const rest = ranked.splice(stacked && ranked.length > SERIES_MAX ? SERIES_MAX - 1 : SERIES_MAX);
  // Not by size, so that a refresh does not swap colours: groups by name, otherwise as in the query.
  const position = (name: string) => columns.numbers.indexOf(name);
  const series: Series[] = ranked
    .sort((a, b) => (isGrouped ? a.name.localeCompare(b.name) : position(a.name) - position(b.name)))
    .map(({ name, column, figures, byTime, anomalies }) => {
      const absent = known.counts?.includes(column) ? 0 : undefined;
      return {
        name,
        unit: known.units?.get(column),
        figures,
        anomalies,
        values: times.map((time) => byTime.get(time) ?? absent),
      };
    });
  if (stacked && rest.length > 0) {
    const other = new Map<number, number>();
    for (const { byTime } of rest) for (const [time, value] of byTime) other.set(time, (other.get(time) ?? 0) + value);
    const anomalies = new Map(
      rest.flatMap((each) => [...each.anomalies.keys()].map((time) => [time, undefined] as const)),
    );
    series.push({
      name: `${rest.length} others`,
      unit: series[0].unit,
      figures: rest.flatMap(({ figures }) => figures),
      anomalies,
      values: times.map((time) => other.get(time)),
    });
  }
  return { times, series, omitted: rest.length };
}

/** The shortest distance between two times, if there are two. */
export function shortestGap(times: number[]): number | undefined {
  return times.length < 2 ? undefined : Math.min(...times.slice(1).map((time, index) => time - times[index]));
}

/** A chart for each unit, since a count cannot be read on an axis of bytes. */
export function byUnit(chart: TimeChart): TimeChart[] {
  const units = new Set(chart.series.map(({ unit = 'none' }) => unit));
  return [...units].map((each) => ({ ...chart, series: chart.series.filter(({ unit = 'none' }) => unit === each) }));
}
