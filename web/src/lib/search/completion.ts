// Finds out what is being typed at the caret, and suggests fields, values, pipes and functions for it.
import { formatNumber } from '#lib/format.ts';
import { tokenize, type Token } from './lexer';
import { fetchFields, fetchValues, type Scope } from './query';
import { truncate } from './row';
import { FUNCTIONS, PIPES } from './vocabulary';
import { equals, fieldName, quote } from './vql';

export interface Position {
  kind: 'pipe' | 'function' | 'filter' | 'column' | 'value';
  /** The part of the query that a suggestion replaces. */
  start: number;
  end: number;
  /** What has been typed of it, without quotes. */
  prefix: string;
  /** The field whose value is being typed. */
  field?: string;
}

export interface Suggestion {
  label: string;
  detail: string;
  insert: string;
}

const SHOWN = 8;

const unquote = (text: string) => text.replace(/^["'`]|["'`]$/g, '').replace(/\\(["'\\])/g, '$1');

export function positionAt(query: string, caret: number): Position | undefined {
  const before = tokenize(query).filter(({ start }) => start < caret);
  const last = before.at(-1);
  if (last?.kind === 'comment' || last?.kind === 'regex') return undefined;
  const current = last?.kind === 'word' || last?.kind === 'string' ? before.pop() : undefined;
  const start = current?.start ?? caret;
  // An unclosed quote runs to the end of the query, which must not be replaced.
  const unclosed = current?.kind === 'string' && !/^(["'`])[^]*\1$/.test(current.text);
  const end = current && !unclosed ? start + current.text.length : caret;
  const place = { start, end, prefix: unquote(query.slice(start, caret)) };

  const pipeAt = before.findLastIndex(({ kind }) => kind === 'pipe');
  const stage = before.slice(pipeAt + 1).filter(({ kind }) => kind !== 'space' && kind !== 'comment');
  if (pipeAt >= 0 && stage.length === 0) return { ...place, kind: 'pipe' };
  if (pipeAt >= 0 && !/^(?:where|filter)$/i.test(stage[0]?.text ?? '')) {
    return current?.kind === 'string' ? undefined : { ...place, kind: expectsFunction(stage) ? 'function' : 'column' };
  }
  const field = before.at(before.at(-1)?.text === '=' ? -2 : -1);
  if (field?.kind === 'field')
    return { ...place, kind: 'value', start: field.start, field: unquote(field.text.slice(0, -1)) };
  if (/[=~<>]$/.test(query.slice(0, start))) return undefined;
  return current?.kind === 'word' || !last ? { ...place, kind: 'filter' } : undefined;
}

function expectsFunction(stage: Token[]): boolean {
  const [first, last] = [stage[0], stage.at(-1)];
  if (first?.text !== 'stats' || !last) return false;
  const groupsFirst = stage[1]?.text === 'by';
  if (groupsFirst && last.text === ')') return stage.filter(({ text }) => text === ')').length === 1;
  const inGroups = !groupsFirst && stage.some(({ text }) => text === 'by');
  return last === first || (last.text === ',' && last.depth === first.depth && !inGroups);
}

/** Suggestions that contain the prefix, those that begin with it first. */
export function matching(all: Suggestion[], prefix: string): Suggestion[] {
  const typed = prefix.toLowerCase();
  const found = all.filter(({ label }) => label.toLowerCase().includes(typed));
  const rank = ({ label }: Suggestion) => (label.toLowerCase().startsWith(typed) ? 0 : 1);
  return found.sort((a, b) => rank(a) - rank(b)).slice(0, SHOWN);
}

function keywords(words: Record<string, string>, suffix: string): Suggestion[] {
  return Object.entries(words).map(([label, detail]) => ({ label, detail, insert: label + suffix }));
}

/** Suggests from the events of one class and time range. Field names are fetched once. */
export function completer(scope: Omit<Scope, 'q'>) {
  let fields: ReturnType<typeof fetchFields> | undefined;

  return async ({ kind, prefix, field = '' }: Position, signal: AbortSignal): Promise<Suggestion[]> => {
    if (kind === 'pipe') {
      const pipes = keywords(PIPES, ' ');
      const found = matching(pipes, prefix);
      // For a misspelled name, the pipes with the same first letter are the likely ones.
      return found.length ? found : pipes.filter(({ label }) => label[0] === prefix[0]);
    }
    if (kind === 'function') return matching(keywords(FUNCTIONS, ''), prefix);
    if (kind === 'value') {
      const q = prefix ? `${fieldName(field)}:*${quote(prefix)}*` : '*';
      const { values } = await fetchValues({ ...scope, q }, field, SHOWN, signal);
      return values.map(({ value, hits }) => ({
        label: truncate(value, 80),
        detail: formatNumber(hits),
        insert: `${equals(field, value)} `,
      }));
    }
    fields ??= fetchFields({ ...scope, q: '*' }).catch((error: unknown) => {
      fields = undefined;
      throw error;
    });
    const suffix = kind === 'filter' ? ':' : '';
    const all = (await fields).fields.map(({ name, hits }) => ({
      label: name,
      detail: formatNumber(hits),
      insert: fieldName(name) + suffix,
    }));
    return matching(all, prefix);
  };
}
