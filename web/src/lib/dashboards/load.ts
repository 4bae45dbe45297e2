// Runs the VQL query of a chart, and works out what the columns of its result mean.
import { runQuery, type Answer, type QueryRequest } from '#lib/search/query.ts';
import { get, text, type Row } from '#lib/search/row.ts';
import { fieldName, splitQuery, withPipe } from '#lib/search/vql.ts';
import { aggregationOf, stagesOf, unquoted, type Aggregation, type Measure } from './aggregation';
import { panelTypes } from './panel-types';
import type { EventPanel } from './schema';
import { splitColumns, timesOf, type Columns } from './series';
import { unitOfName, type Unit } from './units';

export interface Result {
  search: QueryRequest;
  answer: Answer;
  columns: Columns;
}

const IS_COUNT = /^count/;
const IS_ADDITIVE = /^(?:count|count_empty|sum|sum_len)$/;
const IS_ZERO_WITHOUT_EVENTS = /^(?:count|sum|rate)/;
const KEEPS_UNIT = /^(?:sum|avg|min|max|median|stddev|first|last|p[\d.]+)$/;
/** After any other pipe, a missing row may have been dropped rather than have had no events. */
const KEEPS_ROWS = /^(?:anomaly|fields|keep|delete|math|(?:sort|order)(?!.*\b(?:limit|offset)\b))\b/is;

/** Whether the values of these columns add up to something meaningful. */
export const areAdditive = (columns: string[], aggregation?: Aggregation) =>
  columns.every((name) => aggregation?.measures.some((each) => each.column === name && IS_ADDITIVE.test(each.name)));

/** Whether the query puts its rows in an order of its own. */
export const isSorted = (query: string) =>
  (aggregationOf(query)?.after ?? stagesOf(query).slice(1)).some((pipe) => /^(?:sort|order)\b/i.test(pipe));

export function runSorted(search: QueryRequest, column: string, descending: boolean, signal: AbortSignal) {
  return runQuery(
    { ...search, q: withPipe(search.q, `sort by (${fieldName(column)}${descending ? ' desc' : ''})`) },
    signal,
  );
}

/** The chart that suits a result. */
export function fittingType(query: string, rows: Row[]): EventPanel['type'] {
  const aggregation = aggregationOf(query);
  const { numbers, labels } = splitColumns(
    rows,
    aggregation?.keys.map(({ field }) => field),
  );
  if (!aggregation || numbers.length === 0) return 'table';
  if (timesOf(rows).length > 0) {
    const hasVerdicts = rows.some((row) => 'anomaly' in row);
    return numbers.length === 1 && areAdditive(numbers, aggregation) && !hasVerdicts ? 'column' : 'line';
  }
  if (labels.length === 0) return rows.length === 1 ? 'number' : 'table';
  return 'bar';
}

/** Texts such as `12ms` and `3KB` are aggregated as nanoseconds and bytes, which only an event can tell. */
export async function unitOfField(field: string, search: QueryRequest, signal: AbortSignal): Promise<Unit | undefined> {
  const q = withPipe(splitQuery(search.q).events, `where ${fieldName(field)}:*`);
  const answer = await runQuery({ ...search, q, limit: 1 }, signal).catch(() => undefined);
  const sample = text(get(answer?.rows[0] ?? {}, field));
  if (/^(?:[\d.]+(?:[nuµm]?s|[mhdw]))+$/.test(sample)) return 'nanoseconds';
  return /^[\d.]+(?:[KMGT]i?)?B$/i.test(sample) ? 'bytes' : unitOfName(field);
}

async function unitsOf(
  search: QueryRequest,
  numbers: string[],
  measures: Measure[],
  chosen: Unit | undefined,
  signal: AbortSignal,
) {
  const measureOf = (column: string) => measures.find((each) => each.column === column);
  const isCount = (column: string) => IS_COUNT.test(measureOf(column)?.name ?? '');
  const sampled = new Map<string, Unit | undefined>();

  async function unitOf(column: string): Promise<Unit | undefined> {
    // Beside an average in seconds, a count stays a count.
    if (isCount(column)) return numbers.every(isCount) ? chosen : undefined;
    const measure = measureOf(column);
    if (chosen || !measure) return chosen ?? unitOfName(column);
    const [field = ''] = measure.fields;
    if (measure.name.startsWith('rate')) return unitOfName(field) === 'bytes' ? 'bytes/s' : '1/s';
    if (!KEEPS_UNIT.test(measure.name)) return undefined;
    if (!sampled.has(field)) sampled.set(field, await unitOfField(field, search, signal));
    return sampled.get(field) ?? unitOfName(column);
  }

  const units = new Map<string, Unit>();
  for (const column of numbers) {
    const unit = await unitOf(column);
    // Other numbers may be ports or ids, which must not be written like 8,080.
    if (unit || measureOf(column)) units.set(column, unit ?? 'none');
  }
  return units;
}

/** `known` is an answer to the same search. It is used unless it lacks rows that the chart needs. */
export async function loadResult(
  search: QueryRequest,
  { type, unit, height = 0 }: Pick<EventPanel, 'type' | 'unit' | 'height'>,
  signal: AbortSignal,
  known?: Answer,
): Promise<Result> {
  const limit = Math.max(panelTypes[type].limit, type === 'logs' ? 2 * height : 0);
  const suffices = known && (known.cursor === null || known.rows.length >= limit);
  let answer = suffices ? known : await runQuery({ ...search, limit }, signal);
  const { pipe, keys: grouped = [], measures: written = [], after = [] } = aggregationOf(search.q) ?? {};
  const keys = grouped.map(({ field }) => field);
  const { numbers } = splitColumns(answer.rows, keys);
  if (type === 'bar' && answer.cursor && numbers.length > 0 && !isSorted(search.q)) {
    answer = await runSorted({ ...search, limit }, numbers[0], true, signal);
  }

  // A later pipe may compute something else under the same name.
  const rewritten = after.flatMap((each) =>
    [...each.matchAll(/\bas\s+("[^"]*"|[^\s,]+)/gi)].map((match) => unquoted(match[1])),
  );
  const measures = written.filter(({ column }) => !rewritten.includes(column));
  const hasAllRows =
    pipe === 'stats' && !answer.cursor && !answer.partial_reason && after.every((each) => KEEPS_ROWS.test(each));
  const counts = hasAllRows
    ? measures.filter(({ name }) => IS_ZERO_WITHOUT_EVENTS.test(name)).map(({ column }) => column)
    : [];
  const judged = after
    .map((each) => unquoted(/^anomaly\s+("[^"]*"|\S+)/i.exec(each)?.[1] ?? ''))
    .find((name) => numbers.includes(name));
  const units = await unitsOf(search, numbers, measures, unit, signal);
  return { search, answer, columns: { keys, counts, judged, units } };
}
