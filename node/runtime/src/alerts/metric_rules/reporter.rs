//! Writes the events and findings that say that alerts fire or have ended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{Class, EventId, GroupKey, RecordBuilder, Records, Timestamp};
use vigil_node::Refusal;
use vigil_respond::alerts::{
    AlertBook, AlertChange, AlertDetails, AlertKey, AlertReport, AlertSource, Standing, truncated,
};

use crate::alerts::state::AlertState;
use crate::base::clock;
use crate::base::task::blocking;
use crate::base::writing::admin::Admin;

/// Bytes of a label's value in an alert that would otherwise not fit in an event.
const SHORT_LABEL_BYTES: usize = 128;

/// For how long a report is not contradicted by a source whose nodes do not evaluate the same data at the same instant.
pub(crate) const SETTLING: Duration = Duration::from_secs(3);

/// What one evaluation of a source has found.
pub(crate) struct Findings {
    pub(crate) source: AlertSource,
    pub(crate) at: Timestamp,
    pub(crate) changes: Vec<(AlertKey, AlertChange)>,
    /// The labels of the alerts about which it could not decide.
    pub(crate) unknown: BTreeSet<GroupKey>,
}

#[derive(Clone)]
pub(crate) struct Reporter {
    pub(crate) admin: Admin,
    pub(crate) state: Arc<AlertState>,
}

impl Reporter {
    /// Runs `work` off the async threads, because the notifying worker holds the book while it reads events.
    pub(crate) async fn with_book<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut AlertBook) -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        let state = self.state.clone();
        blocking(move || work(&mut state.book.lock())).await.map_err(|error| Refusal::Store(error.to_string()))
    }

    /// Returns what the cluster has reported about the alerts of a source.
    pub(crate) async fn standings(&self, source: AlertSource) -> Result<BTreeMap<AlertKey, Standing>, Refusal> {
        self.with_book(move |book| book.of_source(source).map(|(key, standing)| (key.clone(), standing)).collect())
            .await
    }

    pub(crate) async fn write(&self, Findings { source, at, changes, unknown }: Findings) -> Result<(), Refusal> {
        self.with_book(move |book| book.note_evaluation(source, &unknown, at)).await?;
        let firing: Vec<_> = changes.iter().filter_map(|(_, change)| change.details()).collect();
        let mut events = self.write_events(&firing, at).await?.into_iter();
        let reports = changes.into_iter().filter_map(|(key, change)| change.report(key, at, &mut events)).collect();
        self.write_reports(reports).await
    }

    /// Writes an event for each alert, and returns their ids in the same order.
    pub(crate) async fn write_events(&self, alerts: &[&AlertDetails], at: Timestamp) -> Result<Vec<EventId>, Refusal> {
        let event = |details: &&AlertDetails| {
            record(at, |fields| details.write(fields))
                .or_else(|_| record(at, |fields| shortened(details).write(fields)))
        };
        let events = || alerts.iter().map(event).collect::<Result<_, _>>();
        match self.append(Class::Logs, events()?).await {
            // A full node must still raise alerts, and only findings have a reserve.
            Err(Refusal::NoSpace(_)) => self.append(Class::Findings, events()?).await,
            outcome => outcome,
        }
    }

    /// Writes reports. They are in the book when it returns, so that the next evaluation does not repeat them.
    pub(crate) async fn write_reports(&self, reports: Vec<AlertReport>) -> Result<(), Refusal> {
        if reports.is_empty() {
            return Ok(());
        }
        let finding = |report: &AlertReport| record(report.at, |fields| report.write(fields));
        let findings = reports.iter().map(finding).collect::<Result<_, _>>()?;
        self.append(Class::Findings, findings).await?;
        self.with_book(move |book| reports.iter().for_each(|report| book.add(report, clock::now()))).await
    }

    async fn append(&self, class: Class, records: Vec<Records>) -> Result<Vec<EventId>, Refusal> {
        let mut ids = Vec::new();
        for submission in submissions(records) {
            let receipt = self.admin.append(class, submission).await?;
            ids.extend(super::received::event_ids(receipt.log, &receipt.placed));
        }
        Ok(ids)
    }
}

fn record(time: Timestamp, write: impl FnOnce(&mut RecordBuilder)) -> Result<Records, Refusal> {
    let mut fields = RecordBuilder::new();
    let mut records = Records::new();
    write(&mut fields);
    records.push(&mut fields, time, false).map_err(|error| Refusal::Store(error.to_string()))?;
    Ok(records)
}

fn shortened(details: &AlertDetails) -> AlertDetails {
    let short = |(name, value): (&String, &String)| (name.clone(), truncated(value, SHORT_LABEL_BYTES).to_owned());
    AlertDetails { labels: details.labels.iter().map(short).collect(), ..AlertDetails::default() }
}

/// Joins single records into as few submissions as possible.
pub(crate) fn submissions(records: Vec<Records>) -> Vec<Records> {
    let mut all: Vec<Records> = Vec::new();
    for record in records {
        let has_room = |last: &&mut Records| {
            last.len() < SUBMISSION_RECORDS_MAX && last.bytes().len() + record.bytes().len() <= BODY_BYTES_MAX
        };
        match all.last_mut().filter(has_room) {
            Some(last) => last.append(&record),
            None => all.push(record),
        }
    }
    all
}
