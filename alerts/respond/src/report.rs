//! The wording of the weekly report, which the command prints and a receiver gets.

use std::fmt;

/// Characters of a name or an example in the text of a report, so that a full one fits into a notification.
const SHOWN_CHARACTERS_MAX: usize = 90;

// The titles of the sections.
pub const ERRORS: &str = "Recurring errors";
pub const RULES: &str = "Noisiest rules";
pub const SERVICES: &str = "Slowest services";
pub const PAGES: &str = "Most frequent pages";

/// A pattern, rule or service in a ranking.
pub struct RankedItem<'a> {
    pub name: &'a str,
    pub value: f64,
    /// The value in the period before; 0 if there was none.
    pub previous: f64,
    pub amount: Amount<'a>,
    /// The trend, drawn as text.
    pub bars: String,
    pub example: &'a str,
}

/// What the value of an item is.
pub enum Amount<'a> {
    /// A number of these things, in the plural.
    CountOf(&'a str),
    /// The 95th percentile of durations, with its unit.
    Latency(String),
}

/// Returns a heading with the first and last day, given times in RFC 3339.
pub fn title(from: &str, to: &str) -> String {
    let [from, to] = [from, to].map(|time| time.split('T').next().unwrap_or_default());
    format!("Vigil report, {from} to {to}")
}

/// Returns the warning about a section that cannot be read.
pub fn left_out(title: &str, why: &str) -> String {
    format!("the {} are left out: {why}", title.to_lowercase())
}

pub fn write_warnings(f: &mut fmt::Formatter<'_>, warnings: &[String]) -> fmt::Result {
    warnings.iter().try_for_each(|warning| writeln!(f, "Incomplete: {warning}"))
}

pub fn write_section(f: &mut fmt::Formatter<'_>, title: &str, items: &[RankedItem]) -> fmt::Result {
    writeln!(f, "\n{title}")?;
    if items.is_empty() {
        writeln!(f, "  None in this period.")?;
    }
    for item in items {
        writeln!(f, "- {}", shown(item.name))?;
        writeln!(f, "  {} {}, {}", item.bars, item.amount(), item.change())?;
        writeln!(f, "  Example: {}", shown(item.example))?;
    }
    Ok(())
}

/// Lists the first of the enabled rules whose data has never arrived, each with the reason.
pub fn write_rules_without_data(f: &mut fmt::Formatter<'_>, rules: &[(&str, &str)]) -> fmt::Result {
    const LISTED_MAX: usize = 10;
    if !rules.is_empty() {
        writeln!(f, "\nRules whose data has never arrived")?;
    }
    for (rule, reason) in rules.iter().take(LISTED_MAX) {
        writeln!(f, "- {}: {}", shown(rule), shown(reason))?;
    }
    match rules.len().saturating_sub(LISTED_MAX) {
        0 => Ok(()),
        more => writeln!(f, "  `vigil rules coverage` lists {more} more."),
    }
}

impl RankedItem<'_> {
    fn amount(&self) -> String {
        match &self.amount {
            Amount::Latency(latency) => format!("p95 {latency}"),
            Amount::CountOf(things) if self.value == 1.0 => format!("1 {}", things.trim_end_matches('s')),
            Amount::CountOf(things) => format!("{} {things}", self.value),
        }
    }

    fn change(&self) -> String {
        if self.previous == 0.0 {
            return "new".to_owned();
        }
        match ((self.value / self.previous - 1.0) * 100.0).round() as i64 {
            0 => "unchanged".to_owned(),
            percent @ 1.. => format!("up {percent}%"),
            percent => format!("down {}%", -percent),
        }
    }
}

/// Returns the start of a text on one line, so that an event cannot pose as an item.
fn shown(text: &str) -> String {
    let mut characters = text.chars().map(|sign| if sign.is_whitespace() { ' ' } else { sign });
    let start: String = characters.by_ref().take(SHOWN_CHARACTERS_MAX).collect();
    if characters.next().is_some() { start + "…" } else { start }
}
