// Splits VQL into tokens for highlighting, completion and editing. It accepts any text: the node decides what is valid.

export type TokenKind = 'space' | 'comment' | 'string' | 'regex' | 'field' | 'operator' | 'pipe' | 'bracket' | 'word';

export interface Token {
  kind: TokenKind;
  text: string;
  start: number;
  /** How many brackets are open around it. */
  depth: number;
}

/** A kind of token, and a sticky pattern for it. */
export type Rule = [TokenKind, RegExp];

const STRING = String.raw`"(?:[^"\\]|\\[^])*"?|'(?:[^'\\]|\\[^])*'?|\x60[^\x60]*\x60?`;
export const PLAIN_NAME = String.raw`[\p{L}_@$.][\p{L}\d_@$./-]*`;

const sticky = (source: string) => new RegExp(source, 'uy');
const RULES: Rule[] = [
  ['space', /\s+/y],
  ['comment', /(?<=^|\s)#.*/y],
  // Inside a value a colon is text, as in `addr:host:80`.
  ['field', sticky(String.raw`(?<![:=~<>])(?:${PLAIN_NAME}|"(?:[^"\\]|\\[^])*"):(?!:|//|\\)`)],
  ['string', sticky(String.raw`[ci]?\*?(?:${STRING})`)],
  ['regex', /\/(?:[^\s/\\]|\\\S)+\/i?(?=$|[\s)|])/y],
  ['pipe', /\|/y],
  ['bracket', /[()[\]{}]/y],
  ['operator', /(?:AND|OR|NOT|and|or|not)(?=$|[\s(])|[=!~<>,]+|(?<![:=<>])-/y],
  ['word', /[^\s()[\]{}|,]+/y],
];

export const tokenize = (query: string) => tokenizeWith(RULES, query);

/** At each position, the first rule that matches makes the token. */
export function tokenizeWith(rules: Rule[], query: string): Token[] {
  const tokens: Token[] = [];
  let depth = 0;
  for (let start = 0; start < query.length;) {
    const [kind, text] = tokenAt(rules, query, start);
    if (kind === 'bracket' && ')]}'.includes(text)) depth = Math.max(0, depth - 1);
    tokens.push({ kind, text, start, depth });
    if (kind === 'bracket' && '([{'.includes(text)) depth += 1;
    start += text.length;
  }
  return tokens;
}

function tokenAt(rules: Rule[], query: string, start: number): [TokenKind, string] {
  for (const [kind, pattern] of rules) {
    pattern.lastIndex = start;
    const match = pattern.exec(query);
    if (match) return [kind, match[0]];
  }
  return ['word', String.fromCodePoint(query.codePointAt(start) ?? 0)];
}

/** The node reports positions in UTF-8 bytes; strings count UTF-16 units. */
export function indexOfByte(query: string, byte: number): number {
  return new TextDecoder().decode(new TextEncoder().encode(query).subarray(0, byte)).length;
}
