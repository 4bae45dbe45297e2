//! Reads an entry of `kubernetes_sd_configs`.

use std::path::Path;

use vigil_model::tree::{Fault, Node, Options};

use super::TlsFiles;
use super::http::read_discovery_http;
use super::read::{LEAVE_TO_AGENT, list, without_unsupported_keys};
use super::sources::{Server, parse_url};
use crate::scrape::kubernetes::{Collection, Namespace, Resource};

/// The objects of a cluster that become targets.
#[derive(Clone, Debug, PartialEq)]
pub struct KubernetesSource {
    /// `None` for the cluster in which the node runs.
    pub api_server: Option<Server>,
    pub role: Resource,
    /// The objects of the role, and those that add labels to them.
    pub collections: Vec<Collection>,
}

/// An entry of `selectors`.
struct Selector<'t> {
    resource: Resource,
    label: &'t str,
    field: &'t str,
}

pub(super) fn read_kubernetes(node: &Node, directory: &Path, faults: &mut Vec<Fault>) -> Option<KubernetesSource> {
    let node = without_unsupported_keys(node, faults);
    let mut options = Options::of(&node, "kubernetes_sd_configs", faults);
    let role = read_role(&mut options)?;
    let api_server = read_api_server(&mut options, directory);
    let namespaces = read_namespaces(&mut options);
    let resources = read_resources(&mut options, role);
    let selectors = read_selectors(&mut options, &resources);
    options.finish();

    let mut collections = Vec::new();
    for resource in resources {
        let selector = selectors.iter().find(|selector| selector.resource == resource);
        let namespaces = if resource.is_namespaced() { namespaces.clone() } else { vec![Namespace::All] };
        collections.extend(namespaces.into_iter().map(|namespace| Collection {
            resource,
            namespace,
            label_selector: selector.map_or("", |selector| selector.label).to_owned(),
            field_selector: selector.map_or("", |selector| selector.field).to_owned(),
        }));
    }
    Some(KubernetesSource { api_server, role, collections })
}

fn read_role(options: &mut Options<'_, '_>) -> Option<Resource> {
    let (at, role) = options.required("role")?;
    let advice = match role {
        "pod" => return Some(Resource::Pod),
        "node" => return Some(Resource::Node),
        "service" => return Some(Resource::Service),
        "endpointslice" => return Some(Resource::EndpointSlice),
        "endpoints" => "use `endpointslice` and its labels",
        _ => "use `pod`, `node`, `service` or `endpointslice`",
    };
    options.fault(at, format_args!("the role `{role}` is not supported; {advice}, or {LEAVE_TO_AGENT}"));
    None
}

fn read_api_server(options: &mut Options<'_, '_>, directory: &Path) -> Option<Server> {
    let url = options.read("api_server", parse_url);
    let http = read_discovery_http(options, directory);
    if url.is_none() && (http.authorization.is_some() || http.tls != TlsFiles::default()) {
        options.fault(options.at(), "credentials and `tls_config` need `api_server`; a pod uses its service account");
    }
    Some(Server { url: url?, http })
}

fn read_namespaces(options: &mut Options<'_, '_>) -> Vec<Namespace> {
    let Some(node) = options.node("namespaces") else { return vec![Namespace::All] };
    let mut options = Options::of(node, "namespaces", options.faults());
    let mut namespaces = Vec::new();
    for (at, name) in options.texts("names") {
        if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
            options.fault(at, format_args!("`{name}` is not the name of a namespace"));
        }
        namespaces.push(Namespace::Named(name.to_owned()));
    }
    if options.flag("own_namespace", false) {
        namespaces.push(Namespace::Own);
    }
    options.finish();
    if namespaces.is_empty() { vec![Namespace::All] } else { namespaces }
}

/// Returns the resources that the role and `attach_metadata` need.
fn read_resources(options: &mut Options<'_, '_>, role: Resource) -> Vec<Resource> {
    let mut resources = vec![role];
    if role == Resource::EndpointSlice {
        resources.extend([Resource::Service, Resource::Pod]);
    }
    let Some(node) = options.node("attach_metadata") else { return resources };
    let mut options = Options::of(node, "attach_metadata", options.faults());
    if options.flag("node", false) && resources.contains(&Resource::Pod) {
        resources.push(Resource::Node);
    }
    if options.flag("namespace", false) && role.is_namespaced() {
        resources.push(Resource::Namespace);
    }
    options.finish();
    resources
}

fn read_selectors<'t>(options: &mut Options<'t, '_>, resources: &[Resource]) -> Vec<Selector<'t>> {
    let mut selectors: Vec<Selector<'t>> = Vec::new();
    for item in list(options, "selectors") {
        let mut options = Options::of(item, "selectors", options.faults());
        let Some(resource) = read_role(&mut options) else { continue };
        if !resources.contains(&resource) {
            options.fault(item.at, format_args!("this entry reads no {}", resource.plural()));
        } else if selectors.iter().any(|earlier| earlier.resource == resource) {
            options.fault(item.at, format_args!("there is already a selector for {}", resource.plural()));
        }
        let label = options.text("label").map_or("", |(_, text)| text);
        let field = options.text("field").map_or("", |(_, text)| text);
        options.finish();
        selectors.push(Selector { resource, label, field });
    }
    selectors
}
