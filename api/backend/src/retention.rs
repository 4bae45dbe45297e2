//! Interface and types for retention and legal holds.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_crdt::limits::{CONTROL_REASON_BYTES_MAX, HOLD_FILTER_BYTES_MAX, NAME_BYTES_MAX};
use vigil_model::{Class, ClassSet, Timestamp};
use vigil_query::Permission;

use crate::{Access, Boxed, ClusterFailure, FailureKind, mask_secrets};

/// A node's legal holds and retention status.
pub trait RetentionBackend: Send + Sync + 'static {
    /// Places a legal hold. Resolves once it is durable on this node.
    fn place_hold(&self, request: HoldRequest, by: Access) -> Boxed<'static, Result<HoldStatus, ClusterFailure>>;

    /// Permanently releases a hold, by id or name.
    fn release_hold(&self, hold: String, by: Access) -> Boxed<'static, Result<HoldStatus, ClusterFailure>>;

    /// Returns every hold that was ever placed.
    fn holds(&self) -> Vec<HoldStatus>;

    /// Returns what is stored, what expires when, and what is protected. Slow, because it reads headers.
    fn report(&self) -> Boxed<'static, Result<RetentionStatus, ClusterFailure>>;
}

/// Fields that describe an event's location. A hold's filter is matched against event content, so they are not allowed.
const PLACES: [&str; 3] = ["_id:", "_log:", "_class:"];

/// `POST /v1/privacy/holds`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["name"]))]
pub struct HoldRequest {
    /// The hold's name: letters, digits, `-`, `_`, `.`.
    pub name: String,
    /// Start of the event time range (inclusive), RFC 3339; unbounded if absent.
    pub from: Option<String>,
    /// End of the event time range (exclusive); unbounded if absent.
    pub to: Option<String>,
    /// Class names; defaults to all but control.
    pub classes: Option<Vec<String>>,
    /// VQL filter without pipes; empty matches every event.
    pub filter: String,
    /// Free-text reason.
    pub reason: String,
    /// Replicate the filter unencrypted, for members that run an earlier release; it is then stored permanently.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub clear_text: bool,
}

/// A parsed and validated [`HoldRequest`].
#[derive(Clone, Debug, PartialEq)]
pub struct HoldOrder {
    pub name: String,
    /// Start of the event time range (inclusive).
    pub from: Option<Timestamp>,
    /// End of the event time range (exclusive).
    pub to: Option<Timestamp>,
    pub classes: ClassSet,
    /// A VQL filter; empty for every event.
    pub filter: String,
    /// Free-text reason.
    pub reason: String,
}

/// Default for `clear_text`: earlier releases omit it and never encrypt a filter.
fn never_encrypted() -> bool {
    true
}

/// The state of a legal hold.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct HoldStatus {
    pub id: String,
    pub name: String,
    /// Start of the event time range (inclusive), RFC 3339; null if unbounded.
    pub from: Option<String>,
    /// End of the event time range (exclusive); null if unbounded.
    pub to: Option<String>,
    /// Class names.
    pub classes: Vec<String>,
    /// The filter; empty for every event, `(erased)` after the release of an encrypted one.
    pub filter: String,
    /// Whether the filter is stored unencrypted in the control log, where it stays after a release.
    #[serde(default = "never_encrypted")]
    pub clear_text: bool,
    /// Free-text reason.
    pub reason: String,
    /// When it was placed, RFC 3339.
    pub placed: String,
    /// The name of the node that placed it.
    pub by: String,
    /// Whether it is in force; false once it is released.
    pub active: bool,
}

/// `GET /v1/privacy/retention`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[schemars(rename = "Retention")]
pub struct RetentionStatus {
    /// The rule for downsampling metrics, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub downsample: Option<DownsampleStatus>,
    /// `archive.keep` in seconds, if it is set: the age at which events in cold storage are deleted on all members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive_keep_s: Option<u64>,
    /// Retention status of each class.
    pub classes: Vec<ClassRetention>,
    /// Rules that keep some events longer.
    pub keep: Vec<KeepStatus>,
    /// `retention.free_disk` as configured; null if unset.
    pub free_disk: Option<String>,
    /// The last action taken to free disk space; empty if none.
    pub made_room: String,
    /// Why retention is currently not deleting what the rules require; empty if there is no problem.
    pub problem: String,
}

/// Retention status of one class.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ClassRetention {
    /// The class name.
    pub class: String,
    /// Maximum age of events in seconds; null for unlimited.
    pub age_s: Option<u64>,
    /// Maximum total size in bytes; null for unlimited.
    pub size: Option<u64>,
    /// The earliest time among the oldest stored data of each log, RFC 3339; null if nothing is stored.
    pub held_from: Option<String>,
    /// Number of stored records.
    pub records: u64,
    /// Their size in bytes as ingested.
    pub bytes: u64,
    /// Number of records deleted by retention rules.
    pub retired: u64,
    /// Data due for deletion at the next pass.
    pub next: Expiring,
    /// Data that expires by age within 24 hours, including what is due now.
    pub next_24h: Expiring,
    /// Data that expires by age within seven days.
    pub next_7d: Expiring,
    /// Data that is due now but protected.
    pub protected: Vec<Protected>,
}

/// An amount of data due for deletion.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[schemars(rename = "RetentionAmount")]
pub struct Expiring {
    /// Number of records.
    pub records: u64,
    /// Their size in bytes as ingested.
    pub bytes: u64,
}

/// Data at the start of logs that a hold or keep rule protects.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct Protected {
    /// `hold NAME` or `keep NAME`.
    pub by: String,
    /// Number of logs whose oldest data it protects.
    pub logs: u64,
    /// The earliest time of that data, RFC 3339.
    pub from: String,
    /// Events that are due for deletion, and stay only because they share a block with protected ones.
    #[serde(default)]
    pub others: u64,
}

/// A rule that keeps some events longer.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct KeepStatus {
    pub name: String,
    /// A VQL filter that selects the events.
    pub filter: String,
    /// How long they are kept, in seconds.
    pub age_s: u64,
}

/// The rule that replaces old samples of metrics with one for each interval.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct DownsampleStatus {
    /// How long raw samples stay, in seconds.
    pub after_s: u64,
    /// The interval in seconds.
    pub interval_s: u64,
}

impl HoldRequest {
    /// Parses and validates the request. Relative times in the filter count back from `now`.
    pub fn read(&self, now: Timestamp) -> Result<HoldOrder, ClusterFailure> {
        let from = time("from", self.from.as_deref())?;
        let to = time("to", self.to.as_deref())?;
        if from.zip(to).is_some_and(|(from, to)| from >= to) {
            return Err(wrong(
                "time",
                "`from` is not before `to`",
                "from 2026-01-01T00:00:00Z to 2026-02-01T00:00:00Z",
            ));
        }
        if self.reason.len() > CONTROL_REASON_BYTES_MAX {
            return Err(wrong("reason", "the reason is too long", "shorten it"));
        }
        let name = self.name()?;
        let reason = mask_secrets(&self.reason).into_owned();
        Ok(HoldOrder { name, from, to, classes: self.classes()?, filter: self.filter(now)?, reason })
    }

    fn name(&self) -> Result<String, ClusterFailure> {
        let good = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
        let fits = (1..=NAME_BYTES_MAX).contains(&self.name.len()) && self.name.bytes().all(good);
        let hint = "1 to 63 ASCII letters, digits, `-`, `_` or `.`";
        fits.then(|| self.name.clone())
            .ok_or_else(|| wrong("name", &format!("`{}` is not a valid name", self.name), hint))
    }

    fn classes(&self) -> Result<ClassSet, ClusterFailure> {
        let all = ClassSet::ALL.without(ClassSet::one(Class::Control));
        let Some(names) = &self.classes else { return Ok(all) };
        let read = |name: &String| {
            let class = name.parse::<Class>().ok().filter(|class| all.has(*class));
            class.ok_or_else(|| {
                wrong("class", &format!("`{name}` is not a valid class"), "logs, metrics, traces, audit, findings")
            })
        };
        let classes: ClassSet = names.iter().map(read).collect::<Result<Vec<_>, _>>()?.into_iter().collect();
        if classes.is_empty() {
            Err(wrong("class", "a hold needs a class", "leave it out for all"))
        } else {
            Ok(classes)
        }
    }

    fn filter(&self, now: Timestamp) -> Result<String, ClusterFailure> {
        let filter = self.filter.trim();
        if filter.len() > HOLD_FILTER_BYTES_MAX {
            return Err(wrong("filter", &format!("more than {HOLD_FILTER_BYTES_MAX} bytes"), "shorten it"));
        }
        let hint = "a filter is the part of a query before the first `|`";
        Permission::new(ClassSet::ALL, filter, now).map_err(|error| wrong("filter", &error.render(filter), hint))?;
        if let Some(place) = PLACES.into_iter().find(|place| names_field(filter, place)) {
            return Err(wrong(
                "filter",
                &format!("`{place}` is not part of an event"),
                "use times, classes and fields",
            ));
        }
        if vigil_query::parse_stored(filter, now).is_ok_and(|query| query.filter.tests_site()) {
            return Err(wrong("filter", "`_site` is not part of an event", "use times, classes and fields"));
        }
        Ok(filter.to_owned())
    }
}

/// Whether `field` occurs other than at the end of a longer name, such as `trace_id:`.
fn names_field(filter: &str, field: &str) -> bool {
    let continues_name = |before: char| before.is_alphanumeric() || matches!(before, '_' | '.');
    filter.match_indices(field).any(|(at, _)| !filter[..at].ends_with(continues_name))
}

fn time(name: &str, text: Option<&str>) -> Result<Option<Timestamp>, ClusterFailure> {
    let read =
        |text: &str| text.parse().map_err(|_| wrong("time", &format!("`{name}`: `{text}` is no time"), "RFC 3339"));
    text.map(read).transpose()
}

fn wrong(code: &str, message: &str, hint: &str) -> ClusterFailure {
    ClusterFailure {
        code: code.to_owned(),
        kind: FailureKind::Invalid,
        message: message.to_owned(),
        hint: hint.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(change: impl FnOnce(&mut HoldRequest)) -> Result<HoldOrder, String> {
        let mut request = HoldRequest { name: "case-7".into(), filter: "user:eve".into(), ..HoldRequest::default() };
        change(&mut request);
        request.read(Timestamp(0)).map_err(|failure| format!("{}: {}", failure.code, failure.message))
    }

    #[test]
    fn a_hold_is_checked_before_it_is_placed() {
        let order = read(|_| {}).expect("sound");
        assert_eq!((order.classes.has(Class::Audit), order.classes.has(Class::Control)), (true, false));
        let wrong =
            |change: fn(&mut HoldRequest)| read(change).expect_err("wrong").split(':').next().map(str::to_owned);
        assert_eq!(wrong(|it| it.name = "case 7".into()).as_deref(), Some("name"));
        assert_eq!(wrong(|it| it.from = Some("yesterday".into())).as_deref(), Some("time"));
        assert_eq!(wrong(|it| it.classes = Some(vec!["control".into()])).as_deref(), Some("class"));
        assert_eq!(wrong(|it| it.filter = "a | limit 1".into()).as_deref(), Some("filter"));
        assert_eq!(wrong(|it| it.filter = "_log:abc".into()).as_deref(), Some("filter"));
        let backwards = |it: &mut HoldRequest| {
            it.from = Some("2026-02-01T00:00:00Z".into());
            it.to = Some("2026-01-01T00:00:00Z".into());
        };
        assert!(read(backwards).is_err());
    }
}
