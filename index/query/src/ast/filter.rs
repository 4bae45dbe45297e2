//! The filter tree: boolean combinations of tests on one event.

use std::net::Ipv6Addr;

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;
use vigil_net::{as_ipv6, parse_cidr};

use super::{Glob, Pattern, Query};
use crate::wire::nested;

/// The field that a test reads. `_time` is the event time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Field {
    /// Any field: the test matches if at least one field does.
    Any,
    /// The field with this dotted name.
    Named(String),
}

/// A tree of tests on one event.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Filter {
    /// Every event.
    All,
    /// Events that do not match.
    Not(#[serde(deserialize_with = "nested")] Box<Filter>),
    /// Events that match all parts.
    And(#[serde(deserialize_with = "nested")] Vec<Filter>),
    /// Events that match at least one part.
    Or(#[serde(deserialize_with = "nested")] Vec<Filter>),
    /// Events whose `field` matches `test`.
    Field { field: Field, test: FieldTest },
    /// Compares two fields: `a:eq_field(b)`. A missing or empty field never matches. A list matches if any of its items
    /// does.
    Fields {
        /// Field on the left side.
        left: String,
        relation: Relation,
        /// Field on the right side.
        right: String,
    },
}

/// A comparison between two fields. Two numbers compare as numbers, two times (one of which may be text) as times, and
/// anything else bytewise as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Relation {
    /// `eq_field`: the same text, so `5` is not `5.0`.
    Equal,
    /// `lt_field`
    Less,
    /// `le_field`
    LessOrEqual,
}

/// Case sensitivity of a text test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Case {
    /// Case-insensitive: `Error` matches `ERROR`.
    #[default]
    Folded,
    /// Case-sensitive.
    Exact,
}

/// A test on one value. Text tests use the value's text form, whatever its type. A list matches if any of its items
/// does.
///
/// Null, the empty string and lists of only empty items are empty. An empty phrase or exact text is equivalent to
/// `Empty`; an empty prefix and a fully open range are equivalent to `Exists`. No other test matches an empty value,
/// except `value_type` and `contains_all()` without arguments.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FieldTest {
    /// The value contains these words in this order, at word boundaries, ignoring case: `error`, `"connection
    /// refused"`.
    Phrase(String),
    /// Like a phrase, but the last word may continue: `err*`, `"connection ref"*`.
    Prefix(String),
    /// A case-sensitive phrase: `c"Connection refused"`.
    CasedPhrase(String),
    /// A case-sensitive prefix: `c"Connection ref"*`.
    CasedPrefix(String),
    /// The value contains the text anywhere, even inside words: `*onnec*`, `*"on ref"*`; case-sensitive: `c*"onnec"*`.
    /// An empty text is equivalent to `Exists`.
    Substring(String, Case),
    /// A regular expression matches somewhere in the value: `~"time(d )?out"`, `/re/`.
    Regex(Pattern),
    /// The whole value equals one of these texts, case-sensitively: `in(a, b)`. Equivalent to `Exact` for any of them,
    /// so an empty text acts as `Empty`.
    In(Set),
    /// The value contains each text as a phrase, ignoring case: `contains_all(a, b)`. The texts may be in different
    /// items of a list. An empty text and an empty set match everything.
    ContainsAll(Set),
    /// The value contains at least one of these texts as a phrase: `contains_any(a, b)`.
    ContainsAny(Set),
    /// The value contains the texts as phrases in this order, ignoring case: `seq("a", "b")`.
    Sequence(Vec<String>),
    /// The value's text is in this half-open range, compared bytewise: `string_range(a, b)`.
    StringRange(String, String),
    /// The text's length in characters is in this inclusive range: `len_range(1, 5)`.
    LengthRange(u64, u64),
    /// The value is an IP address in this range: `ipv4_range(10.0.0.0/8)`, `ip_range(fe80::/10)`.
    IpRange(IpRange),
    /// The value was ingested with this type: `value_type(int)`. Types are null, bool, int, float, string, bytes, time
    /// and list.
    ValueType(String),
    /// The value is or parses as a time whose time of day is within `from..to`, in nanoseconds since midnight at UTC
    /// plus `offset`: `_time:day_range[08:00, 18:00)`, `_time:day_range[08:00, 18:00) offset 2h`.
    DayRange {
        /// Inclusive start.
        from: i64,
        /// Exclusive end.
        to: i64,
        /// Added to the time before the time of day is computed.
        offset: i64,
    },
    /// The value is or parses as a time whose weekday is within `from..=to`, where 0 is Sunday: `_time:week_range[Mon,
    /// Fri]`.
    WeekRange {
        /// First weekday, inclusive.
        from: u8,
        /// Last weekday, inclusive.
        to: u8,
        /// Added to the time before the weekday is computed.
        offset: i64,
    },
    /// The whole value equals this text, case-sensitively: `:=v`.
    Exact(String),
    /// The value starts with this text, case-sensitively: `:=v*`.
    ExactPrefix(String),
    /// The whole value matches this glob, where `*` matches any characters and `?` one: `like("*\cmd.exe")`;
    /// case-sensitive: `cased_like("*\cmd.exe")`. An empty glob is equivalent to `Empty`.
    Like(Glob, Case),
    /// The field exists and its text is not empty: `field:*`.
    Exists,
    /// The field is missing or its text is empty: `field:""`.
    Empty,
    /// Compares the value with a number, time or text: `>5`.
    Compare(Comparison, Bound),
    /// The value is between two bounds: `[1 TO 5]`, `{a TO b}`. Each flag is true if its bound is inclusive.
    Range {
        /// Lower bound; `None` is open.
        low: Option<(Bound, bool)>,
        /// Upper bound; `None` is open.
        high: Option<(Bound, bool)>,
    },
    /// The test holds for the value as it is stored. Other tests also try a text without its terminal colours, decode
    /// the objects in lists, and follow paths into them. This has no syntax: it comes from
    /// [`parse_policy`](crate::common::parse_policy).
    Verbatim(#[serde(deserialize_with = "nested")] Box<FieldTest>),
}

impl FieldTest {
    /// Whether this is a [`FieldTest::Verbatim`].
    pub fn is_verbatim(&self) -> bool {
        matches!(self, FieldTest::Verbatim(_))
    }
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Comparison {
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
}

/// What a value is compared with. A number compares with numbers and with text that reads as a
/// number; a time with times and RFC 3339 text; a text by its bytes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Bound {
    /// A number, units already applied (`10KiB` is 10240, `5m` is 300 seconds in nanoseconds).
    Number(f64),
    /// An integer that an `f64` cannot represent exactly. All others use `Number`.
    Integer(i64),
    /// A time.
    Time(Timestamp),
    /// A text.
    Text(String),
}

/// Texts that a value is compared with.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Set {
    /// A literal list of texts.
    Values(Vec<String>),
    /// The first column of a subquery's result. The subquery runs before the enclosing query and is replaced by
    /// `Values`; until then the set is empty.
    Query(#[serde(skip, default = "crate::wire::omitted_subquery")] Box<Query>),
}

/// An inclusive range of IP addresses. IPv4 uses the mapped form `::ffff:a.b.c.d`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IpRange {
    /// First address, inclusive.
    pub first: Ipv6Addr,
    /// Last address, inclusive.
    pub last: Ipv6Addr,
}

impl IpRange {
    /// Parses `10.0.0.0/8`, `fe80::/10`, or a single address.
    pub fn of_network(text: &str) -> Option<IpRange> {
        let network = as_ipv6(parse_cidr(text).ok()?);
        Some(IpRange { first: network.network(), last: network.broadcast() })
    }
}
