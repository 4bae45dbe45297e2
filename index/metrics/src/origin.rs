//! The origin of a series, which keeps apart the samples that different writers have under the same labels.

use std::fmt;

const RESOURCE: &str = ";resource=";
const DELTA: &str = ";delta";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Origin<'a> {
    /// One of several writers that see the same thing, such as two scrapers.
    pub(crate) replica: &'a str,
    /// A hash of the attributes of an OpenTelemetry resource. Different resources measure different things.
    pub(crate) resource: &'a str,
    /// Whether each sample has only what was added since its start time.
    pub(crate) is_delta: bool,
}

impl<'a> Origin<'a> {
    pub(crate) fn parse(stored: &'a [u8]) -> Origin<'a> {
        let stored = str::from_utf8(stored).unwrap_or_default();
        let rest = stored.strip_suffix(DELTA).unwrap_or(stored);
        let (replica, resource) = rest.rsplit_once(RESOURCE).unwrap_or((rest, ""));
        Origin { replica, resource, is_delta: stored.ends_with(DELTA) }
    }
}

impl fmt::Display for Origin<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.replica)?;
        if !self.resource.is_empty() {
            write!(f, "{RESOURCE}{}", self.resource)?;
        }
        if self.is_delta { f.write_str(DELTA) } else { Ok(()) }
    }
}
