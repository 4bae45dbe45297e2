// Reads the live tails of all tabs over one connection, and resumes each at its cursor after a break.
import { readLines, request, toApiError } from '#lib/api/index.ts';
import type { Member } from '#lib/api/shared-stream.ts';
import { pause } from '#lib/api/stream.ts';
import type * as Api from '#lib/api/types.ts';

export const RETRY_MS = 2000;
/** After a longer break, replaying everything since the cursor could take minutes; the tail restarts instead. */
const RESUME_WITHIN_MS = 10 * 60_000;
const CONTROL_LINE = /^\{"_(?:cursor|skipped|error|status)":/;

export interface TailWish {
  q: string;
  class: string;
  /** Empty before the first block. */
  cursor: string;
  heardAt: number;
}

export type TailMessage =
  | { kind: 'connected' | 'disconnected' }
  | { kind: 'refused'; status: number; error: Api.Error }
  | { kind: 'block'; lines: string[]; cursor: string; skipped: number; isFirst: boolean };

type Follower = Member<TailWish, TailMessage>;
type Control = { _cursor: string; _skipped?: number } | { _status: number; _error: Api.Error };

export async function serveTails(followers: Follower[], signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const error = await read(followers, signal).catch(toApiError);
    if (signal.aborted) return;
    for (const follower of followers) {
      if (error) fail(follower, error.status, { code: error.code, message: error.message, hint: error.hint });
      else follower.send({ kind: 'disconnected' });
    }
    await pause(RETRY_MS);
  }
}

/** Whether another attempt would be refused too. */
export const isFinal = (status: number) => status >= 400 && status < 500 && ![401, 410, 429].includes(status);

function fail({ wish, send }: Follower, status: number, error: Api.Error) {
  if (status === 410) wish.cursor = '';
  send(isFinal(status) ? { kind: 'refused', status, error } : { kind: 'disconnected' });
}

function open(followers: Follower[], signal: AbortSignal): Promise<Response> {
  const tails = followers.map(({ wish }) => ({ q: wish.q, class: wish.class, cursor: wish.cursor }));
  return tails.length === 1
    ? request('GET', '/v1/tail', undefined, { params: { ...tails[0], cursors: true }, signal })
    : request('POST', '/v1/tails', { tail: tails.map((tail) => String(new URLSearchParams(tail))) }, { signal });
}

/** Splits `[index,line]` without parsing the line, which is left to the tab that shows it. */
function unwrap(text: string): [index: number, line: string] {
  if (!text.startsWith('[')) return [0, text];
  const comma = text.indexOf(',');
  return [Number(text.slice(1, comma)), text.slice(comma + 1, -1)];
}

async function read(followers: Follower[], signal: AbortSignal): Promise<void> {
  for (const { wish } of followers) if (Date.now() - wish.heardAt > RESUME_WITHIN_MS) wish.cursor = '';
  const attempt = new AbortController();
  const response = await open(followers, AbortSignal.any([signal, attempt.signal]));
  signal.throwIfAborted();
  for (const { send } of followers) send({ kind: 'connected' });

  // Rows count only once the cursor after their block has arrived: a resumed stream repeats an unfinished block.
  const blocks = followers.map((): string[] => []);
  for await (const chunk of readLines(response)) {
    signal.throwIfAborted();
    for (const [index, line] of chunk.filter(Boolean).map(unwrap)) {
      const follower = followers[index];
      const control: Control | undefined = CONTROL_LINE.test(line) ? JSON.parse(line) : undefined;
      if (!control) blocks[index].push(line);
      else if ('_cursor' in control) deliver(follower, blocks[index].splice(0), control._cursor, control._skipped);
      else {
        fail(follower, control._status, control._error);
        // The other tails make progress until the next attempt.
        if (!isFinal(control._status)) setTimeout(() => attempt.abort(), RETRY_MS);
      }
    }
  }
}

function deliver({ wish, send }: Follower, lines: string[], cursor: string, skipped = 0) {
  send({ kind: 'block', lines, cursor, skipped, isFirst: !wish.cursor });
  wish.cursor = cursor;
  wish.heardAt = Date.now();
}
