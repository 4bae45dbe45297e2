// The node's Loki API, for panels in LogQL.
import type { Row } from '#lib/search/row.ts';
import { post, type Labels, type Period, type QueryData } from './api';
import { significantTokens } from './lexer';
import type { Grid } from './load';

const ROOT = '/loki/api/v1';
export const LINES_MAX = 100;

interface Stream {
  stream: Labels;
  values: [nanoseconds: string, line: string][];
}

type LokiData = QueryData | { resultType: 'streams'; result: Stream[] };

const bounds = ({ from, to }: Period) => ({ start: new Date(from).toJSON(), end: new Date(to).toJSON() });

/** Whether it returns lines rather than numbers. */
export const isLogQuery = (query: string) => significantTokens(query)[0]?.text === '{';

/** Without a grid, a metric query is evaluated at the end of the period. */
export function queryLoki(query: string, period: Period, grid: Grid | undefined, signal: AbortSignal) {
  if (isLogQuery(query))
    return post<LokiData>('query_range', { query, ...bounds(period), limit: LINES_MAX }, signal, ROOT);
  if (grid) return post<LokiData>('query_range', { query, ...bounds(grid), step: grid.step / 1000 }, signal, ROOT);
  return post<LokiData>('query', { query, time: bounds(period).end }, signal, ROOT);
}

export function linesOf(streams: Stream[]): Row[] {
  const lines = streams.flatMap(({ stream, values }) =>
    values.map(([time, message]) => ({ _time: new Date(Number(time) / 1e6).toJSON(), ...stream, message })),
  );
  return lines.sort((a, b) => b._time.localeCompare(a._time)).slice(0, LINES_MAX);
}

/** The values of a label, or for `*` the names of all labels. */
export async function fetchStreamLabels(label: string, selector: string, period: Period, signal: AbortSignal) {
  const path = label === '*' ? 'labels' : `label/${encodeURIComponent(label)}/values`;
  const form = { ...bounds(period), ...(selector && { query: selector }) };
  return (await post<string[] | undefined>(path, form, signal, ROOT)).data ?? [];
}
