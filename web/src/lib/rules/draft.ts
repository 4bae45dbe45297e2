// Turns a search query and a small form into a threshold rule in YAML.
import { stagesOf } from '#lib/dashboards/aggregation.ts';

export type Draft = {
  title: string;
  query: string;
  level: string;
  /** A key of `MEASURES`, or any percentile. */
  measure: string;
  field: string;
  operator: string;
  threshold: string;
  window: string;
  groupBy: string;
  /** What a stored rule says. A new one slides where it can. */
  sliding?: boolean;
};

export const MEASURES = new Map([
  ['count', 'number of events'],
  ['rate', 'events per second'],
  ['avg', 'average'],
  ['median', 'median'],
  ['p90', '90th percentile'],
  ['p95', '95th percentile'],
  ['p99', '99th percentile'],
  ['min', 'minimum'],
  ['max', 'maximum'],
  ['sum', 'sum'],
  ['different', 'distinct count'],
  ['mix', 'mix'],
]);

/** Comparisons that need no threshold. */
export const ANOMALIES = [
  { value: 'anomaly', label: 'unusual' },
  { value: 'high anomaly', label: 'unusually high' },
  { value: 'low anomaly', label: 'unusually low' },
];

/** Whether the rule learns what is normal, from its history or from peers. */
export const learns = ({ measure, operator }: Draft) =>
  measure === 'mix' || ANOMALIES.some(({ value }) => value === operator);

export const needsField = ({ measure }: Draft) => measure !== 'count' && measure !== 'rate';

export function describeMeasure(draft: Draft): string {
  const name = MEASURES.get(draft.measure) ?? draft.measure;
  return needsField(draft) ? `${name} of ${draft.field.trim()}` : name;
}

/** Whether more events cannot undo the condition. Only then can a rule fire before its window ends, or slide. */
export const onlyGrows = ({ measure, operator }: Draft) =>
  ['count', 'rate', 'sum', 'different'].includes(measure) && operator.startsWith('>');

export const slides = (draft: Draft) => onlyGrows(draft) && draft.sliding !== false;

/** The part of `when` before the comparison. */
function figureOf(draft: Draft): string {
  if (!needsField(draft)) return draft.measure;
  const field = draft.field.trim();
  const name = /^[\w.@-]+$/.test(field) ? field : `"${field}"`;
  return draft.measure === 'different' ? `different ${name}` : `${draft.measure} of ${name}`;
}

export function conditionOf(draft: Draft): string {
  if (draft.measure === 'mix') return `outlier by ${figureOf(draft)}`;
  if (learns(draft)) return `${draft.operator} of ${figureOf(draft)}`;
  return `${figureOf(draft)} ${draft.operator} ${draft.threshold.trim() || 0}`;
}

type Condition = Pick<Draft, 'measure' | 'field' | 'operator' | 'threshold'>;

function readFigure(text: string): Pick<Draft, 'measure' | 'field'> | undefined {
  if (text === 'count' || text === 'rate') return { measure: text, field: '' };
  const found = /^(?:(different)|(sum|avg|min|max|median|mix|p[\d.]+) of) (?:([\w.@-]+)|"([^"]+)")$/.exec(text);
  return found ? { measure: found[1] ?? found[2], field: found[3] ?? found[4] } : undefined;
}

/** The inverse of `conditionOf`. Undefined if the form has no fields for the condition. */
export function readCondition(when: string): Condition | undefined {
  const shapes = [
    /^outlier by (?<figure>mix of .+)$/,
    /^(?<operator>(?:high |low )?anomaly) of (?<figure>.+)$/,
    /^(?<figure>.+?) *(?<operator>[<>]=?|!?=) *(?<threshold>-?[\d.][\w./%]*)$/,
  ];
  const parts = shapes.map((shape) => shape.exec(when.trim())?.groups).find(Boolean);
  const figure = parts && readFigure(parts.figure);
  return figure && { ...figure, operator: parts.operator ?? '>=', threshold: parts.threshold ?? '' };
}

/** A rule takes a filter only. `where` pipes that directly follow it are merged in; the other pipes are `dropped`. */
export function filterOf(query: string): { filter: string; dropped: string } {
  const [head, ...pipes] = stagesOf(query);
  const where = /^(?:where|filter)\s+/i;
  const filters = [head];
  while (pipes.length && where.test(pipes[0])) filters.push(pipes.splice(0, 1)[0].replace(where, ''));
  const parts = filters.filter((part) => part && part !== '*');
  const filter = parts.length > 1 ? parts.map((part) => `(${part})`).join(' AND ') : (parts[0] ?? '*');
  return { filter, dropped: pipes.map((pipe) => `| ${pipe}`).join(' ') };
}

export function groupFields(draft: Draft): string[] {
  return draft.groupBy.split(',').flatMap((field) => field.trim() || []);
}

/** A JSON string is also a YAML string; single quotes are easier to read around VQL. */
function scalar(text: string): string {
  if (/^[a-z][\w .-]*\w$/i.test(text) && !/^(?:true|false|null)$/i.test(text)) return text;
  return /\p{Cc}/u.test(text) ? JSON.stringify(text) : `'${text.replaceAll("'", "''")}'`;
}

export function idOf(title: string): string {
  const words = title.toLowerCase().match(/[a-z\d]+|[\p{L}\p{N}]/gu) ?? [];
  const slug = words.map((word) => (/^\w/.test(word) ? word : word.codePointAt(0)?.toString(36))).join('-');
  // `/rules/new` is the page that creates rules.
  return slug === '' || slug === 'new' ? 'new-rule' : slug.slice(0, 64).replace(/-$/, '');
}

export function toYaml(draft: Draft): string {
  const fields = groupFields(draft);
  const when = conditionOf(draft);
  return [
    `title: ${scalar(draft.title.trim())}`,
    `id: ${scalar(idOf(draft.title))}`,
    `level: ${scalar(draft.level)}`,
    `query: ${scalar(draft.query.trim() || '*')}`,
    ...(fields.length ? [`group-by: [${fields.map(scalar).join(', ')}]`] : []),
    `window: ${/^\w+$/.test(draft.window) ? draft.window : scalar(draft.window)}`,
    // A single event needs no sliding window.
    ...(slides(draft) && when !== 'count >= 1' ? ['sliding: true'] : []),
    `when: ${/^[\w .<>=-]+$/.test(when) ? when : scalar(when)}\n`,
  ].join('\n');
}

/** How many matching events open an incident; undefined if the rule's condition is not a simple count. */
export function eventsNeeded(yaml: string): number | undefined {
  if (!/^when:/m.test(yaml)) return /^correlation:/m.test(yaml) ? undefined : 1;
  const [, operator, count] = /^when: *["']?count *(>=?) *(\d+)["']? *$/m.exec(yaml) ?? [];
  return count ? Math.max(1, Number(count) + (operator === '>' ? 1 : 0)) : undefined;
}
