// The query API: rows, field names, field values and histogram counts, each with its completeness.
import { ApiError, request } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { isAllTime, resolveTime } from '#lib/time-range.ts';
import { zoneOffset } from '#lib/time-zone.ts';
import { parseExact, type Row } from './row';

/** Which events a request is about. */
export interface Scope {
  q: string;
  from?: string;
  to?: string;
  class?: string;
}

export interface QueryRequest extends Scope {
  limit?: number;
  cursor?: string;
  explain?: boolean;
  archive?: boolean;
}

/** A site that may hold events which this node lacks. */
export type MissingSite = Api.Missing;

/** Null if unknown. A connected site was heard a moment ago, however many of its events have yet to arrive. */
export const missingSince = (site: MissingSite) =>
  site.oldest_missing ?? (site.kind === 'offline' ? site.last_heard : null);

/** What every answer says about itself. */
export interface Envelope extends Omit<Api.EventContext, 'rows' | 'as_of'> {
  /** Absent in the summary of several answers. */
  as_of?: Api.EventContext['as_of'];
  /** Whether some events of the time range are only in the archive. */
  archived?: boolean;
  /** When the node answered, in milliseconds by its own clock: the browser's may be wrong. */
  answeredAt: number;
}

/** The time up to which the answer lacks nothing. Undefined if that is unknown for a missing site. */
export function completeUntil({ missing, as_of, answeredAt }: Envelope): number | undefined {
  const asOf = Date.parse(as_of?.time ?? '') || answeredAt;
  // An accepted loss is a known gap. It does not put later events in doubt.
  const awaited = missing.filter(({ kind }) => kind !== 'lost');
  const until = Math.min(asOf, ...awaited.map((site) => Date.parse(missingSince(site) ?? '')));
  return Number.isNaN(until) ? undefined : until;
}

export type Answer = Envelope & Omit<Api.QueryAnswer, 'rows'> & { rows: Row[] };

export type Hits = Envelope & Api.Hits;

export type FieldCounts = Envelope & Api.Fields;

export type ValueCounts = Envelope & Api.Values;

/** "All time" is sent without ends, so that the node fits a histogram to the events instead of starting in 1970. */
export const UNBOUNDED = { from: undefined, to: undefined };

async function ask<T extends Envelope>(path: string, body: Scope, signal?: AbortSignal): Promise<T> {
  const response = await request(
    'POST',
    path,
    { ...body, ...(isAllTime(body) && UNBOUNDED), q: body.q.trim() ? body.q : '*' },
    { signal },
  );
  const answeredAt = Date.parse(response.headers.get('date') ?? '') || Date.now();
  const answer = { ...parseExact<T>(await response.text()), answeredAt };
  // The node lists what it has archived or deleted among the missing sites, under its own name.
  const own = answer.missing.filter(({ kind }) => kind === 'archived' || kind === 'deleted');
  if (!own.length) return answer;
  const missing = answer.missing.filter((site) => !own.includes(site));
  const reasons = own.map(({ reason }) => reason.replace(/^dropped_here: /, ''));
  return {
    ...answer,
    missing,
    archived: own.some(({ kind }) => kind === 'archived'),
    partial_reason: [answer.partial_reason ?? [], reasons].flat().join('; '),
  };
}

/** One page of rows. Integers above 2^53 arrive as strings. */
export function runQuery(query: QueryRequest, signal?: AbortSignal): Promise<Answer> {
  return ask('/v1/query', query, signal);
}

export function fetchFields(scope: Scope, signal?: AbortSignal): Promise<FieldCounts> {
  return ask('/v1/fields', scope, signal);
}

export function fetchValues(scope: Scope, field: string, limit: number, signal?: AbortSignal): Promise<ValueCounts> {
  const body = { ...scope, limit };
  return ask(`/v1/values/${encodeURIComponent(field)}`, body, signal);
}

export function fetchHits(scope: Scope, by: string[], signal?: AbortSignal): Promise<Hits> {
  // Bars begin at round times of the chosen zone, such as midnight.
  const ahead = zoneOffset(resolveTime(scope.to ?? 'now') ?? Date.now());
  const body = { ...scope, by, fields_limit: 50, offset: ahead ? `${-ahead}ms` : undefined };
  return ask('/v1/hits', body, signal);
}

/** Where "All time" begins for these events. */
export async function oldestTime(scope: Scope, signal?: AbortSignal): Promise<number | undefined> {
  const { rows } = await runQuery({ ...scope, q: `${scope.q.trim() || '*'}\n| stats min(_time) as oldest` }, signal);
  return Date.parse(String(rows[0]?.oldest)) || undefined;
}

/** The syntax error of a query, if it has one. Over an empty time range the node parses it and reads no events. */
export async function checkSyntax(q: string, signal: AbortSignal): Promise<ApiError | undefined> {
  try {
    await fetchFields({ q, from: '0', to: '0' }, signal);
  } catch (error) {
    if (error instanceof ApiError && error.span) return error;
  }
  return undefined;
}

export const eventPath = (id: string) => `/v1/events/${encodeURIComponent(id)}`;

/** The event and up to `count` events on each side of it in its log, oldest first. */
export async function fetchContext(id: string, count: number, signal: AbortSignal): Promise<Row[]> {
  const response = await request('GET', `${eventPath(id)}/context`, undefined, {
    params: { before: count, after: count },
    signal,
  });
  return parseExact<{ rows: Row[] }>(await response.text()).rows;
}
