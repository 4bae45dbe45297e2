// Reads selectors from PromQL, and writes PromQL in which names and values stay text.
import type { Unit } from '#lib/dashboards/units.ts';
import type { Token } from '#lib/search/lexer.ts';
import { endOf, isMatchOperator, significantTokens, unquote } from './lexer';
import { AGGREGATIONS, KEYWORDS, takesLabels } from './vocabulary';

/** `$` is escaped, so that a value is never taken for a variable. */
export const quote = (text: string) => JSON.stringify(text).replaceAll('$', String.raw`\x24`);

export const escapeRegex = (text: string) => text.replace(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`);

export const isPlainLabel = (name: string) => /^[a-zA-Z_]\w*$/.test(name);

const isReserved = (word: string) =>
  [AGGREGATIONS, KEYWORDS].some((words) => Object.hasOwn(words, word.toLowerCase())) || /^(?:inf|nan)$/i.test(word);

export const labelName = (name: string) => (isPlainLabel(name) ? name : quote(name));

export const selectorOf = (metric: string) =>
  /^[a-zA-Z_][\w:]*$/.test(metric) && !isReserved(metric) ? metric : `{${quote(metric)}}`;

export interface Matcher {
  label: string;
  text: string;
  start: number;
}

export interface Selector {
  metric?: string;
  /** The complete ones. */
  matchers: Matcher[];
  start: number;
  end: number;
  /** The text of the token after its `[`, if it has one. */
  range?: string;
}

export const nameOf = (token: Token) => (token.kind === 'string' ? unquote(token) : token.text);

/** The selectors of a query, which may be unfinished. */
export function selectorsOf(query: string): Selector[] {
  const tokens = significantTokens(query);
  const selectors: Selector[] = [];
  const closing = (from: number, bracket: string) => {
    const index = tokens.findIndex(({ text }, at) => at > from && text === bracket);
    return index < 0 ? tokens.length : index;
  };
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at];
    const next = tokens[at + 1]?.text;
    const isMetric = token.kind === 'word' && /^[a-z_]/i.test(token.text) && !isReserved(token.text) && next !== '(';
    if (takesLabels(token.text) && next === '(') at = closing(at, ')');
    if (!isMetric && token.text !== '{') continue;

    const open = isMetric ? at + 1 : at;
    const hasBraces = tokens[open]?.text === '{';
    if (hasBraces) at = closing(open, '}');
    const inside = hasBraces ? readMatchers(tokens.slice(open + 1, at)) : { matchers: [] };
    selectors.push({
      metric: isMetric ? token.text : inside.metric,
      matchers: inside.matchers,
      start: token.start,
      end: at < tokens.length ? endOf(tokens[at]) : query.length,
      range: tokens[at + 1]?.text === '[' ? tokens[at + 2]?.text : undefined,
    });
  }
  return selectors;
}

/** Reads what is between braces: matchers, and perhaps a quoted metric name. */
function readMatchers(tokens: Token[]): { metric?: string; matchers: Matcher[] } {
  const matchers: Matcher[] = [];
  let metric: string | undefined;
  tokens.forEach((token, at) => {
    if (token.kind !== 'string' || isMatchOperator(tokens[at + 1])) return;
    if (at >= 2 && isMatchOperator(tokens[at - 1])) {
      const label = tokens[at - 2];
      matchers.push({ label: nameOf(label), text: label.text + tokens[at - 1].text + token.text, start: label.start });
    } else {
      metric ??= unquote(token);
    }
  });
  return { metric, matchers };
}

export function writeSelector(metric: string | undefined, matchers: string[]): string {
  const name = metric === undefined ? '' : selectorOf(metric);
  if (matchers.length === 0) return name;
  const list = matchers.join(', ');
  return name.startsWith('{') ? `${name.slice(0, -1)}, ${list}}` : `${name}{${list}}`;
}

/** Limits every selector of `metric` to one value of a label, in place of its other conditions on that label. */
export function withMatcher(query: string, metric: string, label: string, value: string): string {
  const selectors = selectorsOf(query).filter((selector) => selector.metric === metric);
  return selectors.reduceRight((text, { matchers, start, end }) => {
    const others = matchers.filter((matcher) => matcher.label !== label).map((matcher) => matcher.text);
    const selector = writeSelector(metric, [...others, `${labelName(label)}=${quote(value)}`]);
    return text.slice(0, start) + selector + text.slice(end);
  }, query);
}

const BASE_UNITS: Unit[] = [
  'bytes',
  'seconds',
  'milliseconds',
  'microseconds',
  'nanoseconds',
  'ratio',
  'percent',
  'hertz',
  'watts',
  'celsius',
];

function unitOfFamily(family: string, declared?: string): Unit {
  // A histogram's count has no unit, and times since 1970 are no durations.
  if (/_(?:count|bucket)$|(?:_timestamp|(?:boot|start|node)_time)_seconds$/.test(family)) return 'none';
  if (family === 'traces_spanmetrics_latency') return 'seconds';
  return BASE_UNITS.find((unit) => unit === declared || family.endsWith(`_${unit}`)) ?? 'none';
}

const KEEPS_UNIT =
  /^(?:(?:sum|avg|min|max)(?:_over_time)?|last_over_time|topk|bottomk|increase|delta|i?rate|histogram_quantile)$/;

/** The unit that the metric's name or its `declared` unit gives, if the query does nothing that could change it. */
export function guessUnit(query: string, declared?: string): Unit {
  const tokens = significantTokens(query);
  const calls = tokens.filter(({ kind }, at) => kind === 'word' && /^(?:\(|by|without)$/.test(tokens[at + 1]?.text));
  const names = calls.map(({ text }) => text);
  const selectors = selectorsOf(query);
  const hasArithmetic = tokens.some(({ text }) => /^(?:[*/%^]|bool)$/.test(text));
  if (selectors.length !== 1 || hasArithmetic || !names.every((name) => KEEPS_UNIT.test(name))) return 'none';

  const isQuantile = names.includes('histogram_quantile');
  const metric = (selectors[0].metric ?? '').replace(isQuantile ? /_bucket$/ : /_(?:total|sum)$/, '');
  const unit = unitOfFamily(metric, declared);
  if (isQuantile || !names.some((name) => name.endsWith('rate'))) return unit;
  if (unit.endsWith('seconds')) return 'none';
  return unit === 'bytes' ? 'bytes/s' : '1/s';
}

/** Splits `EXPRESSION > NUMBER`. The expression alone also has values while the condition does not hold. */
export function splitThreshold(query: string): { expression: string; threshold?: number } {
  const outermost = significantTokens(query).filter(({ depth }) => depth === 0);
  const conditions = outermost.filter(({ text }) => /^(?:[<>]=?|[=!]=|and|or|unless)$/i.test(text));
  if (conditions.length !== 1 || /^\w/.test(conditions[0].text)) return { expression: query };
  const [comparison] = conditions;
  const rest = significantTokens(query.slice(endOf(comparison)));
  const threshold = Number(rest.map(({ text }) => text).join('') || NaN);
  if (!Number.isFinite(threshold)) return { expression: query };
  return { expression: query.slice(0, comparison.start).trim(), threshold };
}
