//! Writes the pages of a result as one JSON object, holding only one page at a time.

use std::collections::BTreeMap;
use std::io::Write;

use serde_json::value::RawValue;
use vigil_client::{Failure, read_json};

type Members = BTreeMap<String, Box<RawValue>>;

/// A JSON response that is being written.
#[derive(Default)]
pub(super) struct Joined {
    /// The first page's fields other than its rows. The cursor comes from the last page, and an incomplete page
    /// overrides all fields.
    members: Option<Members>,
    has_rows: bool,
}

impl Joined {
    /// Writes the rows of a page, and the other fields after the last page. A single page is written unchanged.
    pub(super) fn page(&mut self, bytes: &[u8], is_last: bool, out: &mut impl Write) -> Result<(), Failure> {
        if self.members.is_none() {
            if is_last {
                out.write_all(bytes.trim_ascii_end())?;
                return Ok(out.write_all(b"\n")?);
            }
            out.write_all(br#"{"rows":["#)?;
        }
        let mut page: Members = read_json(bytes)?;
        let rows = page.remove("rows");
        let rows = rows.as_ref().and_then(|rows| rows.get().strip_prefix('[')?.strip_suffix(']')).unwrap_or_default();
        if !rows.trim().is_empty() {
            write!(out, "{}{rows}", if std::mem::replace(&mut self.has_rows, true) { "," } else { "" })?;
        }
        let is_complete = page.get("complete").is_some_and(|complete| complete.get() == "true");
        let takes_all = self.members.is_none() || !is_complete;
        let members = self.members.get_or_insert_default();
        members.extend(page.into_iter().filter(|(name, _)| takes_all || name == "cursor"));
        if is_last {
            out.write_all(b"]")?;
            members.iter().try_for_each(|(name, value)| write!(out, ",\"{name}\":{}", value.get()))?;
            out.write_all(b"}\n")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_page_makes_the_answer_incomplete() {
        let pages = [
            r#"{"rows":[{"n":1}],"cursor":"a","complete":true,"hints":["h"]}"#,
            r#"{"rows":[],"cursor":"b","complete":false,"partial_reason":"why"}"#,
            r#"{"rows":[{"n":2},{"n":3}],"cursor":null,"complete":true}"#,
        ];
        let mut joined = Joined::default();
        let mut out = Vec::new();
        for (n, page) in pages.iter().enumerate() {
            joined.page(page.as_bytes(), n == 2, &mut out).expect("JSON");
        }
        let rows = r#"{"rows":[{"n":1},{"n":2},{"n":3}],"#;
        let rest = r#""complete":false,"cursor":null,"hints":["h"],"partial_reason":"why"}"#;
        assert_eq!(String::from_utf8_lossy(&out), format!("{rows}{rest}\n"));
    }
}
