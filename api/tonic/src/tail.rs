//! Translates the lines of `/v1/tail`: rows, with a cursor after each batch.

use serde::Deserialize;
use tonic::Status;

use crate::lines::Translate;
use crate::proto::TailResponse;
use crate::routes::parse;
use crate::rows::RowBuffer;

/// A line that is not a row. An event with a field of the same name has other fields too.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CursorLine {
    #[serde(rename = "_cursor")]
    cursor: String,
    #[serde(rename = "_skipped", default)]
    skipped: u64,
}

#[derive(Default)]
pub(crate) struct TailLines {
    rows: RowBuffer,
}

impl Translate for TailLines {
    type Message = TailResponse;

    fn line(&mut self, line: &[u8]) -> Result<Vec<TailResponse>, Status> {
        if let Ok(CursorLine { cursor, skipped }) = serde_json::from_slice(line) {
            return Ok(vec![TailResponse { events: self.rows.take(), cursor: Some(cursor), skipped }]);
        }
        let full = self.rows.push(parse(line)?);
        Ok(full.into_iter().map(|events| TailResponse { events, ..TailResponse::default() }).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lines::translated;

    #[tokio::test]
    async fn a_cursor_follows_all_of_its_events_and_the_end_is_an_error() {
        let large = format!(r#"{{"message":"{}"}}"#, "x".repeat(600_000));
        let lines = [
            large.as_str(),
            large.as_str(),
            r#"{"_cursor":"a field","message":"an event"}"#,
            r#"{"_cursor":"a"}"#,
            r#"{"_skipped":7,"_cursor":"b"}"#,
            r#"{"message":"cut o"#,
        ];
        let (messages, end) = translated(&lines.join("\n"), TailLines::default()).await;
        let seen: Vec<_> = messages.iter().map(|it| (it.events.len(), it.cursor.as_deref(), it.skipped)).collect();
        assert_eq!(seen, [(1, None, 0), (2, Some("a"), 0), (0, Some("b"), 7)]);
        assert_eq!(end, tonic::Code::Unavailable);
    }
}
