// Sends events to a Vigil node, queries and follows them, and reads subscriptions.

export { Client, type QueryOptions } from './client.js';
export type { ClientOptions } from './connection.js';
export { ClientError, IncompleteError, NetworkError, RejectedEventsError, ResponseError } from './errors.js';
export { parseJson, stringifyJson, type Value } from './json.js';
export type { Loss, Sender, SenderOptions, Totals } from './sender.js';
export type { SubscribeOptions, Subscription, TailBatch, TailOptions } from './streams.js';
export type * from './types.js';
