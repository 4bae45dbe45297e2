//! Parses the pipes and clauses that only LogsQL has.

use crate::logsql::{LogsqlPipe, MESSAGE};
use crate::parse::{Parser, Result};
use crate::{Bound, Comparison, FieldTest, Filter, Pipe, SortKey};

/// Temporary column for row numbers if the query does not request a rank.
const PLACE: &str = "__rank";

/// The clauses that may follow the keys of `sort`, `first` and `last`, in any order.
#[derive(Default)]
pub(super) struct Window {
    limit: Option<u64>,
    offset: Option<u64>,
    partition: Vec<String>,
    rank: Option<String>,
}

impl Parser<'_> {
    /// Parses the LogsQL-only pipe with this name, if there is one.
    pub(super) fn logsql_pipe(&mut self, name: &str) -> Result<Option<Pipe>> {
        let pipe = match name.to_ascii_lowercase().as_str() {
            "json_array_len" => {
                let Pipe::Len { field, into } = super::len::parse(self)? else { unreachable!("that is what it reads") };
                LogsqlPipe::ArrayLen { from: field, into }
            }
            "unpack_words" => {
                let from = self.name_after("from")?.unwrap_or_else(|| MESSAGE.to_owned());
                let into = self.name_after("as")?.unwrap_or_else(|| from.clone());
                LogsqlPipe::Words { from, into, unique: self.eat_word("drop_duplicates") }
            }
            _ => return Ok(None),
        };
        Ok(Some(Pipe::Logsql(pipe)))
    }

    /// Parses an optional name, which may be preceded by `word`.
    fn name_after(&mut self, word: &str) -> Result<Option<String>> {
        let follows = |parser: &mut Self| {
            ["as", "drop_duplicates", "limit", "offset", "partition"].iter().any(|word| parser.at_word(word))
        };
        let is_there = self.eat_word(word) || !(self.at_item_end() || follows(self));
        is_there.then(|| self.name("the name of a column")).transpose()
    }

    /// Parses an optional `rank` or `rank as position`, and returns the column name.
    pub(super) fn rank(&mut self) -> Result<Option<String>> {
        if !(self.logsql && self.eat_word("rank")) {
            return Ok(None);
        }
        Ok(Some(self.name_after("as")?.unwrap_or_else(|| "rank".to_owned())))
    }

    /// Parses further clauses into `window`. `limit` and `offset` are accepted only if `limits` is set.
    pub(super) fn window(&mut self, mut window: Window, limits: bool) -> Result<Window> {
        loop {
            if limits && window.limit.is_none() && self.eat_word("limit") {
                window.limit = Some(self.count("limit")?);
            } else if limits && window.offset.is_none() && self.eat_word("offset") {
                window.offset = Some(self.count("offset")?);
            } else if self.logsql && self.eat_word("partition") {
                window.partition = self.by("the name of a field")?;
            } else if let Some(rank) = self.rank()? {
                window.rank = Some(rank);
            } else {
                return Ok(window);
            }
        }
    }
}

impl Window {
    /// Creates a window of the first `limit` rows.
    pub(super) fn of(limit: u64) -> Window {
        Window { limit: Some(limit), ..Window::default() }
    }

    /// Returns the pipes that sort by `keys` and keep the rows of this window.
    pub(super) fn pipes(self, keys: Vec<SortKey>) -> Vec<Pipe> {
        let end = self.limit.map(|limit| limit.saturating_add(self.offset.unwrap_or(0)));
        let rest: Vec<Option<Pipe>> = match (self.partition.is_empty(), self.rank) {
            (true, None) => vec![self.offset.map(Pipe::Offset), self.limit.map(Pipe::Limit)],
            (true, Some(into)) => {
                vec![end.map(Pipe::Limit), Some(rank(Vec::new(), into)), self.offset.map(Pipe::Offset)]
            }
            (false, into) => {
                let column = into.clone().unwrap_or_else(|| PLACE.to_owned());
                let keep = |comparison, place: u64| {
                    Pipe::Where(Filter::field(&column, FieldTest::Compare(comparison, Bound::Number(place as f64))))
                };
                vec![
                    Some(rank(self.partition, column.clone())),
                    self.offset.map(|offset| keep(Comparison::Greater, offset)),
                    end.map(|end| keep(Comparison::LessOrEqual, end)),
                    into.is_none().then(|| Pipe::Delete(vec![PLACE.to_owned()])),
                ]
            }
        };
        [Pipe::Sort(keys)].into_iter().chain(rest.into_iter().flatten()).collect()
    }
}

pub(super) fn rank(by: Vec<String>, into: String) -> Pipe {
    Pipe::Logsql(LogsqlPipe::Rank { by, into })
}
