// Runs the queries of a chart or table: chooses the step, substitutes variables and gathers the answers.
import { ApiError } from '#lib/api/index.ts';
import type { MetricQuery } from '#lib/dashboards/schema.ts';
import type { Context } from '#lib/dashboards/variables.ts';
import type { Row } from '#lib/search/row.ts';
import { parseDuration } from '#lib/time-range.ts';
import { post, type Labels, type Period, type QueryData, type Reply, type Sample } from './api';
import { locateError } from './language';
import { linesOf, queryLoki } from './loki';
import { selectorsOf } from './promql';
import { expand, type Timing } from './template';
import { MISSING, withoutPosition } from './warnings';

export interface MetricSeries {
  /** The index of the query that returned it. */
  query: number;
  labels: Labels;
  /** In the order of time. */
  samples: Sample[];
}

/** The times of a range query, in milliseconds. */
export interface Grid extends Period {
  step: number;
}

export interface MetricAnswer {
  queries: MetricQuery[];
  /** The queries as they were sent, with their variables replaced. */
  expressions: string[];
  range: Period;
  /** Absent if the queries were evaluated only at the end of the range. */
  grid?: Grid;
  series: MetricSeries[];
  /** What LogQL's log queries return, the newest first. */
  lines?: Row[];
  warnings: string[];
  infos: string[];
  answeredAt: number;
}

/** For each query. More would make the page slow; the node warns when it leaves some out. */
const SERIES_MAX = 1000;
const PIXELS_PER_STEP = 3;
const STEPS = '1s 2s 5s 10s 15s 30s 1m 2m 5m 10m 15m 30m 1h 2h 3h 6h 12h 1d'
  .split(' ')
  .map((text) => parseDuration(text) ?? 0);
const DAY = 86_400_000;

/** Round steps at multiples of the step, so that a refresh moves the chart without changing its shape. */
export function gridOf({ from, to }: Period, width: number, stepMin: number): Grid {
  const rough = Math.max((to - from) / Math.max(width / PIXELS_PER_STEP, 60), stepMin);
  const step = STEPS.find((each) => each >= rough) ?? Math.ceil(rough / DAY) * DAY;
  return { from: Math.floor(from / step) * step, to: Math.floor(to / step) * step, step };
}

/** The longest of the usual intervals, which is assumed where there are no samples to measure. */
const SAMPLE_INTERVAL_DEFAULT = 60_000;
/** How far back samples are measured, and how long the result is used. */
const MEASURE_MS = 600_000;
const MEASURED_MAX = 500;
const measured = new Map<string, number>();

/** The median distance between samples, in whole seconds, of the series in which it is longest. */
export function sampleIntervalOf(series: Pick<MetricSeries, 'samples'>[]): number | undefined {
  const medians = series.flatMap(({ samples }) => {
    const gaps = samples.slice(1).map(([time], index) => time - samples[index][0]);
    return gaps.sort((a, b) => a - b)[(gaps.length - 1) >> 1] ?? [];
  });
  return medians.length > 0 ? Math.max(1, Math.round(Math.max(...medians))) * 1000 : undefined;
}

async function measureInterval(selector: string, time: number, signal: AbortSignal): Promise<number | undefined> {
  const key = `${Math.floor(time / MEASURE_MS)} ${selector}`;
  const known = measured.get(key);
  if (known) return known;
  const form = { query: `${selector}[${MEASURE_MS}ms]`, time: time / 1000, limit: 20 };
  // If this fails, so does the query itself, with an error that is about the user's text.
  const reply = await post<QueryData>('query', form, signal).catch(() => undefined);
  const interval = reply && sampleIntervalOf(seriesOf(reply.data, 0));
  if (measured.size >= MEASURED_MAX) measured.clear();
  if (interval) measured.set(key, interval);
  return interval;
}

/** The sample interval of the selectors whose range depends on the step; 0 if there are none. */
async function sampleIntervalFor(queries: MetricQuery[], context: Context, signal: AbortSignal): Promise<number> {
  const selectors = queries.flatMap(({ query }) =>
    selectorsOf(query)
      .filter(({ range }) => /^\$\{?(?:__rate_|__)?interval\b/.test(range ?? ''))
      .map(({ start, end }) => expand(query.slice(start, end), context).text),
  );
  if (selectors.length === 0) return 0;
  const intervals = [...new Set(selectors)].map((selector) => measureInterval(selector, context.to, signal));
  // A metric that is absent must not coarsen the others.
  const known = (await Promise.all(intervals)).filter((interval) => interval !== undefined);
  return known.length > 0 ? Math.max(...known) : SAMPLE_INTERVAL_DEFAULT;
}

export function seriesOf(data: QueryData, query: number): MetricSeries[] {
  switch (data.resultType) {
    case 'scalar':
    case 'string':
      return [{ query, labels: {}, samples: [data.result] }];
    case 'vector':
      return data.result.map(({ metric, value, histogram }) => {
        const sample = value ?? histogram;
        return { query, labels: metric, samples: sample ? [sample] : [] };
      });
    case 'matrix':
      return data.result.map(({ metric, values = [], histograms = [] }) => {
        return { query, labels: metric, samples: [...values, ...histograms].sort((a, b) => a[0] - b[0]) };
      });
  }
}

export interface MetricRequest {
  queries: MetricQuery[];
  context: Context;
  /** Evaluates the queries only at the end of the time range. */
  instant: boolean;
  /** Of the chart, in pixels. */
  width: number;
  /** The queries are LogQL. */
  loki?: boolean;
}

/** Counts of lines need wider steps than samples to show a shape. */
const LOKI_WIDTH_SHARE = 1 / 3;

async function loadLoki(
  { queries, context, instant, width }: MetricRequest,
  signal: AbortSignal,
): Promise<MetricAnswer> {
  const { from, step } = gridOf(context, width * LOKI_WIDTH_SHARE, 0);
  // Each value counts the step before its time, so that these cover the range up to its very end.
  const grid = instant ? undefined : { from: from + step, to: Math.ceil(context.to / step) * step, step };
  const expanded = queries.map(({ query }) => expand(query, context, { step, sampleInterval: 0, instant }).text);
  const replies = await Promise.all(expanded.map((query) => queryLoki(query, context, grid, signal)));
  return {
    queries,
    // Only PromQL has exemplars to look up.
    expressions: [],
    range: { from: context.from, to: context.to },
    grid,
    series: replies.flatMap(({ data }, index) => (data.resultType === 'streams' ? [] : seriesOf(data, index))),
    lines: linesOf(replies.flatMap(({ data }) => (data.resultType === 'streams' ? data.result : []))),
    // Every warning of this API is about missing events.
    warnings: [...new Set(replies.flatMap(({ warnings }) => warnings ?? []))].map((warning) => MISSING + warning),
    infos: [],
    answeredAt: Math.min(...replies.map(({ answeredAt }) => answeredAt)),
  };
}

export async function loadMetrics(request: MetricRequest, signal: AbortSignal): Promise<MetricAnswer> {
  if (request.loki) return loadLoki(request, signal);
  const { queries, context, instant, width } = request;
  const sampleInterval = await sampleIntervalFor(queries, context, signal);
  const grid = gridOf(context, width, sampleInterval);
  const timing: Timing = { step: grid.step, sampleInterval: sampleInterval || SAMPLE_INTERVAL_DEFAULT };

  async function run({ query: template }: MetricQuery, index: number): Promise<Reply<QueryData>> {
    const expansion = expand(template, context, timing);
    const form = { query: expansion.text, limit: SERIES_MAX };
    const steps = { start: grid.from / 1000, end: grid.to / 1000, step: grid.step / 1000 };
    try {
      if (instant) return await post('query', { ...form, time: context.to / 1000 }, signal);
      return await post('query_range', { ...form, ...steps }, signal);
    } catch (cause) {
      const error = locateError(cause, template, expansion);
      if (!error) throw cause;
      if (queries.length === 1) throw error;
      throw new ApiError(error.status, { code: error.code, message: `query ${index + 1}, ${error.message}` });
    }
  }

  const replies = await Promise.all(queries.map(run));
  return {
    queries,
    expressions: queries.map(({ query }) => expand(query, context, timing).text),
    range: { from: context.from, to: context.to },
    grid: instant ? undefined : grid,
    series: replies.flatMap(({ data }, index) => seriesOf(data, index)),
    warnings: [...new Set(replies.flatMap(({ warnings }) => warnings ?? []).map(withoutPosition))],
    infos: [...new Set(replies.flatMap(({ infos }) => infos ?? []).map(withoutPosition))],
    answeredAt: Math.min(...replies.map(({ answeredAt }) => answeredAt)),
  };
}
