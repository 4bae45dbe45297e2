//! Arguments shared by the commands that run a query: query, time range, class.

use clap::Args;

/// A query and its time range.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct QuerySelection {
    /// The query; matches all events if omitted. Several words are joined into one query
    #[arg(value_name = "VQL")]
    pub(crate) query: Vec<String>,
    /// Events from this time on: 2026-01-31T12:00:00Z, 2026-01-31, -15m
    #[arg(long, visible_alias = "since", allow_hyphen_values = true, value_name = "TIME")]
    pub(crate) from: Option<String>,
    /// Events before this time
    #[arg(long, visible_alias = "until", allow_hyphen_values = true, value_name = "TIME")]
    pub(crate) to: Option<String>,
    /// Class of records, such as logs, metrics, traces or audit
    #[arg(long)]
    pub(crate) class: Option<String>,
}

impl QuerySelection {
    /// Returns the query as one string.
    pub(crate) fn text(&self) -> String {
        if self.query.is_empty() { "*".to_owned() } else { self.query.join(" ") }
    }

    /// Returns the arguments as request parameters.
    pub(crate) fn parameters(&self) -> Vec<(&'static str, String)> {
        let given = [("from", &self.from), ("to", &self.to), ("class", &self.class)];
        let given = given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?)));
        std::iter::once(("q", self.text())).chain(given).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unset_options_are_not_sent() {
        assert_eq!(QuerySelection::default().parameters(), [("q", "*".to_owned())]);
        let words = QuerySelection {
            query: vec!["level:error".into(), "web".into()],
            from: Some("-1h".into()),
            ..QuerySelection::default()
        };
        assert_eq!(words.parameters(), [("q", "level:error web".to_owned()), ("from", "-1h".to_owned())]);
    }
}
