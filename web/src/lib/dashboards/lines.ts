// Leads from the numbers of an aggregated result back to the events that they were computed from.
import type { Period } from '#lib/metrics/api.ts';
import type { Scope } from '#lib/search/query.ts';
import { get, text, type Row } from '#lib/search/row.ts';
import { absoluteRange } from '#lib/search/url.ts';
import { addCondition, equals, fieldName, literal, withPipe } from '#lib/search/vql.ts';
import { parseDuration } from '#lib/time-range.ts';
import { aggregationOf, stagesOf, type Aggregation, type Key, type Measure } from './aggregation';

/** One number of a result. */
export interface Figure {
  row: Row;
  column: string;
}

const DAY = 86_400_000;
/** After any other pipe, a row may no longer stand for one group of events. */
const KEEPS_GROUPS =
  /^(?:where|filter|sort|order|limit|head|first|last|offset|skip|anomaly|math|eval|fields|keep|delete|drop)\b/i;
const DROPS_COLUMNS = /^(?:fields|keep|delete|drop)\b/i;
/** These would give other rows over a shorter time range. */
const DEPENDS_ON_RANGE = /^(?:patterns|limit|head|first|last|offset|skip|sort|order|join|context|stream_context)\b/i;

function bucketEnd(start: number, width: string): number | undefined {
  // An offset may move the start into the day before.
  const within = new Date(start + 2 * DAY);
  const year = within.getUTCFullYear();
  const month = within.getUTCMonth();
  if (width === 'month') return start + Date.UTC(year, month + 1) - Date.UTC(year, month);
  if (width === 'year' || width === '1y') return start + Date.UTC(year + 1, 0) - Date.UTC(year, 0);
  const length = parseDuration(/^(?:week|day|hour|minute|second)$/.test(width) ? `1${width[0]}` : width);
  return length ? start + length : undefined;
}

/** Sizes are bytes, and durations nanoseconds. */
function numberOf(width: string): number {
  const [, digits, prefix, binary] = /^([\d.]+)(?:([kKMGT])(i)?)?B?$/.exec(width) ?? [];
  if (!digits) return (parseDuration(width) ?? NaN) * 1e6;
  const power = prefix ? 'KMGT'.indexOf(prefix.toUpperCase()) + 1 : 0;
  return Number(digits) * (binary ? 1024 : 1000) ** power;
}

function keyCondition({ field, bucket }: Key, row: Row): string | undefined {
  const value = get(row, field) ?? '';
  if (field.endsWith(')')) return undefined;
  if (!bucket || value === '') return equals(field, value);
  if (bucket.startsWith('/')) return `${fieldName(field)}:ip_range(${literal(text(value).split('/')[0] + bucket)})`;
  // Rounded, since 0.1 + 0.2 would include 0.3.
  const end = Number((Number(value) + numberOf(bucket)).toPrecision(15));
  return Number.isFinite(end) ? `${fieldName(field)}:[${Number(value)}, ${end})` : undefined;
}

function measureConditions({ name, fields, condition }: Measure): string[] {
  const conditions = condition ? [`(${condition})`] : [];
  if (fields.length === 1) conditions.push(`${fieldName(fields[0])}:${name === 'count_empty' ? '""' : '*'}`);
  return conditions;
}

/** A column that `math` has computed stands for all events of its group. */
function conditionOf({ keys, measures, after }: Aggregation, { row, column }: Figure): string | undefined {
  const lacksKey = keys.some(({ field }) => get(row, field) === undefined);
  if (lacksKey && after.some((pipe) => DROPS_COLUMNS.test(pipe))) return undefined;
  const ofGroup = keys.filter(({ field }) => field !== '_time').map((key) => keyCondition(key, row));
  if (ofGroup.includes(undefined)) return undefined;
  const ofMeasure = measures.filter((measure) => measure.column === column).flatMap(measureConditions);
  return [...ofGroup, ...ofMeasure].join(' ');
}

function narrow(stages: string[], condition: string): string {
  const query = [stages[0] || '*', ...stages.slice(1)].join(' | ');
  if (!condition) return query;
  return stages.length > 1 ? withPipe(query, `where ${condition}`) : addCondition(query, condition);
}

function anyOf(conditions: string[]): string {
  const distinct = [...new Set(conditions)];
  if (distinct.includes('')) return '';
  return distinct.length === 1 ? distinct[0] : `(${distinct.join(' OR ')})`;
}

/**
 * The search for the events behind figures of one time. `range` is what the query covered. Undefined if the query
 * reshapes its groups so that no search would find exactly those events.
 */
export function linesBehind(query: string, figures: Figure[], range?: Period): Scope | undefined {
  const aggregation = aggregationOf(query);
  if (!aggregation || figures.length === 0) return undefined;
  const stages = stagesOf(query).slice(0, -1 - aggregation.after.length);
  const pipes = stages.slice(1);
  if (!aggregation.after.every((pipe) => KEEPS_GROUPS.test(pipe))) return undefined;
  const conditions = figures.flatMap((figure) => conditionOf(aggregation, figure) ?? []);
  if (conditions.length < figures.length) return undefined;
  const q = narrow(stages, anyOf(conditions));
  const wholeRange = range && absoluteRange(range.from, range.to);

  const timeKey = aggregation.keys.find(({ field }) => field === '_time');
  if (!timeKey) return { q, ...wholeRange };
  const start = Date.parse(text(figures[0].row._time));
  const end = bucketEnd(start, timeKey.bucket ?? '');
  if (!end) return undefined;
  // The first and the last bucket count only their part within the range.
  const bucket = absoluteRange(Math.max(start, range?.from ?? start), Math.min(end, range?.to ?? end));
  if (!pipes.some((pipe) => DEPENDS_ON_RANGE.test(pipe))) return { q, ...bucket };
  return { q: withPipe(q, `where _time:[${bucket.from}, ${bucket.to})`), ...wholeRange };
}
