//! Divides the tests into groups, and says which files and programs each group depends on.
//!
//! A group is a test program, or one test of `tests/scripts.rs`. It runs in a [view](super::views) that has nothing but
//! these inputs, so a test fails if one is missing here.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::build::{Built, WITHOUT_MANUAL};
use crate::error::Error;
use crate::nextest::{TestBinary, TestId};
use crate::tracked::{self, TextFile, normalised};
use crate::workspace::{Member, Workspace};

/// The test program whose tests run scripts.
pub(super) const SCRIPTS_BINARY: &str = "xtask::scripts";

/// The tests of the manual, which also look up the names that it cites in the Rust sources.
const MANUAL_BINARY: &str = "vigil-tests::docs";

/// The tests of crates that start other programs. A test that only repeats itself in a child process does not count.
const PROCESS_BINARIES: [&str; 2] = ["vigil-api-tonic::codegen", "vigil-plugins::supervision"];

/// The programs that a node or a test of one may start, besides `vigil`.
const COMPANIONS: [&str; 4] = ["vigil-executor", "vigil-plugin-example", "vigil-sensor", "vigil-verify"];

/// What decides how any test is run.
const RUNNER: &[&str] = &[".cargo", ".config", "scripts", "rust-toolchain.toml", "rustfmt.toml", "clippy.toml"];

/// The path that stands for the whole repository.
const EVERYTHING: &str = "";

/// Whether tests start real processes, such as nodes, servers or a browser. Only those depend on the machine's load.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Processes {
    Real,
    None,
}

/// Which programs tests may start.
#[derive(Clone, Copy)]
enum Programs {
    None,
    Simulator,
    /// `vigil` and its companions.
    Node,
    /// The same, but an edit of the manual does not change them.
    NodeWithoutManual,
}

/// A test of `tests/scripts.rs`, with the programs that it starts and the paths that it reads.
struct Script {
    test: &'static str,
    processes: Processes,
    programs: Programs,
    paths: &'static [&'static str],
}

const SCRIPTS: [Script; 10] = [
    Script {
        test: "deploy",
        processes: Processes::Real,
        programs: Programs::NodeWithoutManual,
        paths: &["deploy", "Containerfile", "install.sh", "docs/reference/node-metrics.md"],
    },
    Script { test: "manual", processes: Processes::Real, programs: Programs::Node, paths: &[EVERYTHING] },
    Script {
        test: "models",
        processes: Processes::Real,
        programs: Programs::NodeWithoutManual,
        paths: &["ingest/scoring", "Cargo.toml", "docs/guides/models.md"],
    },
    Script { test: "packages", processes: Processes::Real, programs: Programs::Node, paths: &[EVERYTHING] },
    Script {
        test: "python_processes",
        processes: Processes::Real,
        programs: Programs::NodeWithoutManual,
        paths: &["sdk/python"],
    },
    Script {
        test: "python_sources",
        processes: Processes::None,
        programs: Programs::None,
        paths: &["sdk/python", "ingest/plugins", "tests/compare", "tests/outages", "tests/week", "docs/guides"],
    },
    Script {
        test: "sdks",
        processes: Processes::Real,
        programs: Programs::NodeWithoutManual,
        paths: &["sdk", "api/openapi.json", "api/tonic", "docs/guides/clients.md"],
    },
    Script { test: "simulations", processes: Processes::None, programs: Programs::Simulator, paths: &[] },
    Script {
        test: "web_browser",
        processes: Processes::Real,
        programs: Programs::Node,
        paths: &["web", "tests/accounts/sso/provider.cjs"],
    },
    Script {
        test: "web_sources",
        processes: Processes::None,
        programs: Programs::None,
        paths: &["web", "docs", "index/promql/src/function.rs"],
    },
];

/// Tests that are skipped or run together.
pub(super) struct Group {
    pub(super) binary: TestBinary,
    /// `None` stands for all tests of the binary.
    pub(super) test: Option<&'static str>,
    /// The folder of its crate, in which its tests start.
    pub(super) folder: String,
    pub(super) processes: Processes,
    pub(super) files: Files,
    /// The programs that it may start, by the names under which it finds them.
    pub(super) programs: BTreeMap<String, PathBuf>,
}

/// The files of the repository that a group may read.
pub(super) enum Files {
    All,
    Only(Vec<String>),
}

impl Group {
    pub(super) fn name(&self) -> &str {
        self.test.unwrap_or(&self.binary.id)
    }

    pub(super) fn contains(&self, id: &TestId) -> bool {
        id.binary == self.binary.id && self.test.is_none_or(|test| test == id.name)
    }

    /// The expression with which nextest selects it.
    pub(super) fn filter(&self) -> String {
        match self.test {
            Some(test) => TestId { binary: self.binary.id.clone(), name: test.to_owned() }.filter(),
            None => format!("binary_id(={})", self.binary.id),
        }
    }
}

#[cfg(test)]
impl Group {
    /// A group without inputs or processes.
    pub(super) fn sample(binary: &str, test: Option<&'static str>) -> Group {
        Group {
            binary: TestBinary { id: binary.to_owned(), path: PathBuf::from(binary) },
            test,
            folder: String::new(),
            processes: Processes::None,
            files: Files::Only(Vec::new()),
            programs: BTreeMap::new(),
        }
    }
}

/// Divides the tests into groups.
pub(super) fn groups(workspace: &Workspace, built: &Built) -> Result<Vec<Group>, Error> {
    let tracked = tracked::paths()?;
    let sources = tracked::text_files()?;
    let mut groups = Vec::new();
    for binary in &built.tests {
        let member = workspace.find(binary.package())?;
        let group = |test, processes, programs: Programs, paths: &[PathBuf]| {
            let files = files_below(paths, &tracked);
            let programs = programs.paths(member, built)?;
            Ok::<_, Error>(Group {
                binary: binary.clone(),
                test,
                folder: member.folder.clone(),
                processes,
                files,
                programs,
            })
        };
        if binary.id == SCRIPTS_BINARY {
            for script in &SCRIPTS {
                let paths: Vec<PathBuf> = script.paths.iter().map(PathBuf::from).collect();
                groups.push(group(Some(script.test), script.processes, script.programs, &paths)?);
            }
        } else if binary.id == MANUAL_BINARY {
            groups.push(group(None, Processes::Real, Programs::Node, &[EVERYTHING.into()])?);
        } else if let Some(folders) = black_box_folders(member, &binary.id) {
            let paths = with_named_paths(&member.folder, &folders, &sources);
            groups.push(group(None, Processes::Real, Programs::NodeWithoutManual, &paths)?);
        } else {
            let processes =
                if PROCESS_BINARIES.contains(&binary.id.as_str()) { Processes::Real } else { Processes::None };
            groups.push(group(None, processes, Programs::None, &crate_paths(member, &tracked, &sources))?);
        }
    }
    Ok(groups)
}

impl Programs {
    /// Includes the programs of the tests' own crate, whose paths cargo compiles into them.
    fn paths(self, member: &Member, built: &Built) -> Result<BTreeMap<String, PathBuf>, Error> {
        let same_name = |name| (name, name);
        let mut names: Vec<(&str, &str)> = match self {
            Programs::None => Vec::new(),
            Programs::Simulator => vec![same_name(crate::sim::PROGRAM)],
            Programs::Node => COMPANIONS.map(same_name).into_iter().chain([same_name("vigil")]).collect(),
            Programs::NodeWithoutManual => {
                COMPANIONS.map(same_name).into_iter().chain([("vigil", WITHOUT_MANUAL)]).collect()
            }
        };
        names.extend(member.programs.iter().map(|name| same_name(name.as_str())));
        names.into_iter().map(|(name, built_as)| Ok((name.to_owned(), built.program(built_as)?.clone()))).collect()
    }
}

/// Selects the files in these paths, and those that every test needs.
fn files_below(paths: &[PathBuf], tracked: &[String]) -> Files {
    if paths.iter().any(|path| path == Path::new(EVERYTHING)) {
        return Files::All;
    }
    let is_input = |file: &&String| is_below(Path::new(file), paths) || is_below(Path::new(file), RUNNER);
    Files::Only(tracked.iter().filter(is_input).cloned().collect())
}

/// Returns the folders with the sources of a program of black-box tests: the harness, and the one of its name.
fn black_box_folders(member: &Member, binary: &str) -> Option<[PathBuf; 2]> {
    let (_, name) = binary.split_once("::")?;
    // The ids of other targets than tests name their kind, as in `bin/vigil-bench`.
    let is_black_box = member.is_black_box() && !name.contains('/');
    is_black_box.then(|| ["src", name].map(|folder| Path::new(&member.folder).join(folder)))
}

/// Returns the sources of a crate, what they name, and all other files in its folder that are not Rust.
fn crate_paths(member: &Member, tracked: &[String], sources: &[TextFile]) -> Vec<PathBuf> {
    let folders = ["src", "tests"].map(|name| Path::new(&member.folder).join(name));
    let mut paths = with_named_paths(&member.folder, &folders, sources);
    let files = tracked.iter().map(PathBuf::from);
    paths.extend(files.filter(|path| path.starts_with(&member.folder) && !is_rust(path)));
    paths
}

/// Rust sources reach a test through the programs that are built from them.
fn is_rust(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rs")
}

fn is_below(path: &Path, prefixes: &[impl AsRef<Path>]) -> bool {
    prefixes.iter().any(|prefix| path.starts_with(prefix))
}

/// Returns the folders, and what their string literals that begin with `../` may name, such as expected output elsewhere.
fn with_named_paths(crate_folder: &str, folders: &[PathBuf], sources: &[TextFile]) -> Vec<PathBuf> {
    let mut paths = folders.to_vec();
    for source in sources {
        let path = Path::new(&source.path);
        if !is_rust(path) || !is_below(path, folders) {
            continue;
        }
        let bases = [Path::new(crate_folder), path.parent().unwrap_or(path)];
        for literal in relative_literals(&source.text) {
            paths.extend(bases.iter().filter_map(|base| normalised(&base.join(literal))));
        }
    }
    paths
}

/// Each literal ends at its last folder if it has a placeholder.
fn relative_literals(source: &str) -> impl Iterator<Item = &str> {
    source.split('"').filter_map(|piece| {
        let path = piece.trim_start_matches('/');
        let fixed = match path.split_once('{') {
            Some((before, _)) => before.rsplit_once('/')?.0,
            None => path,
        };
        path.starts_with("../").then_some(fixed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_a_test_names_outside_its_crate_is_an_input() {
        let source = r#"expect_file!["../../../docs/settings.md"]; concat!(ROOT, "/../web"); format!("../a/b{n}.txt")"#;
        let literals: Vec<&str> = relative_literals(source).collect();
        assert_eq!(literals, ["../../../docs/settings.md", "../web", "../a"]);

        let resolved = |base: &str| normalised(&Path::new(base).join(literals[0]));
        assert_eq!(resolved("node/settings/src"), Some(PathBuf::from("docs/settings.md")));
        assert_eq!(resolved("node/settings"), None);
    }

    #[test]
    fn a_program_gets_its_folder_and_what_it_names_but_not_what_others_name() {
        let source = |path: &str, text: &str| TextFile { path: path.to_owned(), text: text.to_owned() };
        let sources = [
            source("tests/cli/a.rs", r#"input("../pages/named.md")"#),
            source("tests/docs/main.rs", r#"input("../pages")"#),
        ];
        let inputs = ["pages/named.md", "scripts/clients", "tests/cli/runbook.md"];
        let others = ["pages/other.md", "CHANGELOG.md", "cli/src/lib.rs", "tests/docs/run.sh"];
        let tracked: Vec<String> = inputs.into_iter().chain(others).map(str::to_owned).collect();

        let paths = with_named_paths("tests", &["tests/cli".into()], &sources);
        assert!(matches!(files_below(&paths, &tracked), Files::Only(files) if files == inputs));
        assert!(matches!(files_below(&[EVERYTHING.into()], &tracked), Files::All));
    }

    #[test]
    fn a_path_includes_its_folder_but_not_a_longer_name() {
        assert!(is_below(Path::new("sdk/python/a.py"), &["sdk"]));
        assert!(is_below(Path::new("sdk/python/a.py"), &[""]));
        assert!(!is_below(Path::new("sdk_other/a.py"), &["sdk"]));
    }

    #[test]
    fn every_script_is_listed_and_every_listed_path_exists() {
        let tests = include_str!("../../tests/scripts.rs");
        assert_eq!(tests.matches("#[test]").count(), SCRIPTS.len());
        for script in SCRIPTS {
            assert!(tests.contains(&format!("fn {}()", script.test)), "{}", script.test);
            for path in script.paths.iter().chain(RUNNER) {
                assert!(Path::new("../..").join(path).try_exists().unwrap(), "{path}");
            }
        }
    }
}
