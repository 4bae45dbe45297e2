// Substitutes dashboard variables into queries. Values come from the URL and from events, so they are always quoted.
import { tokenize, type Token } from '#lib/search/lexer.ts';
import { equals, quote } from '#lib/search/vql.ts';
import { parseDuration } from '#lib/time-range.ts';
import { bucketOffset } from '#lib/time-zone.ts';
import type { Variable } from './schema';

export interface Binding extends Variable {
  /** The chosen values. None means "All". */
  values: string[];
}

/** The values to put into a query. None means any value. */
export const valuesOf = ({ values, options }: Binding) => (values.length > 0 ? values : (options ?? []));

/** Fills the variables into a title or a note. */
export function expandText(text: string, { bindings }: Context): string {
  return text.replace(/\$\{(\w+)\}|\$(\w+)/g, (whole, braced, plain) => {
    const binding = bindings.find(({ name }) => name === (braced ?? plain));
    return binding ? binding.values.join(', ') || 'All' : whole;
  });
}

/** What all panels share for one refresh. Times are milliseconds since the epoch. */
export interface Context {
  from: number;
  to: number;
  bindings: Binding[];
}

/** Widens the time range to multiples of `ms`. As text, so that what is derived from it outlasts most refreshes. */
export function coarseJson(context: Context, ms: number): string {
  return JSON.stringify({ ...context, from: Math.floor(context.from / ms) * ms, to: Math.ceil(context.to / ms) * ms });
}

const INTERVALS = '1s 5s 10s 30s 1m 2m 5m 10m 15m 30m 1h 2h 3h 6h 12h 1d 2d 7d 30d 365d'.split(' ');
const BUCKETS_MAX = 90;

/** The value of `$interval`: the shortest round bucket that divides the range into few enough bars. */
export function intervalOf({ from, to }: Context): { text: string; ms: number } {
  const steps = INTERVALS.map((text) => ({ text, ms: parseDuration(text) ?? 0 }));
  return steps.find(({ ms }) => (to - from) / ms <= BUCKETS_MAX) ?? steps[steps.length - 1];
}

/** Whether the token is the width in `by (_time:…)`, and has no offset of its own. */
const isBucketAt = (query: string, { start, text }: Token) =>
  /\bby\s*\([^()]*\b_time:$/i.test(query.slice(0, start)) && /^\s*[,)]/.test(query.slice(start + text.length));

function substitute(fields: string[], value: string, previous: Token | undefined): string {
  const operator = previous?.kind === 'operator' ? previous.text : '';
  // A quoted number would be compared as text.
  if (/[<>]/.test(operator) && /^-?\d+(\.\d+)?$/.test(value)) return value;
  const isValue = previous?.kind === 'field' || /[=~<>]/.test(operator);
  if (isValue || fields.length === 0) return quote(value);
  return `(${fields.map((field) => equals(field, value)).join(' OR ')})`;
}

/**
 * `$host` on its own becomes a whole condition, and after `field:` or a comparison a quoted value. Strings, regular
 * expressions, comments and unknown names are left alone.
 */
export function expand(query: string, context: Context): string {
  const tokens = tokenize(query);
  const parts = tokens.map(({ text }) => (text === '$interval' ? intervalOf(context).text : text));
  const significant = [...tokens.keys()].filter((index) => tokens[index].kind !== 'space');
  significant.forEach((index, position) => {
    if (tokens[index].text === '$interval' && isBucketAt(query, tokens[index]))
      parts[index] += bucketOffset(intervalOf(context).ms, context.to);
    const binding = context.bindings.find(({ name }) => tokens[index].text === `$${name}`);
    if (!binding) return;
    const values = valuesOf(binding);
    const before = significant[position - 2];
    const previous = significant[position - 1];
    const isCompared = tokens[previous]?.kind === 'operator' && /[=~<>]/.test(tokens[previous].text);
    const each = values.map((value) => substitute(binding.fields, value, tokens[previous]));
    if (values.length === 0) {
      parts[index] = '*';
      // `user:=*` is not VQL, so "all" drops the comparison: `user:*`.
      if (tokens[previous]?.kind === 'operator' && tokens[before]?.kind === 'field') parts[previous] = '';
    } else if (tokens[previous]?.text === '(' && tokens[before]?.text === 'in') {
      parts[index] = values.map(quote).join(', ');
    } else if (values.length === 1) {
      parts[index] = each[0];
    } else {
      // The whole condition is repeated for each value.
      let start = isCompared || tokens[previous]?.kind === 'field' ? previous : index;
      if (isCompared && ['field', 'word'].includes(tokens[before]?.kind)) start = before;
      const test = parts.slice(start, index).join('');
      const conjunction = isCompared && tokens[previous].text.startsWith('!') ? ' AND ' : ' OR ';
      parts.fill('', start, index);
      parts[index] = `(${each.map((value) => test + value).join(conjunction)})`;
    }
  });
  return parts.join('');
}

/** The request, and the parameters of the Search page, for a panel's query. */
export function scopeOf(panel: { query: string; class: string }, context: Context) {
  const [from, to] = [context.from, context.to].map((time) => new Date(time).toISOString());
  return { q: expand(panel.query, context), class: panel.class, from, to };
}

/** The items of `a, b, c`. */
export const splitList = (text: string) =>
  text.split(/(?<!\\),/).flatMap((item) => item.replaceAll('\\,', ',').trim() || []);
