//! Tests of the targets that Kubernetes objects yield. `deploy/tests` finds them in a real API server.

use serde_json::{Value, json};

use crate::scrape::kubernetes::{Cluster, Event, Objects, Resource};

fn pod() -> Value {
    json!({
        "metadata": {"name": "till", "namespace": "shop", "resourceVersion": "1", "labels": {"app.io/tier": "web"}},
        "spec": {
            "containers": [{"name": "app", "ports": [{"containerPort": 80}, {"containerPort": 81}]}],
            "initContainers": [{"name": "setup"}],
        },
        "status": {"podIP": "fd00::1"},
    })
}

/// Returns the address of each target of the first object's role, with the values of these labels.
fn targets(objects: &[(Resource, Value)], labels: &[&str]) -> Vec<String> {
    let mut cluster = Cluster::default();
    for (resource, object) in objects {
        let mut collection = Objects::default();
        collection.insert(serde_json::from_value(object.clone()).unwrap());
        cluster.add(*resource, collection);
    }
    let mut shown = Vec::new();
    for target in cluster.targets(objects[0].0) {
        let value = |name| target.labels.get(&format!("__meta_kubernetes_{name}")).map_or("-", String::as_str);
        shown.push(format!("{} {}", target.addresses[0], Vec::from_iter(labels.iter().map(value)).join(" ")));
    }
    shown
}

#[test]
fn a_pod_has_a_target_for_each_port_once_it_has_an_address() {
    let found = targets(&[(Resource::Pod, pod())], &["pod_label_app_io_tier", "pod_container_init"]);
    assert_eq!(found, ["[fd00::1]:80 web false", "[fd00::1]:81 web false", "[fd00::1] web true"]);
    let mut pending = pod();
    pending["status"] = json!({});
    assert!(targets(&[(Resource::Pod, pending)], &[]).is_empty());
}

#[test]
fn an_endpoint_slice_has_the_labels_of_its_service_and_the_other_ports_of_its_pods() {
    let slice = json!({
        "metadata": {"name": "tills-1", "namespace": "shop", "labels": {"kubernetes.io/service-name": "tills"}},
        "endpoints": [{"addresses": ["fd00::1"], "targetRef": {"kind": "Pod", "namespace": "shop", "name": "till"}}],
        "ports": [{"port": 80}],
    });
    let service = json!({"metadata": {"name": "tills", "namespace": "shop"}});
    let objects = [(Resource::EndpointSlice, slice), (Resource::Service, service), (Resource::Pod, pod())];
    let found = targets(&objects, &["service_name", "pod_name", "endpointslice_port"]);
    assert_eq!(found, ["[fd00::1]:80 tills till 80", "[fd00::1]:81 tills till -"]);
    assert!(targets(&[(Resource::EndpointSlice, json!({"endpoints": null, "ports": null}))], &[]).is_empty());
}

#[test]
fn a_new_version_alone_is_no_change() {
    let mut objects = Objects::default();
    let mut pod = pod();
    assert!(objects.insert(serde_json::from_value(pod.clone()).unwrap()));
    pod["metadata"]["resourceVersion"] = json!("2");
    assert!(!objects.insert(serde_json::from_value(pod).unwrap()));
}

#[test]
fn a_bookmark_needs_only_a_version() {
    let line = r#"{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"7"},"spec":{"containers":null}}}"#;
    assert!(matches!(serde_json::from_str(line), Ok(Event::Bookmark(object)) if object.version() == "7"));
}
