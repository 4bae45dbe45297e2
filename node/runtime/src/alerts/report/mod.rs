//! Compiles the report of a period from events, spans and incidents.

mod events;
mod incidents;
mod period;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{
    Boxed, ClusterFailure, DeliveryStatus, Report, ReportBackend, ReportItem, ReportMeasure, ReportSection,
    RuleWithoutData,
};
use vigil_model::{Class, Timestamp};
use vigil_query::Permission;
use vigil_respond::{Notice, report};

use self::events::Reader;
pub(crate) use self::incidents::{History, PastIncident};
use self::period::Period;
use crate::alerts::notifying::IncidentService;
use crate::alerts::rules::DataCheck;
use crate::base::clock;
use crate::index::search::queries::Queries;

/// Items in one section.
const ITEMS_MAX: usize = 10;
/// How long the rules are compared with the stored data.
const RULES_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(crate) struct Reports {
    pub(crate) data_check: DataCheck,
    pub(crate) queries: Arc<Queries>,
    pub(crate) incidents: Arc<IncidentService>,
}

impl ReportBackend for Reports {
    fn compile(&self, period: Range<Timestamp>, permission: Permission) -> Boxed<'static, Report> {
        Box::pin(self.clone().report(Period(period), permission))
    }

    fn send(&self, report: Report, receiver: String) -> Boxed<'static, Result<Vec<DeliveryStatus>, ClusterFailure>> {
        let page = page_of(&report);
        let incidents = self.incidents.clone();
        Box::pin(async move { incidents.send_text(&receiver, report.title(), report.to_string(), &page).await })
    }
}

impl Reports {
    /// Returns the report of the past week, for a workflow to send.
    pub(crate) async fn weekly_notice(self) -> Notice {
        let now = clock::now();
        let report = self.compile(Timestamp(now.0 - Report::WEEK)..now, Permission::everything()).await;
        self.incidents.text_notice(report.title(), report.to_string(), &page_of(&report))
    }

    async fn report(self, period: Period, permission: Permission) -> Report {
        let mut rules_without_data = Vec::new();
        let compared = self.add_rules_without_data(&permission, &mut rules_without_data);
        let is_in_time = tokio::time::timeout(RULES_TIME_MAX, compared).await.is_ok();
        let mut reader = Reader { queries: self.queries, permission, period: period.clone(), warnings: Vec::new() };
        let errors = reader.recurring_errors().await.map_err(|error| error.to_string());
        let services = reader.slowest_services().await.map_err(|error| error.to_string());
        let history = self.incidents.history(period.with_previous()).await.map_err(|failure| failure.message);
        let history = history.as_ref().map_err(String::clone);

        let mut warnings = reader.warnings;
        if !is_in_time {
            warnings.push("not all rules were compared with the stored data; see `vigil rules coverage`".to_owned());
        }
        warnings.extend(history.iter().flat_map(|history| history.warnings.clone()));
        let mut sections = Vec::new();
        let mut add = |title: &str, measure, items: Result<Vec<ReportItem>, String>| match items {
            Ok(items) => sections.push(ReportSection { title: title.to_owned(), measure, items }),
            Err(why) => warnings.push(report::left_out(title, &why)),
        };
        add(report::ERRORS, ReportMeasure::Events, errors);
        add(report::RULES, ReportMeasure::Incidents, history.clone().map(|it| it.noisiest_rules(&period)));
        add(report::SERVICES, ReportMeasure::Latency, services);
        add(report::PAGES, ReportMeasure::Pages, history.map(|it| it.frequent_pages(&period)));
        warnings.sort();
        warnings.dedup();
        Report {
            from: period.0.start.to_string(),
            to: period.0.end.to_string(),
            sections,
            rules_without_data,
            warnings,
        }
    }

    /// Leaves out the rules whose data the reader may not see in full.
    async fn add_rules_without_data(&self, permission: &Permission, found: &mut Vec<RuleWithoutData>) {
        let active = self.data_check.rules.active().borrow().clone();
        let mut survey = self.data_check.survey(&[]).await;
        for group in active.groups.iter().filter(|_| permission.admits_all(Class::Metrics)) {
            for rule in &group.rules {
                let reason = survey.of_metric_rule(rule);
                found.extend(reason.map(|reason| RuleWithoutData {
                    id: group.file.clone(),
                    title: rule.name.clone(),
                    reason,
                }));
            }
        }
        if !permission.admits_all(Class::Logs) {
            return;
        }
        for rule in active.rules.iter() {
            let reason = survey.of_rule(rule).await;
            found.extend(reason.map(|reason| RuleWithoutData {
                id: rule.id.clone(),
                title: rule.title.clone(),
                reason,
            }));
        }
    }
}

fn page_of(report: &Report) -> String {
    link("report", &[("from", &report.from), ("to", &report.to)])
}

/// Returns the address of a page, relative to the web interface.
fn link(page: &str, parameters: &[(&str, &str)]) -> String {
    let query = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
    format!("{page}?{query}")
}
