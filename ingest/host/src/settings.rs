//! The settings of the input and of the sensor, which share most of their keys.

use std::collections::BTreeSet;
use std::time::Duration;

use glob::Pattern;
use serde::{Deserialize, Serialize};
use vigil_model::tree::{Options, parse_flag};
use vigil_model::units::parse_duration;

use crate::Report;
use crate::limits::PATHS_MAX;
use crate::text::is_within;

const SOCKET: &str = "/run/vigil-sensor/socket";
const PERIOD_MIN: Duration = Duration::from_millis(100);
/// Beyond five minutes, PromQL finds no current sample.
const PERIOD_MAX: Duration = Duration::from_secs(240);

/// What can be collected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    Metrics,
    Processes,
    Ports,
    Connections,
    Files,
    Logins,
}

impl Subject {
    const ALL: [Subject; 6] =
        [Subject::Metrics, Subject::Processes, Subject::Ports, Subject::Connections, Subject::Files, Subject::Logins];

    pub fn name(self) -> &'static str {
        match self {
            Subject::Metrics => "metrics",
            Subject::Processes => "processes",
            Subject::Ports => "ports",
            Subject::Connections => "connections",
            Subject::Files => "files",
            Subject::Logins => "logins",
        }
    }
}

/// What one program watches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scope {
    pub collect: BTreeSet<Subject>,
    /// How often it looks at what the kernel does not announce.
    pub poll: Duration,
    /// Files and directories, as the host names them. None lies within another.
    pub watch: Vec<String>,
    pub ignore: Vec<Pattern>,
    /// Where the host's file system is mounted, if the settings say so.
    pub root: Option<String>,
}

impl Scope {
    fn read(possible: &[Subject], options: &mut Options<'_, '_>) -> Scope {
        Scope {
            collect: subjects(possible, options),
            poll: options.read("poll", period).unwrap_or(Duration::from_secs(5)),
            watch: watched_paths(options),
            ignore: patterns(options),
            root: options.read("root", absolute),
        }
    }

    /// Leaves out a path and all below it.
    pub fn exclude(&mut self, path: &str) {
        self.watch.retain(|watched| !is_within(watched, path));
        if self.watch.iter().any(|watched| is_within(path, watched)) {
            self.ignore.extend(Pattern::new(&Pattern::escape(path)));
        }
    }

    /// Returns what is left for the node to watch beside a sensor.
    #[must_use]
    pub fn beside(&self, sensor: &Report) -> Scope {
        let mut rest = self.clone();
        rest.collect.retain(|subject| *subject == Subject::Files || !sensor.subjects.contains(subject));
        if sensor.subjects.contains(&Subject::Files) {
            sensor.watch.iter().for_each(|path| rest.exclude(path));
        }
        rest
    }

    /// Whether a pattern matches the path, or a directory above it.
    pub fn ignores(&self, path: &str) -> bool {
        let mut parts = path.match_indices('/').skip(1).map(|(at, _)| &path[..at]).chain([path]);
        !self.ignore.is_empty() && parts.any(|part| self.ignore.iter().any(|pattern| pattern.matches(part)))
    }
}

/// The settings of a source with the input `host`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputSettings {
    pub scope: Scope,
    /// How often metrics are taken.
    pub interval: Duration,
    pub job: String,
    /// By default, the name of the host.
    pub instance: Option<String>,
    /// The sensor's socket. `None` if the operator has decided to do without it.
    pub sensor: Option<String>,
}

impl InputSettings {
    pub fn read(options: &mut Options<'_, '_>) -> InputSettings {
        let sensor = options.read("sensor", |text| match parse_flag(text) {
            _ if text.eq_ignore_ascii_case("off") => Ok(None),
            Some(is_used) => Ok(is_used.then(|| SOCKET.to_owned())),
            None => absolute(text).map(Some),
        });
        InputSettings {
            scope: Scope::read(&Subject::ALL, options),
            interval: options.read("interval", period).unwrap_or(Duration::from_secs(15)),
            job: options.text("job").map_or("node", |(_, job)| job).to_owned(),
            instance: options.text("instance").map(|(_, instance)| instance.to_owned()),
            sensor: sensor.unwrap_or_else(|| Some(SOCKET.to_owned())),
        }
    }
}

/// The sensor's own file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SensorSettings {
    pub scope: Scope,
    pub socket: String,
    /// The group that may connect.
    pub socket_group: Option<String>,
    /// Where it remembers the watched files and the last login.
    pub state: String,
}

impl SensorSettings {
    pub fn read(options: &mut Options<'_, '_>) -> SensorSettings {
        let events: Vec<Subject> = Subject::ALL.into_iter().filter(|subject| *subject != Subject::Metrics).collect();
        SensorSettings {
            scope: Scope::read(&events, options),
            socket: options.read("socket", absolute).unwrap_or_else(|| SOCKET.to_owned()),
            socket_group: options.text("socket_group").map(|(_, group)| group.to_owned()),
            state: options.read("state", absolute).unwrap_or_else(|| "/var/lib/vigil-sensor".to_owned()),
        }
    }
}

fn subjects(possible: &[Subject], options: &mut Options<'_, '_>) -> BTreeSet<Subject> {
    let mut chosen = BTreeSet::new();
    for (at, name) in options.texts("collect") {
        let subject = possible.iter().find(|subject| subject.name() == name);
        if subject.is_none() {
            let known: Vec<&str> = possible.iter().map(|subject| subject.name()).collect();
            options.fault(at, format_args!("`{name}` cannot be collected; there are: {}", known.join(", ")));
        }
        chosen.extend(subject);
    }
    if chosen.is_empty() { possible.iter().copied().collect() } else { chosen }
}

fn watched_paths(options: &mut Options<'_, '_>) -> Vec<String> {
    let mut paths = list("watch", options, |text| match text.contains(['*', '?']) {
        true => Err(format!("`{text}` is a pattern; name a file or a directory, and use `ignore` for the rest")),
        false => absolute(text),
    });
    paths.sort();
    paths.dedup();
    let is_outermost = |path: &&String| !paths.iter().any(|other| other != *path && is_within(path, other));
    let outermost: Vec<String> = paths.iter().filter(is_outermost).cloned().collect();
    if outermost.is_empty() { vec!["/etc".to_owned()] } else { outermost }
}

fn patterns(options: &mut Options<'_, '_>) -> Vec<Pattern> {
    list("ignore", options, |text| {
        if !text.starts_with(['/', '*']) {
            return Err(format!("`{text}` matches no whole path; begin it with `/` or `*`"));
        }
        Pattern::new(text.trim_end_matches('/')).map_err(|error| format!("`{text}`: {}", error.msg))
    })
}

fn list<T>(key: &'static str, options: &mut Options<'_, '_>, read: impl Fn(&str) -> Result<T, String>) -> Vec<T> {
    let texts = options.texts(key);
    if let Some((at, _)) = texts.get(PATHS_MAX) {
        options.fault(*at, format_args!("`{key}` has more than {PATHS_MAX} entries"));
    }
    let mut items = Vec::new();
    for (at, text) in texts.into_iter().take(PATHS_MAX) {
        match read(text) {
            Ok(item) => items.push(item),
            Err(why) => options.fault(at, format_args!("`{key}`: {why}")),
        }
    }
    items
}

/// Returns the path without doubled and trailing slashes.
fn absolute(text: &str) -> Result<String, String> {
    let parts: Vec<&str> = text.split('/').filter(|part| !["", "."].contains(part)).collect();
    if !text.starts_with('/') || parts.contains(&"..") {
        return Err(format!("`{text}` is not an absolute path without `..`"));
    }
    Ok(format!("/{}", parts.join("/")))
}

fn period(text: &str) -> Result<Duration, String> {
    let period = parse_duration(text).map_err(|error| error.to_string())?;
    (PERIOD_MIN..=PERIOD_MAX).contains(&period).then_some(period).ok_or_else(|| format!("`{text}` is not 100ms to 4m"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_leaves_out_what_the_sensor_watches() {
        let scope = Scope {
            collect: Subject::ALL.into(),
            poll: PERIOD_MIN,
            watch: vec!["/etc/app".to_owned(), "/srv".to_owned()],
            ignore: Vec::new(),
            root: None,
        };
        let subjects = [Subject::Processes, Subject::Files].into();
        let sensor = Report { subjects, watch: vec!["/etc".to_owned(), "/srv/[a]".to_owned()], gaps: Vec::new() };
        let rest = scope.beside(&sensor);
        assert!(!rest.collect.contains(&Subject::Processes) && rest.collect.contains(&Subject::Files));
        assert_eq!(rest.watch, ["/srv"]);
        assert_eq!(["/srv/[a]/b", "/srv/a"].map(|path| rest.ignores(path)), [true, false]);
    }
}
