// Makes requests, and turns their failures into the client's errors.

import { ClientError, NetworkError, RejectedEventsError, ResponseError } from './errors.js';
import { isObject, parseJson } from './json.js';
import { after, Backoff } from './retry.js';
import type { ErrorBody, IngestAnswer } from './types.js';

export interface ClientOptions {
  token?: string;
  /** How long the node may stay silent. The default is 70 seconds. */
  timeoutMs?: number;
  /** How long a call is retried after temporary failures. The default is 30 seconds. */
  retryForMs?: number;
  /** Hears of retries and gaps, and of losses unless a sender has `onLoss`. The default writes to the console. */
  onWarning?: (message: string) => void;
  /** Replaces the global `fetch`, for example to trust a private authority. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
}

interface Request {
  method: string;
  path: string;
  headers?: Record<string, string>;
  body?: string;
  signal?: AbortSignal;
}

const HEARTBEAT_MS = 15_000;
const NDJSON = 'application/x-ndjson';

export class Connection {
  readonly warn: (message: string) => void;
  readonly #url: string;
  readonly #authorization: Record<string, string>;
  readonly #options: ClientOptions;

  constructor(url: string, options: ClientOptions) {
    if (!/^https?:\/\/[^/?#@\s]+(\/[^?#\s]*)?$/.test(url) || !URL.canParse(url)) {
      throw new TypeError('the address must have the form http[s]://HOST[:PORT][/PREFIX]');
    }
    const token = options.token?.trim() ?? '';
    if (!/^[!-~]*$/.test(token)) throw new TypeError('a token has only visible ASCII characters');
    this.#url = url.replace(/\/+$/, '');
    this.#authorization = token ? { Authorization: `Bearer ${token}` } : {};
    this.#options = options;
    this.warn = options.onWarning ?? ((message) => console.warn(`vigil: ${message}`));
  }

  backoff(signal?: AbortSignal, durationMs = this.#options.retryForMs ?? 30_000): Backoff {
    return new Backoff(durationMs, this.warn, signal);
  }

  /** Sends JSON, with retries. Only an answer with the field `expected` counts as a node's. */
  call(method: string, path: string, fields: object, expected: string, signal?: AbortSignal): Promise<unknown> {
    const headers = { 'Content-Type': 'application/json' };
    const request = { method, path, headers, body: JSON.stringify(fields), signal };
    return this.backoff(signal).retry(() => this.attempt(request, expected));
  }

  /** Makes one attempt. The node stores the events of all attempts with the same key once. */
  async ingest(body: string, key: string, signal?: AbortSignal): Promise<IngestAnswer> {
    const headers = { 'Content-Type': NDJSON, 'Idempotency-Key': key };
    const request = { method: 'POST', path: '/v1/ingest', headers, body, signal };
    try {
      const answer = (await this.attempt(request, 'rejected_total')) as IngestAnswer;
      if (answer.rejected_total > 0) throw new RejectedEventsError(answer);
      return answer;
    } catch (error) {
      // An older node also answers so if its pipeline has dropped every event on purpose.
      if (error instanceof ResponseError && error.code === 'no_events') {
        return { accepted: 0, rejected: [], rejected_total: 0, time_assumed: 0, receipt: null };
      }
      throw error;
    }
  }

  /** Yields the objects of an endless stream, and `undefined` for a heartbeat. Its end is a `NetworkError`. */
  async *lines(path: string, parameters: object, signal?: AbortSignal): AsyncGenerator<object | undefined> {
    const search = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== undefined));
    let unfinished = '';
    for await (const chunk of this.chunks({ method: 'GET', path: `${path}?${search}`, signal }, NDJSON)) {
      const lines = chunk.split('\n');
      lines[0] = unfinished + lines[0];
      unfinished = lines.pop() ?? '';
      for (const line of lines) {
        signal?.throwIfAborted();
        const parsed = parseObject(line);
        if (!parsed && line.trim()) throw unexpected(200);
        yield parsed;
      }
    }
    throw new NetworkError(`${this.#url}: the stream has ended`);
  }

  private async attempt(request: Request, expected: string): Promise<unknown> {
    let text = '';
    for await (const chunk of this.chunks(request, 'application/json')) text += chunk;
    const answer = parseObject(text);
    if (!answer || !(expected in answer)) throw unexpected(200);
    return answer;
  }

  /** Yields the text of a successful response as it arrives. */
  private async *chunks({ path, signal, ...request }: Request, contentType: string): AsyncGenerator<string> {
    signal?.throwIfAborted();
    const headers = new Headers({ ...this.#authorization, ...request.headers });
    const timeoutMs = (this.#options.timeoutMs ?? 70_000) + (contentType === NDJSON ? HEARTBEAT_MS : 0);
    const controller = new AbortController();
    const abort = () => controller.abort();
    // The timer runs only while the node is awaited, so a slow consumer does not cause a timeout.
    const timed = <T>(step: Promise<T>) => {
      const timer = after(timeoutMs, () => controller.abort(new Error('timed out')));
      return step.finally(() => clearTimeout(timer));
    };
    signal?.addEventListener('abort', abort);
    try {
      // No redirect is followed, so that the token and the events go nowhere else.
      const init: RequestInit = { ...request, headers, redirect: 'manual', signal: controller.signal };
      const response = await timed((this.#options.fetch ?? fetch)(this.#url + path, init));
      if (response.status !== 200) throw refusal(response, await timed(response.text()));
      if (!response.body || !response.headers.get('Content-Type')?.startsWith(contentType)) throw unexpected(200);
      const reader = response.body.getReader();
      const decoder = new TextDecoder();
      for (;;) {
        const { done, value } = await timed(reader.read());
        if (done) return;
        yield decoder.decode(value, { stream: true });
      }
    } catch (error) {
      signal?.throwIfAborted();
      throw error instanceof ClientError ? error : networkFailure(this.#url, error);
    } finally {
      signal?.removeEventListener('abort', abort);
      abort();
    }
  }
}

function parseObject(text: string): Record<string, unknown> | undefined {
  try {
    const parsed = parseJson(text);
    return isObject(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

function unexpected(status: number, retryAfterMs = 0): ResponseError {
  const message = `HTTP ${status} is not the answer of a Vigil node`;
  return new ResponseError(status, { code: 'unexpected_response', message }, retryAfterMs);
}

function refusal(response: Response, text: string): ClientError {
  const retryAfterMs = 1000 * Number(response.headers.get('Retry-After')) || 0;
  const answer = parseObject(text) as { error?: ErrorBody } | undefined;
  if (typeof answer?.error?.code !== 'string') return unexpected(response.status, retryAfterMs);
  if (answer.error.code === 'all_rejected') return new RejectedEventsError(answer as IngestAnswer);
  return new ResponseError(response.status, answer.error, retryAfterMs);
}

/** Node.js says only "fetch failed", and has the reason in `cause`. */
function networkFailure(url: string, error: unknown): ClientError {
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  const code = isObject(cause) ? String(cause.code) : '';
  const message = `${url}: ${cause instanceof Error ? cause.message || code : String(cause)}`;
  const isUntrusted = /CERT|UNABLE_TO_VERIFY/.test(code);
  return isUntrusted ? new ClientError(message, { cause }) : new NetworkError(message, { cause });
}
