// Exemplars: single measurements of a series that name the trace in which they were taken.
import { traceOf, type TraceReference } from '#lib/traces/id.ts';
import { post, type Labels } from './api';
import type { MetricAnswer } from './load';

export interface Exemplar extends TraceReference {
  /** In milliseconds. */
  time: number;
  value: number;
  /** Whether the value is in the chart's unit. A request's duration is not, in a chart of requests per second. */
  isOnAxis: boolean;
}

export interface ExemplarList {
  seriesLabels: Labels;
  exemplars: { labels: Labels; value: string; timestamp: number }[];
}

/** Aggregation drops labels, so a stored series went into a result if they agree on those that both have. */
function contributes(stored: Labels, result: Labels): boolean {
  return Object.entries(result).every(([name, value]) => !Object.hasOwn(stored, name) || stored[name] === value);
}

/** The exemplars that name a trace and belong to one of the `results` of `expression`. */
export function exemplarsOf(lists: ExemplarList[], expression: string, results: Labels[]): Exemplar[] {
  const isOnAxis = /^\s*histogram_(?:quantile|avg)\s*\([^]*\)\s*$/.test(expression);
  return lists
    .filter(({ seriesLabels }) => results.some((result) => contributes(seriesLabels, result)))
    .flatMap(({ exemplars }) => exemplars)
    .flatMap(({ labels, value, timestamp }) => {
      const trace = traceOf(labels);
      return trace ? { ...trace, time: timestamp * 1000, value: Number(value), isOnAxis } : [];
    });
}

/** The largest first. Several quantiles of one histogram have the same exemplars, which are listed once. */
export async function fetchExemplars(answer: MetricAnswer, signal: AbortSignal): Promise<Exemplar[]> {
  const period = { start: answer.range.from / 1000, end: answer.range.to / 1000 };
  const requests = answer.expressions.map(async (expression, index) => {
    const results = answer.series.filter(({ query }) => query === index).map(({ labels }) => labels);
    if (results.length === 0) return [];
    const { data } = await post<ExemplarList[]>('query_exemplars', { query: expression, ...period }, signal);
    return exemplarsOf(data, expression, results);
  });
  const all = (await Promise.all(requests)).flat();
  const distinct = new Map(all.map((each) => [`${each.traceId} ${each.time} ${each.value}`, each]));
  return [...distinct.values()].sort((a, b) => b.value - a.value);
}

/** Keeps each exemplar unless an earlier one of the list is within `distance` pixels of it. */
export function thinOut(exemplars: Exemplar[], x: (time: number) => number, distance: number): Exemplar[] {
  const kept: Exemplar[] = [];
  const taken: number[] = [];
  for (const exemplar of exemplars) {
    const position = x(exemplar.time);
    if (taken.some((other) => Math.abs(other - position) < distance)) continue;
    kept.push(exemplar);
    taken.push(position);
  }
  return kept;
}
