//! Reads an incident's labels from its evidence events. They are read for notifications and never stored.

use vigil_crdt::control::Erasures;
use vigil_detect::{Rule, RuleKind, RuleSet, Scratch, ValueForm, View, Window, WindowTest, with_site};
use vigil_model::common::CommonField;
use vigil_model::{Episode, EventId, Record, Records};
use vigil_query::Fields;
use vigil_query::common::literal_name;
use vigil_respond::limits::LABEL_TEST_BYTES_MAX;
use vigil_respond::{Labelling, Labels};

use super::evidence::Answer;
use crate::alerts::forwarded;
use crate::base::cluster::members::Members;
use crate::index::search::source::FoundEvent;

/// Number of events to try, since erased or expired ones are unreadable.
const EVENTS_TRIED_MAX: usize = 8;

/// The fields that gave the label `host` in release `d8d5714`, whose silences and routes may still be in force.
const LITERAL_HOSTS: [&str; 6] = ["host", "hostname", "host.name", "Hostname", "computer", "source"];

/// The fields of a matched event that may name assets, besides its host.
const SUBJECTS: [&str; 9] =
    ["service", "user.name", "user.email", "user", "User", "TargetUserName", "host.ip", "destination.ip", "source.ip"];

/// The labels of a [`Case`](vigil_respond::Case) that come from its events.
#[derive(Default)]
pub(super) struct EventLabels {
    pub(super) shown: Labels,
    pub(super) literal: Labels,
    pub(super) subjects: Labels,
    pub(super) labelling: Labelling,
}

/// Returns the host and the rule's group-by fields from the first event that is still readable.
///
/// Events to be erased are skipped even if they are not hidden yet.
pub(super) fn labels(
    episode: &Episode,
    rule: Option<&Rule>,
    look_up: &dyn Fn(&EventId) -> Answer,
    erasures: &Erasures,
    members: &Members,
) -> EventLabels {
    let evidence = episode.evidence.iter().filter(|id| !erasures.contains(id)).take(EVENTS_TRIED_MAX);
    let (id, event) = match first_readable(evidence, look_up) {
        Ok(found) => found,
        Err(labelling) => return EventLabels { labelling, ..EventLabels::default() },
    };
    let Some(record) = event.record() else { return EventLabels::default() };
    let sited = with_site(&record, &members.name(&id.log.node));
    let record = sited.get(0).unwrap_or(record);
    let parsed = forwarded::parse(&record);
    let view = |record| rule.map_or_else(|| View::new(record), |rule| View::of(rule, record));
    let stored = view(record);
    let events: Vec<View<'_>> = parsed.iter().flat_map(|events| matched(events, rule)).map(view).collect();
    let agreed = |name: &str| {
        let first = events.first()?.value(name)?;
        events.iter().all(|event| event.value(name) == Some(first)).then_some(first)
    };
    let value = |name: &str| stored.value(name).or_else(|| agreed(name)).map(|value| bounded(&value.to_string()));
    let non_empty = |name: &str| value(name).filter(|text| !text.is_empty());
    let host = non_empty("host").map(|host| ("host".to_owned(), host));
    let groups = rule.map(group_by).unwrap_or_default();
    let mixed = rule.map(mixed_fields).unwrap_or_default();
    let grouped = groups.iter().chain(mixed).filter_map(|name| Some((name.clone(), non_empty(name)?)));
    let shown: Labels = host.into_iter().chain(grouped).collect();

    let stored_value = |name: &str| non_empty(&literal_name(name));
    let host = LITERAL_HOSTS.into_iter().find_map(stored_value).map(|host| ("host".to_owned(), host));
    let grouped = groups.iter().filter(|name| CommonField::named(name).is_some());
    let grouped = grouped.filter_map(|name| Some((name.clone(), stored_value(name)?)));
    let literal = host.into_iter().chain(grouped).filter(|(name, value)| shown.get(name) != Some(value)).collect();

    // The events of a correlation or a window have only their group in common.
    let is_single_event = rule.is_some_and(|rule| matches!(rule.kind, RuleKind::Match(_)));
    let fields = if is_single_event { &SUBJECTS[..] } else { &[] };
    let subjects = fields.iter().filter_map(|name| Some(((*name).to_owned(), non_empty(name)?))).collect();
    EventLabels { shown, literal, subjects, labelling: Labelling::Done }
}

/// Returns the event of a parsed line that the rule matched, or all of them if that cannot be determined, as for a
/// correlation.
fn matched<'e>(events: &'e Records, rule: Option<&Rule>) -> Vec<Record<'e>> {
    let all: Vec<Record<'_>> = events.iter().flatten().collect();
    let Some(rule) = rule.filter(|rule| all.len() > 1 && forwarded::names_source(rule)) else { return all };
    let set = RuleSet::new([rule.clone()]);
    let mut scratch = Scratch::default();
    let first = all.iter().copied().find(|event| !set.matches(event, &mut scratch).is_empty());
    first.map_or(all, |event| vec![event])
}

/// Truncates a value to the maximum length of a label test, because it is held with its incident.
fn bounded(text: &str) -> String {
    let mut ends = (0..=text.len().min(LABEL_TEST_BYTES_MAX)).rev();
    let end = ends.find(|end| text.is_char_boundary(*end)).unwrap_or_default();
    text[..end].to_owned()
}

/// Returns the first event that can be read. One that is being fetched is waited for, so that all nodes choose the same.
fn first_readable<'e>(
    evidence: impl Iterator<Item = &'e EventId>,
    look_up: &dyn Fn(&EventId) -> Answer,
) -> Result<(&'e EventId, FoundEvent), Labelling> {
    let mut labelling = Labelling::Done;
    for id in evidence {
        match look_up(id) {
            Answer::Found(event) => return Ok((id, event)),
            Answer::Fetching => return Err(Labelling::Fetching),
            Answer::Unreachable => labelling = Labelling::Unreachable,
            Answer::Gone => {}
        }
    }
    Err(labelling)
}

fn group_by(rule: &Rule) -> &[String] {
    match &rule.kind {
        RuleKind::Match(_) => &[],
        RuleKind::Correlation(correlation) => &correlation.group_by,
        RuleKind::Window(window) => &window.group_by,
    }
}

/// Returns the fields that say of which kind of event an outlier has too many.
fn mixed_fields(rule: &Rule) -> &[String] {
    match &rule.kind {
        RuleKind::Window(Window { test: WindowTest::Outlier(values, _), .. }) if values.form == ValueForm::Exact => {
            &values.fields
        }
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{RecordBuilder, Timestamp, Value};

    use super::*;

    #[test]
    fn the_matching_element_of_a_list_is_chosen() {
        let text = "title: t\nid: t\nlogsource: {product: python}\ndetection: {k: {user: bob}, condition: k}\n";
        let rule = vigil_detect::read("t.yml", text).0.remove(0);
        let mut events = Records::new();
        for user in ["ana", "bob"] {
            let mut fields = RecordBuilder::new();
            fields.push("logsource.product", Value::Str("python"));
            fields.push("user", Value::Str(user));
            events.push(&mut fields, Timestamp(0), true).expect("a record");
        }
        let users: Vec<_> = matched(&events, Some(&rule)).iter().map(|event| event.get("user")).collect();
        assert_eq!(users, [Some(Value::Str("bob"))]);
    }
}
