//! The sections that are not in the settings table: `formats`, `sources`, `pipeline`, `scrape`, `retention`, `alerts`,
//! `outbound`, `sso` and `fleet`. They are stored as YAML trees. The first three are parsed by `vigil_ingest`, `scrape`
//! by `vigil_metrics`, `alerts` by `vigil_respond`, and `sso` by `vigil_signin`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use vigil_client::{Outbound, SsoContext};
use vigil_fate::rules::Rules;
use vigil_ingest::{Files, Resolver, Sources, StageContext};
use vigil_model::Cause;
use vigil_model::tree::{Content, Node};
use vigil_respond::channel::Receivers;
use vigil_respond::routing::Secrets;
use vigil_signin::sso::Sso;

use super::check::Variables;
use super::problem::{Origin, Place, Problem};
use super::substitute::{SubstitutionError, substitute};

/// Names of all such sections.
pub(super) const NAMES: [&str; 11] =
    ["formats", "sources", "pipeline", PLUGINS, SCRAPE, RETENTION, ALERTS, OUTBOUND, SSO, FLEET, FORWARDERS];
/// The sections that configure inputs.
const INPUTS: [&str; 3] = ["formats", "sources", "pipeline"];
/// Section for the targets whose metrics are scraped.
pub(super) const SCRAPE: &str = "scrape";
/// Below these keys of `scrape`, `${1}` is a group of a regular expression, not a variable.
const RELABELLING: [&str; 2] = ["relabel_configs", "metric_relabel_configs"];
/// Section for the programs that extend the node.
pub(super) const PLUGINS: &str = "plugins";
/// Section for retention rules.
const RETENTION: &str = "retention";
/// Section for incident notifications.
const ALERTS: &str = "alerts";
/// Section for connections to outside services.
pub(super) const OUTBOUND: &str = "outbound";
/// Section for single sign-on.
const SSO: &str = "sso";
/// Section for what fleet settings may do on this node.
pub(super) const FLEET: &str = "fleet";
/// Section for the systems that events are sent to.
pub(super) const FORWARDERS: &str = "forwarders";
/// Maximum size of a file that a stage reads: a table, a list, a database.
const FILE_BYTES_MAX: u64 = 1 << 30;

/// An unparsed section.
#[derive(Clone, Debug, PartialEq)]
pub struct Section {
    /// The file that contains it.
    pub(crate) file: String,
    /// Its content, with variables substituted.
    pub(crate) node: Node,
}

/// Sections by name.
pub type Sections = BTreeMap<&'static str, Section>;

impl Section {
    /// Substitutes variables in every scalar. Also returns the substitutions that failed.
    pub(super) fn new(file: &str, node: &Node, variables: Variables<'_>) -> (Section, Vec<(Place, SubstitutionError)>) {
        let mut node = node.clone();
        let mut faults = Vec::new();
        substitute_all(&mut node, variables, &mut faults);
        (Section { file: file.to_owned(), node }, faults)
    }
}

fn substitute_all(node: &mut Node, variables: Variables<'_>, faults: &mut Vec<(Place, SubstitutionError)>) {
    match &mut node.content {
        Content::Nothing => {}
        Content::Scalar(text) => match substitute(text, variables) {
            Ok(substituted) => *text = substituted,
            Err(found) => faults.extend(found.into_iter().map(|fault| (node.at, fault))),
        },
        Content::Map(entries) => {
            for entry in entries.iter_mut().filter(|entry| !RELABELLING.contains(&entry.key.as_str())) {
                substitute_all(&mut entry.value, variables, faults);
            }
        }
        Content::List(items) => items.iter_mut().for_each(|item| substitute_all(item, variables, faults)),
    }
}

/// Reads files relative to the settings file that names them, and records which were requested.
pub(super) struct RelativeFiles {
    dir: PathBuf,
    requested: std::cell::RefCell<Vec<PathBuf>>,
}

impl RelativeFiles {
    pub(super) fn of_inputs(sections: &Sections) -> RelativeFiles {
        let dir = Path::new(&file_of_inputs(sections)).parent().unwrap_or(Path::new("")).to_owned();
        RelativeFiles { dir, requested: Default::default() }
    }
}

fn file_of_inputs(sections: &Sections) -> String {
    INPUTS.iter().find_map(|name| sections.get(name)).map(|section| section.file.clone()).unwrap_or_default()
}

impl Files for RelativeFiles {
    fn read(&self, path: &str) -> Result<Arc<Vec<u8>>, Cause> {
        let path = self.dir.join(path);
        self.requested.borrow_mut().push(path.clone());
        let why = |error: std::io::Error| Cause::new(format!("{} cannot be read: {error}", path.display()));
        let bytes = std::fs::metadata(&path).map_err(why)?.len();
        if bytes > FILE_BYTES_MAX {
            return Err(Cause::new(format!("{} has {bytes} bytes, more than {FILE_BYTES_MAX}", path.display())));
        }
        std::fs::read(&path).map(Arc::new).map_err(why)
    }
}

/// The inputs configured by the sections.
pub struct InputConfig {
    pub sources: Sources,
    /// Files that stages read. When one changes, the inputs must be reloaded.
    pub files: Vec<PathBuf>,
    /// If there are errors, `sources` must not be used.
    pub problems: Vec<Problem>,
}

/// Parses the input sections. `resolver` does reverse lookups for the stages that need them.
pub fn inputs(sections: &Sections, resolver: Arc<dyn Resolver>) -> InputConfig {
    let file = file_of_inputs(sections);
    let files = RelativeFiles::of_inputs(sections);
    let node = |name: &str| sections.get(name).map(|section| &section.node);
    let mut faults = Vec::new();
    let warnings = Vec::new();
    let formats = vigil_ingest::read_formats(node("formats"), &mut faults);
    let mut context = StageContext { files: &files, resolver, host: host_facts(), formats, faults, warnings };
    let sources = vigil_ingest::read_sources(node("sources"), node("pipeline"), &mut context);
    let problem = |fault: vigil_model::tree::Fault| Problem::error(Origin::File(file.clone(), fault.at), fault.message);
    let warning =
        |fault: vigil_model::tree::Fault| Problem::warning(Origin::File(file.clone(), fault.at), fault.message);
    let warnings = std::mem::take(&mut context.warnings);
    let problems = std::mem::take(&mut context.faults).into_iter().map(problem);
    let problems = problems.chain(warnings.into_iter().map(warning)).collect();
    drop(context);
    InputConfig { sources, files: files.requested.into_inner(), problems }
}

/// The parsed `alerts` section.
#[derive(Default)]
pub struct Alerts {
    /// Routes, scheduled silences and repeat intervals.
    pub settings: vigil_respond::Settings,
    /// The channel of each receiver.
    pub receivers: Receivers,
    /// The secrets that documents may use.
    pub secrets: Secrets,
    /// Files with secrets. When one changes, the section must be reloaded.
    pub files: Vec<PathBuf>,
    /// If there are errors, the other fields must not be used.
    pub problems: Vec<Problem>,
}

/// Parses the `alerts` section.
pub fn alerts(sections: &Sections) -> Alerts {
    let Some(Section { file, node }) = sections.get(ALERTS) else { return Alerts::default() };
    let dir = Path::new(file).parent().unwrap_or(Path::new("")).to_owned();
    let files = RelativeFiles { dir, requested: Default::default() };
    let mut faults = Vec::new();
    let text = |path: &str| {
        let bytes = files.read(path)?;
        String::from_utf8(bytes.to_vec()).map_err(|_| Cause::new(format!("{path} is not valid UTF-8 text")))
    };
    let settings = vigil_respond::Settings::read(node, &mut faults);
    let channels = settings.receivers.iter().map(|(name, receiver)| (name.as_str(), &receiver.channel));
    let receivers = Receivers::read(channels, &text, &mut faults);
    let secrets = Secrets::read(node, &text, &mut faults);
    let origin = |at: Place| Origin::File(file.clone(), at);
    let mut problems: Vec<Problem> =
        faults.into_iter().map(|fault| Problem::error(origin(fault.at), fault.message)).collect();
    let hints = settings.hints().into_iter();
    problems.extend(hints.map(|fault| Problem::warning(origin(fault.at), fault.message)));
    Alerts { settings, receivers, secrets, files: files.requested.into_inner(), problems }
}

/// Parses the `sso` section and returns its problems. `has_tls` says whether the node itself serves HTTPS.
pub(super) fn sso(sections: &Sections, outbound: &Outbound, has_tls: bool) -> (Sso, Vec<Problem>) {
    let Some(Section { file, node }) = sections.get(SSO) else { return Default::default() };
    let dir = Path::new(file).parent().unwrap_or(Path::new("")).to_owned();
    let mut faults = Vec::new();
    let sso = Sso::read(node, &SsoContext { dir, outbound }, &mut faults);
    let error = |at, message| Problem::error(Origin::File(file.clone(), at), message);
    let mut problems: Vec<Problem> = faults.into_iter().map(|fault| error(fault.at, fault.message)).collect();
    if sso.takes_certificates() && !has_tls {
        problems.push(error(
            node.at,
            "sso.certificates needs `tls` or `tls_cert`: the node itself must terminate TLS".into(),
        ));
    }
    (sso, problems)
}

/// Parses the `retention` section and returns its problems.
pub(crate) fn retention(sections: &Sections) -> (Rules, Vec<Problem>) {
    let Some(Section { file, node }) = sections.get(RETENTION) else { return Default::default() };
    let (rules, found) = super::retention::read(node);
    let origin = |at| Origin::File(file.clone(), at);
    let faults = found.faults.into_iter().map(|(at, fault)| Problem::error(origin(at), fault));
    let warnings = found.warnings.into_iter().map(|(at, warning)| Problem::warning(origin(at), warning));
    let ambiguous = found.ambiguous.into_iter().map(|(at, age)| Problem::ambiguous(origin(at), age));
    (rules, faults.chain(warnings).chain(ambiguous).collect())
}

/// Returns facts about this host under ECS field names.
pub(super) fn host_facts() -> Vec<(String, String)> {
    let system = rustix::system::uname();
    let text = |value: &std::ffi::CStr| value.to_string_lossy().into_owned();
    vec![
        ("host.name".to_owned(), text(system.nodename())),
        ("host.os.type".to_owned(), std::env::consts::OS.to_owned()),
        ("host.os.kernel".to_owned(), text(system.release())),
        ("host.architecture".to_owned(), text(system.machine())),
    ]
}
