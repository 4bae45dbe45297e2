// The trace API: search, one trace with its log lines, and the service map.
import { api, request, type Params } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import type { Period } from '#lib/metrics/api.ts';
import { runQuery, type Answer } from '#lib/search/query.ts';
import { parseExact, truncate } from '#lib/search/row.ts';
import { absoluteRange } from '#lib/search/url.ts';
import { quote } from '#lib/search/vql.ts';
import { NANOS_PER_MS } from './format';
import { spellingsOf } from './id';

export type Trace = Api.TraceResponse;
export type Span = Api.TraceSpan;
export type FoundTrace = Api.FoundTrace;
export type TraceDurations = Api.TraceDurations;
export type ServiceMap = Api.ServiceMap;
export type Edge = ServiceMap['edges'][number];
/** Rate, errors and duration. */
export type Requests = Pick<Edge, 'calls' | 'errors' | 'p50_ns' | 'p95_ns' | 'p99_ns'>;

export const LOG_LINES_MAX = 10_000;
/** Wide enough for a logger that writes local time as if it were UTC. */
const LOG_MARGIN_MS = 86_400_000;

const periodParams = (period?: Period): Params => (period ? { ...absoluteRange(period.from, period.to) } : {});

export function titleOf({ root_service, root_name }: Pick<FoundTrace, 'root_service' | 'root_name'>): string {
  return root_service === null ? 'Root span missing' : truncate(`${root_service}: ${root_name}`, 160);
}

export function titleOfTrace({ spans: [first] }: Trace): string {
  return titleOf({ root_service: first.service, root_name: first.name });
}

/** What makes the node read the whole range: an order, the columns of a heat map, or a region of that map. */
type Ranking = { sort?: string; columns?: number; region?: string };

/** The first matches in the period, or of all time. Without a ranking, they are the newest, and `durations` is absent. */
export function searchTraces(
  q: string,
  period: Period | undefined,
  limit: number,
  signal: AbortSignal,
  ranking?: Ranking,
) {
  const params = { q, ...periodParams(period), limit, ...ranking, spans: 1 };
  return api.get<Api.TraceSearchResponse>('/v1/traces/search', { params, signal });
}

export async function fetchAttributes(period: Period, signal: AbortSignal): Promise<string[]> {
  const params = periodParams(period);
  return (await api.get<Api.TraceAttributes>('/v1/traces/attributes', { params, signal })).attributes;
}

export async function fetchAttributeValues(attribute: string, q: string, period: Period, signal: AbortSignal) {
  const params = { attribute, q, ...periodParams(period) };
  return (await api.get<Api.TraceValues>('/v1/traces/values', { params, signal })).values;
}

/** Attributes that are integers above 2^53 arrive as strings. */
export async function fetchTracePage(traceId: string, params: Params, signal: AbortSignal): Promise<Trace> {
  const response = await request('GET', `/v1/traces/${traceId}`, undefined, { params, signal });
  return parseExact(await response.text());
}

/** All pages of a trace. */
export async function fetchTrace(
  traceId: string,
  archive: boolean,
  onprogress: (loaded: number, total: number) => void,
  signal: AbortSignal,
): Promise<Trace> {
  const params = { archive: archive || null };
  const trace = await fetchTracePage(traceId, params, signal);
  while (trace.cursor) {
    onprogress(trace.spans.length, trace.span_count);
    const next = await fetchTracePage(traceId, { ...params, cursor: trace.cursor }, signal);
    trace.spans.push(...next.spans);
    trace.cursor = next.cursor;
  }
  return trace;
}

/** The search for the log lines of a trace. Without the trace, their time is unknown. */
export function logSearch(traceId: string, trace?: Trace): { q: string; from: string; to: string } {
  const q = `trace_id:in(${spellingsOf(traceId).map(quote).join(', ')})`;
  if (!trace) return { q, from: '0', to: 'now' };
  const start = Date.parse(trace.start);
  const end = start + trace.duration_ns / NANOS_PER_MS;
  return { q, ...absoluteRange(Math.max(0, start - LOG_MARGIN_MS), end + LOG_MARGIN_MS) };
}

/** Oldest first. */
export function fetchLogLines(trace: Trace, archive: boolean, signal: AbortSignal): Promise<Answer> {
  const search = logSearch(trace.trace_id, trace);
  const q = `${search.q} | sort by _time | limit ${LOG_LINES_MAX}`;
  return runQuery({ ...search, q, limit: LOG_LINES_MAX, archive }, signal);
}

export function fetchServiceMap(period: Period, signal: AbortSignal): Promise<ServiceMap> {
  return api.get('/v1/traces/services', { params: periodParams(period), signal });
}
