//! Converts the events that share a `UID`: the main event with its rules and dates, and its edited occurrences.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::zone::{DAY, Wall};

use super::Reader;
use super::entry::{Entry, Extent, Time};
use super::syntax::Component;
use crate::Invalid;
use crate::form::{EventForm, Group, RepeatForm};
use crate::import::ImportError;
use crate::recurrence::Recurrence;

const RULES_MAX: usize = 16;

/// The occurrences of a main event, on the wall clock of its start.
struct Occurrences {
    first: Time,
    rules: Vec<String>,
    /// The starts that no rule gives, some with a length of their own.
    dates: BTreeMap<Wall, Option<Extent>>,
    except: BTreeSet<Wall>,
}

/// The occurrences from one on, as the main event or an edit with `RANGE=THISANDFUTURE` describes them.
struct Stretch {
    /// `None` for the main event.
    from: Option<Wall>,
    entry: Option<Entry>,
}

fn sequence(event: &Component) -> i64 {
    event.value("SEQUENCE").and_then(|number| number.parse().ok()).unwrap_or(0)
}

impl Reader<'_> {
    pub(super) fn series(&mut self, events: &[&Component]) -> Result<(), ImportError> {
        let (edits, mut mains): (Vec<&Component>, Vec<&Component>) =
            events.iter().partition(|event| event.get("RECURRENCE-ID").is_some());
        // Some feeds reuse a UID for separate shifts, so only a higher SEQUENCE replaces an event.
        let newest = mains.iter().map(|event| sequence(event)).max();
        mains.retain(|event| Some(sequence(event)) == newest);
        if edits.is_empty() {
            return mains.into_iter().try_for_each(|main| self.edited(main, &[]));
        }
        if let [_, second, ..] = mains[..] {
            self.draft.warn(format!("the event on line {} is left out, because it repeats a UID", second.line));
        }
        if let Some(main) = mains.first() {
            return self.edited(main, &edits);
        }
        // A person who is invited to single occurrences gets only those.
        let anywhere = Time { wall: Wall(0), zone: self.draft.zone.clone(), is_date: false };
        for edit in self.newest_edits(&edits, &anywhere)?.into_values() {
            if let Some(entry) = self.entry(edit)? {
                self.add_single(&entry).map_err(|reason| edit.invalid(reason))?;
            }
        }
        Ok(())
    }

    fn edited(&mut self, main: &Component, edits: &[&Component]) -> Result<(), ImportError> {
        let entry = self.entry(main)?;
        if entry.is_none() && edits.is_empty() {
            return Ok(());
        }
        let mut occurrences = self.occurrences(main, entry.as_ref().map(|entry| entry.extent))?;
        let mut stretches = vec![Stretch { from: None, entry }];
        for (start, edit) in self.newest_edits(edits, &occurrences.first)? {
            let entry = self.entry(edit)?;
            let is_deleted = !occurrences.except.insert(start);
            match &entry {
                Some(_) if is_deleted => {
                    self.draft.warn(format!("the event on line {} is left out, because EXDATE deletes it", edit.line));
                }
                Some(entry) => self.add_single(entry).map_err(|reason| edit.invalid(reason))?,
                None => {}
            }
            match edit.get("RECURRENCE-ID").and_then(|id| id.parameter("RANGE")) {
                Some(range) if range.eq_ignore_ascii_case("THISANDFUTURE") => {
                    stretches.push(Stretch { from: Some(start), entry });
                }
                Some(_) => {
                    return Err(ImportError::Calendar { line: edit.line, problem: "RANGE must be THISANDFUTURE" });
                }
                None => {}
            }
        }
        for (index, stretch) in stretches.iter().enumerate() {
            let before = stretches.get(index + 1).and_then(|next| next.from);
            self.add_stretch(&occurrences, stretch, before).map_err(|reason| main.invalid(reason))?;
        }
        Ok(())
    }

    /// Returns the newest edit of each occurrence, by its original start.
    fn newest_edits<'c>(
        &mut self,
        edits: &[&'c Component],
        first: &Time,
    ) -> Result<BTreeMap<Wall, &'c Component>, ImportError> {
        let mut edits = edits.to_vec();
        edits.sort_by_cached_key(|edit| sequence(edit));
        let mut newest = BTreeMap::new();
        for edit in edits {
            if edit.get("RRULE").is_some() || edit.get("RDATE").is_some() {
                let line = edit.line;
                self.draft.warn(format!("the event on line {line} counts only once, because it has a RECURRENCE-ID"));
            }
            if let Some(id) = edit.get("RECURRENCE-ID") {
                newest.insert(self.time(id, &id.value, Some(&first.zone))?.in_series(first), edit);
            }
        }
        Ok(newest)
    }

    fn occurrences(&mut self, main: &Component, extent: Option<Extent>) -> Result<Occurrences, ImportError> {
        if main.get("EXRULE").is_some() {
            return Err(ImportError::Calendar { line: main.line, problem: "EXRULE is not supported; use EXDATE" });
        }
        if main.all("RRULE").count() > RULES_MAX {
            return Err(main.invalid(Invalid::TooMany(RULES_MAX, "rules in an event")));
        }
        let first = self.start_of(main)?;
        let mut rules = Vec::new();
        let mut recurrences = Vec::new();
        for property in main.all("RRULE") {
            let mut rule = property.value.clone();
            if first.is_date {
                // These times in an UNTIL stand for the date, not for an instant in UTC.
                rule = rule.replace("T000000Z", "").replace("T235959Z", "");
            }
            let recurrence = Recurrence::read(&rule, first.wall, &first.zone, &mut self.steps_left);
            recurrences.push(recurrence.map_err(|reason| property.invalid(reason))?);
            rules.push(rule);
        }

        let mut dates = BTreeMap::new();
        if rules.is_empty() {
            dates.insert(first.wall, extent);
        }
        for property in main.all("RDATE") {
            for item in property.items() {
                let mut parts = item.splitn(2, '/');
                let start = self.time(property, parts.next().unwrap_or(item), Some(&first.zone))?;
                let extent = parts.next().map(|end| self.extent(&start, property, end)).transpose()?;
                dates.insert(start.in_series(&first), extent);
            }
        }

        let mut except = BTreeSet::new();
        for property in main.all("EXDATE") {
            for item in property.items() {
                let time = self.time(property, item, Some(&first.zone))?;
                if except.insert(time.in_series(&first)) && time.is_date {
                    let day = time.wall..time.wall + DAY;
                    except.extend(dates.range(day).map(|(start, _)| *start));
                    for recurrence in &recurrences {
                        let starts = recurrence.starts_on(time.wall, &mut self.steps_left);
                        except.extend(starts.map_err(|reason| property.invalid(reason))?);
                    }
                }
            }
        }
        Ok(Occurrences { first, rules, dates, except })
    }

    fn add_stretch(&mut self, all: &Occurrences, stretch: &Stretch, before: Option<Wall>) -> Result<(), Invalid> {
        let Some(entry) = &stretch.entry else { return Ok(()) };
        let zone = &all.first.zone;
        let starts = stretch.from.unwrap_or(Wall(i64::MIN))..before.unwrap_or(Wall(i64::MAX));
        let moved = stretch.from.map_or(0, |from| entry.start.wall_in(zone) - from);
        let moved_seconds = i32::try_from(moved).map_err(|_| Invalid::Rule("THISANDFUTURE".to_owned()))?;
        for rule in &all.rules {
            let repeat = RepeatForm {
                rule: rule.clone(),
                except: all.except.range(starts.clone()).map(Wall::to_string).collect(),
                from: stretch.from.as_ref().map(Wall::to_string),
                before: before.as_ref().map(Wall::to_string),
                moved_seconds: (moved != 0).then_some(moved_seconds),
            };
            self.draft.add_event(EventForm {
                person: Group::One(entry.person.clone()),
                zone: self.draft.own_zone(zone),
                start: all.first.wall.to_string(),
                end: (all.first.wall + entry.extent.length).to_string(),
                level: entry.level,
                repeat: Some(repeat),
            })?;
        }
        for (date, own_extent) in all.dates.range(starts).filter(|(date, _)| !all.except.contains(date)) {
            let start = Time { wall: *date + moved, ..all.first.clone() };
            let extent = match own_extent {
                Some(extent) if stretch.from.is_none() => *extent,
                _ => Extent { end: zone.instant(start.wall + entry.extent.length), ..entry.extent },
            };
            self.add_single(&Entry { start, extent, ..entry.clone() })?;
        }
        Ok(())
    }

    fn add_single(&mut self, entry: &Entry) -> Result<(), Invalid> {
        let start = entry.start.instant();
        if entry.extent.end <= start {
            self.draft.warn(format!("the occurrence at {} is left out, because it has no length", entry.start.wall));
            return Ok(());
        }
        self.draft.add_event(EventForm {
            person: Group::One(entry.person.clone()),
            start: self.draft.zone.write(start),
            end: self.draft.zone.write(entry.extent.end),
            level: entry.level,
            ..EventForm::default()
        })
    }
}
