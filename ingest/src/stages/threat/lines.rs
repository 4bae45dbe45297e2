//! Extracts indicators from line-based lists: one per line, the columns of a table, address ranges or a hosts file.

use std::borrow::Cow;
use std::cmp::Reverse;

use super::indicator::names_indicators;
use crate::formats::table::declared_separator;
use crate::limits::TITLE_LINES_MAX;
use crate::networks::address;

/// Number of lines sampled to detect the indicator column.
const SAMPLE_LINES: usize = 64;
/// Maximum number of columns sampled.
const COLUMNS_MAX: usize = 64;
/// The addresses to which a hosts file maps malicious names.
const SINKHOLES: [&str; 4] = ["0.0.0.0", "127.0.0.1", "::", "::1"];

/// The lines of a list, and how they divide into cells.
#[derive(Clone, Copy)]
struct Rows<'t> {
    text: &'t str,
    /// The separator that a first line such as `sep=;` states. Without it, each line shows its own.
    declared: Option<char>,
    /// The number of lines that precede the entries: `sep=;`, titles and the header.
    above: usize,
    /// Whether a line that starts with `;` is a row with an empty cell, instead of a comment.
    has_semicolons: bool,
}

/// The line that names the columns of a table.
struct Header<'t> {
    number: usize,
    line: &'t str,
    /// The columns of indicators. A list with a single column needs none.
    columns: Vec<usize>,
}

/// Yields each line's number and candidate indicator. `is` tests whether a string is an indicator.
pub(super) fn indicators<'t>(
    text: &'t str,
    is: impl Fn(&str) -> bool,
) -> impl Iterator<Item = (usize, Cow<'t, str>)> + 't {
    let mut rows = Rows::of(text);
    let mut named = Vec::new();
    if let Some(header) = rows.header(&is) {
        rows.above = header.number;
        rows.has_semicolons |= is_entry(header.line) && rows.separator(header.line) == ';';
        named = header.columns;
    }
    // With `type`, the columns of other types are not meant.
    named.retain(|column| rows.entries().any(|(line, _)| rows.cells(line).nth(*column).is_some_and(&is)));
    // Titles and a header without known names would outvote the rows of a short table.
    let titles = rows.titles(&is).count();
    let sample = || rows.entries().skip(titles).take(SAMPLE_LINES).map(|(line, _)| line);
    let likeliest = rows.column(sample(), &is);
    let is_table = 2 * sample().filter(|line| line.contains(',')).count() > sample().count();
    // Its name may be one that is not known here.
    let has_indicators = sample().any(|line| rows.cells(line).nth(likeliest).is_some_and(&is));
    let is_divided = rows.declared.is_some() || !named.is_empty();
    if has_indicators && is_divided && !named.contains(&likeliest) {
        named.push(likeliest);
    }
    rows.entries().flat_map(move |(line, number)| {
        let found: Vec<Cow<'t, str>> = match likeliest {
            _ if !named.is_empty() => {
                let all = named.iter().filter_map(|column| rows.cells(line).nth(*column));
                all.filter(|cell| !matches!(*cell, "" | "-" | "n/a" | "N/A")).map(Cow::Borrowed).collect()
            }
            // An address with a comma, among lines that have no columns.
            0 if !is_table && line.starts_with("http") => line.split_whitespace().take(1).map(Cow::Borrowed).collect(),
            0 => first(line).into_iter().chain(aliases(line).map(Cow::Borrowed)).collect(),
            column => rows.cells(line).nth(column).map(Cow::Borrowed).into_iter().collect(),
        };
        found.into_iter().map(move |text| (number, text))
    })
}

impl<'t> Rows<'t> {
    fn of(text: &'t str) -> Rows<'t> {
        let text = text.trim_start_matches('\u{feff}');
        let declared = declared_separator(&[text]).map(char::from);
        Rows { text, declared, above: usize::from(declared.is_some()), has_semicolons: declared == Some(';') }
    }

    /// Yields all lines with their numbers. A lone carriage return ends a line too.
    fn lines(self) -> impl Iterator<Item = (&'t str, usize)> {
        self.text.lines().flat_map(|line| line.split('\r')).map(str::trim).zip(1..)
    }

    fn entries(self) -> impl Iterator<Item = (&'t str, usize)> {
        self.lines()
            .skip(self.above)
            .filter(move |(line, _)| is_entry(if self.has_semicolons { line.trim_start_matches(';') } else { line }))
    }

    /// Yields the entries above the first indicator, as far as they may be titles or a header.
    fn titles(self, is: impl Fn(&str) -> bool) -> impl Iterator<Item = (&'t str, usize)> {
        let has_indicator = move |line| first(line).is_some_and(|text| is(&text)) || self.cells(line).any(&is);
        self.entries().take(TITLE_LINES_MAX + 1).take_while(move |(line, _)| !has_indicator(*line))
    }

    /// Returns the fullest line above the indicators that names such a column. It may be the comment above the entries.
    fn header(self, is: impl Fn(&str) -> bool) -> Option<Header<'t>> {
        let as_header = |(line, number): (&'t str, usize)| {
            let names = || self.cells(line.trim_start_matches(['#', ' '])).take(COLUMNS_MAX);
            let named = names().enumerate().filter(|(_, name)| names_indicators(name));
            let columns: Vec<usize> = named.map(|(column, _)| column).collect();
            if columns.is_empty() || names().any(&is) {
                return None;
            }
            let is_table = names().nth(1).is_some();
            Some(Header { number, line, columns: if is_table { columns } else { Vec::new() } })
        };
        let filled_cells = |header: &Header<'t>| self.cells(header.line).filter(|cell| !cell.is_empty()).count();
        let (_, first_entry) = self.entries().next()?;
        let comment = first_entry.checked_sub(2).and_then(|index| self.lines().nth(index));
        // With `type`, a row of another type passes for a title, and its cell `url` for the name of a column.
        let mut titles = self.titles(&is);
        let candidates = titles.next().into_iter().chain(comment).chain(titles);
        candidates.filter_map(as_header).min_by_key(|header| Reverse(filled_cells(header)))
    }

    /// Returns the first column that has indicators in most lines; publishers put dates and numbers before them.
    fn column(self, lines: impl Iterator<Item = &'t str>, is: impl Fn(&str) -> bool) -> usize {
        let mut counts = [0_usize; COLUMNS_MAX];
        let mut all = 0;
        for line in lines {
            all += 1;
            if first(line).is_some_and(|text| is(&text)) {
                counts[0] += 1;
            }
            for (count, cell) in counts.iter_mut().zip(self.cells(line)).skip(1) {
                *count += usize::from(is(cell));
            }
        }
        counts.iter().position(|count| 2 * count > all).unwrap_or(0)
    }

    /// Returns the declared separator, or else the first one outside quotes.
    fn separator(self, line: &str) -> char {
        let shown = || {
            let at = line.find(['"', ',', ';', '\t'])?;
            let after = if line[at..].starts_with('"') { line[at + 1..].split_once('"')?.1 } else { &line[at..] };
            after.chars().find(|mark| matches!(mark, ',' | ';' | '\t'))
        };
        self.declared.or_else(shown).unwrap_or(',')
    }

    /// Yields the cells of a CSV line, without their quotes.
    fn cells(self, line: &'t str) -> impl Iterator<Item = &'t str> {
        let separator = self.separator(line);
        let mut rest = Some(line);
        std::iter::from_fn(move || {
            let text = rest?.trim_start_matches(' ');
            let (cell, after) = match text.strip_prefix('"') {
                Some(inner) => inner.split_once('"').unwrap_or((inner, "")),
                None => text.split_at(text.find(separator).unwrap_or(text.len())),
            };
            rest = after.split_once(separator).map(|(_, rest)| rest);
            Some(cell.trim())
        })
    }
}

fn is_entry(line: &str) -> bool {
    !line.is_empty() && !line.starts_with(['#', ';']) && !line.starts_with("//")
}

/// Returns the names after the first in a line of a hosts file.
fn aliases(line: &str) -> impl Iterator<Item = &str> {
    let mut words = line.split('#').next().unwrap_or_default().split_whitespace();
    let is_sinkhole = words.next().is_some_and(|first| SINKHOLES.contains(&first));
    words.skip(1).filter(move |word| is_sinkhole && word.contains('.') && address(word).is_none())
}

fn first(line: &str) -> Option<Cow<'_, str>> {
    if let Some(quoted) = line.strip_prefix('"') {
        return quoted.split('"').next().map(Cow::Borrowed);
    }
    let ends = |c: char| c.is_whitespace() || c == ',' || (matches!(c, ';' | '#') && !line.contains("://"));
    let mut words = line.split(ends).filter(|word| !word.is_empty());
    let first = words.next()?;
    match (first, words.next()) {
        // Tor lists an exit in several lines, of which one has the address.
        ("ExitAddress", address) => address.map(Cow::Borrowed),
        ("ExitNode" | "Published" | "LastStatus", _) => None,
        (sinkhole, Some(name)) if SINKHOLES.contains(&sinkhole) && address(name).is_none() => Some(name.into()),
        // `1.2.3.0 - 1.2.3.9`, `1.2.3.0 1.2.3.9`
        (from, Some("-")) => Some(words.next().map_or(from.into(), |to| format!("{from}-{to}").into())),
        (from, Some(to)) if address(from).is_some() && address(to).is_some() => Some(format!("{from}-{to}").into()),
        _ => Some(first.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::indicator::Indicator;
    use super::indicators;

    fn read(text: &str) -> Vec<String> {
        indicators(text, |text| Indicator::read(text, None).is_some())
            .map(|(line, text)| format!("{line} {text}"))
            .collect()
    }

    #[test]
    fn lines_of_every_kind_of_list() {
        let text = "\u{feff}# comment\n; too\n// and\n\n1.2.3.0/24 ; SBL1\nbad.example,2026,x\n\"http://x/a,b\",y\n\
                    0.0.0.0 host.example # why\nhttp://x/a;b c\n127.0.0.1\n\"\n,\n1.2.3.0 - 1.2.3.9\n1.2.4.0\t1.2.4.255\t24\n";
        assert_eq!(
            read(text),
            [
                "5 1.2.3.0/24",
                "6 bad.example",
                "7 http://x/a,b",
                "8 host.example",
                "9 http://x/a;b",
                "10 127.0.0.1",
                "11 ",
                "13 1.2.3.0-1.2.3.9",
                "14 1.2.4.0-1.2.4.255"
            ]
        );
    }

    #[test]
    fn the_column_of_a_table_is_found() {
        let text = "# first_seen,ip,port\n\"2026-08-01 12:00:00\",\"192.0.2.7\",\"443\"\n\"2026-08-01 12:00:01\",\"192.0.2.8\",\"80\"\n";
        assert_eq!(read(text), ["2 192.0.2.7", "3 192.0.2.8"]);
        let text = "id;url;status\n7;http://bad.example/a,b;online\n8;http://bad.example/c;offline\n";
        assert_eq!(read(text), ["2 http://bad.example/a,b", "3 http://bad.example/c"]);
    }

    #[test]
    fn a_row_of_another_type_is_no_header() {
        let rows = ["# seen,ioc_value,ioc_type", "1,192.0.2.7:443,ip:port", "2,http://a.example/,url", "3,wanted,md5"];
        assert!(indicators(&rows.join("\n"), |text| text == "wanted").any(|(_, text)| text == "wanted"));
    }
}
