//! The English words that tell values from the text around them. None belongs to a particular program.

use std::collections::BTreeSet;
use std::sync::LazyLock;

type Words = LazyLock<BTreeSet<&'static str>>;

static OUTCOMES: Words = LazyLock::new(|| {
    let verdicts = "ok success successful successfully fail failed fails failure error errors fatal panic critical \
        warn warning info debug timeout denied refused rejected invalid valid illegal unknown bad good lost broken \
        corrupt dead alive healthy unhealthy available unavailable unreachable not no cannot unable never without";
    let states = "up down on off online offline ready busy idle full empty high low slow fast active inactive done \
        complete found sent hit miss before after in out to from";
    let actions = "start stop startup shutdown restart begin end open close login logout connect disconnect create \
        update delete insert select add remove read write send receive lock unlock enable disable commit rollback \
        get set post put patch head";
    [verdicts, states, actions].into_iter().flat_map(str::split_whitespace).collect()
});

static UNITS: Words = LazyLock::new(|| {
    let sizes = "b kb mb gb tb kib mib gib tib k m g byte bytes";
    let times = "ns us µs ms s sec secs second seconds min mins minute minutes h hour hours day days";
    [sizes, times].into_iter().flat_map(str::split_whitespace).collect()
});

static DATES: Words = LazyLock::new(|| {
    let days = "Mon Tue Wed Thu Fri Sat Sun Monday Tuesday Wednesday Thursday Friday Saturday Sunday AM PM";
    let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec January February March April June July August \
        September October November December";
    let zones = "UTC GMT CET CEST BST EST EDT CST CDT MST MDT PST PDT";
    [days, months, zones].into_iter().flat_map(str::split_whitespace).collect()
});

/// Whether the word says what happened, so that lines which differ in it must not share a pattern.
pub(crate) fn is_outcome(word: &str) -> bool {
    is_error(word) || OUTCOMES.contains(word.to_ascii_lowercase().as_str())
}

/// Whether the word is the type of an error.
pub(crate) fn is_error(word: &str) -> bool {
    word.ends_with("Exception") || word.ends_with("Error")
}

/// Whether the word is like `paused` or `LEADING`, and thus probably says what happened.
pub(crate) fn is_participle(word: &str) -> bool {
    word.len() > 4 && ["ed", "ing", "ED", "ING"].iter().any(|ending| word.ends_with(ending))
}

pub(crate) fn is_unit(word: &str) -> bool {
    UNITS.contains(word.to_ascii_lowercase().as_str())
}

pub(crate) fn is_in_date(word: &str) -> bool {
    DATES.contains(word)
}

pub(crate) fn is_literal(word: &str) -> bool {
    matches!(word, "true" | "false" | "True" | "False" | "null" | "nil" | "None" | "NaN")
}

pub(crate) fn is_domain(label: &str) -> bool {
    matches!(label, "com" | "org" | "net" | "edu" | "gov" | "io" | "local" | "internal" | "example" | "svc")
}

/// Whether the value of this key is itself a message, or says what happened.
pub(crate) fn names_message(key: &str) -> bool {
    ["msg", "_msg", "message", "log", "body", "event", "level", "error", "err", "exception", "result", "status"]
        .iter()
        .any(|name| name.eq_ignore_ascii_case(key))
}

/// Whether a word between these two is a user's name. `next` is empty at the end of a clause.
pub(crate) fn surround_name(previous: &str, next: &str) -> bool {
    match previous {
        "user" | "User" => matches!(next, "" | "[" | "(" | "from" | "by" | "on" | "at" | "logged" | "is" | "has"),
        "for" => next == "from",
        _ => false,
    }
}
