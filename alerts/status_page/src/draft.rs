//! Turns what a person submits into a post.

use std::time::Duration;

use vigil_model::Timestamp;

use crate::limits::{BACKDATE_MS_MAX, POSTS_MAX, WINDOW_MS_MAX};
use crate::page::{TextFault, check_name, check_text};
use crate::{Impact, Notice, Page, Period, Post, Recurrence, Stage};

/// A new notice, or an update of one. What an update leaves out stays as it is.
#[derive(Clone, Debug, Default)]
pub struct Draft {
    /// The id of the notice to update, or a prefix of it.
    pub notice: Option<String>,
    pub title: Option<String>,
    pub stage: Option<Stage>,
    pub text: String,
    pub components: Option<Vec<String>>,
    pub impact: Option<Impact>,
    /// With `until`, it makes a new notice one of maintenance.
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
    /// After how long that maintenance repeats.
    pub every: Option<Duration>,
    pub is_quiet: bool,
}

/// Why a draft cannot be posted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidDraft {
    #[error("the {0} {1}")]
    Text(&'static str, TextFault),
    #[error("`{0}` is not the id of exactly one notice of this page")]
    UnknownNotice(String),
    #[error("the page has no component `{name}`; there are: {known}")]
    UnknownComponent { name: String, known: String },
    #[error("a disruption has no window, and is investigating, identified, monitoring or resolved")]
    NotOfIncident,
    #[error("maintenance has a window and no impact, and is scheduled, completed or cancelled")]
    NotOfMaintenance,
    #[error("maintenance must end after it starts, and within {} days", WINDOW_MS_MAX / 86_400_000)]
    Window,
    #[error("maintenance cannot be dated back by more than {} minutes", BACKDATE_MS_MAX / 60_000)]
    Backdated,
    #[error("only maintenance repeats: after 1 to 366 whole days, and later than it ends")]
    Recurrence,
    #[error("the page has {POSTS_MAX} updates; retract old notices")]
    Full,
}

impl Notice {
    /// Finds the one notice whose id has this prefix.
    pub fn find<'a>(notices: &'a [Notice], prefix: &str) -> Result<&'a Notice, InvalidDraft> {
        let mut matching = notices.iter().filter(|notice| notice.id().starts_with(prefix));
        match (matching.next(), matching.next()) {
            (Some(notice), None) if !prefix.is_empty() => Ok(notice),
            _ => Err(InvalidDraft::UnknownNotice(prefix.to_owned())),
        }
    }
}

impl Draft {
    /// Returns the post with this `id` that it adds to the notices of a page.
    pub fn into_post(
        self,
        page_id: &str,
        page: &Page,
        notices: &[Notice],
        id: String,
        now: Timestamp,
    ) -> Result<Post, InvalidDraft> {
        let previous = self.notice.as_deref().map(|prefix| Notice::find(notices, prefix)).transpose()?;
        let previous = previous.map(Notice::latest);
        let window = self.window(previous, now)?;
        let recurrence = self.recurrence(previous, window, page)?;
        let stage = self.stage(previous, window.is_some())?;
        let ends_notice = stage.is_final() && previous.is_some_and(|post| !post.stage.is_final());
        if !ends_notice && notices.iter().map(|notice| notice.posts().len()).sum::<usize>() >= POSTS_MAX {
            return Err(InvalidDraft::Full);
        }
        let components = match (&self.components, previous) {
            (Some(names), _) if !names.is_empty() => known_components(page, names)?,
            (None, Some(previous)) => previous.components.clone(),
            _ if window.is_some() => page.components.iter().map(|component| component.name.clone()).collect(),
            _ => Vec::new(),
        };
        let impact = match (window, self.impact) {
            (Some(_), Some(_)) => return Err(InvalidDraft::NotOfMaintenance),
            (Some(_), None) => None,
            (None, given) => given.or(previous.and_then(|post| post.impact)).or(Some(Impact::PartialOutage)),
        };
        let title = self.title.or_else(|| previous.map(|post| post.title.clone())).unwrap_or_default();
        check_name(&title).map_err(|fault| InvalidDraft::Text("title", fault))?;
        let text = self.text.replace("\r\n", "\n").trim().to_owned();
        let checked = if text.is_empty() { Err(TextFault::Empty) } else { check_text(&text) };
        checked.map_err(|fault| InvalidDraft::Text("text", fault))?;
        // An update follows the one that its author saw, even if that came from a clock that is ahead.
        let at = previous.map_or(now, |post| now.max(post.at.plus_millis(1)));
        Ok(Post {
            notice: previous.map_or_else(|| id.clone(), |post| post.notice.clone()),
            id,
            page: page_id.to_owned(),
            at: Timestamp::from_millis(at.millis()),
            title,
            stage,
            text,
            components,
            impact,
            window,
            recurrence,
            is_quiet: self.is_quiet,
        })
    }

    fn window(&self, previous: Option<&Post>, now: Timestamp) -> Result<Option<Period>, InvalidDraft> {
        if self.from.is_none() && self.until.is_none() {
            return Ok(previous.and_then(|post| post.window));
        }
        let planned = previous.and_then(|post| post.window_at(now));
        if previous.is_some() && planned.is_none() {
            return Err(InvalidDraft::NotOfIncident);
        }
        let from = self.from.or(planned.map(|window| window.from)).unwrap_or(now);
        let to = self.until.or(planned.map(|window| window.to)).ok_or(InvalidDraft::Window)?;
        if to <= from || to > from.plus_millis(WINDOW_MS_MAX) {
            return Err(InvalidDraft::Window);
        }
        let earliest = now.plus_millis(-BACKDATE_MS_MAX);
        let continues = planned.is_some_and(|window| window.from == from && window.to >= earliest);
        if from < earliest && !continues {
            return Err(InvalidDraft::Backdated);
        }
        Ok(Some(Period { from, to }))
    }

    fn recurrence(
        &self,
        previous: Option<&Post>,
        window: Option<Period>,
        page: &Page,
    ) -> Result<Option<Recurrence>, InvalidDraft> {
        const DAY: Duration = Duration::from_secs(24 * 60 * 60);
        let recurrence = match self.every {
            Some(every) => {
                let days = (1..=366).find(|days| DAY * u32::from(*days) == every).ok_or(InvalidDraft::Recurrence)?;
                Some(Recurrence { days, zone: page.zone.name().to_owned() })
            }
            None => previous.and_then(|post| post.recurrence.clone()),
        };
        let fits =
            |it: &Recurrence| window.is_some_and(|window| window.to < window.from.plus(DAY * u32::from(it.days)));
        if recurrence.iter().all(fits) { Ok(recurrence) } else { Err(InvalidDraft::Recurrence) }
    }

    fn stage(&self, previous: Option<&Post>, is_maintenance: bool) -> Result<Stage, InvalidDraft> {
        let first = if is_maintenance { Stage::Scheduled } else { Stage::Investigating };
        let stage = self.stage.or(previous.map(|post| post.stage)).unwrap_or(first);
        match (is_maintenance, stage.is_of_maintenance()) {
            (false, true) => Err(InvalidDraft::NotOfIncident),
            (true, false) => Err(InvalidDraft::NotOfMaintenance),
            // Only the clock puts maintenance in progress.
            _ if stage == Stage::InProgress => Err(InvalidDraft::NotOfMaintenance),
            _ => Ok(stage),
        }
    }
}

/// Returns the names as the page spells them, each once.
fn known_components(page: &Page, names: &[String]) -> Result<Vec<String>, InvalidDraft> {
    let own = || page.components.iter().map(|component| component.name.clone());
    let is_same = |a: &str, b: &str| a.to_lowercase() == b.to_lowercase();
    if let Some(name) = names.iter().find(|name| !own().any(|known| is_same(&known, name))) {
        return Err(InvalidDraft::UnknownComponent { name: name.clone(), known: own().collect::<Vec<_>>().join(", ") });
    }
    Ok(own().filter(|known| names.iter().any(|name| is_same(known, name))).collect())
}
