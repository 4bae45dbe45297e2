// The types of the HTTP API. Generated from api/openapi.json by `python3 sdk/generate`; do not edit.

import type { Value } from "./json.js";

/** The fields from which a node takes the time of an event. */
export const TIME_FIELDS = [
  "_time",
  "time",
  "timestamp",
  "@timestamp",
  "ts",
  "eventTime",
  "EventTime",
  "datetime",
  "date",
  "Timestamp",
  "TimeCreated",
  "__REALTIME_TIMESTAMP"
];

export interface Span {
  end: number;
  start: number;
}

/** The body of every error response: `{"error": …}`. */
export interface ErrorBody {
  code: string;
  hint?: string;
  message: string;
  /** The query with the error underlined, for a terminal. */
  rendered?: string;
  /** Byte range of the error in `q`. */
  span?: Span;
}

/** A class of records. */
export type EventClass = "control" | "audit" | "findings" | "logs" | "metrics" | "traces";

export interface ReceiptBlock {
  class: EventClass;
  count: number;
  /** Offset of the first record. */
  first: number;
  /** Hash of the block header. */
  hash: string;
  seq: number;
}

/** Whether the records are on this node's disk (`reached` is 1 of 1) and, if requested, how many peers hold them. */
export interface Durable {
  asked: number;
  peers_asked?: number;
  peers_reached?: number;
  reached: number;
}

export interface Receipt {
  blocks: ReceiptBlock[];
  /**
   * `reached` is 1 if the events are on this node's disk, and 0 if `storage.sync: interval` has not synced them yet.
   * Peers are counted only if `replicas` was given. For a retry at another member, any holder stands for this node.
   */
  durable: Durable;
  log: string;
}

/** One rejected line, or a run of events that the node refused. */
export interface RejectedLine {
  /**
   * Line number in the body, or element number if the body is an array, from 1. If the node refused a run of events,
   * the position of its first among the valid events.
   */
  line: number;
  reason: string;
}

/** The response body. */
export interface IngestAnswer {
  /** Number of events that are durable. */
  accepted: number;
  error?: ErrorBody;
  /** The blocks of the node's signed log that hold the events. */
  receipt: Receipt | null;
  /** The first 100 rejected lines; `rejected_total` counts all of them. */
  rejected: RejectedLine[];
  rejected_total: number;
  /** Present and true if an earlier request had already stored all events. */
  replayed?: boolean;
  /** Number of events that had no time and got their arrival time. */
  time_assumed: number;
}

/** The state of the log that was queried. */
export interface AsOf {
  arrival: number;
  frontier: string;
  /** A complete result holds every event sealed up to this time. */
  time: string;
}

/** The query plan, without the token's scope. Filters and pipes are written in VQL. */
export interface Explanation {
  /** Subqueries in pipes, which run first. Subqueries in filters appear in `filter`. */
  asks_first: string[];
  /** The filter applied to each event, including every directly following `where`. */
  filter: string;
  /** Start of the time range, inclusive; null if unbounded. */
  from: string | null;
  /** Operation that collects the rows of `steps`. */
  head: string;
  /** Human-readable plan, one step per line. */
  lines: string[];
  /** The condition that a body's terms must meet for it to be read. */
  prune: string;
  /** Pipes that run in memory on the output of the head. */
  rest: string[];
  /** Pipes that run on each matching event as it is read. */
  steps: string[];
  /** Whether rows are streamed newest first, so that reading stops when the page is full. */
  streams: boolean;
  /** End of the time range, exclusive; null if unbounded. */
  to: string | null;
}

/** The reasons for missing data that callers treat specially. */
export type MissingKind = "offline" | "archived" | "deleted" | "no_holder" | "lost" | "other";

/** A member that may hold events which this node lacks; `behind_events` is null if their number is unknown. */
export interface Missing {
  /** Events known to exist but not held here. Null if unknown. */
  behind_events: number | null;
  /** What `reason` says, for programs; absent for other reasons. */
  kind?: MissingKind;
  /** When the member was last seen, RFC 3339. */
  last_heard: string | null;
  /** The member's name. */
  node: string;
  /** Seal time of the oldest missing block, RFC 3339. */
  oldest_missing: string | null;
  /** Why the data may be missing. */
  reason: string;
}

/** Values by column name; events have `_time` and `_id`. */
export type Row = Record<string, Value>;

/** The cost of a query. */
export interface QueryStats {
  bytes_read: number;
  candidates: number;
  /** CPU time across all threads, in microseconds. */
  cpu_us: number;
  elapsed_ms: number;
  /** Number of block bodies read. */
  frames_read: number;
  /** Number of rows aggregated from columns, without rebuilding them. */
  rows_by_columns: number;
  rows_matched: number;
  rows_read: number;
  /** Number of index partitions. */
  shelves: number;
  /** Number of index partitions that were skipped. */
  shelves_pruned: number;
}

/** The result of a query. */
export interface QueryAnswer {
  /** This node, and the members that it asked for events which it does not hold; absent if it answered alone. */
  answered_by?: string[];
  /**
   * The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence number.
   * A complete answer holds every event that a member had sealed by `time`, which is less than five seconds before the
   * query.
   */
  as_of: AsOf;
  /**
   * False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the
   * members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true.
   */
  complete: boolean;
  cursor: string | null;
  explain?: Explanation;
  /** Probable mistakes in the query; absent if there are none. */
  hints?: string[];
  missing: Missing[];
  partial_reason?: string;
  problem_count?: number;
  problems?: string[];
  rows: Row[];
  stats?: QueryStats;
}

/**
 * Why a subscription cannot deliver some events. `deleted`: Retention or a size limit has deleted them. `archived`:
 * They are in cold storage, which this node can neither read nor ask other members for. `elsewhere`: Only other members
 * hold them, and `query.remote` is off. For an incident, its labels cannot be reached. `malformed`: They are samples
 * that cannot be decoded.
 */
export type GapReason = "deleted" | "archived" | "elsewhere" | "malformed";

/** Events that a subscription will never deliver. */
export interface SubscriptionGap {
  /** The name of the node that ingested them. */
  author: string;
  /** At most this many are missing; null if that is unknown, or the reader's scope has a filter. */
  events: number | null;
  /** What happened, as a sentence. */
  message: string;
  reason: GapReason;
}

/** Events that a reader of a subscription must acknowledge. There may be none if there are gaps. */
export interface Delivery {
  /** Its id, for the acknowledgement. */
  batch: string;
  events: Row[];
  gaps: SubscriptionGap[];
}
