//! Follows the documents of workflows, and checks them for the document service.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use vigil_backend::{Boxed, ClusterFailure, DocumentValidation, RuleFault};
use vigil_crdt::control::Control;
use vigil_documents::kinds;
use vigil_model::tree::{Fault, Place};
use vigil_workflows::{Active, Catalog, Workflow};

use super::Workflows;
use crate::node::documents::{Runner, crash_guard};

/// The catalog, with the control state that it was read at. Every change of a document changes that state.
#[derive(Default)]
pub(super) struct CatalogCache(Mutex<(Weak<Control>, Arc<Catalog>)>);

impl CatalogCache {
    pub(super) fn last(&self) -> Arc<Catalog> {
        self.0.lock().1.clone()
    }
}

impl Workflows {
    /// Returns the workflows in force.
    pub(super) fn catalog(&self) -> Arc<Catalog> {
        let control = Arc::downgrade(&self.uses.incidents.members.snapshot());
        let (read_at, known) = self.catalog.0.lock().clone();
        if known.is_complete && read_at.ptr_eq(&control) {
            return known;
        }
        let catalog = Arc::new(tokio::task::block_in_place(|| self.read_catalog(&known)));
        *self.catalog.0.lock() = (control, catalog.clone());
        catalog
    }

    fn read_catalog(&self, known: &Catalog) -> Catalog {
        let (listing, is_complete) = self.uses.documents.shared_listing(&kinds::workflows::KIND);
        let mut active = Vec::new();
        let mut unreadable = BTreeMap::new();
        for (id, latest) in listing.iter() {
            let Some(version) = &latest.active else { continue };
            let parsed = match known.get(id).filter(|it| it.workflow.source == version.text) {
                Some(unchanged) => Ok(unchanged.workflow.clone()),
                None => parse_stored(&version.text).map(Arc::new),
            };
            match parsed {
                Ok(workflow) => active.push(Active { id: id.clone(), workflow, since: version.authorship.at }),
                Err(faults) => _ = unreadable.insert(id.clone(), describe(&faults)),
            }
        }
        let mut catalog = Catalog::new(active);
        catalog.unreadable = unreadable;
        catalog.is_complete = is_complete;
        catalog
    }

    /// Returns what keeps this node from running a workflow.
    pub(super) fn problems(&self, active: &Active) -> Vec<String> {
        let of_thresholds = self.threshold_problems.lock().get(&active.id).cloned();
        let of_steps = active
            .workflow
            .obstacles(&self.routing())
            .into_iter()
            .chain(active.workflow.weak_points())
            .map(|fault| fault.message);
        of_thresholds.into_iter().chain(of_steps).collect()
    }
}

fn parse_stored(text: &str) -> Result<Workflow, Vec<Fault>> {
    crash_guard::read("workflow", text, || Workflow::parse(text))
        .map_err(|why| vec![Fault { at: Place { line: 1, column: 1 }, message: why.to_string() }])?
}

pub(super) fn describe(faults: &[Fault]) -> String {
    faults.iter().map(|fault| format!("line {}: {}", fault.at.line, fault.message)).collect::<Vec<_>>().join("; ")
}

impl Runner for Workflows {
    fn check(&self, texts: &[(Option<&str>, &str)]) -> DocumentValidation {
        let mut validation = DocumentValidation::default();
        for (id, text) in texts {
            let shown = |fault| RuleFault::of_text(id.unwrap_or("workflow"), fault);
            match Workflow::parse(text) {
                Ok(workflow) => {
                    let warnings = [workflow.obstacles(&self.routing()), workflow.weak_points()].concat();
                    validation.warnings.extend(warnings.into_iter().map(shown));
                }
                Err(faults) => validation.errors.extend(faults.into_iter().map(shown)),
            }
        }
        validation
    }

    /// Every decision reads the catalog anew, so there is nothing to wait for.
    fn apply(
        self: Arc<Self>,
        change: Boxed<'static, Result<(), ClusterFailure>>,
    ) -> Boxed<'static, Result<(), ClusterFailure>> {
        change
    }
}
