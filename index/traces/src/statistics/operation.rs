//! What many spans have in common, and which pairs of spans are calls between services.

use std::sync::Arc;

use super::Connection;
use crate::{Kind, Status};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Operation {
    pub(super) service: Arc<str>,
    pub(super) name: Arc<str>,
    pub(super) kind: Kind,
    pub(super) status: Status,
    pub(super) database: Option<Arc<str>>,
    /// Whom a client or producer says that it has called.
    pub(super) peer: Option<Arc<str>>,
    pub(super) port: Option<u16>,
}

/// Calls with the same destination are expected to reach the same service.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Destination {
    client: Arc<str>,
    /// The peer, or else the name of the span.
    name: Arc<str>,
    port: Option<u16>,
}

impl Operation {
    pub(super) fn sends(&self) -> bool {
        matches!(self.kind, Kind::Client | Kind::Producer)
    }

    pub(super) fn receives(&self) -> bool {
        matches!(self.kind, Kind::Server | Kind::Consumer)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.status == Status::Error
    }

    /// Whether the other side should have a span too. A database sends none.
    pub(super) fn expects_answer(&self) -> bool {
        self.sends() && self.database.is_none()
    }

    /// Whether it makes an edge with its parent, or with a span that it links to.
    pub(super) fn is_called_by(&self, caller: &Operation) -> bool {
        caller.service != self.service || (caller.sends() && self.receives())
    }

    /// Whether the caller's call counts through this span: it is the server, or a client that the caller only wraps.
    pub(super) fn answers(&self, caller: &Operation) -> bool {
        self.is_called_by(caller) || self.peer.is_some() || self.database.is_some()
    }

    pub(super) fn connection_from(&self, caller: &Operation) -> Connection {
        if self.kind == Kind::Consumer { Connection::Messaging } else { caller.outgoing_connection() }
    }

    pub(super) fn outgoing_connection(&self) -> Connection {
        if self.kind == Kind::Producer { Connection::Messaging } else { Connection::Direct }
    }

    pub(super) fn destination(&self) -> Destination {
        let name = self.peer.as_ref().unwrap_or(&self.name);
        Destination { client: self.service.clone(), name: name.clone(), port: self.port }
    }
}
