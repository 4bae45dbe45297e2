// What the query editor needs to know of a query language, and the answers for VQL.
import type { ApiError } from '#lib/api/index.ts';
import { completer, positionAt, type Position, type Suggestion } from './completion';
import { tokenize, type Token } from './lexer';
import { checkSyntax, type Scope } from './query';

/** The part of a query that a suggestion replaces. The kind `value` costs a request for every key, so it waits. */
export interface Place {
  kind: string;
  start: number;
  end: number;
}

export interface Language<P extends Place> {
  placeholder: string;
  tokenize(query: string): Token[];
  positionAt(query: string, caret: number): P | undefined;
  suggest(position: P, signal: AbortSignal): Promise<Suggestion[]>;
  /** Whether accepting a suggestion here leads to further ones. */
  continues(position: P, accepted: Suggestion): boolean;
  /** The syntax error of a query, if it has one. */
  check(query: string, signal: AbortSignal): Promise<ApiError | undefined>;
}

/** Fields and values are suggested from the events of `scope`. */
export function vql(scope: Omit<Scope, 'q'> = { from: '-1h' }): Language<Position> {
  return {
    placeholder: 'level:error timeout | stats count() by host',
    tokenize,
    positionAt,
    suggest: completer(scope),
    // After a field comes its value, and after a pipe its arguments.
    continues: ({ kind }) => kind !== 'value' && kind !== 'column',
    check: checkSyntax,
  };
}
