// Loads the patterns of a search, and writes the condition that selects the events of one.
import { resolveRange } from '#lib/time-range.ts';
import { oldestTime, runQuery, type QueryRequest } from './query';
import type { Row } from './row';
import { addCondition, quote } from './vql';

export const PLACEHOLDER = '<_>';
export const PATTERNS_MAX = 200;
const TREND_BUCKETS = 24;

export interface Pattern {
  template: string;
  events: number;
  errors: number;
  example: string;
  trend: number[];
}

export async function loadPatterns(search: QueryRequest, rarestFirst: boolean, signal: AbortSignal) {
  const range = resolveRange({ from: search.from ?? '0', to: search.to ?? 'now' });
  const end = range?.to ?? Date.now();
  const start = range?.from || ((await oldestTime(search, signal)) ?? end);
  const step = Math.max(1, Math.ceil((end - start) / TREND_BUCKETS));
  const q = [
    search.q.trim() || '*',
    'patterns',
    `stats by (pattern, _time:${step}ms offset ${start % step}ms) count() as n, count() if (level:>=error) as bad, max(message) as text`,
    'format "<_time> <n>" as bucket',
    'stats by (pattern) sum(n) as events, sum(bad) as errors, max(text) as example, values(bucket) as buckets',
    `sort by (events ${rarestFirst ? 'asc' : 'desc'}, pattern)`,
  ].join('\n| ');
  const answer = await runQuery({ ...search, q, limit: PATTERNS_MAX }, signal);
  return { answer, patterns: answer.rows.map((row) => toPattern(row, start, step)) };
}

function toPattern(row: Row, start: number, step: number): Pattern {
  const trend = Array<number>(TREND_BUCKETS).fill(0);
  for (const bucket of row.buckets as string[]) {
    const [time, count] = bucket.split(' ');
    const at = Math.floor((Date.parse(time) - start) / step);
    trend[Math.min(Math.max(at, 0), TREND_BUCKETS - 1)] += Number(count);
  }
  const example = String(row.example ?? '');
  return {
    template: String(row.pattern ?? ''),
    events: Number(row.events),
    errors: Number(row.errors),
    example,
    trend,
  };
}

/**
 * Narrows a query to the events of a pattern, or with `exclude` to all others. It tests the message and not the
 * template, which depends on the time range. More specific patterns among `all` are left out.
 */
export function selectPattern(query: string, pattern: Pattern, all: Pattern[], exclude: boolean): string {
  const narrower = all.filter((other) => other !== pattern && covers(pattern.template, other.template));
  const condition = [pattern, ...narrower].map(({ template }) => matching(template)).join(' NOT ');
  const plain = pattern.example.includes('\x1b[') ? `${query.trim() || '*'}\n| decolorize message` : query;
  return addCondition(plain, narrower.length ? `(${condition})` : condition, exclude);
}

function matching(template: string): string {
  if (!template) return 'message:""';
  const literal = (text: string) => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll(' ', '\\s+');
  const expression = `(?s)^\\s*${template.split(PLACEHOLDER).map(literal).join('.*')}\\s*$`;
  // Between backticks, backslashes are not doubled.
  return `message:~${/[`\p{C}]/u.test(expression) ? quote(expression) : `\`${expression}\``}`;
}

/** Whether the text fits the template, with anything in its placeholders. */
function covers(template: string, text: string): boolean {
  const [first, ...middle] = template.split(PLACEHOLDER);
  const last = middle.pop();
  if (last === undefined || !text.startsWith(first)) return false;
  let end = first.length;
  for (const part of middle) {
    const at = text.indexOf(part, end);
    if (at < 0) return false;
    end = at + part.length;
  }
  return text.slice(end).endsWith(last);
}
