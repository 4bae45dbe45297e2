// PromQL for the query editor.
import { ApiError } from '#lib/api/index.ts';
import type { Context } from '#lib/dashboards/variables.ts';
import type { Language } from '#lib/search/language.ts';
import { post, readPosition } from './api';
import { completer, positionAt, type Position } from './completion';
import { endOf, tokenize } from './lexer';
import { ANY_TIMING, expand, type Expansion } from './template';

const byteLength = (text: string) => new TextEncoder().encode(text).length;

/** Restates an error of the expanded query in terms of the `template` that the user sees, if it has a position. */
export function locateError(error: unknown, template: string, expansion: Expansion): ApiError | undefined {
  const found = readPosition(error, expansion.text);
  if (!found || !(error instanceof ApiError)) return undefined;
  const index = expansion.sourceIndex(found.index);
  const token = tokenize(template).find((each) => endOf(each) > index);
  const before = template.slice(0, index);
  const span = { start: byteLength(before), end: byteLength(token ? template.slice(0, endOf(token)) : before) };
  const lines = before.split('\n');
  const column = [...lines[lines.length - 1]].length + 1;
  const place = template.includes('\n') ? `line ${lines.length}, column ${column}` : `column ${column}`;
  return new ApiError(error.status, { code: error.code, message: `${place}: ${found.message}`, span });
}

/** Names, labels and values are suggested from the series in the time range of `context`. */
export function promql(context: Context): Language<Position> {
  return {
    placeholder: 'sum by (job) (rate(http_requests_total[5m]))',
    tokenize,
    positionAt,
    suggest: completer(context),
    continues: ({ kind }, { insert }) => kind !== 'value' && /[(=]$/.test(insert),
    async check(template, signal) {
      const expansion = expand(template, context, ANY_TIMING);
      try {
        await post('format_query', { query: expansion.text }, signal);
        return undefined;
      } catch (error) {
        return locateError(error, template, expansion);
      }
    },
  };
}

/** Its tokens are those of PromQL. The preview of a panel shows its errors. */
export const logql: Language<Position> = {
  placeholder: 'sum by (level) (count_over_time({service="shop"}[$__auto]))',
  tokenize,
  positionAt: () => undefined,
  suggest: async () => [],
  continues: () => false,
  check: async () => undefined,
};
