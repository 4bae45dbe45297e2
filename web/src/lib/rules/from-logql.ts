// Rules do not run LogQL, so the query of a Loki panel is restated in VQL, as far as it only selects and counts lines.
import { significantTokens, unquote } from '#lib/metrics/lexer.ts';
import { escapeRegex } from '#lib/metrics/promql.ts';
import type { Token } from '#lib/search/lexer.ts';
import { fieldName, quote } from '#lib/search/vql.ts';

/** Labels that Loki's API derives from these fields. */
const FIELDS = new Map([
  ['service_name', 'service'],
  ['detected_level', 'level'],
]);

/** These match the tokens around the selector and its filters, joined by spaces. */
const BEFORE = /^(?:sum (?:by \( ([\w ,]+) \) )?\( )?(count_over_time|rate) \($/;
const AFTER = /^\[ (\S+) \] \)(?: \))?(?: by \( ([\w ,]+) \))?$/;

const fieldOf = (label: string) => fieldName(FIELDS.get(label) ?? label);
const joined = (tokens: Token[]) => tokens.map(({ text }) => text).join(' ');

function labelFilter(label: string, operator: string, value: string): string {
  const test = operator.endsWith('~') ? `~${quote(`^(?:${value})$`)}` : `=${quote(value)}`;
  return `${operator.startsWith('!') ? 'NOT ' : ''}${fieldOf(label)}:${test}`;
}

function lineFilter(operator: string, value: string): string {
  const pattern = operator.endsWith('~') ? value : escapeRegex(value);
  return `${operator.startsWith('!') ? 'NOT ' : ''}message:~${quote(pattern)}`;
}

/** If the result is not `whole`, it is only the filter with which the query begins. */
export function vqlOfLogql(logql: string): { query: string; whole: boolean } {
  const tokens = significantTokens(logql);
  const open = tokens.findIndex(({ text }) => text === '{');
  const close = tokens.findIndex(({ text }) => text === '}');
  if (open < 0 || close < open) return { query: '*', whole: false };

  const filters: string[] = [];
  // A matcher has three tokens and a comma.
  for (let at = open + 1; at + 2 < close; at += 4) {
    filters.push(labelFilter(tokens[at].text, tokens[at + 1].text, unquote(tokens[at + 2])));
  }
  let end = close + 1;
  while (/^[|!][=~]$/.test(tokens[end]?.text) && tokens[end + 1]?.kind === 'string') {
    filters.push(lineFilter(tokens[end].text, unquote(tokens[end + 1])));
    end += 2;
  }
  const filter = filters.join(' AND ') || '*';

  const before = BEFORE.exec(joined(tokens.slice(0, open)));
  const after = AFTER.exec(joined(tokens.slice(end)));
  if (!before || !after) return { query: filter, whole: open === 0 && end === tokens.length };
  const window = after[1].startsWith('$') ? '5m' : after[1];
  const labels = (before[1] ?? after[2] ?? '').match(/\w+/g) ?? [];
  const keys = [`_time:${window}`, ...labels.map(fieldOf)].join(', ');
  const query = `${filter} | stats by (${keys}) ${before[2] === 'rate' ? 'rate' : 'count'}()`;
  // Without `sum`, LogQL counts each stream by itself, and a rule knows no streams.
  return { query, whole: tokens[0].text === 'sum' };
}
