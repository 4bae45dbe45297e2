// Finds out what is being typed at the caret, and suggests metrics, functions, labels, values and durations for it.
import type { Context } from '#lib/dashboards/variables.ts';
import { matching, type Suggestion } from '#lib/search/completion.ts';
import type { Token } from '#lib/search/lexer.ts';
import { truncate } from '#lib/search/row.ts';
import { fetchLabels, fetchLabelValues, fetchMetrics } from './api';
import { endOf, isClosedString, isMatchOperator, tokenize, unquote } from './lexer';
import { escapeRegex, labelName, nameOf, quote, selectorOf, selectorsOf, writeSelector } from './promql';
import { expand } from './template';
import { AGGREGATIONS, DURATIONS, FUNCTIONS, KEYWORDS, takesLabels } from './vocabulary';

interface Typed {
  /** The part of the query that a suggestion replaces. */
  start: number;
  end: number;
  /** What has been typed of it, without quotes. */
  prefix: string;
}

/** `selector` limits the series that labels and values are taken from; the empty one stands for all. */
export type Position = Typed &
  (
    | { kind: 'operand' | 'keyword' | 'duration' }
    | { kind: 'label'; selector: string; suffix: string }
    | { kind: 'value'; selector: string; label: string; isRegex: boolean }
  );

export function positionAt(query: string, caret: number): Position | undefined {
  const all = tokenize(query).filter(({ start }) => start < caret);
  const last = all.at(-1);
  if (last?.kind === 'comment') return undefined;
  if (last?.kind === 'string' && isClosedString(last) && endOf(last) === caret) return undefined;
  const current = last && (last.kind === 'string' || /^[\w$]/.test(last.text)) ? all.pop() : undefined;
  const typed = typedAt(query, caret, current);
  const before = all.filter(({ kind }) => kind !== 'space' && kind !== 'comment');
  const previous = before.at(-1);
  const open = openBracket(before);

  if (before[open]?.text === '{') return inBraces(query, typed, before);
  if (current?.kind === 'string') return undefined;
  if (before[open]?.text === '[') return previous?.text === '[' ? { ...typed, kind: 'duration' } : undefined;
  if (open > 0 && takesLabels(before[open - 1].text)) {
    // `sum by (…) (x)` is usually typed before its metric, and `sum(x) by (…)` after it.
    const named = selectorsOf(query).filter(({ metric }) => metric !== undefined);
    const nearest = named.find(({ start }) => start >= typed.end) ?? named.at(-1);
    const isAtName = previous?.text === '(' || previous?.text === ',';
    return isAtName ? { ...typed, kind: 'label', selector: writeSelector(nearest?.metric, []), suffix: '' } : undefined;
  }
  if (!current) return !previous || previous.text === '(' ? { ...typed, kind: 'operand' } : undefined;
  if (/^[\d$]/.test(current.text)) return undefined;
  const closesLabels = previous?.text === ')' && takesLabels(before[openBracket(before.slice(0, -1)) - 1]?.text);
  const followsOperand = previous && !closesLabels && (previous.kind === 'word' || /^[)\]}]$/.test(previous.text));
  return { ...typed, kind: followsOperand ? 'keyword' : 'operand' };
}

function typedAt(query: string, caret: number, current: Token | undefined): Typed {
  if (!current) return { start: caret, end: caret, prefix: '' };
  const { start } = current;
  const text = query.slice(start, caret);
  if (current.kind !== 'string') return { start, end: endOf(current), prefix: text };
  // An unclosed quote runs to the end of the line or to the next string, and what it covers must not be replaced.
  const isWhole = isClosedString(current) && /^\s*(?:[,}=!]|$)/.test(query.slice(endOf(current)));
  return { start, end: isWhole ? endOf(current) : caret, prefix: unquote({ ...current, text }) };
}

/** The index of the innermost bracket that is not closed, or -1. */
function openBracket(tokens: Token[]): number {
  const open: number[] = [];
  tokens.forEach(({ kind, text }, index) => {
    if (kind !== 'bracket') return;
    if ('([{'.includes(text)) open.push(index);
    else open.pop();
  });
  return open.at(-1) ?? -1;
}

function inBraces(query: string, typed: Typed, before: Token[]): Position | undefined {
  const previous = before[before.length - 1];
  // Without the text being typed, whose open quote would swallow the rest.
  const rest = query.slice(0, typed.start) + query.slice(typed.end);
  const enclosing = selectorsOf(rest).findLast(({ start }) => start < typed.start);
  const matchers = enclosing?.matchers.map(({ text }) => text) ?? [];
  const selector = writeSelector(enclosing?.metric, matchers);
  if (isMatchOperator(previous)) {
    const label = nameOf(before[before.length - 2]);
    return { ...typed, kind: 'value', selector, label, isRegex: previous.text.endsWith('~') };
  }
  if (previous.text !== '{' && previous.text !== ',') return undefined;
  return { ...typed, kind: 'label', selector, suffix: /^\s*[=!]/.test(query.slice(typed.end)) ? '' : '=' };
}

const words = (details: Record<string, string>, suffix: (word: string) => string): Suggestion[] =>
  Object.entries(details).map(([label, detail]) => ({ label, detail, insert: label + suffix(label) }));

/** Suggests from the series of a time range. Each list is fetched once. */
export function completer(context: Context) {
  const lists = new Map<string, Promise<Suggestion[]>>();

  function cached(key: string[], load: () => Promise<Suggestion[]>): Promise<Suggestion[]> {
    const id = JSON.stringify(key);
    const list = lists.get(id) ?? load();
    lists.set(id, list);
    list.catch(() => lists.delete(id));
    return list;
  }

  async function metrics(): Promise<Suggestion[]> {
    const { metrics } = await fetchMetrics(context);
    return metrics.map(({ name, type }) => ({ label: name, detail: type ?? 'metric', insert: selectorOf(name) }));
  }

  async function candidates(position: Position): Promise<Suggestion[]> {
    const expanded = (selector: string) => expand(selector, context).text;
    switch (position.kind) {
      case 'duration':
        return words(DURATIONS, () => '');
      case 'keyword':
        return words(KEYWORDS, (word) => (takesLabels(word) ? ' (' : ' '));
      case 'operand': {
        const functions = words({ ...AGGREGATIONS, ...FUNCTIONS }, () => '(');
        // The functions are useful even if the node cannot list its metrics.
        const names = await cached(['metrics'], metrics).catch(() => []);
        return position.prefix ? [...functions, ...names] : names;
      }
      case 'label': {
        const { selector, suffix } = position;
        return cached(['labels', selector, suffix], async () => {
          const labels = await fetchLabels(expanded(selector), context);
          return labels.map((label) => ({ label, detail: 'label', insert: labelName(label) + suffix }));
        });
      }
      case 'value': {
        const { selector, label, isRegex } = position;
        const variables = context.bindings.map(({ name }) => `$${name}`);
        const values = await cached(['values', selector, label, String(isRegex)], async () => {
          const { values } = await fetchLabelValues(label, expanded(selector), context);
          const insert = (value: string) => quote(isRegex ? escapeRegex(value) : value);
          return values.map((value) => ({ label: truncate(value, 200), detail: '', insert: insert(value) }));
        });
        return [...variables.map((label) => ({ label, detail: 'variable', insert: `"${label}"` })), ...values];
      }
    }
  }

  return async (position: Position) => matching(await candidates(position), position.prefix);
}
