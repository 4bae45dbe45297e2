//! Serves API requests about contacts, the state of routing, and the report of pages.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use vigil_accounts::PersonId;
use vigil_backend::{
    Boxed, ClusterFailure, ContactList, ContactMethod, ContactSummary, Contacts, DeliveryStatus, DrillStatus,
    FailureKind, PageCounts, PageReport, PagingBackend, RoutingProblem, RoutingStatus, fail,
};
use vigil_model::{Class, Severity, Timestamp};
use vigil_respond::people::{self, Method, Paged, Person, Tally, Workload, split_channel};
use vigil_respond::routing::Routing;
use vigil_respond::{Drill, Labels, TimelineEntry};

use super::{IncidentService, Responder, drills, test_notification};
use crate::base::clock;
use crate::base::task::{blocking, flat};

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

impl IncidentService {
    /// Runs `work` off the async threads, on a routing with all changes that this node has.
    pub(super) fn with_routing<T: Send + 'static>(
        &self,
        work: impl FnOnce(Arc<Routing>) -> Result<T, ClusterFailure> + Send + 'static,
    ) -> Answer<T> {
        let state = self.state.clone();
        let refreshed = move || {
            state.alerting.refresh();
            work(state.alerting.routing())
        };
        Box::pin(async move { flat(blocking(refreshed).await) })
    }
}

impl PagingBackend for IncidentService {
    fn routing(&self) -> Answer<RoutingStatus> {
        let state = self.state.clone();
        self.with_routing(move |routing| {
            let problems = routing.problems.iter().map(|problem| RoutingProblem {
                kind: problem.part.name().to_owned(),
                id: problem.id.clone(),
                message: problem.message.clone(),
            });
            Ok(RoutingStatus {
                secrets: routing.secrets.declared().map(|(name, hosts)| (name.to_owned(), hosts.to_vec())).collect(),
                problems: problems.collect(),
                complete: !state.alerting.is_behind() && !state.alerting.is_incomplete(),
            })
        })
    }

    fn people(&self, users: Vec<PersonId>) -> Answer<ContactList> {
        self.with_routing(move |routing| {
            let summary = |person: &Person| ContactSummary {
                id: person.id.clone(),
                name: person.name.clone(),
                methods: person.channels().iter().map(|channel| method_of(channel).to_owned()).collect(),
                quiet: person.is_quiet(Severity::Informational, clock::now()),
            };
            let found = users.iter().filter_map(|id| routing.settings.people.with_id(&id.to_string()));
            let mut people: Vec<_> = found.map(summary).collect();
            people.sort_by_key(|person| person.name.to_lowercase());
            Ok(ContactList { people, providers: routing.providers().into_keys().collect() })
        })
    }

    fn why_unreachable(&self, name: &str) -> Option<String> {
        self.state.alerting.refresh();
        self.state.alerting.routing().why_unreachable(name)
    }

    fn start_drill(&self, labels: Labels, duration: Option<Duration>) -> Answer<DrillStatus> {
        let service = self.clone();
        Box::pin(async move {
            let duration = duration.unwrap_or(Drill::DURATION);
            if duration.is_zero() || duration > Drill::DURATION_MAX {
                return Err(fail(
                    FailureKind::Invalid,
                    "bad_time",
                    "a drill lasts from a second to a day",
                    "nothing was sent",
                ));
            }
            let incident = service.begin_drill(&test_notification::random_id()?.to_string(), labels, duration).await?;
            service.drill(incident.to_string()).await
        })
    }

    fn drill(&self, incident: String) -> Answer<DrillStatus> {
        let service = self.clone();
        Box::pin(async move {
            let status = service.call(move |responder| drills::status(&responder.notifier, &incident)).await?;
            status.ok_or_else(|| {
                fail(FailureKind::NotFound, "unknown_incident", "there is no such drill", "see: vigil alerts --all")
            })
        })
    }

    fn check_contacts(&self, contacts: Contacts, changed: Vec<ContactMethod>) -> Answer<()> {
        let invalid = |message: &str| fail(FailureKind::Invalid, "bad_contacts", message, "nothing was saved");
        self.with_routing(move |routing| {
            let mut faults = Vec::new();
            people::Contacts::of_json(&serde_json::json!(contacts), &mut faults);
            if let Some(fault) = faults.first() {
                return Err(invalid(&fault.message));
            }
            for ContactMethod { via, address } in changed {
                routing.check_method(&Method { via, address }).map_err(|error| invalid(&error.to_string()))?;
            }
            Ok(())
        })
    }

    fn test_contacts(&self, user: PersonId, via: Option<String>) -> Answer<Vec<DeliveryStatus>> {
        let routing = self.with_routing(Ok);
        let courier = self.state.courier.clone();
        Box::pin(async move {
            let routing = routing.await?;
            let mut channels =
                routing.settings.people.with_id(&user.to_string()).map(Person::channels).unwrap_or_default();
            channels.retain(|channel| via.as_ref().is_none_or(|via| via == method_of(channel)));
            if channels.is_empty() {
                let message = "the user is disabled, or has no such contact method";
                return Err(fail(FailureKind::NotFound, "no_contact_method", message, "see: vigil oncall contacts"));
            }
            let mut deliveries =
                test_notification::send_to(&routing, &courier, channels.into_iter().collect(), Labels::new()).await?;
            for delivery in &mut deliveries {
                delivery.channel = method_of(&delivery.channel).to_owned();
            }
            Ok(deliveries)
        })
    }

    fn report(&self, period: Range<Timestamp>) -> Answer<PageReport> {
        let service = self.clone();
        Box::pin(async move { service.call(move |responder| report(responder, &period, clock::now())).await })
    }
}

fn method_of(channel: &str) -> &str {
    split_channel(channel).map_or(channel, |(_, via)| via)
}

fn report(responder: &Responder, period: &Range<Timestamp>, now: Timestamp) -> PageReport {
    let mut workload = Workload::default();
    for incident in responder.notifier.incidents(now) {
        let timeline = responder.notifier.memory().timeline(&incident);
        let actions = timeline.iter().filter_map(|entry| match entry {
            TimelineEntry::Done(recorded) => Some(&recorded.action),
            TimelineEntry::Began(_) | TimelineEntry::LastEvidence(_) | TimelineEntry::Ended(_) => None,
        });
        workload.add_incident(&actions.collect::<Vec<_>>(), period);
    }
    let mut report = PageReport {
        from: period.start.to_string(),
        to: period.end.to_string(),
        total: counts("all".to_owned(), &workload.total),
        people: Vec::new(),
        receivers: Vec::new(),
        warnings: report_warnings(responder, period, now),
    };
    let mut each: Vec<_> = workload.each.into_iter().collect();
    each.sort_by_key(|(_, tally)| Reverse(tally.pages.len()));
    for (paged, tally) in each {
        match paged {
            Paged::User(id) => report.people.push(counts(format!("user:{id}"), &tally)),
            Paged::Receiver(name) => report.receivers.push(counts(name, &tally)),
        }
    }
    report
}

pub(super) fn report_warnings(responder: &Responder, period: &Range<Timestamp>, now: Timestamp) -> Vec<String> {
    let mut warnings = Vec::new();
    let kept_for = responder.context.retention.rules().classes.get(&Class::Findings).and_then(|rule| rule.age);
    if let Some(oldest) = kept_for.map(|age| now.minus(age)).filter(|oldest| period.start < *oldest) {
        warnings.push(format!("incidents and pages before {oldest} have expired, and are not counted"));
    }
    if responder.is_recalling {
        warnings.push("this node is still recording its older incidents, and some are not counted yet".to_owned());
    } else if let Some(until) = responder.notifier.memory().incomplete_until().filter(|until| period.start <= *until) {
        warnings
            .push(format!("some incidents or actions before {until} no longer fit into memory, and are not counted"));
    }
    for member in responder.context.rows.missing(None).into_iter().filter(vigil_backend::Missing::is_offline) {
        warnings.push(format!("{} is unreachable, so its latest pages are not counted", member.node));
    }
    warnings
}

fn counts(name: String, tally: &Tally) -> PageCounts {
    PageCounts {
        name,
        pages: tally.pages.len(),
        incidents: tally.incidents,
        acknowledged: tally.waits.len(),
        median_ms: tally.median_wait(),
        longest_ms: tally.waits.iter().copied().max(),
    }
}
