//! Learns the line layout of a log from its first lines.

use vigil_model::Timestamp;

use super::head::{Head, Scan};
use super::words::{after_group, after_words, level_after, level_among, level_in, level_with_mark};
use crate::formats::defined::Defined;
use crate::formats::mixed::is_event;
use crate::time::SourceZone;
use crate::time::order::Evidence;
use crate::time::prefix::{Clock, DateOrder, time_of_day};
use crate::traces::Traces;

/// The line layout of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Layout {
    pub(super) lead: Lead,
    pub(crate) order: DateOrder,
    /// Whether a date among the first lines allows no other order.
    pub(crate) is_order_proven: bool,
    /// Whether a word with a colon after the level is always the logger.
    pub(super) named: bool,
    /// The fixed number of words between timestamp and level, if any.
    pub(super) level_after: Option<u8>,
    /// The format of some of the messages.
    pub(super) messages: Option<Defined>,
}

/// What an event starts with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Lead {
    /// Unknown: any of the others.
    #[default]
    Any,
    /// A timestamp, in brackets or not.
    Time,
    /// A time of day without a date.
    TimeOfDay,
    /// A level, optionally followed by a timestamp.
    Level,
    /// Something in square brackets, then a timestamp or time of day: `[812] 2026-08-01 12:00:00`.
    Group,
    /// This many words, then a timestamp.
    Words(u8),
    /// Anything, with a timestamp that has a year near the start: `main::INFO::2026-08-01 12:00:00`.
    Near,
}

/// The leads to try if the layout is unknown, most reliable first.
const LEADS: [Lead; 4] = [Lead::Time, Lead::Level, Lead::TimeOfDay, Lead::Group];
/// Maximum number of words before a timestamp.
const WORDS_MAX: u8 = 4;

/// A learned layout, the number of sampled lines that start an event, and whether the date order is certain.
pub(crate) struct Learned {
    pub(crate) layout: Layout,
    pub(crate) heads: usize,
    pub(crate) certain: bool,
}

impl Layout {
    /// Learns the layout of these lines. Returns `None` if they are not a log with timestamps or levels.
    pub(crate) fn of(lines: &[String], now: Timestamp) -> Option<Learned> {
        let leads = LEADS.into_iter().chain((1..=WORDS_MAX).map(Lead::Words));
        leads.into_iter().find_map(|lead| learn(lead, lines, now, Counted::are_most))
    }

    /// Like [`Layout::of`], for samples that are mostly other text, such as startup output or the continuation of the
    /// first event. Falls back to a timestamp further into the line.
    pub(crate) fn among_text(lines: &[String], now: Timestamp) -> Option<Learned> {
        let learned =
            [Lead::Time, Lead::TimeOfDay].into_iter().find_map(|lead| learn(lead, lines, now, Counted::are_among_text));
        // Lines that start like events of another layout are not plain text.
        let is_other = |layout: &Layout, line: &String| !layout.begins(line) && Layout::default().begins(line);
        let learned = learned.filter(|learned| !lines.iter().any(|line| is_other(&learned.layout, line)));
        learned.or_else(|| learn(Lead::Near, lines, now, Counted::are_most))
    }

    /// Returns the layout for a source configured as `log`, learning only the date order from these lines.
    pub(crate) fn configured(lines: &[String], now: Timestamp) -> Layout {
        Layout { order: date_order(Lead::Time, lines, now).0, ..Layout::default() }
    }

    /// Whether a line starts with a timestamp.
    pub(crate) fn stamps(line: &str) -> bool {
        Layout { lead: Lead::Time, ..Layout::default() }.begins(line)
    }

    /// Whether this line starts an event.
    pub(crate) fn begins(&self, line: &str) -> bool {
        // A date in the other order still starts an event.
        is_event(line) || self.begins_in_order(line) || self.swapped().begins_in_order(line)
    }

    /// Returns the layout with day and month swapped.
    pub(super) fn swapped(&self) -> Layout {
        Layout { order: self.order.swapped(), ..*self }
    }

    /// Returns what a line's timestamp shows about the order of day and month.
    pub(crate) fn evidence(&self, line: &str) -> Option<Evidence> {
        let zone = SourceZone::utc();
        let clock = |order| Clock { now: Timestamp(0), zone: &zone, order };
        let is_timed = |order| self.head(line, &clock(order)).is_some_and(|head| head.time.is_some());
        Evidence::in_line(line).filter(|found| self.lead != Lead::TimeOfDay && is_timed(self.order.after(Some(*found))))
    }

    fn begins_in_order(&self, line: &str) -> bool {
        let clock = Clock { now: Timestamp(0), zone: &SourceZone::utc(), order: self.order };
        match self.lead {
            Lead::Any => LEADS.into_iter().any(|lead| Layout { lead, ..*self }.begins_in_order(line)),
            Lead::Time => clock.read(opened(line)).is_some(),
            Lead::Words(count) => after_words(line, count).is_some_and(|rest| clock.read(opened(rest)).is_some()),
            Lead::Near => time_near_start(line, &clock).is_some(),
            Lead::TimeOfDay => begins_with_time_of_day(line),
            Lead::Group => after_group(line)
                .is_some_and(|(_, rest)| clock.read(opened(rest)).is_some() || begins_with_time_of_day(rest)),
            Lead::Level => level_with_mark(line, &clock).is_some(),
        }
    }

    /// Parses the header of an event. Returns `None` if the text does not start like one.
    pub(super) fn head<'t>(&self, text: &'t str, clock: &Clock<'_>) -> Option<Head<'t>> {
        if self.lead == Lead::Any {
            return LEADS.into_iter().find_map(|lead| Layout { lead, ..*self }.head(text, clock));
        }
        let head = Scan::begin(self.lead, text, clock)?.finish(self, clock);
        // The leading words stay in the message, and one of them may be the level.
        let level = |count| if head.level.is_empty() { level_among(text, count) } else { head.level };
        match self.lead {
            Lead::Words(count) => Some(Head { message: text, level: level(count), ..head }),
            Lead::Group => Some(Head { level: level(1), ..head }),
            Lead::Near if head.level.is_empty() => {
                let front = &text[..time_near_start(text, clock)?];
                Some(Head { time: head.time, level: level_in(front), message: text, ..Head::default() })
            }
            Lead::Near => Some(Head { message: text, ..head }),
            _ => Some(head),
        }
    }
}

/// Counts of the sampled lines that start an event, and of the others that are not part of a stack trace.
struct Counted {
    lead: Lead,
    heads: usize,
    /// Other lines before the first event.
    before: usize,
    after: usize,
    /// Whether the first line is an event with a level.
    levelled: bool,
    /// Events whose first line is only a timestamp, with the content below it.
    bare: usize,
    /// Whether the first line's timestamp is in brackets or in a column, and so no part of a sentence.
    is_set_off: bool,
}

impl Counted {
    /// Whether most lines are events, or the first is and enough others are to rule out chance.
    fn are_most(&self) -> bool {
        let others = self.before + self.after;
        match self.lead {
            // Text may mention a time anywhere.
            Lead::Words(_) => (self.heads > 1 || self.is_set_off) && others == 0,
            Lead::Near => (self.heads > 1 || self.is_set_off) && 2 * others < self.heads,
            Lead::Group => others == 0,
            _ if self.before == 0 => 4 * self.heads >= others,
            _ => self.heads > others,
        }
    }

    fn are_among_text(&self) -> bool {
        self.levelled
            || self.heads > 2 && self.heads > self.after
            || self.lead == Lead::Time && self.bare == self.heads && (self.before == 0 || self.bare > 1)
    }
}

fn learn(lead: Lead, lines: &[String], now: Timestamp, enough: fn(&Counted) -> bool) -> Option<Learned> {
    let (order, certain) = date_order(lead, lines, now);
    let layout = Layout { lead, order, ..Layout::default() };
    let clock = Clock { now, zone: &SourceZone::utc(), order };
    let is_levelled = |line: &&String| layout.head(line, &clock).is_some_and(|head| !head.level.is_empty());
    let mut heads = Vec::new();
    let mut traces = Traces::default();
    let levelled = lines.first().filter(|line| layout.begins(line)).is_some_and(|line| is_levelled(&line));
    let is_set_off = lines.first().is_some_and(|line| match lead {
        Lead::Words(count) => after_words(line, count)
            .and_then(|rest| rest.strip_prefix('[')?.split_once(']'))
            .is_some_and(|(inside, _)| inside.contains(':')),
        Lead::Near => time_near_start(line, &clock)
            .is_some_and(|at| line[..at].trim_end_matches('"').ends_with(['[', ',', ';', '|', '\t'])),
        _ => false,
    });
    let mut counted = Counted { lead, heads: 0, before: 0, after: 0, levelled, bare: 0, is_set_off };
    for line in lines {
        if layout.begins(line) {
            traces.begin(line);
            heads.push(line);
        } else if !traces.goes_on(line) {
            *if heads.is_empty() { &mut counted.before } else { &mut counted.after } += 1;
        }
    }
    counted.heads = heads.len();
    let is_bare =
        |line: &str| line.contains(':') && clock.read(line).is_some_and(|(_, rest)| rest.trim_ascii().is_empty());
    counted.bare = heads.iter().filter(|line| is_bare(line)).count();
    // An object of JSON starts an event in every layout, and so shows none.
    if heads.iter().all(|line| is_event(line)) || !enough(&counted) {
        return None;
    }
    let level_after = if heads.iter().all(|line| is_levelled(line) || is_event(line)) {
        None
    } else {
        let after = heads.iter().filter_map(|line| Some(Scan::begin(lead, line, &clock)?.into_rest()));
        level_after(&after.collect::<Vec<_>>())
    };
    let named = heads.len() > 1
        && heads.iter().all(|line| {
            layout
                .head(line, &clock)
                .is_some_and(|head| !head.level.is_empty() && (head.is_named() || !head.logger.is_empty()))
        });
    let layout = Layout { named, level_after, ..layout };
    let messages: Vec<&str> = heads.iter().filter_map(|line| Some(layout.head(line, &clock)?.message)).collect();
    Some(Learned {
        layout: Layout { messages: Defined::of_messages(&messages, now), ..layout },
        heads: heads.len(),
        certain,
    })
}

/// Returns the date order of these lines, and whether it is certain.
fn date_order(lead: Lead, lines: &[String], now: Timestamp) -> (DateOrder, bool) {
    let starts = lines.iter().filter_map(|line| match lead {
        Lead::Time => Some(opened(line)),
        Lead::Group => Some(opened(after_group(line)?.1)),
        _ => None,
    });
    let mut dates = starts.filter(|start| ordered(start)).peekable();
    if dates.peek().is_none() { (DateOrder::default(), true) } else { DateOrder::of(dates, now) }
}

/// Whether a text may start with an all-numeric date of unknown order.
fn ordered(text: &str) -> bool {
    let mut marks = text.bytes().take(6).skip_while(u8::is_ascii_digit);
    text.starts_with(|first: char| first.is_ascii_digit())
        && text.as_bytes().get(4).is_none_or(|fifth| {
            !matches!(fifth, b'-' | b'/' | b'.') || !text.as_bytes()[..4].iter().all(u8::is_ascii_digit)
        })
        && matches!(marks.next(), Some(b'/' | b'.' | b'-'))
        && marks.next().is_some_and(|byte| byte.is_ascii_digit())
}

/// Maximum offset of a timestamp that counts as near the start.
const NEAR_BYTES_MAX: usize = 80;

/// Finds a year-first timestamp near the start of a line. Ignores one in a sentence or in a key's value, which may be
/// any time.
pub(super) fn time_near_start(line: &str, clock: &Clock<'_>) -> Option<usize> {
    let bytes = line.as_bytes();
    let is_year = |at: &usize| {
        matches!(bytes[*at..], [b'2', b'0', b'0'..=b'9', b'0'..=b'9', b'-' | b'/' | b'.', ..])
            && b" \t,;:|[(<\"".contains(&bytes[at - 1])
    };
    let at = (1..bytes.len().min(NEAR_BYTES_MAX)).filter(is_year).find(|at| clock.read(&line[*at..]).is_some())?;
    let front = line[..at].trim_end_matches(['"', '[', '(', '<']);
    let word = front.strip_suffix(' ').and_then(|front| front.rsplit(' ').next()).unwrap_or_default();
    let is_prose = !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase()) || word.ends_with(':');
    let is_value = front.ends_with('=') || front.ends_with("\":");
    (!is_prose && !is_value && !line.starts_with([' ', '\t'])).then_some(at)
}

/// Strips leading opening brackets.
pub(super) fn opened(line: &str) -> &str {
    let bytes = line.as_bytes();
    let marks = bytes.iter().take(4).take_while(|byte| matches!(byte, b'[' | b'(' | b'<' | b'"')).count();
    &line[marks..]
}

/// Whether a line starts with a time of day that has seconds, and so cannot be a number.
pub(super) fn begins_with_time_of_day(line: &str) -> bool {
    let text = opened(line);
    let colons = text.bytes().take(8).filter(|byte| *byte == b':').count();
    let half_day = || text.get(4..7).is_some_and(|end| end.contains("AM") || end.contains("PM"));
    (colons == 2 || colons == 1 && half_day())
        && time_of_day(text).is_some_and(|(_, rest)| !rest.starts_with(|next: char| next.is_alphanumeric()))
}
