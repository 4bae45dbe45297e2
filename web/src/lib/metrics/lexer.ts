// Splits PromQL into tokens for highlighting, completion and variables. It accepts any text: the node decides what is valid.
import { tokenizeWith, type Rule, type Token } from '#lib/search/lexer.ts';
import { KEYWORDS } from './vocabulary';

/** `$name` or `${name}`. */
export const VARIABLE = /\$(?:\{(\w+)\}|([a-zA-Z_]\w*))/g;

/** A `field` is a label that is being compared. */
const RULES: Rule[] = [
  ['space', /\s+/y],
  ['comment', /#.*/y],
  ['string', /"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|`[^`]*`?/y],
  ['word', new RegExp(VARIABLE.source, 'y')],
  ['bracket', /[()[\]{}]/y],
  ['field', /[a-zA-Z_]\w*(?=\s*(?:=~|!~|!?=\s*["'`$]))/y],
  ['operator', new RegExp(`(?:${Object.keys(KEYWORDS).join('|')})(?![\\w:])`, 'iy')],
  // The line filters of LogQL are no matchers.
  ['operator', /\|[=~>]|=~|!~|[=!<>]=?|[-+*/%^,@:]/y],
  ['word', /[a-zA-Z_][\w:]*|[\d.][\w.]*/y],
];

export const tokenize = (query: string) => tokenizeWith(RULES, query);

export const significantTokens = (query: string) =>
  tokenize(query).filter(({ kind }) => kind !== 'space' && kind !== 'comment');

export const endOf = ({ start, text }: Token) => start + text.length;

export const isMatchOperator = (token: Token | undefined) => /^(?:=|!=|=~|!~)$/.test(token?.text ?? '');

export const isClosedString = ({ text }: Token) => /^(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)$/.test(text);

const ESCAPED: Record<string, string> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

/** The text of a string, whose closing quote may be missing. */
export function unquote(token: Token): string {
  const body = token.text.slice(1, isClosedString(token) ? -1 : undefined);
  if (token.text.startsWith('`')) return body;
  return body.replace(/\\(?:(?:x|u)((?<=x)[\da-f]{2}|(?<=u)[\da-f]{4})|(.))/gi, (_, hex: string, letter: string) =>
    hex ? String.fromCharCode(parseInt(hex, 16)) : (ESCAPED[letter] ?? letter),
  );
}
