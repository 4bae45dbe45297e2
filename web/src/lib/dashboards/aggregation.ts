// Reads what a VQL query aggregates: enough to draw its result, to filter by its rows, and to turn it into a rule.
import { tokenizeWith, tokenize, type Rule } from '#lib/search/lexer.ts';
import type { Value } from '#lib/search/row.ts';
import { addCondition, equals, splitQuery, withPipe } from '#lib/search/vql.ts';
import { parseDuration } from '#lib/time-range.ts';

export interface Measure {
  /** Such as `count` or `avg`. Quantiles are written like `p99.9`. */
  name: string;
  fields: string[];
  /** The filter after `if`. */
  condition?: string;
  column: string;
}

export interface Key {
  field: string;
  /** The width after the colon. */
  bucket?: string;
}

export interface Aggregation {
  /** The pipe: `stats`, `top` or `uniq`. */
  pipe: string;
  keys: Key[];
  measures: Measure[];
  /** The pipes that follow. */
  after: string[];
}

/** The filter and the pipes of a query, without comments. */
export function stagesOf(query: string): string[] {
  const stages = [''];
  for (const { kind, depth, text } of tokenize(query)) {
    if (kind === 'pipe' && depth === 0) stages.push('');
    else if (kind !== 'comment') stages[stages.length - 1] += text;
  }
  return stages.map((stage) => stage.trim());
}

const RULES: Rule[] = [
  ['space', /\s+/y],
  ['bracket', /[()]/y],
  ['word', /(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|[^\s(),])+/y],
];

/** Splits text into words, commas, and whole parentheses. */
function partsOf(text: string): string[] {
  const parts: string[] = [];
  for (const token of tokenizeWith(RULES, text)) {
    if (parts.length > 0 && (token.depth > 0 || token.text === ')')) parts[parts.length - 1] += token.text;
    else if (token.kind !== 'space') parts.push(token.text);
  }
  return parts;
}

export const unquoted = (name: string) => (/^["'`]/.test(name) ? name.slice(1, -1).replace(/\\(.)/g, '$1') : name);
const isGroup = (part = '') => part.startsWith('(');
const inside = (group: string) => group.slice(1, -1).trim();

/** Takes a list of keys from the start of `parts`. */
function takeKeys(parts: string[]): Key[] {
  if (isGroup(parts[0])) return takeKeys(partsOf(inside(parts.splice(0, 1)[0])));
  const keys: Key[] = [];
  while (parts.length > 0) {
    const [name, bucket] = parts.splice(0, 1)[0].split(/:(?=[^"'`]*$)/);
    const field = isGroup(parts[0]) ? name + parts.shift() : unquoted(name);
    keys.push({ field, bucket });
    if (/^offset$/i.test(parts[0])) parts.splice(0, 2);
    if (parts[0] !== ',') break;
    parts.shift();
  }
  return keys;
}

function measureOf(name: string, group: string): Measure {
  const written = partsOf(inside(group)).filter((part) => part !== ',' && part !== '*');
  const column = `${name}(${written.join(', ')})`;
  const fields = written.map(unquoted);
  if (!name.startsWith('quantile')) return { name, fields, column };
  return { name: `p${Number((Number(fields[0]) * 100).toPrecision(10))}`, fields: fields.slice(1), column };
}

function readStats(parts: string[]): Pick<Aggregation, 'keys' | 'measures'> {
  const measures: Measure[] = [];
  let keys = isGroup(parts[0]) ? takeKeys(parts) : [];
  for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
    const word = part.toLowerCase();
    const last = measures.at(-1);
    if (word === 'by') keys = takeKeys(parts);
    else if (word === 'limit') parts.shift();
    else if (word === 'as' && last) last.column = unquoted(parts.shift() ?? '');
    else if (word === 'if' && last) last.condition = inside(parts.shift() ?? '');
    else if (isGroup(parts[0])) measures.push(measureOf(word, parts.splice(0, 1)[0]));
    else if (word === 'count' && !last) measures.push(measureOf(word, '()'));
    else if (word !== ',' && last) last.column = unquoted(part);
  }
  return { keys, measures };
}

function readTop(parts: string[]): Pick<Aggregation, 'keys' | 'measures'> {
  while (/^(?:\d+|by)$/i.test(parts[0])) parts.shift();
  const keys = takeKeys(parts);
  const column = parts.includes('as') ? unquoted(parts[parts.indexOf('as') + 1] ?? '') : 'hits';
  return { keys, measures: [{ name: 'count', fields: [], column }] };
}

const AGGREGATES = /^(?:(stats|top|uniq)\b|(?=by\b|(?:count|sum|avg|min|max|median|quantile|rate|p\d)\w*\s*\())/i;

/** The first aggregation of a query. */
export function aggregationOf(query: string): Aggregation | undefined {
  const pipes = stagesOf(query).slice(1);
  const at = pipes.findIndex((pipe) => AGGREGATES.test(pipe));
  if (at < 0) return undefined;
  const pipe = AGGREGATES.exec(pipes[at])?.[1]?.toLowerCase() ?? 'stats';
  const parts = partsOf(pipes[at].replace(AGGREGATES, ''));
  return { pipe, ...(pipe === 'stats' ? readStats(parts) : readTop(parts)), after: pipes.slice(at + 1) };
}

/** The width of the buckets of time, in milliseconds. */
export const stepOf = (aggregation?: Aggregation) =>
  parseDuration(aggregation?.keys.find(({ field }) => field === '_time')?.bucket ?? '') || undefined;

/** The width of the result's buckets, which a later aggregation may have widened. */
export function finalStepOf(query: string): number | undefined {
  const aggregation = aggregationOf(query);
  return aggregation && (finalStepOf(['*', ...aggregation.after].join(' | ')) ?? stepOf(aggregation));
}

/** Narrows a query to the rows with a value. Where possible it filters the events, so that the histogram follows. */
export function withValue(query: string, column: string, value: Value, exclude: boolean): string {
  const condition = equals(column, value);
  const [, firstPipe = ''] = stagesOf(splitQuery(query).rest);
  const isKey = aggregationOf(`| ${firstPipe}`)?.keys.some(({ field, bucket }) => field === column && !bucket);
  if (isKey) return addCondition(query, condition, exclude);
  return withPipe(query, `where ${exclude ? '-' : ''}${condition}`);
}
