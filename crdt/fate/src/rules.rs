//! Retention rules, as configured in the `retention` section.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_model::Class;

/// The `retention` section. Without any rule, everything is kept forever.
#[derive(Clone, Default, PartialEq)]
pub struct Rules {
    /// Rules by class. A class without a rule is kept forever.
    pub classes: BTreeMap<Class, ClassRule>,
    /// The part `downsample` of the rule for metrics.
    pub downsample: Option<DownsampleRule>,
    /// Rules that keep some events longer.
    pub keep: Vec<KeepRule>,
    /// Minimum free disk space, below which the oldest events are deleted early.
    pub free_disk: Option<FreeDisk>,
    /// Delay before changed rules delete anything. Defaults to [`GRACE`].
    pub grace: Option<Duration>,
    /// Only report what the rules would delete.
    pub dry_run: bool,
    /// The ages that await clarification. Meanwhile their class has no age, and their `keep` rule does not end.
    pub ambiguous: BTreeSet<AmbiguousAge>,
}

/// Nodes store a hash of this text, and begin a grace period when it changes. So it has only what decides deletions.
impl std::fmt::Debug for Rules {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Rules { classes, downsample, keep, free_disk, grace, dry_run, ambiguous: _ } = self;
        let mut text = f.debug_struct("Rules");
        text.field("classes", classes).field("keep", keep).field("free_disk", free_disk);
        text.field("grace", grace).field("dry_run", dry_run);
        if let Some(rule) = downsample {
            text.field("downsample", rule);
        }
        text.finish()
    }
}

/// Default grace period, which leaves time to undo a mistake.
const GRACE: Duration = Duration::from_secs(60 * 60);

/// How long events of one class are kept.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClassRule {
    /// Maximum age, by event time.
    pub age: Option<Duration>,
    /// Maximum total size of the class, in bytes as ingested.
    pub size: Option<u64>,
}

/// Replaces old samples with one for each interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DownsampleRule {
    /// How long raw samples stay after their arrival.
    pub after: Duration,
    /// It divides an hour.
    pub interval: Duration,
}

/// Keeps matching events until they reach an age.
#[derive(Clone, Debug, PartialEq)]
pub struct KeepRule {
    /// Display name.
    pub name: String,
    /// A filter in VQL.
    pub filter: String,
    /// Maximum age, by event time.
    pub age: Duration,
}

/// Minimum free disk space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FreeDisk {
    Bytes(u64),
    /// Percentage of the disk size.
    Percent(u8),
}

/// A setting that deletes data at an age such as `6M`, which could mean months or minutes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AmbiguousAge {
    /// Names the setting in messages.
    pub setting: String,
    pub text: String,
}

impl AmbiguousAge {
    pub const ADVICE: &str = "write months as days, such as 180d, and minutes with a small `m`";

    pub fn new(path: &str, text: &str) -> AmbiguousAge {
        AmbiguousAge { setting: format!("`{path}`"), text: text.to_owned() }
    }

    /// The message for settings that are in force.
    pub fn warning(&self) -> String {
        let AmbiguousAge { setting, text } = self;
        format!("{setting}: `{text}` could mean months or minutes, so it deletes nothing; {}", Self::ADVICE)
    }

    /// The message for new settings.
    pub fn refusal(&self) -> String {
        format!("{}: `{}` could mean months or minutes; {}", self.setting, self.text, Self::ADVICE)
    }
}

impl Rules {
    /// Whether a class has a rule, and some of its events are to be kept for longer than `age`.
    pub fn keep_longer_than(&self, class: Class, age: Duration) -> bool {
        let Some(rule) = self.classes.get(&class) else { return false };
        self.keep.iter().map(|keep| keep.age).chain(rule.age).any(|kept| kept > age)
    }

    /// Returns the delay before changed rules delete anything.
    pub fn grace(&self) -> Duration {
        self.grace.unwrap_or(GRACE)
    }

    /// Returns a copy without age and size limits, so that only the authors' marks and a full disk delete anything.
    pub fn paused(&self) -> Rules {
        let classes = self.classes.keys().map(|class| (*class, ClassRule::default())).collect();
        Rules { classes, downsample: None, ..self.clone() }
    }

    /// Returns whether these rules never delete anything.
    pub fn is_empty(&self) -> bool {
        self.classes.is_empty()
    }
}

impl FreeDisk {
    /// Returns the bytes to keep free on a disk of `total` bytes.
    pub fn bytes_of(self, total: u64) -> u64 {
        match self {
            FreeDisk::Bytes(bytes) => bytes,
            FreeDisk::Percent(percent) => total / 100 * u64::from(percent),
        }
    }
}
