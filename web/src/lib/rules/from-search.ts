// Proposes a rule for a search: its filter, and what its `stats` measures, by which fields and in which window.
import {
  aggregationOf,
  stagesOf,
  stepOf,
  unquoted,
  type Aggregation,
  type Measure,
} from '#lib/dashboards/aggregation.ts';
import { capitalize } from '#lib/format.ts';
import { truncate } from '#lib/search/row.ts';
import { describeMeasure, filterOf, learns, type Draft } from './draft';

const WINDOW_MIN = 10_000;
const WINDOW_MAX = 7 * 86_400_000;
const THRESHOLD = /^(?:where|filter)\s+(.+?)\s*:?\s*([<>]=?)\s*(-?\d[\w.]*)$/is;
const ANOMALY = /^anomaly\s+(.+?)(?:\s+by\b.*)?$/is;
const ONLY_ANOMALIES = /^(?:where|filter)\s+anomaly\s*:?=?\s*true$/i;

/** What rules call the function, if they have it. */
function figureOf({ name, fields }: Measure): string | undefined {
  if (name === 'count' || name === 'rate') return fields.length === 0 ? name : undefined;
  if (fields.length !== 1) return undefined;
  if (name === 'count_uniq' || name === 'count_distinct') return 'different';
  return /^(?:sum|avg|min|max|median|p[\d.]+)$/.test(name) ? name : undefined;
}

function windowOf(aggregation?: Aggregation): string {
  const step = stepOf(aggregation);
  if (step && step < WINDOW_MIN) return '10s';
  if (step && step > WINDOW_MAX) return '7d';
  return (step && aggregation?.keys.find(({ field }) => field === '_time')?.bucket) || '5m';
}

/** `dropped` has the parts of the query that the rule leaves out. */
export function draftOf(query: string): { draft: Draft; dropped: string[] } {
  const { filter, dropped: pipes } = filterOf(query);
  const aggregation = aggregationOf(pipes);
  const { keys = [], measures = [], after = [] } = aggregation ?? {};
  const usable = measures.filter(figureOf);
  const [test, column = '', operator = 'anomaly', threshold = ''] =
    THRESHOLD.exec(after[0] ?? '') ?? ANOMALY.exec(after[0] ?? '') ?? [];
  const tested = usable.find((each) => each.column === unquoted(column));
  // A count beside another figure usually just tells how many events that is based on.
  const measure = tested ?? usable.find(({ name, condition }) => name !== 'count' || condition) ?? usable.at(0);
  const figure = (measure && figureOf(measure)) ?? 'count';
  const groups = keys.filter(({ field }) => field !== '_time');

  const draft: Draft = {
    title: '',
    query: measure?.condition ? filterOf(`${filter} | where ${measure.condition}`).filter : filter,
    level: 'medium',
    measure: figure,
    field: measure?.fields[0] ?? '',
    operator: tested ? operator : '>=',
    threshold: tested ? threshold : figure === 'count' ? '1' : '',
    window: windowOf(aggregation),
    groupBy: groups.flatMap(({ field, bucket }) => (bucket ? [] : field)).join(', '),
  };
  draft.title = titleOf(draft);

  const stages = stagesOf(pipes).slice(1);
  const before = aggregation ? stages.slice(0, -after.length - 1) : stages;
  const dropped = [
    ...before.map((pipe) => `| ${pipe}`),
    ...groups.flatMap(({ field, bucket }) => (bucket ? `by ${field}:${bucket}` : [])),
    ...measures.filter((each) => each !== measure).map(({ name, fields }) => `${name}(${fields.join(', ')})`),
    ...after.filter((pipe) => !tested || (pipe !== test && !ONLY_ANOMALIES.test(pipe))).map((pipe) => `| ${pipe}`),
  ];
  return { draft, dropped };
}

function titleOf(draft: Draft): string {
  if (learns(draft)) return `${capitalize(describeMeasure(draft))} is unusual`;
  if (draft.measure !== 'count')
    return `${capitalize(describeMeasure(draft))} is ${draft.operator.startsWith('<') ? 'low' : 'high'}`;
  return draft.query === '*' ? 'Any event' : `Events matching ${truncate(draft.query.replace(/\s+/g, ' '), 60)}`;
}
