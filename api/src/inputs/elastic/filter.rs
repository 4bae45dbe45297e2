//! Filters a response by `filter_path=took,errors,items.*.error,-items.*._id`.

use crate::limits::FILTER_PATHS_MAX;

/// Maximum number of segments in a path. No response is nested deeper.
const DEPTH_MAX: usize = 8;

/// Include and exclude patterns for paths. An empty filter keeps everything.
#[derive(Debug, Default)]
pub(super) struct Filter {
    wanted: Vec<Pattern>,
    unwanted: Vec<Pattern>,
}

type Pattern = Vec<String>;

impl Filter {
    /// Parses the parameter. One that exceeds the limits is ignored.
    pub(super) fn of(text: &str) -> Filter {
        let mut filter = Filter::default();
        let patterns: Vec<&str> = text.split(',').map(str::trim).filter(|pattern| !pattern.is_empty()).collect();
        if patterns.len() > FILTER_PATHS_MAX || patterns.iter().any(|pattern| pattern.split('.').count() > DEPTH_MAX) {
            return filter;
        }
        for pattern in patterns {
            let parts = |pattern: &str| pattern.split('.').map(str::to_owned).collect();
            match pattern.strip_prefix('-') {
                Some(unwanted) => filter.unwanted.push(parts(unwanted)),
                None => filter.wanted.push(parts(pattern)),
            }
        }
        filter
    }

    /// Returns whether the value at this path is kept.
    pub(super) fn keeps(&self, path: &[&str]) -> bool {
        let within = |patterns: &[Pattern]| patterns.iter().any(|pattern| is_within(pattern, path));
        (self.wanted.is_empty() || within(&self.wanted)) && !within(&self.unwanted)
    }
}

/// Returns whether a path matches the pattern or lies beneath a match. `**` matches any number of segments.
fn is_within(pattern: &[String], path: &[&str]) -> bool {
    match (pattern.split_first(), path.split_first()) {
        (None, _) => true,
        (Some((part, rest)), _) if part == "**" => (0..=path.len()).any(|skipped| is_within(rest, &path[skipped..])),
        (Some(_), None) => false,
        (Some((part, rest)), Some((name, inner))) => is_like(part, name) && is_within(rest, inner),
    }
}

/// Returns whether a name matches one segment of a pattern, in which `*` matches any text.
fn is_like(part: &str, name: &str) -> bool {
    let Some((front, rest)) = part.split_once('*') else { return part == name };
    let Some(mut name) = name.strip_prefix(front) else { return false };
    let mut pieces: Vec<&str> = rest.split('*').collect();
    let last = pieces.pop().unwrap_or_default();
    for piece in pieces {
        let Some(at) = name.find(piece) else { return false };
        name = &name[at + piece.len()..];
    }
    name.ends_with(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_name_what_is_wanted() {
        let path = |text: &str| text.split('.').map(str::to_owned).collect::<Vec<_>>();
        for (filter, wanted, unwanted) in [
            ("", "took items.create._id", ""),
            ("took,errors", "took errors", "items.create._id"),
            ("items.*.error", "items.create.error.type", "took items.create.status"),
            ("items", "items.index._id items.index.error.reason", "errors"),
            ("items.*.e*r,items.*.st*", "items.a.error.type items.a.status", "items.a._id"),
            ("**.type", "items.create.error.type", "items.create.error.reason"),
            ("-took", "errors items.create._id", "took"),
            ("items,-items.*._id", "items.index.status", "items.index._id took"),
            ("a.b.c.d.e.f.g.h.i", "took", ""),
        ] {
            let of = Filter::of(filter);
            let keeps = |text: &str| of.keeps(&path(text).iter().map(String::as_str).collect::<Vec<_>>());
            assert!(wanted.split_whitespace().all(keeps), "{filter}");
            assert!(!unwanted.split_whitespace().any(keeps), "{filter}");
        }
    }
}
