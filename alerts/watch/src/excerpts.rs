//! Reads from the events of an episode what its incident needs: their labels, and whether an edited rule matches them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use vigil_detect::limits::EXAMPLES_MAX;
use vigil_detect::{Rule, RuleKind, RuleSet, Scratch, ValueForm, View, Window, WindowTest, finding, with_site};
use vigil_model::common::CommonField;
use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{EventId, GroupKey, Record, RecordBuilder, Records, Timestamp, Value};

use vigil_query::common::literal_name;
use vigil_query::{Field, Fields, Filter, Matcher};
use vigil_respond::alerts::{AlertDetails, truncated};
use vigil_respond::limits::{INCIDENT_HOSTS_MAX, LABEL_TEST_BYTES_MAX};
use vigil_respond::registrar::{Detection, Events, Excerpts, Retest};
use vigil_respond::{Case, Excerpt, HOST, Labels, OWN_LABELS};

use crate::forwarded::{self, RuleEvaluator};
use crate::{Answer, Replica, RuleBook};

/// Number of events to try, since erased or expired ones are unreadable.
const EVENTS_TRIED_MAX: usize = 8;

/// The fields that gave the label `host` in store format 5, whose silences and routes may still be in force.
const LITERAL_HOSTS: [&str; 6] = ["host", "hostname", "host.name", "Hostname", "computer", "source"];

/// The fields of a matched event that may name assets, besides its host.
const SUBJECTS: [&str; 9] =
    ["service", "user.name", "user.email", "user", "User", "TargetUserName", "host.ip", "destination.ip", "source.ip"];

/// Reads events for the registrar.
pub struct EventReader<'r> {
    book: &'r RuleBook,
    replica: &'r dyn Replica,
    /// By rule. One edit can have thousands of incidents tested.
    evaluators: RefCell<BTreeMap<String, RuleEvaluator>>,
}

impl<'r> EventReader<'r> {
    pub fn new(book: &'r RuleBook, replica: &'r dyn Replica) -> EventReader<'r> {
        EventReader { book, replica, evaluators: RefCell::default() }
    }

    /// Returns the message of the first event of a case that is at hand.
    pub fn line(&self, evidence: &[EventId]) -> Option<String> {
        evidence.iter().take(EVENTS_TRIED_MAX).find_map(|id| {
            let Answer::Found(event) = self.event(id) else { return None };
            Some(View::new(event.get(0)?).value("message")?.to_string())
        })
    }

    /// Returns an event with the field `site`, as rules see it.
    fn event(&self, id: &EventId) -> Answer {
        // It may not be hidden yet.
        if self.replica.is_erased(id) {
            return Answer::Gone;
        }
        match self.replica.event(id) {
            Answer::Found(stored) => stored
                .get(0)
                .map_or(Answer::Gone, |record| Answer::Found(with_site(&record, &self.replica.name(&id.log.node)))),
            other => other,
        }
    }

    /// Returns the excerpt of an event, or notes in `excerpts` that it is elsewhere.
    fn excerpt(&self, id: &EventId, rule: Option<&Rule>, excerpts: &mut Excerpts) -> Option<Excerpt> {
        let event = self.event(id);
        excerpts.is_incomplete |= matches!(event, Answer::Elsewhere);
        let Answer::Found(event) = event else { return None };
        Some(Excerpt {
            event: Some(*id),
            is_of_restricted: !self.replica.is_trusted(id),
            ..excerpt_of(event.get(0)?, rule)
        })
    }

    fn is_from_before(&self, id: &EventId, until: Timestamp) -> bool {
        let Answer::Found(event) = self.event(id) else { return false };
        event.get(0).is_some_and(|event| event.time() <= until)
    }

    /// Whether one of these excerpts stands for a host as well as this event would.
    fn is_covered<'e>(&self, host: GroupKey, id: &EventId, mut known: impl Iterator<Item = &'e Excerpt>) -> bool {
        known.any(|known| known.host == host && (!known.is_of_restricted || !self.replica.is_trusted(id)))
    }

    /// Takes the first event that can be read, since all have the same host and group.
    fn of_one_host(&self, case: &Case, detection: &Detection, rule: Option<&Rule>, known: &[&Excerpt]) -> Excerpts {
        let mut excerpts = Excerpts::default();
        let host = GroupKey::default();
        let wanted = |id: &&EventId| !self.is_covered(host, id, known.iter().copied());
        let found =
            self.candidates(case, detection).filter(wanted).find_map(|id| self.excerpt(id, rule, &mut excerpts));
        match found {
            Some(excerpt) => Excerpts { found: vec![Excerpt { host, ..excerpt }], ..Excerpts::default() },
            None => excerpts,
        }
    }

    fn candidates<'c>(&self, case: &'c Case, detection: &'c Detection) -> impl Iterator<Item = &'c EventId> {
        let first = case.episode.evidence.iter().filter(|id| !self.replica.is_erased(id)).take(EVENTS_TRIED_MAX);
        first.chain(detection.examples.iter().map(|(_, id)| id).take(EVENTS_TRIED_MAX))
    }

    fn of_each_host(
        &self,
        case: &Case,
        detection: &Detection,
        rule: &Rule,
        known: &[&Excerpt],
        after: Option<Timestamp>,
    ) -> Excerpts {
        let mut excerpts = Excerpts::default();
        let mut unnamed = BTreeSet::new();
        let examples = detection.examples.iter().map(|(host, id)| (Some(*host), id));
        let evidence = case.episode.evidence.iter().map(|id| (None, id));
        let has_no_labels = known.is_empty();
        for (claimed, id) in examples.chain(evidence) {
            let is_covered = |host, found: &[Excerpt]| self.is_covered(host, id, known.iter().copied().chain(found));
            let is_wanted = match claimed {
                Some(host) => !is_covered(host, &excerpts.found),
                None => detection.lacks_examples || (has_no_labels && excerpts.found.is_empty()),
            };
            if !is_wanted || after.is_some_and(|until| self.is_from_before(id, until)) {
                continue;
            }
            let has_room = known.len() + excerpts.found.len() < INCIDENT_HOSTS_MAX;
            // A restricted member may claim any host for an event, so the event itself decides.
            match has_room.then(|| self.excerpt(id, Some(rule), &mut excerpts)).flatten() {
                Some(excerpt) if !is_covered(excerpt.host, &excerpts.found) => excerpts.found.push(excerpt),
                Some(_) => {}
                None => unnamed.extend(claimed.filter(|_| !self.replica.is_erased(id))),
            }
        }
        let is_named = |host: &GroupKey| excerpts.found.iter().any(|excerpt| excerpt.host == *host);
        let is_evidence_cut = has_only_evidence(rule) && case.episode.evidence.len() >= EPISODE_EVIDENCE_MAX;
        let are_examples_cut = detection.examples.len() > EXAMPLES_MAX;
        excerpts.has_more_hosts = !unnamed.iter().all(is_named) || is_evidence_cut || are_examples_cut;
        excerpts
    }
}

impl Events for EventReader<'_> {
    fn excerpts(&self, case: &Case, detection: &Detection, known: &[&Excerpt], after: Option<Timestamp>) -> Excerpts {
        match self.book.rule(&case.episode.rule) {
            Some(rule) if !rule.is_per_host() => self.of_each_host(case, detection, rule, known, after),
            rule => self.of_one_host(case, detection, rule, known),
        }
    }

    fn are_void(&self, case: &Case) -> bool {
        let evidence = &case.episode.evidence;
        !evidence.is_empty() && evidence.iter().all(|id| self.replica.is_erased(id) || self.replica.is_disowned(id))
    }

    fn retest(&self, case: &Case, detection: &Detection) -> Retest {
        let Some(rule) = self.book.rule(&case.episode.rule) else { return Retest::Excluded };
        let mut evaluators = self.evaluators.borrow_mut();
        let evaluator = evaluators.entry(rule.id.clone()).or_insert_with(|| {
            RuleEvaluator::new(RuleSet::new(Vec::from_iter(self.book.with_referenced(rule).into_iter().cloned())))
        });
        // Its events are grouped by other fields than those of the rules that match them.
        let is_correlation = matches!(rule.kind, RuleKind::Correlation(_));
        let mut outcome = None;
        for id in detection.examples.iter().map(|(_, id)| id).chain(&case.episode.evidence) {
            match self.event(id) {
                Answer::Found(event) => {
                    let mut groups = Vec::new();
                    event.iter().flatten().for_each(|event| {
                        evaluator.each(event, |rule, event| groups.extend(rule.group_of(&View::of(rule, event))))
                    });
                    if groups.iter().any(|group| is_correlation || *group == case.episode.group) {
                        return Retest::Matches;
                    }
                    outcome = outcome.or(Some(Retest::Excluded));
                }
                Answer::Elsewhere => outcome = Some(Retest::Unknown),
                Answer::Gone => {}
            }
        }
        outcome.unwrap_or_else(|| if excludes_labels(rule, case) { Retest::Excluded } else { Retest::Gone })
    }
}

/// Whether a rule matches no event with the labels of a case, whatever its other fields are.
fn excludes_labels(rule: &Rule, case: &Case) -> bool {
    let mut fields = RecordBuilder::new();
    let of_events = case.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
    of_events.for_each(|(name, value)| fields.push(name, Value::Str(value)));
    let mut records = Records::new();
    let Ok(()) = records.push(&mut fields, case.episode.from, false) else { return false };
    let Some(((_, filter), labels)) = rule.source_and_filter().zip(records.get(0)) else { return false };
    verdict(filter, rule, labels) == Some(false)
}

/// Applies a filter to some of the fields of an event. Returns `None` if the others decide.
fn verdict(filter: &Filter, rule: &Rule, known: Record<'_>) -> Option<bool> {
    let of_parts = |parts: &[Filter], decisive: bool| {
        let verdicts: Vec<_> = parts.iter().map(|part| verdict(part, rule, known)).collect();
        if verdicts.contains(&Some(decisive)) {
            Some(decisive)
        } else {
            (!verdicts.contains(&None)).then_some(!decisive)
        }
    };
    match filter {
        Filter::Not(negated) => verdict(negated, rule, known).map(|matches| !matches),
        Filter::And(parts) => of_parts(parts, false),
        Filter::Or(parts) => of_parts(parts, true),
        Filter::Field { field: Field::Named(name), .. } if known.get(name).is_some() => {
            Some(Matcher::new(&filter.clone().with_common_fields()).matches(&View::of(rule, known)))
        }
        Filter::All => Some(true),
        Filter::Field { .. } | Filter::Fields { .. } => None,
    }
}

/// Returns the host and the rule's group-by fields of an event.
fn excerpt_of(record: Record<'_>, rule: Option<&Rule>) -> Excerpt {
    let parsed = forwarded::parse(&record);
    let view = |record| rule.map_or_else(|| View::new(record), |rule| View::of(rule, record));
    let stored = view(record);
    let events: Vec<View<'_>> = parsed.iter().flat_map(|events| matched(events, rule)).map(view).collect();
    let agreed = |name: &str| {
        let first = events.first()?.value(name)?;
        events.iter().all(|event| event.value(name) == Some(first)).then_some(first)
    };
    // No test could name a longer value.
    let bounded = |text: String| truncated(&text, LABEL_TEST_BYTES_MAX).to_owned();
    let value = |name: &str| stored.value(name).or_else(|| agreed(name)).map(|value| bounded(value.to_string()));
    let non_empty = |name: &str| value(name).filter(|text| !text.is_empty());
    let host = non_empty(HOST).map(|host| (HOST.to_owned(), host));
    let groups = rule.map(Rule::group_by).unwrap_or_default();
    let mixed = rule.map(mixed_fields).unwrap_or_default();
    let grouped = groups.iter().chain(mixed).filter_map(|name| Some((name.clone(), non_empty(name)?)));
    let labels: Labels = host.into_iter().chain(grouped).collect();

    let stored_value = |name: &str| non_empty(&literal_name(name));
    let host = LITERAL_HOSTS.into_iter().find_map(stored_value).map(|host| (HOST.to_owned(), host));
    let grouped = groups.iter().filter(|name| CommonField::named(name).is_some());
    let grouped = grouped.filter_map(|name| Some((name.clone(), stored_value(name)?)));
    let literal_labels =
        host.into_iter().chain(grouped).filter(|(name, value)| labels.get(name) != Some(value)).collect();

    // The events of a correlation or a window have only their group in common.
    let is_single_event = rule.is_some_and(|rule| matches!(rule.kind, RuleKind::Match(_)));
    let fields = if is_single_event { &SUBJECTS[..] } else { &[] };
    let subjects = fields.iter().filter_map(|name| Some(((*name).to_owned(), non_empty(name)?))).collect();
    let with_host = events.first().filter(|_| stored.value(HOST).is_none()).unwrap_or(&stored);
    let details = AlertDetails { labels, ..AlertDetails::default() };
    Excerpt { host: finding::host(with_host), details, literal_labels, subjects, ..Excerpt::default() }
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

/// Whether only the list of evidence names the hosts of a rule's episodes, because most events are not unusual.
fn has_only_evidence(rule: &Rule) -> bool {
    let RuleKind::Window(Window { test, .. }) = &rule.kind else { return false };
    matches!(test, WindowTest::New(..) | WindowTest::Rarest(..))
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
    use vigil_model::Timestamp;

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
