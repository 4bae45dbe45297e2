// Calls the TypeScript client for each command on standard input. See `Driver` in conftest.py.

import { createInterface } from 'node:readline';
import { Client, parseJson, stringifyJson } from 'vigil-sdk';
import type { Delivery, Loss, Sender, Subscription, TailBatch } from 'vigil-sdk';

type Command = Record<'call' | 'url' | 'token' | 'query' | 'cursor' | 'name', string> &
  Record<'timeout' | 'retry_for' | 'queue_bytes' | 'linger' | 'count', number> & {
    events: object[];
    delivery: Delivery;
    allow_incomplete?: boolean;
  };

const losses: Loss[] = [];
let client: Client;
let sender: Sender;
let tail: AsyncIterator<TailBatch>;
let subscription: Subscription;
let deliveries: AsyncIterator<Delivery> | undefined;

const calls: Record<string, (command: Command) => unknown> = {
  connect({ url, token, timeout, retry_for, queue_bytes, linger }) {
    client = new Client(url, { token, timeoutMs: timeout * 1000, retryForMs: retry_for * 1000 });
    sender = client.sender({ queueBytes: queue_bytes, lingerMs: linger * 1000, onLoss: (loss) => losses.push(loss) });
  },
  send: async ({ events }) => (await client.send(events)).accepted,
  queue: ({ events }) => events.filter((event) => sender.send(event)).length,
  flush: ({ timeout }) => sender.flush(timeout * 1000),
  close: ({ timeout }) => sender.close(timeout * 1000),
  losses: () => losses.map(({ kind, events, reason }) => [kind, events, reason]),
  async query({ query, allow_incomplete }) {
    const pages = [];
    for await (const { rows, complete } of client.query(query, { pageSize: 100, allowIncomplete: allow_incomplete })) {
      pages.push({ rows, complete });
    }
    return pages;
  },
  tail({ query, cursor }) {
    tail = client.tail(query, { cursor });
  },
  next_batch: async () => (await tail.next()).value,
  async subscribe({ name, query }) {
    await deliveries?.return?.();
    subscription = await client.subscribe(name, { query, batchSize: 100, lease: '10m' });
    deliveries = subscription[Symbol.asyncIterator]();
  },
  next_delivery: async () => (await deliveries?.next())?.value,
  acknowledge: ({ delivery, count }) => subscription.acknowledge(delivery, count),
};

for await (const line of createInterface({ input: process.stdin })) {
  const command = parseJson(line) as Command;
  try {
    console.log(stringifyJson({ result: await calls[command.call](command) }));
  } catch (error) {
    console.log(stringifyJson({ error: (error as Error).message }));
  }
}
