//! The verification subsystem: starts the workers that check and repair, and serves API requests to verify.

use std::sync::Arc;

use vigil_backend::{Access, Boxed, ClusterFailure, Metrics, VerifyBackend, VerifyRequest, VerifyStatus};

use super::Auditor;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::task::{blocking, flat};

#[derive(Clone)]
pub(crate) struct Verifier {
    pub(crate) auditor: Arc<Auditor>,
}

impl Subsystem for Verifier {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        super::workers::start(&self.auditor, tasks);
        Ok(())
    }

    fn metrics(&self, metrics: &mut Metrics) {
        self.auditor.tracker.collect_metrics(metrics);
    }
}

impl VerifyBackend for Verifier {
    fn verification(&self) -> VerifyStatus {
        self.auditor.tracker.status()
    }

    fn verify(&self, request: VerifyRequest, _: Access) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>> {
        let audit = self.auditor.tracker.clone();
        let store = self.auditor.store.clone();
        if request.log.is_empty() && !request.resume {
            audit.request_file_scan();
        }
        let start = move || {
            audit.verification.start(&*store, &request)?;
            let started = audit.status();
            audit.requested.raise();
            Ok(started)
        };
        Box::pin(async move { flat(blocking(start).await) })
    }

    fn stop_verification(&self) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>> {
        let audit = self.auditor.tracker.clone();
        Box::pin(async move { flat(blocking(move || audit.verification.stop().map(|()| audit.status())).await) })
    }
}
