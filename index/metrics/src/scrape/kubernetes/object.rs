//! The JSON of the Kubernetes API, with only the fields that discovery reads.

use std::collections::BTreeMap;

use serde::Deserialize;

/// One response to a request for a list.
#[derive(Debug, Deserialize)]
pub struct Page {
    pub metadata: PageMetadata,
    pub items: Option<Vec<Object>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PageMetadata {
    /// The version from which a watch continues the list.
    pub resource_version: String,
    /// The token for the next page; empty on the last.
    #[serde(default, rename = "continue")]
    pub next_page: String,
}

/// One line of a watch.
#[derive(Debug, Deserialize)]
#[serde(tag = "type", content = "object", rename_all = "UPPERCASE")]
pub enum Event {
    Added(Object),
    Modified(Object),
    Deleted(Object),
    /// Only advances the version.
    Bookmark(Object),
    /// Ends the watch, with a status of HTTP.
    Error {
        code: u16,
    },
}

/// An object of any resource. The fields of the other resources are empty.
#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Object {
    pub(super) metadata: Metadata,
    pub(super) spec: Spec,
    pub(super) status: Status,
    // Of an endpoint slice, which has no `spec`.
    pub(super) address_type: String,
    pub(super) endpoints: Option<Vec<Endpoint>>,
    pub(super) ports: Option<Vec<Port>>,
}

impl Object {
    /// Returns the version from which a watch continues after this object.
    pub fn version(&self) -> &str {
        &self.metadata.resource_version
    }

    pub(super) fn key(&self) -> (String, String) {
        (self.metadata.namespace.clone(), self.metadata.name.clone())
    }

    /// Returns the containers of a pod, each with whether it is an init container.
    pub(super) fn containers(&self) -> impl Iterator<Item = (&Container, bool)> {
        let regular = self.spec.containers.iter().flatten().map(|container| (container, false));
        regular.chain(self.spec.init_containers.iter().map(|container| (container, true)))
    }
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metadata {
    pub(super) name: String,
    pub(super) namespace: String,
    pub(super) uid: String,
    pub(super) resource_version: String,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) annotations: BTreeMap<String, String>,
    pub(super) owner_references: Vec<Reference>,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Reference {
    pub(super) kind: String,
    pub(super) namespace: String,
    pub(super) name: String,
    pub(super) controller: bool,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Spec {
    // Of a pod.
    pub(super) node_name: String,
    pub(super) containers: Option<Vec<Container>>,
    pub(super) init_containers: Vec<Container>,
    // Of a node.
    #[serde(rename = "providerID")]
    pub(super) provider_id: String,
    // Of a service.
    #[serde(rename = "type")]
    pub(super) service_type: String,
    #[serde(rename = "clusterIP")]
    pub(super) cluster_ip: String,
    #[serde(rename = "loadBalancerIP")]
    pub(super) load_balancer_ip: String,
    pub(super) external_name: String,
    pub(super) ports: Vec<Port>,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Status {
    pub(super) conditions: Vec<Condition>,
    // Of a pod.
    pub(super) phase: String,
    #[serde(rename = "podIP")]
    pub(super) pod_ip: String,
    #[serde(rename = "hostIP")]
    pub(super) host_ip: String,
    pub(super) container_statuses: Vec<ContainerStatus>,
    pub(super) init_container_statuses: Vec<ContainerStatus>,
    // Of a node.
    pub(super) addresses: Vec<NodeAddress>,
    pub(super) daemon_endpoints: DaemonEndpoints,
    // Of a service.
    pub(super) load_balancer: LoadBalancer,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct LoadBalancer {
    pub(super) ingress: Vec<Ingress>,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct Ingress {
    /// Empty if the load balancer has only a name.
    pub(super) ip: String,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Container {
    pub(super) name: String,
    pub(super) image: String,
    pub(super) ports: Vec<Port>,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct ContainerStatus {
    pub(super) name: String,
    #[serde(rename = "containerID")]
    pub(super) id: String,
}

/// A port of a service, an endpoint slice, a container or a kubelet.
#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Port {
    pub(super) name: String,
    #[serde(rename = "port", alias = "containerPort", alias = "Port")]
    pub(super) number: Option<i32>,
    pub(super) protocol: String,
    pub(super) app_protocol: String,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Condition {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) status: String,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct NodeAddress {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) address: String,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct DaemonEndpoints {
    pub(super) kubelet_endpoint: Port,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Endpoint {
    pub(super) addresses: Vec<String>,
    pub(super) conditions: BTreeMap<String, Option<bool>>,
    pub(super) hostname: String,
    pub(super) node_name: String,
    pub(super) zone: String,
    pub(super) target_ref: Reference,
    pub(super) deprecated_topology: BTreeMap<String, String>,
}
