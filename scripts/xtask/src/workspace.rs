//! The crates of the workspace, with their layers and dependency graph.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::cargo;
use crate::error::Error;

/// The highest layer that is still pure: no IO, no clock, no randomness, no threads.
pub(crate) const PURE_LAYER_MAX: u64 = 3;
/// The highest layer: the program, and crates that talk to a node from outside.
pub(crate) const LAYER_MAX: u64 = 10;

/// One crate of this workspace.
#[derive(Debug)]
pub(crate) struct Member {
    /// The package name.
    pub(crate) name: String,
    /// Its folder, relative to the root.
    pub(crate) folder: String,
    /// Its layer, from `[package.metadata.vigil] layer`; `None` if it declares none.
    pub(crate) layer: Option<u64>,
    /// The workspace crates that it depends on, except in tests.
    pub(crate) imports: Vec<String>,
    /// The arguments that make cargo select each of its targets with tests, such as `--lib` and `--test=it`.
    pub(crate) test_targets: Vec<String>,
    /// The names of its programs.
    pub(crate) programs: Vec<String>,
    /// The crate root of each of its targets, such as `src/lib.rs`, by its path in the repository.
    pub(crate) roots: Vec<PathBuf>,
    id: String,
}

impl Member {
    /// Whether it is in layers 0 to 3.
    pub(crate) fn is_pure(&self) -> bool {
        self.layer.is_some_and(|layer| layer <= PURE_LAYER_MAX)
    }

    /// Whether its tests start the built program.
    pub(crate) fn is_black_box(&self) -> bool {
        self.name == "vigil-tests"
    }
}

/// A package of the resolved graph, from this workspace or a third party.
#[derive(Debug)]
pub(crate) struct Package {
    pub(crate) name: String,
    pub(crate) version: String,
    /// Its licence expression; `None` when it states none.
    pub(crate) license: Option<String>,
    /// Where it comes from; `None` for a crate of this workspace.
    pub(crate) source: Option<String>,
    /// The ids of its dependencies, except those of tests and build scripts.
    needs: Vec<String>,
}

/// The workspace as cargo resolves it, all features of all crates together, for all platforms.
#[derive(Debug)]
pub(crate) struct Workspace {
    /// Crates of this workspace, by name.
    pub(crate) members: Vec<Member>,
    /// Every package, by id.
    pub(crate) packages: BTreeMap<String, Package>,
    /// Where cargo puts what it builds.
    pub(crate) target_directory: PathBuf,
}

impl Workspace {
    /// Runs `cargo metadata` and parses its output.
    pub(crate) fn read() -> Result<Workspace, Error> {
        Workspace::read_in(".")
    }

    /// Reads the workspace in a folder of the repository.
    pub(crate) fn read_in(folder: &str) -> Result<Workspace, Error> {
        let arguments = ["metadata", "--format-version", "1"];
        Workspace::parse(&cargo::output(cargo::cargo().current_dir(folder).args(arguments))?)
    }

    /// Returns where cargo puts what it builds, without resolving any dependency.
    pub(crate) fn target_directory() -> Result<PathBuf, Error> {
        let json = cargo::output(cargo::cargo().args(["metadata", "--format-version", "1", "--no-deps"]))?;
        let metadata: Value = serde_json::from_str(&json).map_err(|error| Error::Metadata(error.to_string()))?;
        Ok(PathBuf::from(text(&metadata, "target_directory")?))
    }

    /// Parses the JSON of `cargo metadata --format-version 1`.
    pub(crate) fn parse(json: &str) -> Result<Workspace, Error> {
        let metadata: Value = serde_json::from_str(json).map_err(|error| Error::Metadata(error.to_string()))?;
        let root = text(&metadata, "workspace_root")?;
        let ours: Vec<&str> = list(&metadata, "workspace_members")?.iter().filter_map(Value::as_str).collect();
        let mut needs = needs_by_id(&metadata["resolve"])?;
        let target_directory = PathBuf::from(text(&metadata, "target_directory")?);
        let mut workspace = Workspace { members: Vec::new(), packages: BTreeMap::new(), target_directory };
        for package in list(&metadata, "packages")? {
            let id = text(package, "id")?;
            if ours.contains(&id) {
                workspace.members.push(member(package, root)?);
            }
            workspace.packages.insert(id.to_owned(), foreign(package, needs.remove(id).unwrap_or_default())?);
        }
        workspace.members.sort_by(|a, b| a.name.cmp(&b.name));
        keep_workspace_imports(&mut workspace.members);
        Ok(workspace)
    }

    /// The member of this name.
    pub(crate) fn member(&self, name: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.name == name)
    }

    /// The member with this name, with or without `vigil-`, or in this folder.
    pub(crate) fn find(&self, word: &str) -> Result<&Member, Error> {
        let in_folder = || self.members.iter().find(|member| member.folder == word.trim_end_matches('/'));
        self.member(word)
            .or_else(in_folder)
            .or_else(|| self.member(&format!("vigil-{word}")))
            .ok_or_else(|| Error::NoCrate(word.to_owned()))
    }

    /// Returns the shortest dependency path from a member to a package with one of these names, including both ends.
    pub(crate) fn path_to<'a>(&'a self, member: &'a Member, names: &[&str]) -> Option<Vec<&'a str>> {
        let mut came_from: BTreeMap<&str, &str> = BTreeMap::new();
        let mut queue = VecDeque::from([member.id.as_str()]);
        while let Some(id) = queue.pop_front() {
            let package = self.packages.get(id)?;
            if names.contains(&package.name.as_str()) {
                return Some(self.way_back(id, &member.id, &came_from));
            }
            for next in &package.needs {
                if next != &member.id && !came_from.contains_key(next.as_str()) {
                    came_from.insert(next, id);
                    queue.push_back(next);
                }
            }
        }
        None
    }

    /// Whether a member depends directly on this package.
    pub(crate) fn needs_directly(&self, member: &Member, name: &str) -> bool {
        let needs = self.packages.get(&member.id).map(|package| package.needs.as_slice()).unwrap_or_default();
        needs.iter().filter_map(|id| self.packages.get(id)).any(|package| package.name == name)
    }

    fn way_back<'a>(&'a self, end: &'a str, start: &str, came_from: &BTreeMap<&str, &'a str>) -> Vec<&'a str> {
        let mut path = vec![self.packages[end].name.as_str()];
        let mut at = end;
        while at != start {
            at = came_from[at];
            path.push(&self.packages[at].name);
        }
        path.reverse();
        path
    }
}

fn member(package: &Value, root: &str) -> Result<Member, Error> {
    let manifest = text(package, "manifest_path")?;
    let folder = manifest.strip_prefix(root).and_then(|rest| rest.strip_suffix("Cargo.toml"));
    let folder = folder.ok_or_else(|| Error::Metadata(format!("{manifest} is outside {root}")))?;
    let imports = list(package, "dependencies")?.iter().filter(|dependency| dependency["kind"] != "dev");
    Ok(Member {
        name: text(package, "name")?.to_owned(),
        folder: folder.trim_matches('/').to_owned(),
        layer: package["metadata"]["vigil"]["layer"].as_u64(),
        imports: imports.filter_map(|dependency| dependency["name"].as_str().map(str::to_owned)).collect(),
        test_targets: package["targets"].as_array().into_iter().flatten().filter_map(test_target).collect(),
        programs: package["targets"].as_array().into_iter().flatten().filter_map(program).collect(),
        roots: package["targets"].as_array().into_iter().flatten().filter_map(|it| crate_root(it, root)).collect(),
        id: text(package, "id")?.to_owned(),
    })
}

fn crate_root(target: &Value, root: &str) -> Option<PathBuf> {
    Path::new(target["src_path"].as_str()?).strip_prefix(root).ok().map(Path::to_owned)
}

/// Leaves out the programs that only a feature builds.
fn program(target: &Value) -> Option<String> {
    let name = target["name"].as_str()?;
    (target["kind"][0] == "bin" && target["required-features"][0].is_null()).then(|| name.to_owned())
}

fn test_target(target: &Value) -> Option<String> {
    if target["test"] != true {
        return None;
    }
    match target["kind"][0].as_str()? {
        "lib" => Some("--lib".to_owned()),
        kind => Some(format!("--{kind}={}", target["name"].as_str()?)),
    }
}

fn foreign(package: &Value, needs: Vec<String>) -> Result<Package, Error> {
    Ok(Package {
        name: text(package, "name")?.to_owned(),
        version: text(package, "version")?.to_owned(),
        license: package["license"].as_str().map(str::to_owned),
        source: package["source"].as_str().map(str::to_owned),
        needs,
    })
}

fn keep_workspace_imports(members: &mut [Member]) {
    let names: Vec<String> = members.iter().map(|member| member.name.clone()).collect();
    for member in members {
        member.imports.retain(|import| names.contains(import));
    }
}

fn needs_by_id(resolve: &Value) -> Result<BTreeMap<String, Vec<String>>, Error> {
    let mut needs = BTreeMap::new();
    for node in list(resolve, "nodes")? {
        let normal = list(node, "deps")?.iter().filter(|dependency| is_normal(dependency));
        let ids = normal.filter_map(|dependency| dependency["pkg"].as_str().map(str::to_owned)).collect();
        needs.insert(text(node, "id")?.to_owned(), ids);
    }
    Ok(needs)
}

fn is_normal(dependency: &Value) -> bool {
    dependency["dep_kinds"].as_array().is_some_and(|kinds| kinds.iter().any(|kind| kind["kind"].is_null()))
}

fn list<'a>(value: &'a Value, key: &str) -> Result<&'a Vec<Value>, Error> {
    value[key].as_array().ok_or_else(|| Error::Metadata(format!("`{key}` is not a list")))
}

fn text<'a>(value: &'a Value, key: &str) -> Result<&'a str, Error> {
    value[key].as_str().ok_or_else(|| Error::Metadata(format!("`{key}` is not a string")))
}
