//! Decodes incoming bytes into events.
//!
//! Bytes arrive in arbitrarily split chunks. A [`Decoder`], configured by a [`DecoderConfig`], fills a [`Batch`] with records,
//! in chunks that fit one submission, and with rejects and their line and reason. A bad line never fails the whole
//! input, and if there is no client to report it to, it is stored as text.
//!
//! How events are normalized:
//!
//! - Nested objects become dotted names; other values of a name become `NAME_2`. An empty object becomes the text
//!   `{}`. A list stays a list; an object inside it becomes compact JSON text.
//! - Integers beyond `i64`, and numbers beyond a double, are stored as text, digit for digit; other numbers are
//!   doubles. `NaN`, `Infinity` and `-Infinity` become text, too.
//! - Fields of an event's container (its stream labels, its resource) keep their names; an event field with the same
//!   name becomes `NAME_extracted`.
//! - An event too large for a record is kept: its longest values are truncated, as recorded in `truncated` and
//!   `original_length`.
//! - The field that supplied the event time moves into the envelope. If it does not parse as a time, it stays a field
//!   and the arrival time is used.
//! - A systemd journal event, recognized by `__REALTIME_TIMESTAMP`, gets its `MESSAGE` as `message`, unless it already
//!   has one.
//! - Reserved names (`_time`, `_id`, `_log`, `_class`, `_time_assumed`, and `message` if another field is configured as
//!   the message) get a trailing underscore, so nothing a client sends is lost or mistaken for Vigil's own fields.
//! - A lone surrogate in JSON (`\ud83d`) becomes U+FFFD. Invalid UTF-8 is rejected in JSON. In a plain line it is
//!   kept as private-use characters and noted in `parse_error`.

mod assumptions;
mod attempt;
mod batch;
mod condition;
mod counts;
mod datagram;
mod decode;
mod decoder_config;
mod detect;
mod draft;
mod event;
mod fields;
mod formats;
mod front;
mod join;
mod json;
pub mod limits;
mod list;
mod multiline;
mod networks;
mod numbers;
mod octets;
mod option_error;
mod partial_input;
mod pattern;
mod pipeline;
mod pushed;
mod recode;
mod refusal;
mod regex_error;
mod request_options;
mod scan;
mod source;
mod span_structure;
mod split;
mod stage;
mod stages;
mod surrogates;
mod text;
mod time;
mod traces;
mod transforms;
mod truncate;
mod watch;
mod wrapped;
mod write_filter;
mod writer;

pub mod protocols;

pub mod scrub {
    //! Removes secrets from text as the `scrub` stage does, for callers that show or send data that is not stored.

    pub use crate::json::fields_of_json;
    pub use crate::stages::scrub::{FieldFinding, Finding, Kind, REDACTED, Scrubber};
}

pub use assumptions::assumptions;
pub use attempt::Attempt;
pub use batch::{Batch, Reject, Rejects};
pub use counts::{Counts, CountsSnapshot, Problem};
pub use datagram::Datagrams;
pub use decode::Decoder;
pub use decoder_config::{DecoderConfig, Format};
pub use detect::Decision;
pub use event::{Explain, Shown, TIME_NAMES};
pub use formats::defined::{Defined, UserFormat, read_formats};
pub use formats::log::Layout;
pub use formats::table::typed;
pub use multiline::{Multiline, Rule};
pub use pattern::{InvalidPattern, Pattern};
pub use pipeline::Pipeline;
pub use recode::{UnknownEncoding, Utf16, read_encoding};
pub use refusal::Refusal;
pub use request_options::Asked;
pub use source::{
    Confinement, InputKind, Kubernetes, Listen, NatsInput, Source, Sources, Spec, Transport, endpoint, read_sources,
};
pub use split::without_leading_nuls;
pub use stage::{Event, Files, NoFiles, NoNames, Resolver, Stage, StageContext, StageOutcome, Summary, SummaryValue};
pub use stages::threat::documents::NextPage;
pub use stages::threat::list::{Feed, ListContent, ListError, ThreatList};
pub use time::date_memory::Dates;
pub use time::prefix::DateOrder;
pub use time::strftime::check as check_time_format;
pub use time::{UnknownZone, read_zone};
pub use transforms::{Collector, Transformed, Transforms};
pub use vigil_model::Level as Severity;
pub use wrapped::list_start;
pub use write_filter::WriteFilter;
pub use writer::{WriteOutcome, Writer};
