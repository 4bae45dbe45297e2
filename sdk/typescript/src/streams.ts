// Tails and subscriptions, which reconnect for as long as they are read.

import type { Connection } from './connection.js';
import { NetworkError, ResponseError } from './errors.js';
import type { Delivery, ErrorBody, EventClass, Row } from './types.js';

export interface TailOptions {
  /** Begins with past events, as in `5m`. */
  since?: string;
  /** Continues after an earlier batch. */
  cursor?: string;
  class?: EventClass;
  signal?: AbortSignal;
}

export interface TailBatch {
  events: Row[];
  /** A tail that starts here continues after these events. */
  cursor: string;
  /** The number of events, matching or not, that the node could not supply at this point. */
  skipped: number;
}

export interface SubscribeOptions {
  query?: string;
  class?: EventClass | 'incidents';
  /** A new subscription starts with the oldest stored event, instead of now. */
  fromStart?: boolean;
  /** The most events in one delivery. */
  batchSize?: number;
  /** Deliveries come again if you acknowledge nothing for this long, as in `5m`. */
  lease?: string;
  signal?: AbortSignal;
}

function isCursor(line: object): line is { _cursor: string; _skipped?: number } {
  return '_cursor' in line && Object.keys(line).every((name) => name === '_cursor' || name === '_skipped');
}

/** Behind a load balancer, the same gap comes with a different cursor each time. */
const REFETCHES_MAX = 3;

export async function* tail(
  connection: Connection,
  query: string,
  options: TailOptions,
): AsyncGenerator<TailBatch, never> {
  const parameters = { q: query, since: options.since, class: options.class, cursor: options.cursor, cursors: true };
  let backoff = connection.backoff(options.signal);
  let refetched: string | undefined;
  let refetches = 0;
  for (;;) {
    // Events wait for their cursor, because a new connection repeats all that came after the last one.
    const events: Row[] = [];
    try {
      for await (const line of connection.lines('/v1/tail', parameters, options.signal)) {
        if (!line) continue;
        if (!isCursor(line)) {
          events.push(line as Row);
          continue;
        }
        backoff = connection.backoff(options.signal, Infinity);
        const { _cursor: cursor, _skipped: skipped = 0 } = line;
        parameters.cursor = cursor;
        if (events.length > 0) refetches = 0;
        // What a slow reader has missed is still in the log. What is skipped twice is not.
        if (skipped > 0 && refetched !== cursor && refetches < REFETCHES_MAX) {
          refetched = cursor;
          refetches += 1;
          throw new NetworkError('the tail has fallen behind');
        }
        if (skipped > 0) connection.warn(`the tail has skipped ${skipped} events`);
        yield { events: events.splice(0), cursor, skipped };
      }
    } catch (error) {
      await backoff.wait(error);
    }
  }
}

/** Made by `Client.subscribe`. Iterate over it, and acknowledge each delivery after you have processed it. */
export class Subscription {
  constructor(
    private readonly connection: Connection,
    private readonly path: string,
    private readonly options: SubscribeOptions,
  ) {}

  async *[Symbol.asyncIterator](): AsyncGenerator<Delivery, never> {
    const { batchSize, lease, signal } = this.options;
    let backoff = this.connection.backoff(signal, Infinity);
    for (;;) {
      try {
        for await (const line of this.connection.lines(`${this.path}/events`, { batch: batchSize, lease }, signal)) {
          backoff = this.connection.backoff(signal, Infinity);
          if (!line) continue;
          if ('error' in line) throw new ResponseError(200, line.error as ErrorBody);
          const delivery = line as Delivery;
          for (const gap of delivery.gaps) this.connection.warn(`the subscription has a gap: ${gap.message}`);
          yield delivery;
        }
      } catch (error) {
        await backoff.wait(error);
      }
    }
  }

  /**
   * Marks a delivery, or its first `count` events, as processed. Returns false if the node no longer knows the
   * delivery, as after a restart. Its events may then come again.
   */
  async acknowledge(delivery: Delivery, count?: number): Promise<boolean> {
    try {
      await this.connection.call('POST', `${this.path}/ack`, { batch: delivery.batch, count }, 'acknowledged');
      return true;
    } catch (error) {
      if (error instanceof ResponseError && error.code === 'unknown_batch') return false;
      throw error;
    }
  }
}
