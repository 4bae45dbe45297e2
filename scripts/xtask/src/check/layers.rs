//! Checks that every import points to a lower layer, and that engines stay out of the pure layers.

use crate::workspace::{LAYER_MAX, Member, Workspace};

/// Engines that a pure layer must not depend on, even through a third-party crate.
const ENGINES: [&str; 5] = ["tokio", "libp2p", "rocksdb", "librocksdb-sys", "tantivy"];
/// Only one crate may depend directly on each of these, so that it can be replaced in one folder.
const SINGLE_OWNER: [&str; 3] = ["libp2p", "rocksdb", "tantivy"];
/// The one crate that its own layer may import. It does IO, so it cannot be lower, yet the adapters beside it need it.
const SHARED_IO: &str = "vigil-os";

/// Returns a message for each violation of the layering.
pub(super) fn findings(workspace: &Workspace) -> Vec<String> {
    let members = workspace.members.iter();
    let mut findings: Vec<String> = members.clone().filter_map(missing_layer).collect();
    findings.extend(members.clone().flat_map(|member| wrong_imports(workspace, member)));
    findings.extend(members.filter_map(|member| reached_engine(workspace, member)));
    findings.extend(SINGLE_OWNER.iter().filter_map(|engine| second_owner(workspace, engine)));
    findings
}

fn missing_layer(member: &Member) -> Option<String> {
    match member.layer {
        Some(layer) if layer <= LAYER_MAX => None,
        Some(layer) => Some(format!("{}: layer {layer} does not exist; the layers are 0 to {LAYER_MAX}", member.name)),
        None => Some(format!(
            "{}: declare `[package.metadata.vigil] layer = N` in {}/Cargo.toml",
            member.name, member.folder
        )),
    }
}

fn wrong_imports(workspace: &Workspace, member: &Member) -> Vec<String> {
    let imports = member.imports.iter().filter_map(|name| workspace.member(name));
    imports.filter_map(|import| wrong_import(member, import)).collect()
}

fn wrong_import(member: &Member, import: &Member) -> Option<String> {
    let from = member.layer?;
    let to = import.layer?;
    if to < from || (to == from && import.name == SHARED_IO) {
        return None;
    }
    let direction = if to == from { "sideways" } else { "upward" };
    Some(format!(
        "{} (layer {from}) imports {} (layer {to}): {direction}; move what both need to a lower layer",
        member.name, import.name
    ))
}

fn reached_engine(workspace: &Workspace, member: &Member) -> Option<String> {
    if !member.is_pure() {
        return None;
    }
    let layer = member.layer?;
    let path = workspace.path_to(member, &ENGINES)?;
    Some(format!(
        "{} (layer {layer}) reaches {}: {}; an engine starts at layer 4",
        member.name,
        path.last().expect("a path has two ends"),
        path.join(" -> ")
    ))
}

fn second_owner(workspace: &Workspace, engine: &str) -> Option<String> {
    let owners: Vec<&str> = workspace
        .members
        .iter()
        .filter(|member| workspace.needs_directly(member, engine))
        .map(|member| member.name.as_str())
        .collect();
    (owners.len() > 1).then(|| format!("{engine} is named by {}; one crate owns it", owners.join(" and ")))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Builds a workspace from (name, layer, imports). A name without a layer is a third-party crate.
    fn workspace(crates: &[(&str, Option<u64>, &[&str])]) -> Workspace {
        let packages: Vec<Value> = crates.iter().map(|(name, layer, imports)| package(name, *layer, imports)).collect();
        let nodes: Vec<Value> = crates.iter().map(|(name, _, imports)| node(name, imports)).collect();
        let ours: Vec<&str> = crates.iter().map(|(name, ..)| *name).filter(|name| name.starts_with("vigil")).collect();
        let metadata = json!({
            "workspace_root": "/w", "target_directory": "/w/target",
            "workspace_members": ours, "packages": packages, "resolve": { "nodes": nodes },
        });
        Workspace::parse(&metadata.to_string()).expect("the fixture is metadata")
    }

    fn package(name: &str, layer: Option<u64>, imports: &[&str]) -> Value {
        let kind = |import: &str| if import.starts_with("dev:") { json!("dev") } else { Value::Null };
        let dependencies: Vec<Value> =
            imports.iter().map(|import| json!({ "name": bare(import), "kind": kind(import) })).collect();
        json!({
            "id": name, "name": name, "version": "1.0.0", "license": "MIT", "source": null,
            "manifest_path": format!("/w/{name}/Cargo.toml"), "dependencies": dependencies,
            "metadata": layer.map(|layer| json!({ "vigil": { "layer": layer } })),
        })
    }

    fn node(name: &str, imports: &[&str]) -> Value {
        let kind = |import: &str| if import.starts_with("dev:") { json!("dev") } else { Value::Null };
        let deps: Vec<Value> = imports
            .iter()
            .map(|import| json!({ "pkg": bare(import), "dep_kinds": [{ "kind": kind(import) }] }))
            .collect();
        json!({ "id": name, "deps": deps })
    }

    fn bare(import: &str) -> &str {
        import.strip_prefix("dev:").unwrap_or(import)
    }

    #[test]
    fn downward_imports_pass() {
        let fine = workspace(&[
            ("vigil-model", Some(0), &["blake3"]),
            ("vigil-crdt", Some(2), &["vigil-model", "dev:tokio"]),
            ("vigil-crdt-rocksdb", Some(4), &["vigil-crdt", "rocksdb"]),
            ("blake3", None, &[]),
            ("rocksdb", None, &[]),
            ("tokio", None, &[]),
        ]);
        assert_eq!(findings(&fine), Vec::<String>::new());
    }

    #[test]
    fn upward_and_sideways_imports_fail() {
        let wrong = workspace(&[
            ("vigil-model", Some(0), &["vigil-query"]),
            ("vigil-query", Some(1), &[]),
            ("vigil-crdt", Some(2), &["vigil-index", "dev:vigil-node"]),
            ("vigil-index", Some(2), &[]),
            ("vigil-node", Some(3), &[]),
        ]);
        let found = findings(&wrong);
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].contains("vigil-crdt (layer 2) imports vigil-index (layer 2): sideways"), "{found:?}");
        assert!(found[1].contains("vigil-model (layer 0) imports vigil-query (layer 1): upward"), "{found:?}");
    }

    #[test]
    fn an_engine_below_layer_four_fails_with_its_dependency_path() {
        let wrong = workspace(&[
            ("vigil-node", Some(3), &["helper"]),
            ("vigil-api", Some(4), &["helper"]),
            ("helper", None, &["deeper", "helper-of-helper"]),
            ("helper-of-helper", None, &["helper"]),
            ("deeper", None, &["tokio"]),
            ("tokio", None, &[]),
        ]);
        let found = findings(&wrong);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].contains("reaches tokio: vigil-node -> helper -> deeper -> tokio"), "{found:?}");
    }

    #[test]
    fn adapters_may_import_the_shared_io_but_pure_crates_may_not() {
        let found = findings(&workspace(&[
            ("vigil-os", Some(4), &[]),
            ("vigil-index-tantivy", Some(4), &["vigil-os"]),
            ("vigil-node", Some(3), &["vigil-os"]),
        ]));
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].contains("vigil-node (layer 3) imports vigil-os (layer 4): upward"), "{found:?}");
    }

    #[test]
    fn an_engine_has_one_owner() {
        let wrong = workspace(&[
            ("vigil", Some(5), &["tantivy"]),
            ("vigil-index-tantivy", Some(4), &["tantivy"]),
            ("tantivy", None, &[]),
        ]);
        assert_eq!(findings(&wrong), ["tantivy is named by vigil and vigil-index-tantivy; one crate owns it"]);
    }

    #[test]
    fn a_crate_without_a_valid_layer_fails() {
        let wrong = workspace(&[("vigil-lost", None, &[]), ("vigil-roof", Some(11), &[])]);
        let found = findings(&wrong);
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].contains("vigil-lost/Cargo.toml"), "{found:?}");
        assert!(found[1].contains("layer 11 does not exist"), "{found:?}");
    }
}
