//! Says whom a stage of a policy pages at an instant. The notifier and the preview both use it.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use vigil_model::{Severity, Timestamp};

use super::{Gap, Policy, Stage, StepRecord, Target, TargetKind, person_of};
use crate::action::{Action, ActionKind};
use crate::channel::lacks_recipient;
use crate::incidents::Incident;
use crate::limits::STEP_PAGES_MAX;
use crate::people::{Page, People, Person, split_channel};
use crate::settings::Settings;

/// What happens at one stage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    pub at: Timestamp,
    pub stage: Stage,
    pub pages: Vec<Page>,
    /// Milliseconds until the next stage; `None` after the last one.
    pub wait: Option<i64>,
    pub gap: Option<Gap>,
    /// Who is not paged. It holds names, so it is only ever shown.
    pub skipped: Vec<Skipped>,
}

/// Why somebody is not paged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Skipped {
    Unknown(Target),
    NobodyOnCall { schedule: String },
    EmptyGroup { group: String },
    NoContactMethod { person: String },
    QuietHours { person: String },
    ExternalMembers { group: String },
    NoOwner,
    CannotSend,
    TooManyPages,
}

impl Skipped {
    /// Returns why a group may page fewer people than its name suggests.
    pub(crate) fn of_group(name: &str, people: &People) -> Option<Skipped> {
        let group = name.to_owned();
        if people.has_external_members(name) {
            return Some(Skipped::ExternalMembers { group });
        }
        people.group(name)?.is_empty().then_some(Skipped::EmptyGroup { group })
    }
}

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Skipped::Unknown(target) => write!(f, "there is no {target}"),
            Skipped::NobodyOnCall { schedule } => write!(f, "nobody is on call in schedule `{schedule}`"),
            Skipped::EmptyGroup { group } => write!(f, "group `{group}` has no members"),
            Skipped::NoContactMethod { person } => write!(f, "{person} has no contact method for this severity"),
            Skipped::QuietHours { person } => write!(f, "{person} has quiet hours"),
            Skipped::ExternalMembers { group } => {
                write!(f, "group `{group}` pages only members added in Vigil, not those from the identity provider")
            }
            Skipped::NoOwner => write!(f, "an owner is paged only if the incident has an asset with one"),
            Skipped::CannotSend => write!(f, "this node cannot send these pages; see `vigil oncall check`"),
            Skipped::TooManyPages => write!(f, "a step sends at most {STEP_PAGES_MAX} pages"),
        }
    }
}

impl Settings {
    /// Plans a stage that begins at `at`. `policy` is `None` if the route names one that is not active.
    pub fn plan(&self, policy: Option<&Policy>, stage: Stage, severity: Severity, at: Timestamp) -> Plan {
        self.plan_with_owner(policy, stage, severity, None, at)
    }

    /// Like [`Settings::plan`], for an incident whose assets have this [owner](crate::assets::owner).
    pub fn plan_with_owner(
        &self,
        policy: Option<&Policy>,
        stage: Stage,
        severity: Severity,
        owner: Option<&str>,
        at: Timestamp,
    ) -> Plan {
        let mut planner = Planner::new(self, stage, severity, owner, at);
        match (policy, stage) {
            (None, _) => {
                planner.plan.stage = Stage::NoPolicy;
                planner.note_gap(Gap::NoPolicy);
                planner.add_default_receivers();
            }
            (Some(policy), Stage::Step { step, .. }) if (step as usize) < policy.steps.len() => {
                planner.add_step(policy, step as usize);
            }
            (Some(policy), Stage::LastResort) => planner.add_last_resort(policy),
            // The policy has changed since the incident reached this stage.
            (Some(policy), _) => return self.plan_with_owner(Some(policy), policy.after(stage), severity, owner, at),
        }
        planner.finish()
    }

    /// Returns the pages to the targets of a step, without a last resort that stands in for them.
    pub(crate) fn own_pages(
        &self,
        policy: &Policy,
        stage: Stage,
        severity: Severity,
        owner: Option<&str>,
        at: Timestamp,
    ) -> Vec<Page> {
        let Stage::Step { step, .. } = stage else { return Vec::new() };
        let Some(step) = policy.steps.get(step as usize) else { return Vec::new() };
        let mut planner = Planner::new(self, stage, severity, owner, at);
        planner.add_targets(&step.targets);
        planner.finish().pages
    }

    /// Plans all stages for an incident that is first paged at `at` and never acknowledged.
    pub fn preview(&self, policy: &Policy, severity: Severity, mut at: Timestamp) -> Vec<Plan> {
        let mut plans = Vec::new();
        let mut stage = Stage::FIRST;
        loop {
            let plan = self.plan(Some(policy), stage, severity, at);
            let wait = plan.wait;
            plans.push(plan);
            let Some(wait) = wait else { return plans };
            at = at.plus_millis(wait);
            stage = policy.after(stage);
        }
    }

    /// Whether a channel leads to somebody. One that only serves contact methods does not.
    pub fn has_recipient(&self, channel: &str) -> bool {
        let Some(receiver) = self.receivers.get(channel) else { return false };
        person_of(channel).is_some() || !lacks_recipient(&receiver.channel)
    }

    /// Returns the channels that can say that another one is broken, those of the topmost route first.
    pub(crate) fn stand_ins(&self) -> impl Iterator<Item = &str> {
        let of_root = self.routes.first().and_then(|root| self.names.get(root.receiver.as_ref()?));
        let all = of_root.into_iter().chain(self.names.values()).flatten().map(String::as_str);
        // A program may act on whatever it is given.
        all.filter(|channel| self.has_recipient(channel) && self.receivers[*channel].kind() != "command")
    }

    /// Returns the channels that put a question to these people. If one of them cannot be reached, those whom routes
    /// name for `rule` get it too.
    pub fn channels_to_ask(&self, names: &[String], rule: &str, now: Timestamp) -> BTreeSet<&str> {
        let channel_of = |name: &String| self.channels_for_questions(self.people.find(name)?, now).next();
        let mut channels: BTreeSet<&str> = names.iter().filter_map(channel_of).collect();
        if channels.len() == names.len() {
            return channels;
        }
        let labels =
            [("rule", rule), ("severity", Severity::High.name())].map(|(name, value)| (name.into(), value.into()));
        for to in self.destinations(&labels.into(), now).into_iter().filter(|to| to.muted_by.is_none()) {
            let mut routed = to.receiver.and_then(|name| self.names.get(&name)).cloned().unwrap_or_default();
            if let Some(policy) = to.policy {
                let first_step = self.plan(self.policies.get(&policy), Stage::FIRST, Severity::High, now);
                routed.extend(first_step.pages.into_iter().map(|page| page.channel));
            }
            channels.extend(routed.iter().filter_map(|channel| self.able_to_show_link(channel)));
        }
        channels
    }

    /// Returns a person's channels that can carry a question now, the preferred one first.
    pub(crate) fn channels_for_questions<'s>(
        &'s self,
        person: &Person,
        now: Timestamp,
    ) -> impl Iterator<Item = &'s str> + use<'s> {
        person.pages(Severity::High, now).into_iter().filter_map(|page| self.able_to_show_link(&page.channel))
    }

    fn able_to_show_link(&self, channel: &str) -> Option<&str> {
        let (id, receiver) = self.receivers.get_key_value(channel)?;
        (self.can_page(channel) && !receiver.is_call()).then_some(id)
    }

    /// Whether this node can page somebody through a channel.
    pub(crate) fn can_page(&self, channel: &str) -> bool {
        self.has_recipient(channel) && !self.unavailable.contains_key(channel)
    }

    /// Returns a channel id as people read it: `ana/sms` for a person's channel. Never record the result.
    pub fn channel_name(&self, channel: &str) -> String {
        match split_channel(channel) {
            Some((id, method)) => format!("{}/{method}", self.person_name(id)),
            None => channel.to_owned(),
        }
    }

    /// Names the person in the title of an incident about their contact method. Never record the result.
    pub(crate) fn with_readable_title(&self, mut incident: Incident) -> Incident {
        if let Some(channel) = incident.case.broken_channel() {
            let title = incident.case.episode.title.replace(channel, &self.channel_name(channel));
            Arc::make_mut(&mut incident.case).episode.title = title;
        }
        incident
    }

    /// Returns the actor of an action as people read it. Never record the result.
    pub fn actor_name(&self, actor: &str) -> String {
        let Some(id) = actor.strip_prefix("user:") else { return actor.to_owned() };
        self.people.with_id(id).map_or("an unknown user", |person| &person.name).to_owned()
    }

    /// Returns an action as people read it. Never record the result.
    pub fn describe_action(&self, action: &Action) -> String {
        let mut named = Action { by: self.actor_name(&action.by), ..action.clone() };
        if let ActionKind::FollowUp(record, _) = &mut named.kind {
            record.via = self.channel_name(&record.via);
        }
        named.to_string()
    }

    /// Says whom a step pages, as in `pages ana, ops; nobody is on call`. Never record the result.
    pub fn describe_pages(&self, step: &StepRecord) -> String {
        let channels = step.pages.iter().map(|page| page.channel.as_str());
        let mut names: Vec<&str> =
            channels.map(|channel| person_of(channel).map_or(channel, |id| self.person_name(id))).collect();
        names.dedup();
        match (step.gap, names.is_empty()) {
            (Some(gap), true) => format!("pages nobody; {gap}"),
            (Some(gap), false) => format!("pages {}; {gap}", names.join(", ")),
            (None, true) => "pages nobody, because of quiet hours or the severity".to_owned(),
            (None, false) => format!("pages {}", names.join(", ")),
        }
    }

    fn person_name(&self, id: &str) -> &str {
        self.people.with_id(id).map_or("(unknown person)", |person| &person.name)
    }
}

struct Planner<'s> {
    settings: &'s Settings,
    severity: Severity,
    owner: Option<&'s str>,
    plan: Plan,
}

impl<'s> Planner<'s> {
    fn new(
        settings: &'s Settings,
        stage: Stage,
        severity: Severity,
        owner: Option<&'s str>,
        at: Timestamp,
    ) -> Planner<'s> {
        let plan = Plan { at, stage, pages: Vec::new(), wait: None, gap: None, skipped: Vec::new() };
        Planner { settings, severity, owner, plan }
    }

    fn add_step(&mut self, policy: &Policy, index: usize) {
        let step = &policy.steps[index];
        let reaches_somebody = self.add_targets(&step.targets);
        // There is nobody to wait for. The last step waits anyway, or all rounds could pass at once.
        let is_skipped = !reaches_somebody && index + 1 < policy.steps.len();
        self.plan.wait = Some(if is_skipped { 0 } else { step.wait });
        // Many incidents have no asset, so that is no gap. But they must not wait for an owner who does not exist.
        let waits_for_nobody = !reaches_somebody && !is_skipped && self.plan.skipped.contains(&Skipped::NoOwner);
        if self.plan.gap.is_some() || waits_for_nobody {
            self.add_last_resort(policy);
        }
    }

    fn add_last_resort(&mut self, policy: &Policy) {
        let pages_before = self.plan.pages.len();
        let skipped_before = self.plan.skipped.len();
        if self.add_targets(&policy.last_resort) {
            return;
        }
        if self.severity != Severity::Critical {
            // Nobody comes after the last resort, so its quiet hours give way.
            self.severity = Severity::Critical;
            self.plan.pages.truncate(pages_before);
            self.plan.skipped.truncate(skipped_before);
            return self.add_last_resort(policy);
        }
        self.note_gap(Gap::Unreachable);
        self.add_default_receivers();
    }

    /// Returns whether this node can send any of the added pages. They stay in the plan if not, since they then fail
    /// visibly, or are sent by a member that returns.
    fn add_targets(&mut self, targets: &[Target]) -> bool {
        let before = self.plan.pages.len();
        targets.iter().for_each(|target| self.add_target(target));
        let added = &self.plan.pages[before..];
        let can_send = added.iter().any(|page| self.settings.can_page(&page.channel));
        if !can_send && !added.is_empty() {
            self.plan.skipped.push(Skipped::CannotSend);
            self.note_gap(Gap::Unreachable);
        }
        can_send
    }

    /// Adds the receiver of the topmost route, or else all receivers: a page to the wrong one is better than none.
    fn add_default_receivers(&mut self) {
        let settings = self.settings;
        let of_root = settings.routes.first().and_then(|root| settings.names.get(root.receiver.as_ref()?));
        let has_recipient = |id: &&String| settings.has_recipient(id);
        match of_root.filter(|channels| channels.iter().any(|id| settings.can_page(id))) {
            Some(channels) => self.add_channels(channels.iter()),
            None => self.add_channels(settings.names.values().flatten().filter(has_recipient)),
        }
    }

    fn add_target(&mut self, target: &Target) {
        let settings = self.settings;
        let name = &target.name;
        let added = match target.kind {
            TargetKind::Asset => return self.add_owner(),
            TargetKind::Receiver => settings.names.get(name).map(|channels| self.add_channels(channels.iter())),
            TargetKind::Person => settings.people.find(name).map(|person| self.add_people(&[person])),
            TargetKind::Group => settings.people.group(name).map(|members| self.add_group(name, &members)),
            TargetKind::Schedule => {
                settings.schedules.get(name).map(|schedule| self.add_on_call(name, schedule.on_call(self.plan.at)))
            }
        };
        if added.is_none() {
            self.plan.skipped.push(Skipped::Unknown(target.clone()));
            self.note_gap(Gap::Unreachable);
        }
    }

    fn add_owner(&mut self) {
        match self.owner {
            Some(owner) => self.add_target(&self.settings.owner_target(owner)),
            None => self.plan.skipped.push(Skipped::NoOwner),
        }
    }

    fn add_channels(&mut self, channels: impl Iterator<Item = &'s String>) {
        self.plan.pages.extend(channels.map(|channel| Page { channel: channel.clone(), after_ms: 0 }));
    }

    fn add_group(&mut self, group: &str, members: &[&Person]) {
        self.plan.skipped.extend(Skipped::of_group(group, &self.settings.people));
        self.add_people(members);
    }

    fn add_on_call(&mut self, schedule: &str, names: Vec<String>) {
        if names.is_empty() {
            self.plan.skipped.push(Skipped::NobodyOnCall { schedule: schedule.to_owned() });
            self.note_gap(Gap::NobodyOnCall);
        }
        for name in names {
            self.add_target(&Target { kind: TargetKind::Person, name });
        }
    }

    /// It is a gap if none of them has a contact method. Quiet hours and an empty order are intended, so they are no gap.
    fn add_people(&mut self, people: &[&Person]) {
        for person in people {
            let pages = person.pages(self.severity, self.plan.at);
            if !pages.is_empty() {
                self.plan.pages.extend(pages);
            } else if person.is_quiet(self.severity, self.plan.at) {
                self.plan.skipped.push(Skipped::QuietHours { person: person.name.clone() });
            } else {
                self.plan.skipped.push(Skipped::NoContactMethod { person: person.name.clone() });
            }
        }
        if people.iter().all(|person| person.channels().is_empty()) {
            self.note_gap(Gap::Unreachable);
        }
    }

    fn note_gap(&mut self, gap: Gap) {
        self.plan.gap = self.plan.gap.max(Some(gap));
    }

    fn finish(mut self) -> Plan {
        let mut seen = BTreeSet::new();
        self.plan.pages.retain(|page| seen.insert((page.channel.clone(), page.after_ms)));
        if self.plan.pages.len() > STEP_PAGES_MAX {
            self.plan.pages.truncate(STEP_PAGES_MAX);
            self.plan.skipped.push(Skipped::TooManyPages);
            self.note_gap(Gap::Unreachable);
        }
        self.plan
    }
}
