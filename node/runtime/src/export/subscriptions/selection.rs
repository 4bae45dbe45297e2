//! The query of a subscription, combined with its reader's permission.

use vigil_index::{Lens, Row};
use vigil_model::{Class, EventId, Record};
use vigil_query::common::Sites;
use vigil_query::{Permission, PermittedQuery, Pipe, Query};
use vigil_subscriptions::Topic;

use super::FeedError;
use crate::base::class_reader::DAY_MS;
use crate::base::clock;

/// Parses a query, which must make at most one row of each event, and the same one whenever it is read.
pub(super) fn parse(text: &str) -> Result<Query, FeedError> {
    let now = clock::now();
    let query = vigil_query::parse(text, now)?;
    if vigil_query::parse(text, now.plus_millis(400 * DAY_MS))? != query {
        return Err(FeedError::RelativeTime);
    }
    if query.pipes.iter().any(|pipe| matches!(pipe, Pipe::Unroll(_))) {
        return Err(FeedError::SeveralRows);
    }
    Lens::new(&Permission::everything().allow(query.clone(), Class::Logs)?)?;
    Ok(query)
}

/// Decides which events are delivered, and with which fields.
pub(super) struct Selection {
    pub(super) permitted: PermittedQuery,
    lens: Lens,
}

impl Selection {
    pub(super) fn new(topic: Topic, query: &Query, permission: &Permission, sites: Sites) -> Result<Self, FeedError> {
        let class = match topic {
            Topic::Class(class) => class,
            Topic::Incidents => Class::Findings,
        };
        let permitted = permission.allow(query.clone().with_common_fields(), class)?.with_sites(sites.clone());
        // A lens refuses the class of samples, but gets them unfolded here. The permitted query includes the scope.
        let lens =
            Lens::new(&Permission::everything().allow(permitted.query().clone(), Class::Logs)?.with_sites(sites))?;
        Ok(Selection { permitted, lens })
    }

    pub(super) fn row(&self, id: EventId, record: &Record<'_>) -> Option<Row> {
        self.lens.rows(id, record).pop()
    }

    /// Whether the reader may learn how many events there are of the class.
    pub(super) fn sees_all(&self) -> bool {
        self.permitted.permission().admits_all(self.permitted.class())
    }
}
