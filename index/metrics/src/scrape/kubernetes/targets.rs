//! Decides which targets the objects of each role yield.

use std::collections::BTreeMap;

use super::labels::MetaLabels;
use super::object::{Endpoint, Object, Port};
use super::{Objects, Resource};
use crate::scrape::TargetGroup;

/// The types of a node's addresses, in the order of preference.
const NODE_ADDRESSES: [&str; 6] =
    ["InternalIP", "InternalDNS", "ExternalIP", "ExternalDNS", "LegacyHostIP", "Hostname"];
/// The label by which an endpoint slice names its service.
const SERVICE_NAME: &str = "kubernetes.io/service-name";

/// The collections that one entry of `kubernetes_sd_configs` reads.
#[derive(Default)]
pub struct Cluster {
    collections: Vec<(Resource, Objects)>,
}

impl Cluster {
    pub fn add(&mut self, resource: Resource, objects: Objects) {
        self.collections.push((resource, objects));
    }

    /// Returns the targets of a role. They are made object by object, since relabelling usually drops most of them.
    pub fn targets(&self, role: Resource) -> impl Iterator<Item = TargetGroup> {
        let objects = self.collections_of(role).flat_map(|objects| objects.0.values());
        objects.flat_map(move |object| match role {
            Resource::Pod => self.pod_targets(object),
            Resource::Node => Vec::from_iter(node_target(object)),
            Resource::Service => self.service_targets(object),
            Resource::EndpointSlice => self.slice_targets(object),
            Resource::Namespace => Vec::new(),
        })
    }

    fn collections_of(&self, wanted: Resource) -> impl Iterator<Item = &Objects> {
        self.collections.iter().filter(move |(resource, _)| *resource == wanted).map(|(_, objects)| objects)
    }

    fn find(&self, resource: Resource, namespace: &str, name: &str) -> Option<&Object> {
        let key = (namespace.to_owned(), name.to_owned());
        self.collections_of(resource).find_map(|objects| objects.0.get(&key)).map(|object| &**object)
    }

    fn namespace_labels(&self, object: &Object) -> MetaLabels {
        let mut labels = MetaLabels::default();
        labels.set("namespace", &object.metadata.namespace);
        if let Some(namespace) = self.find(Resource::Namespace, "", &object.metadata.namespace) {
            labels.add_labels_and_annotations("namespace", namespace);
        }
        labels
    }

    /// Each port of a container is a target, and so is each container without ports.
    fn pod_targets(&self, pod: &Object) -> Vec<TargetGroup> {
        let host = &pod.status.pod_ip;
        let node = self.find(Resource::Node, "", &pod.spec.node_name);
        let is_on_unselected_node = node.is_none() && self.collections_of(Resource::Node).next().is_some();
        if host.is_empty() || is_on_unselected_node {
            return Vec::new();
        }
        let mut of_pod = self.namespace_labels(pod);
        of_pod.add_pod(pod);
        if let Some(node) = node {
            of_pod.add_object("node", node);
        }
        let mut targets = Vec::new();
        for (container, is_init) in pod.containers() {
            let mut of_container = of_pod.clone();
            of_container.add_container(container, is_init);
            let mut statuses = pod.status.container_statuses.iter().chain(&pod.status.init_container_statuses);
            if let Some(status) = statuses.find(|status| status.name == container.name) {
                of_container.set("pod_container_id", &status.id);
            }
            for port in &container.ports {
                let mut labels = of_container.clone();
                labels.add_port("pod_container", port);
                targets.push(labels.into_target(host, port.number));
            }
            if container.ports.is_empty() {
                targets.push(of_container.into_target(host, None));
            }
        }
        targets
    }

    /// Each port is a target, under the service's name in the cluster's DNS.
    fn service_targets(&self, service: &Object) -> Vec<TargetGroup> {
        let spec = &service.spec;
        let mut of_service = self.namespace_labels(service);
        of_service.add_object("service", service);
        of_service.set("service_type", &spec.service_type);
        of_service.set("service_cluster_ip", &spec.cluster_ip);
        match spec.service_type.as_str() {
            "ExternalName" => of_service.set("service_external_name", &spec.external_name),
            "LoadBalancer" => of_service.add_load_balancer(service),
            _ => {}
        }
        let host = format!("{}.{}.svc", service.metadata.name, service.metadata.namespace);
        let mut targets = Vec::new();
        for port in &spec.ports {
            let mut labels = of_service.clone();
            labels.add_port("service", port);
            targets.push(labels.into_target(&host, port.number));
        }
        targets
    }

    /// Each port of each address is a target, and so are the other ports of the pods behind them.
    fn slice_targets(&self, slice: &Object) -> Vec<TargetGroup> {
        let of_slice = self.slice_labels(slice);
        let ports = slice.ports.as_deref().unwrap_or_default();
        let mut targets = Vec::new();
        let mut pods = BTreeMap::new();
        for endpoint in slice.endpoints.iter().flatten() {
            let pod = self.pod_behind(endpoint);
            for port in ports {
                let mut labels = of_slice.clone();
                labels.add_endpoint(endpoint);
                labels.add_endpoint_port(port);
                if let Some(node) = self.node_behind(endpoint) {
                    labels.add_object("node", node);
                }
                if let Some(pod) = pod {
                    add_pod_behind_port(&mut labels, pod, port);
                    pods.insert(pod.key(), pod);
                }
                targets.extend(endpoint.addresses.iter().map(|host| labels.clone().into_target(host, port.number)));
            }
        }
        for pod in pods.values().filter(|pod| !pod.status.pod_ip.is_empty()) {
            targets.extend(other_port_targets(pod, ports, &of_slice));
        }
        targets
    }

    fn slice_labels(&self, slice: &Object) -> MetaLabels {
        let mut labels = self.namespace_labels(slice);
        labels.add_object("endpointslice", slice);
        labels.set("endpointslice_address_type", &slice.address_type);
        if let Some(name) = slice.metadata.labels.get(SERVICE_NAME)
            && let Some(service) = self.find(Resource::Service, &slice.metadata.namespace, name)
        {
            labels.add_object("service", service);
        }
        labels
    }

    fn pod_behind(&self, endpoint: &Endpoint) -> Option<&Object> {
        let target = &endpoint.target_ref;
        if target.kind == "Pod" { self.find(Resource::Pod, &target.namespace, &target.name) } else { None }
    }

    fn node_behind(&self, endpoint: &Endpoint) -> Option<&Object> {
        let target = &endpoint.target_ref;
        let name = if target.kind == "Node" { &target.name } else { &endpoint.node_name };
        self.find(Resource::Node, "", name)
    }
}

/// The target of a node is its kubelet.
fn node_target(node: &Object) -> Option<TargetGroup> {
    let addresses = &node.status.addresses;
    let preferred = NODE_ADDRESSES.iter().find_map(|kind| addresses.iter().find(|address| address.kind == *kind))?;
    let mut labels = MetaLabels::default();
    labels.add_object("node", node);
    labels.set("node_provider_id", &node.spec.provider_id);
    for condition in &node.status.conditions {
        let name = format!("node_condition_{}", condition.kind.to_ascii_lowercase());
        labels.set(&name, &condition.status.to_ascii_lowercase());
    }
    // Backwards, so that the first address of each type stays.
    for address in addresses.iter().rev() {
        labels.set(&format!("node_address_{}", address.kind), &address.address);
    }
    let mut target = labels.into_target(&preferred.address, node.status.daemon_endpoints.kubelet_endpoint.number);
    target.labels.insert("instance".to_owned(), node.metadata.name.clone());
    Some(target)
}

fn add_pod_behind_port(labels: &mut MetaLabels, pod: &Object, slice_port: &Port) {
    labels.add_pod(pod);
    for (container, is_init) in pod.containers() {
        if let Some(port) = container.ports.iter().find(|port| port.number == slice_port.number) {
            labels.add_container(container, is_init);
            labels.add_port("pod_container", port);
        }
    }
}

/// Returns a target for each port of the pod that its endpoint slice lacks.
fn other_port_targets(pod: &Object, slice_ports: &[Port], of_slice: &MetaLabels) -> Vec<TargetGroup> {
    let is_in_slice = |port: &Port| slice_ports.iter().any(|listed| listed.number == port.number);
    let mut targets = Vec::new();
    for (container, is_init) in pod.containers() {
        for port in container.ports.iter().filter(|port| !is_in_slice(port)) {
            let mut labels = of_slice.clone();
            labels.add_pod(pod);
            labels.add_container(container, is_init);
            labels.add_port("pod_container", port);
            targets.push(labels.into_target(&pod.status.pod_ip, port.number));
        }
    }
    targets
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_load_balancer_has_the_addresses_of_its_status() {
        let labels = |requested: &str, ingress: serde_json::Value| {
            let service = json!({
                "spec": {"type": "LoadBalancer", "loadBalancerIP": requested, "ports": [{"port": 80}]},
                "status": {"loadBalancer": {"ingress": ingress}},
            });
            let target = Cluster::default().service_targets(&serde_json::from_value(service).unwrap()).remove(0);
            let label = |name| target.labels.get(&format!("__meta_kubernetes_service_loadbalancer_{name}")).cloned();
            ["ip", "ips"].map(|name| label(name).unwrap_or_default())
        };
        let assigned = json!([{"hostname": "lb.example"}, {"ip": "192.0.2.1"}, {"ip": "2001:db8::1"}]);
        assert_eq!(labels("", assigned.clone()), ["192.0.2.1", ",192.0.2.1,2001:db8::1,"]);
        assert_eq!(labels("192.0.2.9", assigned), ["192.0.2.9", ",192.0.2.1,2001:db8::1,"]);
        assert_eq!(labels("", json!([])), ["", ""]);
    }
}
