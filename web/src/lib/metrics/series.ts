// Turns the series of an answer into legend names, chart data and tables.
import type { MetricPanel } from '#lib/dashboards/schema.ts';
import { sum, type TimeChart } from '#lib/dashboards/series.ts';
import { formatValue, type Unit } from '#lib/dashboards/units.ts';
import { formatTime } from '#lib/format.ts';
import type { Labels, NativeHistogram, Sample } from './api';
import type { Grid, MetricAnswer, MetricSeries } from './load';

type Result = Pick<MetricAnswer, 'queries' | 'series'>;

export const DRAWN_MAX = 100;
/** Differences between larger values could overflow. */
const MAGNITUDE_MAX = 1e300;
const NAME = '__name__';

/** Label names come from users, so `constructor` must not find Object's. */
const valueOf = (labels: Labels, name: string) => (Object.hasOwn(labels, name) ? labels[name] : '');

export function numberOf([, value]: Sample): number {
  return typeof value === 'string' ? Number(value.replace('Inf', 'Infinity')) : NaN;
}

export const hasHistograms = ({ samples }: MetricSeries) => samples.some(([, value]) => typeof value !== 'string');

export function describeLabels(labels: [string, string][]): string {
  return labels.map(([name, value]) => `${name}="${value}"`).join(', ');
}

/** The name of each series: its query's legend, or else the labels that tell it from the others. */
export function namesOf({ queries, series }: Result): string[] {
  const names = new Set(series.flatMap(({ labels }) => Object.keys(labels)));
  const differs = (name: string) =>
    series.some(({ labels }) => valueOf(labels, name) !== valueOf(series[0].labels, name));
  const telling = new Set([...names].filter(differs));

  return series.map(({ query, labels }) => {
    const { legend, query: text } = queries[query];
    const formatted = legend.replace(/\{\{\s*(.*?)\s*\}\}/g, (_, name: string) => valueOf(labels, name)).trim();
    if (formatted) return formatted;
    const others = Object.entries(labels).filter(
      ([name]) => name !== NAME && (series.length === 1 || telling.has(name)),
    );
    const metric = valueOf(labels, NAME);
    if (others.length === 0) return metric && (telling.has(NAME) || queries.length === 1) ? metric : text;
    const origin = telling.has(NAME) || series.length === 1 ? metric : '';
    const prefix = origin || (queries.length > 1 ? `Query ${query + 1}: ` : '');
    return origin ? `${origin}{${describeLabels(others)}}` : prefix + describeLabels(others);
  });
}

/** A step without a finite number stays empty. Of too many series, those with the highest peaks are kept. */
export function toChart(result: Result, { from, to, step }: Grid): TimeChart {
  const times = Array.from({ length: Math.round((to - from) / step) + 1 }, (_, index) => from + index * step);
  const names = namesOf(result);
  const all = result.series.map(({ samples, query }, index) => {
    const values: (number | undefined)[] = times.map(() => undefined);
    let peak = -1;
    for (const sample of samples) {
      const value = numberOf(sample);
      if (!(Math.abs(value) < MAGNITUDE_MAX)) continue;
      values[Math.round((sample[0] * 1000 - from) / step)] = value;
      peak = Math.max(peak, Math.abs(value));
    }
    return { name: names[index], queryId: result.queries[query].id, values, peak };
  });
  const drawable = all.filter(({ peak }) => peak >= 0);
  const highest = new Set(drawable.toSorted((a, b) => b.peak - a.peak).slice(0, DRAWN_MAX));
  // In the order of the answer, so that a refresh does not swap colours.
  const series = drawable
    .filter((each) => highest.has(each))
    .map(({ name, queryId, values }) => ({ name, queryId, values }));
  return { times, series, omitted: drawable.length - series.length };
}

export interface Cell {
  text: string;
  /** What it is sorted by, if not its text. */
  number?: number;
}

export interface SeriesTable {
  columns: { name: string; numeric: boolean; queryId?: string }[];
  rows: Cell[][];
}

const SAMPLES_LISTED_MAX = 100;

function describeHistogram({ count, sum, buckets = [] }: NativeHistogram): string {
  const short = (text: string) => (text.endsWith('Inf') ? text : String(Number(Number(text).toPrecision(4))));
  const lines = buckets.map(([ends, low, high, count]) => {
    const opening = ends === 1 || ends === 3 ? '[' : '(';
    const closing = ends === 0 || ends === 3 ? ']' : ')';
    return `${opening}${short(low)}, ${short(high)}${closing}: ${count}`;
  });
  return [`count ${count}, sum ${sum}`, ...lines].join('\n');
}

/** Without a unit, a value keeps all its digits. */
function cellOf(sample: Sample, unit: Unit): Cell {
  const [, value] = sample;
  if (typeof value !== 'string') return { text: describeHistogram(value), number: Number(value.count) };
  const number = numberOf(sample);
  return { text: unit === 'none' || Number.isNaN(number) ? value : formatValue(number, unit, 4), number };
}

/** The value of a series, or the samples of a range such as `up[5m]`. */
function cellOfSamples(samples: Sample[], unit: Unit): Cell {
  if (samples.length === 1) return cellOf(samples[0], unit);
  const listed = samples.slice(-SAMPLES_LISTED_MAX);
  const lines = listed.map((sample) => `${cellOf(sample, unit).text} at ${formatTime(sample[0] * 1000)}`);
  if (listed.length < samples.length) lines.unshift(`${samples.length - listed.length} earlier samples, then`);
  return { text: lines.join('\n') };
}

/** A column for each label, and one for each query. Series of different queries share a row if their labels agree. */
export function toTable({ queries, series }: Result, unit: Unit): SeriesTable {
  const namesIn = (query: number) =>
    new Set(series.filter((each) => each.query === query).map(({ labels }) => valueOf(labels, NAME)));
  const needsName = queries.length === 1 || queries.some((_, query) => namesIn(query).size > 1);
  const labels = [...new Set(series.flatMap((each) => Object.keys(each.labels)))]
    .filter((name) => name !== NAME || needsName)
    .sort((a, b) => Number(b === NAME) - Number(a === NAME) || a.localeCompare(b));

  const rows = new Map<string, Cell[]>();
  for (const each of series) {
    const values = labels.map((name) => valueOf(each.labels, name));
    const key = JSON.stringify(values);
    const row = rows.get(key) ?? [...values, ...queries.map(() => '')].map((text): Cell => ({ text }));
    row[labels.length + each.query] = cellOfSamples(each.samples, unit);
    rows.set(key, row);
  }
  const heading = (legend: string, index: number) => {
    if (legend && !legend.includes('{{')) return legend;
    if (queries.length === 1) return 'Value';
    const [metric] = namesIn(index);
    const isTelling = !needsName && queries.every((_, other) => other === index || !namesIn(other).has(metric));
    return (isTelling && metric) || `Query ${index + 1}`;
  };
  const columns = [
    ...labels.map((name) => ({ name: name === NAME ? 'Metric' : name, numeric: false })),
    ...queries.map(({ legend, id }, index) => ({ name: heading(legend, index), numeric: true, queryId: id })),
  ];
  return { columns, rows: [...rows.values()] };
}

/** What a chart shows, as a row for each series. */
export function toSummary(result: Result, unit: Unit): SeriesTable {
  const names = namesOf(result);
  const rows = result.series.map(({ samples }, index) => {
    const values = samples.map(numberOf).filter(Number.isFinite);
    const statistics = [Math.min(...values), sum(values) / values.length, Math.max(...values)];
    const cell = (number: number) =>
      values.length > 0 ? { text: formatValue(number, unit, 4), number } : { text: '' };
    return [{ text: names[index] }, cellOfSamples(samples.slice(-1), unit), ...statistics.map(cell)];
  });
  const columns = ['Series', 'Last', 'Minimum', 'Mean', 'Maximum'].map((name, index) => ({ name, numeric: index > 0 }));
  return { columns, rows };
}

export interface Sorting {
  column: string;
  descending: boolean;
}

const collator = new Intl.Collator('en', { numeric: true });

/** Cells without a number come last in either direction. */
export function sortRows({ columns, rows }: SeriesTable, sorting: Sorting | undefined): Cell[][] {
  const index = columns.findIndex(({ name }) => name === sorting?.column);
  if (index < 0) return rows;
  const direction = sorting?.descending ? -1 : 1;
  return rows.toSorted((a, b) => {
    if (!columns[index].numeric) return direction * collator.compare(a[index].text, b[index].text);
    const [first, second] = [a, b].map((row) => row[index].number ?? NaN);
    return Number(Number.isNaN(first)) - Number(Number.isNaN(second)) || direction * (first - second) || 0;
  });
}

/** The latest value of each series that has numbers, the largest first. */
export function latestValues(result: Result): { label: string; value: number; queryId?: string }[] {
  const names = namesOf(result);
  const values = result.series.flatMap((each, index) =>
    hasHistograms(each)
      ? []
      : each.samples
          .slice(-1)
          .map((sample) => ({ label: names[index], value: numberOf(sample), queryId: result.queries[each.query].id })),
  );
  const rank = (value: number) => (Number.isNaN(value) ? -Infinity : value);
  return values.sort((a, b) => rank(b.value) - rank(a.value) || 0);
}

type Reducer = NonNullable<MetricPanel['reduce']>;

const REDUCE: Record<Reducer, (values: number[]) => number> = {
  last: (values) => values[values.length - 1],
  sum,
  mean: (values) => sum(values) / values.length,
  min: (values) => Math.min(...values),
  max: (values) => Math.max(...values),
  count: (values) => values.length,
};

/** Leaves each series one value, as if the queries had been evaluated at the end of the range. */
export function reduceAnswer(answer: MetricAnswer, reducer: Reducer): MetricAnswer {
  const series = answer.series.map((each): MetricSeries => {
    const values = each.samples.map(numberOf).filter(Number.isFinite);
    const value = values.length > 0 ? REDUCE[reducer](values) : NaN;
    return { ...each, samples: [[answer.range.to / 1000, String(value)]] };
  });
  return { ...answer, grid: undefined, series };
}
