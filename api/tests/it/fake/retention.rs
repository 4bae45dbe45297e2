//! The fake's legal holds and retention.

use vigil_backend::{
    Access, Boxed, ClassRetention, ClusterFailure, HoldRequest, HoldStatus, KeepStatus, Protected, RetentionBackend,
    RetentionStatus,
};

use super::{Handle, NOW};

impl RetentionBackend for Handle {
    fn place_hold(&self, request: HoldRequest, _by: Access) -> Boxed<'static, Result<HoldStatus, ClusterFailure>> {
        Box::pin(async move { Ok(held(&request.name, true)) })
    }

    fn release_hold(&self, hold: String, _by: Access) -> Boxed<'static, Result<HoldStatus, ClusterFailure>> {
        Box::pin(async move { Ok(held(&hold, false)) })
    }

    fn holds(&self) -> Vec<HoldStatus> {
        vec![held("case-7", true)]
    }

    fn report(&self) -> Boxed<'static, Result<RetentionStatus, ClusterFailure>> {
        let class = ClassRetention {
            age_s: Some(60),
            size: Some(1),
            held_from: Some(NOW.to_string()),
            protected: vec![Protected::default()],
            ..ClassRetention::default()
        };
        let classes = vec![class];
        let keep = vec![KeepStatus::default()];
        let status = RetentionStatus { classes, keep, free_disk: Some("5%".into()), ..RetentionStatus::default() };
        Box::pin(async move { Ok(status) })
    }
}

fn held(name: &str, active: bool) -> HoldStatus {
    let from = Some(NOW.to_string());
    let classes = vec!["logs".to_owned()];
    HoldStatus { name: name.to_owned(), from, classes, active, ..HoldStatus::default() }
}
