//! Says which files and programs each group of tests depends on, and hashes their content.
//!
//! A group is a test program, or one test of `tests/scripts.rs`. In doubt, an input is included: that only costs time.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use blake3::{Hash, Hasher};

use super::build::Built;
use crate::error::Error;
use crate::nextest::{TestBinary, TestCase};
use crate::tracked::{self, TextFile};
use crate::workspace::{Member, Workspace};

/// The test program whose tests run scripts.
const SCRIPTS_BINARY: &str = "xtask::scripts";

/// The tests of the manual, which also look up the names that it cites in the Rust sources.
const MANUAL_BINARY: &str = "vigil-tests::docs";

/// The programs that a node or a test of one may start.
const NODE: &[&str] = &["vigil", "vigil-executor", "vigil-plugin-example", "vigil-sensor", "vigil-verify"];

/// What decides how any test is run.
const RUNNER: &[&str] = &[".cargo", ".config", "scripts", "rust-toolchain.toml", "rustfmt.toml", "clippy.toml"];

/// A test of `tests/scripts.rs`, with the programs that it starts and the paths that it reads.
struct Script {
    test: &'static str,
    programs: &'static [&'static str],
    paths: &'static [&'static str],
}

/// The empty path stands for the whole repository. A script that is not listed always runs.
const SCRIPTS: [Script; 9] = [
    Script { test: "deploy", programs: NODE, paths: &["deploy", "Containerfile", "install.sh"] },
    Script { test: "manual", programs: NODE, paths: &[""] },
    Script { test: "models", programs: NODE, paths: &["ingest/scoring", "base", "Cargo.toml", "docs/guides"] },
    Script { test: "packages", programs: NODE, paths: &[""] },
    Script {
        test: "python",
        programs: NODE,
        paths: &["sdk/python", "ingest/plugins", "tests/compare", "tests/outages", "tests/week", "docs/guides"],
    },
    Script { test: "sdks", programs: NODE, paths: &["sdk", "api/openapi.json", "api/tonic", "docs/guides"] },
    Script { test: "simulations", programs: &["vigil-simulations"], paths: &["simulations"] },
    Script { test: "web_browser", programs: NODE, paths: &["web", "tests/accounts"] },
    Script { test: "web_sources", programs: &[], paths: &["web", "index/promql/src/function.rs"] },
];

/// Commands that describe the tools and the permissions of this machine.
const MACHINE: [&str; 8] = [
    "uname -rm",
    "id -u",
    "unshare --map-root-user --net echo permitted",
    "rustc -V",
    "${PYTHON:-python3} -V",
    "node -v",
    "${CHROMIUM:-chromium-headless-shell} --version || chromium --version",
    "micromamba --version",
];

/// The folder with the programs and stores of earlier releases.
const RELEASES: &str = "VIGIL_RELEASES";

/// Tests that are skipped or run together.
pub(super) struct Group {
    pub(super) binary: String,
    /// `None` stands for all tests of the binary.
    pub(super) test: Option<&'static str>,
    /// The hash of all its inputs.
    pub(super) inputs: Hash,
}

impl Group {
    pub(super) fn name(&self) -> &str {
        self.test.unwrap_or(&self.binary)
    }

    pub(super) fn contains(&self, case: &TestCase) -> bool {
        case.binary == self.binary && self.test.is_none_or(|test| test == case.name)
    }

    /// The expression with which nextest selects it.
    pub(super) fn filter(&self) -> String {
        match self.test {
            Some(test) => format!("(binary_id(={}) & test(={test}))", self.binary),
            None => format!("binary_id(={})", self.binary),
        }
    }
}

/// Divides the tests into groups.
pub(super) fn groups(workspace: &Workspace, built: &Built) -> Result<Vec<Group>, Error> {
    let contents = Contents::read(built)?;
    let sources = tracked::text_files()?;
    let mut groups = Vec::new();
    for binary in &built.tests {
        let mut hasher = contents.start(binary)?;
        if binary.id == SCRIPTS_BINARY {
            for script in &SCRIPTS {
                let mut hasher = hasher.clone();
                hasher.update(script.test.as_bytes());
                contents.add_programs(&mut hasher, script.programs)?;
                contents.add_files(&mut hasher, |path| is_below(path, script.paths));
                groups.push(Group { binary: binary.id.clone(), test: Some(script.test), inputs: hasher.finalize() });
            }
            continue;
        }

        let member = workspace.find(binary.package())?;
        contents.add_programs(&mut hasher, &member.programs)?;
        if member.is_black_box() {
            contents.add_programs(&mut hasher, NODE)?;
            hasher.update(contents.releases.as_bytes());
            let is_input = black_box_inputs(&member.folder, &binary.id, &sources);
            contents.add_files(&mut hasher, |path| is_input(path) || binary.id == MANUAL_BINARY);
        } else {
            let named = with_named_paths(&member.folder, &source_folders(member), &sources);
            let is_own_data = |path: &Path| path.starts_with(&member.folder) && !is_rust(path);
            contents.add_files(&mut hasher, |path| is_own_data(path) || is_below(path, &named));
        }
        groups.push(Group { binary: binary.id.clone(), test: None, inputs: hasher.finalize() });
    }
    Ok(groups)
}

/// Says which files count for a program of black-box tests. Nearly every change edits some Markdown, so only the pages
/// that it names count.
fn black_box_inputs(crate_folder: &str, binary: &str, sources: &[TextFile]) -> impl Fn(&Path) -> bool + use<> {
    // Each program has a folder of its name.
    let name = binary.rsplit("::").next().unwrap_or(binary);
    let folders = ["src", name].map(|folder| Path::new(crate_folder).join(folder));
    let named = with_named_paths(crate_folder, &folders, sources);
    move |path| if is_markdown(path) { is_below(path, &named) } else { !is_rust(path) }
}

fn is_markdown(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

/// Rust sources reach a test through the programs that are built from them.
fn is_rust(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rs")
}

fn is_below(path: &Path, prefixes: &[impl AsRef<Path>]) -> bool {
    prefixes.iter().any(|prefix| path.starts_with(prefix))
}

fn source_folders(member: &Member) -> [PathBuf; 2] {
    ["src", "tests"].map(|name| Path::new(&member.folder).join(name))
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

/// Resolves `..`. Returns `None` for a path that leaves the repository.
fn normalised(path: &Path) -> Option<PathBuf> {
    let mut result = PathBuf::new();
    for component in path.components() {
        if component != Component::ParentDir {
            result.push(component);
        } else if !result.pop() {
            return None;
        }
    }
    Some(result)
}

/// The hashes of everything that tests may depend on.
struct Contents {
    files: BTreeMap<PathBuf, Hash>,
    programs: BTreeMap<String, Hash>,
    releases: Hash,
    machine: Hash,
}

impl Contents {
    fn read(built: &Built) -> Result<Contents, Error> {
        let mut files = BTreeMap::new();
        for path in tracked::paths()?.into_iter().map(PathBuf::from).filter(|path| path.is_file()) {
            files.insert(path.clone(), hash_file(&path)?);
        }
        Ok(Contents { files, programs: hash_programs(built)?, releases: hash_releases()?, machine: hash_machine() })
    }

    /// Begins with the inputs that all tests of a program have.
    fn start(&self, binary: &TestBinary) -> Result<Hasher, Error> {
        let mut hasher = Hasher::new();
        hasher.update(binary.id.as_bytes());
        hasher.update(hash_file(&binary.path)?.as_bytes());
        hasher.update(self.machine.as_bytes());
        self.add_files(&mut hasher, |path| is_below(path, RUNNER));
        Ok(hasher)
    }

    fn add_programs(&self, hasher: &mut Hasher, names: &[impl AsRef<str>]) -> Result<(), Error> {
        for name in names.iter().map(AsRef::as_ref) {
            hasher.update(self.programs.get(name).ok_or_else(|| Error::NoBinary(name.to_owned()))?.as_bytes());
        }
        Ok(())
    }

    fn add_files(&self, hasher: &mut Hasher, is_input: impl Fn(&Path) -> bool) {
        for (path, hash) in self.files.iter().filter(|(path, _)| is_input(path)) {
            hasher.update(path.as_os_str().as_encoded_bytes());
            hasher.update(hash.as_bytes());
        }
    }
}

pub(super) fn hash_programs(built: &Built) -> Result<BTreeMap<String, Hash>, Error> {
    built.programs.iter().map(|(name, path)| Ok((name.clone(), hash_file(path)?))).collect()
}

fn hash_file(path: &Path) -> Result<Hash, Error> {
    let hash = || {
        let file = File::open(path)?;
        let mut hasher = Hasher::new();
        hasher.update(&file.metadata()?.permissions().mode().to_le_bytes());
        Ok(hasher.update_reader(file)?.finalize())
    };
    hash().map_err(Error::file(path))
}

fn hash_releases() -> Result<Hash, Error> {
    let mut hasher = Hasher::new();
    if let Some(folder) = std::env::var_os(RELEASES) {
        let entries = std::fs::read_dir(&folder).map_err(Error::file(&folder))?;
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.sort();
        for path in paths.iter().filter(|path| path.is_file()) {
            hasher.update(hash_file(path)?.as_bytes());
        }
    }
    Ok(hasher.finalize())
}

/// Hashes the versions of the tools, and the variables that change what tests do.
fn hash_machine() -> Hash {
    let mut hasher = Hasher::new();
    for line in MACHINE {
        let output = Command::new("sh").args(["-c", line]).output();
        hasher.update(&output.map(|output| output.stdout).unwrap_or_default());
    }
    let variables: BTreeMap<_, _> = std::env::vars_os().collect();
    for (name, value) in variables.iter().filter(|(name, _)| name.to_str().is_some_and(changes_tests)) {
        hasher.update(name.as_encoded_bytes());
        hasher.update(value.as_encoded_bytes());
    }
    hasher.finalize()
}

fn changes_tests(variable: &str) -> bool {
    // The releases count by their content. A missing server is already told by the tools that would fetch it.
    if [RELEASES, "VIGIL_REQUIRE_SERVERS"].contains(&variable) {
        return false;
    }
    let prefixes = ["VIGIL_", "PROPTEST_", "PYTEST_", "NEXTEST_", "UPDATE_EXPECT", "CHROMIUM"];
    variable == "PYTHON" || prefixes.iter().any(|prefix| variable.starts_with(prefix))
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
    fn only_the_pages_that_black_box_tests_name_count_for_them() {
        let source = |path: &str, text: &str| TextFile { path: path.to_owned(), text: text.to_owned() };
        let sources = [
            source("tests/cli/a.rs", r#"read("../pages/named.md")"#),
            source("tests/docs/main.rs", r#"read("../pages")"#),
        ];
        let is_input = black_box_inputs("tests", "vigil-tests::cli", &sources);
        for path in ["pages/named.md", "tests/cli/runbook.md", "deploy/values.yaml"] {
            assert!(is_input(Path::new(path)), "{path}");
        }
        for path in ["pages/other.md", "CHANGELOG.md", "cli/src/lib.rs"] {
            assert!(!is_input(Path::new(path)), "{path}");
        }
    }

    #[test]
    fn a_path_includes_its_folder_but_not_a_longer_name() {
        assert!(is_below(Path::new("sdk/python/a.py"), &["sdk"]));
        assert!(is_below(Path::new("sdk/python/a.py"), &[""]));
        assert!(!is_below(Path::new("sdk_other/a.py"), &["sdk"]));
    }

    #[test]
    fn the_name_and_the_content_of_each_input_count() {
        let hash = |files: &[(&str, &str)]| {
            let files = files.iter().map(|(path, text)| (path.into(), blake3::hash(text.as_bytes()))).collect();
            let nothing = blake3::hash(b"");
            let contents = Contents { files, programs: BTreeMap::new(), releases: nothing, machine: nothing };
            let mut hasher = Hasher::new();
            contents.add_files(&mut hasher, |path| path.starts_with("deploy"));
            hasher.finalize()
        };
        let original = hash(&[("deploy/a", "1"), ("web/b", "1")]);
        assert_eq!(hash(&[("deploy/a", "1"), ("web/b", "2")]), original);
        assert_ne!(hash(&[("deploy/a", "2"), ("web/b", "1")]), original);
        assert_ne!(hash(&[("deploy/c", "1"), ("web/b", "1")]), original);
        assert_ne!(hash(&[("deploy/a", "1"), ("deploy/c", "")]), original);
    }

    #[test]
    fn every_listed_script_and_path_exists() {
        let tests = include_str!("../../tests/scripts.rs");
        let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        for script in SCRIPTS {
            assert!(tests.contains(&format!("fn {}()", script.test)), "{}", script.test);
            for path in script.paths.iter().chain(RUNNER) {
                assert!(repository.join(path).try_exists().unwrap(), "{path}");
            }
        }
    }
}
