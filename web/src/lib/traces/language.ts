// TraceQL for the query editor: highlighting, and suggestions of attributes and their values.
import { ApiError } from '#lib/api/index.ts';
import type { Period } from '#lib/metrics/api.ts';
import { endOf, isClosedString } from '#lib/metrics/lexer.ts';
import type { Suggestion } from '#lib/search/completion.ts';
import type { Language, Place } from '#lib/search/language.ts';
import { tokenizeWith, type Rule } from '#lib/search/lexer.ts';
import { fetchAttributes, fetchAttributeValues, searchTraces } from './api';
import { STATUSES } from './filter';
import { pastedTraceId } from './id';

export type Position = Place & { prefix: string } & ({ kind: 'attribute' } | { kind: 'value'; attribute: string });

const RULES: Rule[] = [
  ['space', /\s+/y],
  ['string', /"(?:[^"\\]|\\.)*"?|`[^`]*`?/y],
  ['bracket', /[(){}]/y],
  ['field', /[\p{L}.][\p{L}\d_.:-]*(?=\s*[=!<>])/uy],
  ['operator', /[=!<>~&|]+|[-+*/%^,]/y],
  ['word', /[\p{L}\d_.:-]+/uy],
];
const INTRINSICS = {
  name: 'the operation',
  status: 'error, ok or unset',
  duration: 'of the span',
  kind: 'server, client, …',
  statusMessage: 'why the span failed',
  'trace:duration': 'of the whole trace',
  'trace:rootService': 'where the trace began',
  'trace:rootName': 'the first operation',
  'event:name': 'such as exception',
};
const KEYWORDS = new Map([
  ['status', STATUSES],
  ['kind', ['server', 'client', 'producer', 'consumer', 'internal', 'unspecified']],
]);
const SUGGESTIONS_MAX = 30;

const tokenize = (query: string) => tokenizeWith(RULES, query);

export function positionAt(query: string, caret: number): Position | undefined {
  const tokens = tokenize(query.slice(0, caret)).filter(({ kind }) => kind !== 'space');
  const last = tokens.at(-1);
  if (!last || isClosedString(last)) return undefined;
  const isTyping = endOf(last) === caret && (last.kind === 'word' || last.kind === 'string');
  if (isTyping) tokens.pop();

  const start = isTyping ? last.start : caret;
  const rest = last.kind === 'string' ? /^[^"&|}]*"/ : /^[\w.:]*/;
  const end = caret + (rest.exec(query.slice(caret))?.[0].length ?? 0);
  const place = { start, end, prefix: query.slice(start, caret).replace(/^["`]/, '') };

  const before = tokens.at(-1);
  const attribute = tokens.at(-2);
  if (!before) return undefined;
  if (/^!?=$/.test(before.text) && attribute?.kind === 'field') {
    return { ...place, kind: 'value', attribute: attribute.text };
  }
  const startsCondition = before.text === '{' || (before.depth > 0 && /^(?:&&|\|\||\()$/.test(before.text));
  return startsCondition ? { ...place, kind: 'attribute' } : undefined;
}

/** Attributes and values are suggested from the spans of `period`. */
export function traceql(period: Period): Language<Position> {
  let attributes: string[] | undefined;
  const values = new Map<string, string[]>();

  async function suggestAttributes(signal: AbortSignal): Promise<Suggestion[]> {
    attributes ??= await fetchAttributes(period, signal);
    const all = [...Object.entries(INTRINSICS), ...attributes.map((name) => [name, 'attribute'])];
    return all.map(([label, detail]) => ({ label, detail, insert: label + (/duration$/.test(label) ? ' > ' : ' = ') }));
  }

  async function suggestValues(attribute: string, signal: AbortSignal): Promise<Suggestion[]> {
    const keywords = KEYWORDS.get(attribute.replace(/^span:/, ''));
    const found = keywords ?? values.get(attribute) ?? (await fetchAttributeValues(attribute, '{}', period, signal));
    values.set(attribute, found);
    return found.map((label) => {
      const isBare = keywords !== undefined || /^(?:-?\d{1,15}(?:\.\d+)?|true|false)$/.test(label);
      return { label, detail: '', insert: isBare ? label : JSON.stringify(label) };
    });
  }

  return {
    placeholder: '{ resource.service.name = "checkout" && duration > 500ms }',
    tokenize,
    positionAt,
    async suggest(position, signal) {
      const all = position.kind === 'value' ? suggestValues(position.attribute, signal) : suggestAttributes(signal);
      const prefix = position.prefix.toLowerCase();
      return (await all).filter(({ label }) => label.toLowerCase().includes(prefix)).slice(0, SUGGESTIONS_MAX);
    },
    continues: ({ kind }) => kind === 'attribute',
    async check(query, signal) {
      if (pastedTraceId(query)) return undefined;
      try {
        // The first second of 1970 has no spans to read.
        await searchTraces(query, { from: 0, to: 1000 }, 1, signal);
      } catch (error) {
        if (error instanceof ApiError && error.span) return error;
      }
      return undefined;
    },
  };
}
