// Substitutes variables into PromQL and LogQL. Values come from the URL and from labels, so they never change a query's structure.
import { valuesOf, type Binding, type Context } from '#lib/dashboards/variables.ts';
import type { Token } from '#lib/search/lexer.ts';
import { isClosedString, isMatchOperator, tokenize, unquote, VARIABLE } from './lexer';
import { escapeRegex, isPlainLabel, quote } from './promql';

/** In milliseconds. */
export interface Timing {
  step: number;
  /** The distance between the samples that the query reads. */
  sampleInterval: number;
  instant?: boolean;
}

export interface Expansion {
  text: string;
  /** The index in the template of what is at `index` in `text`. */
  sourceIndex(index: number): number;
}

/** For uses in which any valid duration will do, such as a syntax check. */
export const ANY_TIMING: Timing = { step: 15_000, sampleInterval: 15_000 };

const seconds = (ms: number) => Math.max(1, Math.round(ms / 1000));

function builtIns({ from, to }: Context, { step, sampleInterval, instant }: Timing): Map<string, string> {
  return new Map([
    ['interval', `${seconds(step)}s`],
    ['__interval', `${seconds(step)}s`],
    ['__interval_ms', String(step)],
    // No sample falls between two windows, and a rate survives a failed scrape.
    ['__rate_interval', `${seconds(Math.max(step + sampleInterval, 4 * sampleInterval))}s`],
    ['__range', `${seconds(to - from)}s`],
    ['__range_ms', String(to - from)],
    ['__auto', `${seconds(instant ? to - from : step)}s`],
    ['__range_s', String(seconds(to - from))],
  ]);
}

/**
 * In a string, a variable becomes its value, which is escaped if the string is a regular expression. "All" turns a
 * matcher into one that takes any value. Elsewhere a value is quoted unless it is a number, a duration or a name.
 * Without `timing`, the built-in durations stay as they are.
 */
export function expand(template: string, context: Context, timing?: Timing): Expansion {
  const tokens = tokenize(template);
  const parts = tokens.map(({ text }) => text);
  const bindings = new Map(context.bindings.map((binding) => [binding.name, binding]));
  const durations = timing && builtIns(context, timing);

  let previous = -1;
  let isInBraces = false;
  tokens.forEach((token, index) => {
    const operator =
      isMatchOperator(tokens[previous]) || /^\|[=~]$/.test(tokens[previous]?.text) ? tokens[previous].text : undefined;
    const name = token.kind === 'word' ? /^\$\{?(\w+)/.exec(token.text)?.[1] : undefined;
    const binding = name === undefined ? undefined : bindings.get(name);
    const isBareValue = binding !== undefined && operator !== undefined && isInBraces;
    if (isBareValue || (token.kind === 'string' && isClosedString(token))) {
      const filled = fillString(isBareValue ? { ...token, text: `"${token.text}"` } : token, operator, bindings);
      parts[index] = filled.text;
      if (filled.operator) parts[previous] = filled.operator;
    } else if (binding) {
      const bare = (value: string) => (isPlainLabel(value) || /^\d[\w.]*$/.test(value) ? value : quote(value));
      parts[index] = valuesOf(binding).map(bare).join(', ') || '""';
    } else if (name !== undefined) {
      parts[index] = durations?.get(name) ?? token.text;
    }
    if (token.kind === 'bracket') isInBraces = token.text === '{';
    if (token.kind !== 'space' && token.kind !== 'comment') previous = index;
  });

  function sourceIndex(index: number): number {
    let rest = index;
    for (const [at, part] of parts.entries()) {
      if (rest < part.length) return tokens[at].start + (part === tokens[at].text ? rest : 0);
      rest -= part.length;
    }
    return template.length;
  }
  return { text: parts.join(''), sourceIndex };
}

function regexOf(binding: Binding): string {
  const values = binding.verbatim ? valuesOf(binding) : valuesOf(binding).map(escapeRegex);
  if (values.length > 1) return `(?:${values.join('|')})`;
  return values[0] ?? (binding.verbatim ? '' : '.*');
}

function needsRegex(binding: Binding): boolean {
  const { length } = valuesOf(binding);
  return length > 1 || (length === 0 && !binding.verbatim);
}

function fillString(token: Token, operator: string | undefined, bindings: Map<string, Binding>) {
  const delimiter = token.text[0];
  const body = token.text.slice(1, -1);
  const uses = [...body.matchAll(VARIABLE)].flatMap((match) => {
    const binding = bindings.get(match[1] ?? match[2]);
    return binding === undefined ? [] : { binding, start: match.index, end: match.index + match[0].length };
  });
  if (uses.length === 0) return { text: token.text };

  const becomesRegex =
    operator !== undefined && operator.endsWith('=') && uses.some(({ binding }) => needsRegex(binding));
  const isRegex = becomesRegex || operator?.endsWith('~');
  const literal = (text: string) => {
    const plain = unquote({ ...token, text: delimiter + text + delimiter });
    return becomesRegex ? escapeRegex(plain) : plain;
  };
  let filled = '';
  let done = 0;
  for (const { binding, start, end } of uses) {
    filled += literal(body.slice(done, start)) + (isRegex ? regexOf(binding) : valuesOf(binding).join(','));
    done = end;
  }
  filled += literal(body.slice(done));
  return { text: quote(filled), operator: becomesRegex ? `${operator[0]}~` : undefined };
}
