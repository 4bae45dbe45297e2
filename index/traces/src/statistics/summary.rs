//! The calls of a period, by what was called.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Calls;
use crate::{Kind, Status};

/// What calls are counted for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// Every span counts for its operation.
    Operation {
        service: Arc<str>,
        name: Arc<str>,
        kind: Kind,
        status: Status,
    },
    /// The spans through which a request enters the service.
    Service(Arc<str>),
    Edge {
        client: Arc<str>,
        server: Arc<str>,
        connection: Connection,
    },
}

/// How a client reaches a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Connection {
    Direct,
    Messaging,
    Database,
}

impl Connection {
    /// Returns the value of Grafana's label `connection_type`.
    pub fn name(self) -> &'static str {
        match self {
            Connection::Direct => "",
            Connection::Messaging => "messaging_system",
            Connection::Database => "database",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Summary(BTreeMap<Subject, Calls>);

impl Summary {
    pub fn iter(&self) -> impl Iterator<Item = (&Subject, &Calls)> {
        self.0.iter()
    }

    pub fn merge(&mut self, other: &Summary) {
        other.iter().for_each(|(subject, calls)| self.add(subject, calls));
    }

    pub(super) fn add(&mut self, subject: &Subject, calls: &Calls) {
        if let Some(known) = self.0.get_mut(subject) {
            known.merge(calls);
        } else if calls.count > 0.0 {
            self.0.insert(subject.clone(), calls.clone());
        }
    }

    /// Adds the calls of one subject to those of another.
    pub(super) fn rename(&mut self, from: &Subject, to: &Subject) {
        if let Some(mut calls) = self.0.remove(from) {
            calls.is_merged = true;
            self.add(to, &calls);
        }
    }

    pub fn memory_bytes(&self) -> usize {
        let text_bytes = |subject: &Subject| match subject {
            Subject::Operation { service, name, .. } => service.len() + name.len(),
            Subject::Service(service) => service.len(),
            Subject::Edge { client, server, .. } => client.len() + server.len(),
        };
        self.iter().map(|(subject, calls)| size_of::<Subject>() + text_bytes(subject) + calls.memory_bytes()).sum()
    }
}
