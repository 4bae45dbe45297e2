// The client of one node.

import { type ClientOptions, Connection } from './connection.js';
import { IncompleteError } from './errors.js';
import { randomId, stringifyJson } from './json.js';
import { Sender, type SenderOptions } from './sender.js';
import { type SubscribeOptions, Subscription, tail, type TailBatch, type TailOptions } from './streams.js';
import type { EventClass, IngestAnswer, QueryAnswer } from './types.js';

export interface QueryOptions {
  /** The start of the time range, as in `-1h` or RFC 3339. */
  from?: string | Date;
  to?: string | Date;
  class?: EventClass;
  /** The default is 1,000 rows. */
  pageSize?: number;
  /** Also reads cold storage. */
  archive?: boolean;
  /** Yields a page that may lack events, instead of throwing `IncompleteError`. */
  allowIncomplete?: boolean;
  signal?: AbortSignal;
}

export class Client {
  private readonly connection: Connection;

  /** The address may end in a path prefix. */
  constructor(url: string, options: ClientOptions = {}) {
    this.connection = new Connection(url, options);
  }

  /**
   * Stores events in one request, and waits for the node. Throws `RejectedEventsError` unless it takes all.
   * Retries store nothing twice. With a `key` of your own, neither does repeating the call within a day.
   */
  async send(events: readonly object[], options: { key?: string; signal?: AbortSignal } = {}): Promise<IngestAnswer> {
    const { key = randomId(), signal } = options;
    const body = events.map((event) => stringifyJson(event) + '\n').join('');
    return this.connection.backoff(signal).retry(() => this.connection.ingest(body, key, signal));
  }

  /** Starts sending in the background. Close the sender before the program ends. */
  sender(options: SenderOptions = {}): Sender {
    return new Sender(this.connection, options);
  }

  /** Yields the pages of a VQL query. */
  async *query(query: string, options: QueryOptions = {}): AsyncGenerator<QueryAnswer, void> {
    const { pageSize = 1000, allowIncomplete, signal, ...selection } = options;
    let cursor: string | null = null;
    do {
      const request = { q: query, limit: pageSize, cursor, ...selection };
      const page = (await this.connection.call('POST', '/v1/query', request, 'rows', signal)) as QueryAnswer;
      if (!page.complete && !allowIncomplete) throw new IncompleteError(page);
      cursor = page.cursor;
      yield page;
    } while (cursor);
  }

  /** Follows events from the first iteration on, or from a time or a cursor. Batches may be empty. */
  tail(query = '*', options: TailOptions = {}): AsyncGenerator<TailBatch, never> {
    return tail(this.connection, query, options);
  }

  /** Opens a subscription, and creates it unless it exists. */
  async subscribe(name: string, options: SubscribeOptions = {}): Promise<Subscription> {
    const path = `/v1/subscriptions/${encodeURIComponent(name)}`;
    const request = { query: options.query, class: options.class, from_start: options.fromStart };
    await this.connection.call('PUT', path, request, 'name', options.signal);
    return new Subscription(this.connection, path, options);
  }
}
