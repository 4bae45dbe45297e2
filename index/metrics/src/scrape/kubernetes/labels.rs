//! Describes objects by the labels `__meta_kubernetes_*`, under the names that Prometheus gives them.

use vigil_promql::LabelSet;

use super::object::{Container, Endpoint, Object, Port};
use crate::scrape::TargetGroup;

/// The labels of a target. Its methods take names without the common prefix.
#[derive(Clone, Default)]
pub(super) struct MetaLabels(LabelSet);

impl MetaLabels {
    /// Sets a label, unless the value is empty. Punctuation in the name becomes `_`.
    pub(super) fn set(&mut self, name: &str, value: &str) {
        if !value.is_empty() {
            let name = name.replace(|next: char| !next.is_ascii_alphanumeric(), "_");
            self.0.insert(format!("__meta_kubernetes_{name}"), value.to_owned());
        }
    }

    pub(super) fn into_target(self, host: &str, port: Option<i32>) -> TargetGroup {
        TargetGroup::of_host(host, port, self.0)
    }

    /// Adds the name, the labels and the annotations of an object.
    pub(super) fn add_object(&mut self, role: &str, object: &Object) {
        self.set(&format!("{role}_name"), &object.metadata.name);
        self.add_labels_and_annotations(role, object);
    }

    pub(super) fn add_labels_and_annotations(&mut self, role: &str, object: &Object) {
        for (kind, pairs) in [("label", &object.metadata.labels), ("annotation", &object.metadata.annotations)] {
            for (name, value) in pairs {
                self.set(&format!("{role}_{kind}_{name}"), value);
                self.set(&format!("{role}_{kind}present_{name}"), "true");
            }
        }
    }

    pub(super) fn add_load_balancer(&mut self, service: &Object) {
        let ingress = service.status.load_balancer.ingress.iter();
        let assigned: Vec<&str> = ingress.map(|ingress| ingress.ip.as_str()).filter(|ip| !ip.is_empty()).collect();
        if let Some(first) = assigned.first() {
            self.set("service_loadbalancer_ip", first);
            self.set("service_loadbalancer_ips", &format!(",{},", assigned.join(",")));
        }
        // Kubernetes has deprecated this field, so it is usually empty.
        self.set("service_loadbalancer_ip", &service.spec.load_balancer_ip);
    }

    pub(super) fn add_pod(&mut self, pod: &Object) {
        self.add_object("pod", pod);
        self.set("pod_uid", &pod.metadata.uid);
        self.set("pod_node_name", &pod.spec.node_name);
        self.set("pod_ip", &pod.status.pod_ip);
        self.set("pod_host_ip", &pod.status.host_ip);
        self.set("pod_phase", &pod.status.phase);
        let ready = pod.status.conditions.iter().find(|condition| condition.kind == "Ready");
        self.set("pod_ready", &ready.map_or("unknown", |ready| &ready.status).to_ascii_lowercase());
        if let Some(controller) = pod.metadata.owner_references.iter().find(|owner| owner.controller) {
            self.set("pod_controller_kind", &controller.kind);
            self.set("pod_controller_name", &controller.name);
        }
    }

    pub(super) fn add_container(&mut self, container: &Container, is_init: bool) {
        self.set("pod_container_name", &container.name);
        self.set("pod_container_image", &container.image);
        self.set("pod_container_init", &is_init.to_string());
    }

    /// Adds a port of a `service` or a `pod_container`.
    pub(super) fn add_port(&mut self, owner: &str, port: &Port) {
        self.set(&format!("{owner}_port_name"), &port.name);
        self.set(&format!("{owner}_port_protocol"), &port.protocol);
        self.set(&format!("{owner}_port_number"), &number_text(port));
    }

    pub(super) fn add_endpoint_port(&mut self, port: &Port) {
        self.set("endpointslice_port", &number_text(port));
        self.set("endpointslice_port_name", &port.name);
        self.set("endpointslice_port_protocol", &port.protocol);
        self.set("endpointslice_port_app_protocol", &port.app_protocol);
    }

    pub(super) fn add_endpoint(&mut self, endpoint: &Endpoint) {
        self.set("endpointslice_address_target_kind", &endpoint.target_ref.kind);
        self.set("endpointslice_address_target_name", &endpoint.target_ref.name);
        self.set("endpointslice_endpoint_hostname", &endpoint.hostname);
        self.set("endpointslice_endpoint_node_name", &endpoint.node_name);
        self.set("endpointslice_endpoint_zone", &endpoint.zone);
        for (condition, holds) in &endpoint.conditions {
            if let Some(holds) = holds {
                self.set(&format!("endpointslice_endpoint_conditions_{condition}"), &holds.to_string());
            }
        }
        for (name, value) in &endpoint.deprecated_topology {
            self.set(&format!("endpointslice_endpoint_topology_{name}"), value);
            self.set(&format!("endpointslice_endpoint_topology_present_{name}"), "true");
        }
    }
}

fn number_text(port: &Port) -> String {
    port.number.map(|number| number.to_string()).unwrap_or_default()
}
