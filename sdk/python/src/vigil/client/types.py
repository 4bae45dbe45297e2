"""The types of the HTTP API. Generated from api/openapi.json by `python3 sdk/generate`; do not edit."""

from typing import Any, Dict, List, Literal, Optional, TypedDict

# The fields from which a node takes the time of an event.
TIME_FIELDS = [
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
]


class Span(TypedDict):
    start: int
    end: int


# The body of every error response: `{"error": …}`.
class _ErrorBody(TypedDict):
    code: str
    message: str


class ErrorBody(_ErrorBody, total=False):
    hint: str
    # The query with the error underlined, for a terminal.
    rendered: str
    # Byte range of the error in `q`.
    span: Span


# A class of records.
EventClass = Literal["control", "audit", "findings", "logs", "metrics", "traces"]


ReceiptBlock = TypedDict("ReceiptBlock", {
    "seq": int,
    # Hash of the block header.
    "hash": str,
    "class": EventClass,
    # Offset of the first record.
    "first": int,
    "count": int,
})


# Whether the records are on this node's disk (`reached` is 1 of 1) and, if requested, how many peers hold them.
class _Durable(TypedDict):
    asked: int
    reached: int


class Durable(_Durable, total=False):
    peers_asked: int
    peers_reached: int


class Receipt(TypedDict):
    log: str
    blocks: List[ReceiptBlock]
    # `reached` is 1 if the events are on this node's disk, and 0 if `storage.sync: interval` has not synced them yet.
    # Peers are counted only if `replicas` was given. For a retry at another member, any holder stands for this node.
    durable: Durable


# One rejected line, or a run of events that the node refused.
class RejectedLine(TypedDict):
    # Line number in the body, or element number if the body is an array, from 1. If the node refused a run of events,
    # the position of its first among the valid events.
    line: int
    reason: str


# The response body.
class _IngestAnswer(TypedDict):
    # Number of events that are durable.
    accepted: int
    # The first 100 rejected lines; `rejected_total` counts all of them.
    rejected: List[RejectedLine]
    rejected_total: int
    # Number of events that had no time and got their arrival time.
    time_assumed: int
    # The blocks of the node's signed log that hold the events.
    receipt: Optional[Receipt]


class IngestAnswer(_IngestAnswer, total=False):
    error: ErrorBody
    # Present and true if an earlier request had already stored all events.
    replayed: bool


# The state of the log that was queried.
class AsOf(TypedDict):
    frontier: str
    arrival: int
    # A complete result holds every event sealed up to this time.
    time: str


# The query plan, without the token's scope. Filters and pipes are written in VQL.
Explanation = TypedDict("Explanation", {
    # Human-readable plan, one step per line.
    "lines": List[str],
    # Start of the time range, inclusive; null if unbounded.
    "from": Optional[str],
    # End of the time range, exclusive; null if unbounded.
    "to": Optional[str],
    # The filter applied to each event, including every directly following `where`.
    "filter": str,
    # The condition that a body's terms must meet for it to be read.
    "prune": str,
    # Pipes that run on each matching event as it is read.
    "steps": List[str],
    # Operation that collects the rows of `steps`.
    "head": str,
    # Pipes that run in memory on the output of the head.
    "rest": List[str],
    # Whether rows are streamed newest first, so that reading stops when the page is full.
    "streams": bool,
    # Subqueries in pipes, which run first. Subqueries in filters appear in `filter`.
    "asks_first": List[str],
})


# The reasons for missing data that callers treat specially.
MissingKind = Literal["offline", "archived", "deleted", "no_holder", "lost", "other"]


# A member that may hold events which this node lacks; `behind_events` is null if their number is unknown.
class _Missing(TypedDict):
    # The member's name.
    node: str
    # Events known to exist but not held here. Null if unknown.
    behind_events: Optional[int]
    # Seal time of the oldest missing block, RFC 3339.
    oldest_missing: Optional[str]
    # When the member was last seen, RFC 3339.
    last_heard: Optional[str]
    # Why the data may be missing.
    reason: str


class Missing(_Missing, total=False):
    # What `reason` says, for programs; absent for other reasons.
    kind: MissingKind


# Values by column name; events have `_time` and `_id`.
Row = Dict[str, Any]


# The cost of a query.
class QueryStats(TypedDict):
    candidates: int
    # Number of block bodies read.
    frames_read: int
    rows_read: int
    rows_matched: int
    # Number of rows aggregated from columns, without rebuilding them.
    rows_by_columns: int
    bytes_read: int
    # Number of index partitions.
    shelves: int
    # Number of index partitions that were skipped.
    shelves_pruned: int
    # CPU time across all threads, in microseconds.
    cpu_us: int
    elapsed_ms: float


# The result of a query.
class _QueryAnswer(TypedDict):
    rows: List[Row]
    cursor: Optional[str]
    # The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence
    # number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds
    # before the query.
    as_of: AsOf
    # False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the
    # members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true.
    complete: bool
    missing: List[Missing]


class QueryAnswer(_QueryAnswer, total=False):
    # This node, and the members that it asked for events which it does not hold; absent if it answered alone.
    answered_by: List[str]
    explain: Explanation
    # Probable mistakes in the query; absent if there are none.
    hints: List[str]
    partial_reason: str
    problem_count: int
    problems: List[str]
    stats: QueryStats


# Why a subscription cannot deliver some events. `deleted`: Retention or a size limit has deleted them. `archived`: They
# are in cold storage, which this node can neither read nor ask other members for. `elsewhere`: Only other members hold
# them, and `query.remote` is off. For an incident, its labels cannot be reached. `malformed`: They are samples that
# cannot be decoded.
GapReason = Literal["deleted", "archived", "elsewhere", "malformed"]


# Events that a subscription will never deliver.
class SubscriptionGap(TypedDict):
    reason: GapReason
    # The name of the node that ingested them.
    author: str
    # At most this many are missing; null if that is unknown, or the reader's scope has a filter.
    events: Optional[int]
    # What happened, as a sentence.
    message: str


# Events that a reader of a subscription must acknowledge. There may be none if there are gaps.
class Delivery(TypedDict):
    # Its id, for the acknowledgement.
    batch: str
    events: List[Row]
    gaps: List[SubscriptionGap]
