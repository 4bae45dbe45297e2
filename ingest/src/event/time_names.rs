//! Judges by its name whether a field has the time of its event.
//!
//! A wrong time is worse than that of arrival, since it hides a new event from rules and exposes it to retention. So a
//! name counts only if all its words fit: `security_event_date` does, but `user.created_at` and `expiry_time` do not.

use super::roles::plain_name;

/// rsyslog's time, which stays a field although its name is conclusive.
pub(super) const KEPT_TIME: &str = "timereported";
/// Time field names in order of preference, lowercased and without punctuation: `Date (UTC)` is `dateutc`.
const TIMES: [&str; 39] = [
    "time",
    "timestamp",
    "datetime",
    "dateandtime",
    "eventtimestamp",
    "eventtime",
    KEPT_TIME,
    "timegenerated",
    "timecreated",
    "requestreceivedtimestamp",
    "generatedtime",
    "receivetime",
    "starttime",
    "startutc",
    "logtime",
    "logdate",
    "timelocal",
    "timeiso8601",
    "asctime",
    "timestamputc",
    "timeutc",
    "utctime",
    "dateutc",
    "date",
    "t",
    "tdate",
    "ts",
    "instantepochsecond",
    "timemillis",
    "timestampms",
    "timestampmillis",
    "timeunixnano",
    "timestampns",
    "edgestarttimestamp",
    "utctimestamp",
    "recordtimetimestamp",
    "loggedat",
    "occurredat",
    "creationtime",
];
/// Fallback time field names if none of [`TIMES`] is present. They may mean something else, so the field is kept.
const LIKELY_TIMES: [&str; 23] = [
    "when",
    "startedat",
    "eventdate",
    "eventdatetime",
    "eventcreationtime",
    "activitydatetime",
    "detectedat",
    "detecteddatetime",
    "detectiontimestamp",
    "createdat",
    "created",
    "createdtime",
    "createdtimeutc",
    "createddatetime",
    "creationdate",
    "timereceived",
    "receivedat",
    "servertimestamp",
    "logtimestamp",
    "requesttimestamp",
    "lasttimestamp",
    "firsttimestamp",
    "isodate",
];
/// The last words of the names of objects that describe the event itself.
const ENVELOPES: [&str; 22] = [
    "source",
    "event",
    "metadata",
    "meta",
    "id",
    "header",
    "record",
    "data",
    "fields",
    "attributes",
    "properties",
    "payload",
    "body",
    "message",
    "log",
    "detail",
    "details",
    "summary",
    "alert",
    "audit",
    "result",
    "system",
];
/// Words that say that a value is a point in time.
const MARKS: [&str; 10] = ["time", "timestamp", "stamp", "date", "datetime", "at", "on", "ts", "dt", "epoch"];
/// Words that say which point it is, the nearest to the event first.
const OCCASIONS: [&str; 48] = [
    "event",
    "occurred",
    "occurrence",
    "log",
    "logged",
    "generated",
    "detected",
    "detection",
    "detect",
    "alert",
    "incident",
    "activity",
    "audit",
    "action",
    "observed",
    "recorded",
    "reported",
    "published",
    "create",
    "created",
    "creation",
    "rt",
    "start",
    "started",
    "begin",
    "request",
    "access",
    "message",
    "sent",
    "client",
    "device",
    "agent",
    "system",
    "server",
    "calendar",
    "end",
    "ended",
    "analyzed",
    "seen",
    "updated",
    "received",
    "receive",
    "receipt",
    "collected",
    "inserted",
    "insertion",
    "ingested",
    "ingestion",
];
/// Those that need no mark.
const BARE: [&str; 6] = ["occurred", "published", "start", "end", "received", "rt"];
/// Those whose "time" is often a duration, which in nanoseconds looks like seconds since 1970.
const LASTING: [&str; 9] = ["action", "request", "access", "client", "device", "agent", "system", "server", "rt"];
/// Words that change nothing.
const NEUTRAL: [&str; 15] = [
    "utc", "gmt", "unix", "iso", "local", "ms", "millis", "us", "ns", "sec", "seconds", "str", "first", "last",
    "security",
];

/// How well a name fits, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TimeRank {
    Sure(usize),
    Likely(usize),
    /// One of those two, in an envelope.
    Enveloped(usize),
    /// Its words fit.
    Possible {
        depth: usize,
        occasion: usize,
        may_be_duration: bool,
    },
}

impl TimeRank {
    pub(crate) fn of(name: &str) -> Option<TimeRank> {
        if let Some(place) = listed(name) {
            return Some(if place < TIMES.len() { TimeRank::Sure(place) } else { TimeRank::Likely(place) });
        }
        let (parents, last) = name.rsplit_once('.').unwrap_or(("", name));
        let depth = name.matches('.').count();
        let possible = |occasion| Some(TimeRank::Possible { depth, occasion, may_be_duration: false });
        // Vendors put their own name in front.
        let is_event_time =
            ["eventtime", "eventtimestamp", "detectiontime"].iter().any(|end| plain_name(last).ends_with(end));
        let is_envelope = |parent| words(parent).last().is_none_or(|word| ENVELOPES.contains(&word.as_str()));
        let is_of_event = parents.split('.').all(is_envelope);
        match listed(last) {
            Some(place) if is_of_event && depth == 1 => Some(TimeRank::Enveloped(place)),
            Some(place) if is_of_event => possible(place),
            _ if is_event_time => possible(0),
            _ if is_of_event => by_words(last, depth),
            _ if last.eq_ignore_ascii_case("timestamp") => possible(usize::MAX),
            _ => None,
        }
    }
}

fn listed(name: &str) -> Option<usize> {
    let plain = plain_name(name);
    TIMES.iter().chain(&LIKELY_TIMES).position(|known| *known == plain)
}

fn by_words(name: &str, depth: usize) -> Option<TimeRank> {
    let words = words(name);
    let words = || words.iter().map(String::as_str);
    let has = |list: &[&str]| words().any(|word| list.contains(&word));
    let fits = |word| MARKS.contains(&word) || OCCASIONS.contains(&word) || NEUTRAL.contains(&word);
    if !words().all(fits) || !(has(&MARKS) || has(&BARE)) {
        return None;
    }
    let occasion = OCCASIONS.iter().position(|occasion| has(&[occasion])).unwrap_or(OCCASIONS.len());
    Some(TimeRank::Possible { depth, occasion, may_be_duration: has(&LASTING) || has(&["ns", "us"]) })
}

/// Splits `GMTTime`, `eventDate` or `log_time` into words in lower case.
fn words(name: &str) -> Vec<String> {
    let mut words = Vec::new();
    for part in name.split(|letter: char| !letter.is_ascii_alphabetic()).filter(|part| !part.is_empty()) {
        let is_small = |at: usize| part.as_bytes().get(at).is_some_and(u8::is_ascii_lowercase);
        let mut start = 0;
        for at in (1..part.len()).filter(|at| !is_small(*at) && (is_small(at - 1) || is_small(at + 1))) {
            words.push(part[start..at].to_ascii_lowercase());
            start = at;
        }
        words.push(part[start..].to_ascii_lowercase());
    }
    words
}
