//! Discovery in Kubernetes without IO: which objects to ask for, a copy of them, and the targets that follow from it.

mod labels;
mod object;
mod targets;

use std::collections::BTreeMap;
use std::sync::Arc;

pub use self::object::{Event, Object, Page};
pub use self::targets::Cluster;

/// A kind of object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource {
    Pod,
    Node,
    Service,
    EndpointSlice,
    Namespace,
}

impl Resource {
    /// Returns its name in paths and in the rules of RBAC.
    pub fn plural(self) -> &'static str {
        match self {
            Resource::Pod => "pods",
            Resource::Node => "nodes",
            Resource::Service => "services",
            Resource::EndpointSlice => "endpointslices",
            Resource::Namespace => "namespaces",
        }
    }

    /// Returns the path of its objects in one namespace, or in all.
    pub fn path(self, namespace: Option<&str>) -> String {
        let group = if self == Resource::EndpointSlice { "/apis/discovery.k8s.io/v1" } else { "/api/v1" };
        match namespace {
            Some(namespace) => format!("{group}/namespaces/{namespace}/{}", self.plural()),
            None => format!("{group}/{}", self.plural()),
        }
    }

    pub(super) fn is_namespaced(self) -> bool {
        !matches!(self, Resource::Node | Resource::Namespace)
    }
}

/// Where objects are looked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Namespace {
    All,
    /// That of the pod in which the node runs.
    Own,
    Named(String),
}

/// The objects that one request lists or watches. An empty selector selects all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Collection {
    pub resource: Resource,
    pub namespace: Namespace,
    pub label_selector: String,
    pub field_selector: String,
}

/// A copy of a collection, by namespace and name. Clones share the objects.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Objects(BTreeMap<(String, String), Arc<Object>>);

impl Objects {
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Adds or replaces an object. Returns whether that may change a target, which a node's heartbeat does not.
    pub fn insert(&mut self, mut object: Object) -> bool {
        object.metadata.resource_version = String::new();
        let object = Arc::new(object);
        let previous = self.0.insert(object.key(), object.clone());
        previous != Some(object)
    }

    /// Returns whether the object was there.
    pub fn remove(&mut self, object: &Object) -> bool {
        self.0.remove(&object.key()).is_some()
    }
}
