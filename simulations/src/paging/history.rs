//! The histories that a seed draws. Any part of a history is a history too, so a failing one can be shrunk.

use crate::random::Random;

/// Times and durations are whole seconds. A history begins at 0, which is midnight in UTC.
pub(super) type Seconds = i64;

pub(super) const MINUTE: Seconds = 60;
pub(super) const HOUR: Seconds = 60 * MINUTE;
pub(super) const DAY: Seconds = 24 * HOUR;

pub(super) const HOSTS: [&str; 3] = ["web", "db", "lab"];
pub(super) const LEVELS: [&str; 3] = ["medium", "high", "critical"];
pub(super) const RECEIVERS: [&str; 3] = ["ops", "pager", "dba"];
/// They take turns on call, a day each.
pub(super) const PEOPLE: [&str; 2] = ["ana", "ben"];
pub(super) const LAST_RESORT: &str = "lead";

#[derive(Clone, Debug)]
pub(super) struct History {
    pub(super) members: usize,
    /// Hosts log once in each beat, and windows are multiples of it.
    pub(super) beat: Seconds,
    pub(super) steps: Vec<Step>,
}

/// Members are numbered, and the numbers wrap around.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    Wait {
        beats: i64,
    },
    Activate {
        member: usize,
        rule: Rule,
    },
    Deactivate {
        member: usize,
        kind: Kind,
    },
    /// From now on, the host logs so many errors in each beat.
    Errors {
        host: &'static str,
        count: u64,
    },
    /// It logs them in the next beat only.
    Burst {
        host: &'static str,
        count: u64,
    },
    Heartbeats {
        host: &'static str,
        are_sent: bool,
    },
    /// From now on, its events take this long to reach its member.
    Delay {
        host: &'static str,
        beats: i64,
    },
    Configure(Routing),
    Silence {
        member: usize,
        of: Muted,
        beats: i64,
    },
    ExpireSilences {
        member: usize,
    },
    /// A person decides about all ongoing incidents of a rule.
    Decide {
        member: usize,
        kind: Kind,
        decision: Decision,
    },
    Restart {
        member: usize,
    },
    Stop {
        member: usize,
    },
    CutOff {
        member: usize,
    },
    /// All members run and reach each other again.
    Repair,
    KeepLogs {
        beats: i64,
    },
}

/// There is one rule of each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// A Sigma rule for single errors.
    Sigma,
    /// A Sigma correlation that counts errors.
    Correlation,
    /// A window rule that reports too many errors.
    Count,
    /// The same with `for`, `keep_firing_for` and `flap_window`, so that it ends by itself.
    Condition,
    /// A window rule for hosts without heartbeats.
    Absence,
    /// A metric rule on the errors of the last beat. Its title is the name of its alert.
    Metric,
}

/// All that can be edited in a rule. A kind ignores what it has no key for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rule {
    pub(super) kind: Kind,
    pub(super) title: u64,
    pub(super) level: &'static str,
    pub(super) logic: Logic,
}

/// What decides when the incidents of a rule open and end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Logic {
    pub(super) excluded: Option<&'static str>,
    pub(super) by_host: bool,
    pub(super) window: Seconds,
    pub(super) is_sliding: bool,
    /// The least number of errors that fires.
    pub(super) threshold: u64,
    /// `for`, `keep_firing_for` and `flap_window`, in windows.
    pub(super) hold: i64,
    pub(super) keep: i64,
    pub(super) flap: i64,
    pub(super) grace: Seconds,
    pub(super) remember: Seconds,
}

/// The section `alerts`, the escalation policy and the schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Routing {
    pub(super) default: Target,
    /// The first route.
    pub(super) critical: Option<Target>,
    /// The second route, for the host `db`.
    pub(super) database: Option<Target>,
    pub(super) without_resolutions: Option<&'static str>,
    /// Whether a receiver is deleted once no route names it.
    pub(super) is_tidy: bool,
    /// The first of six hours of the day in which the second route is muted.
    pub(super) muted_from: Option<i64>,
    /// Whether a silent host mutes its Sigma incidents.
    pub(super) inhibits: bool,
    pub(super) group_by: &'static str,
    pub(super) repeat_interval: Seconds,
    /// Who is on call on the first day.
    pub(super) first_on_call: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Receiver(&'static str),
    Policy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Muted {
    Host(&'static str),
    Rule(Kind),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Acknowledge { beats: Option<i64> },
    Unacknowledge,
    Resolve,
}

impl Kind {
    pub(super) const ALL: [Kind; 6] =
        [Kind::Sigma, Kind::Correlation, Kind::Count, Kind::Condition, Kind::Absence, Kind::Metric];

    pub(super) fn id(self) -> &'static str {
        match self {
            Kind::Sigma => "sigma",
            Kind::Correlation => "correlation",
            Kind::Count => "count",
            Kind::Condition => "condition",
            Kind::Absence => "absence",
            Kind::Metric => "metric",
        }
    }

    pub(super) fn with_id(id: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| id.split('/').next() == Some(kind.id()))
    }

    pub(super) fn ends_by_itself(self) -> bool {
        matches!(self, Kind::Condition | Kind::Metric)
    }
}

impl Rule {
    pub(super) fn is_per_host(&self) -> bool {
        self.logic.by_host || matches!(self.kind, Kind::Sigma | Kind::Absence | Kind::Metric)
    }
}

impl Routing {
    pub(super) const FIRST: Routing = Routing {
        default: Target::Receiver(RECEIVERS[0]),
        critical: None,
        database: None,
        without_resolutions: None,
        is_tidy: false,
        muted_from: None,
        inhibits: false,
        group_by: "rule",
        repeat_interval: 4 * HOUR,
        first_on_call: 0,
    };
    pub(super) const GROUP_INTERVAL: Seconds = MINUTE;
    pub(super) const NEXT_STEP_AFTER: Seconds = 10 * MINUTE;
    pub(super) const PAGE_WITHIN: Seconds = 15 * MINUTE;

    pub(super) fn resolve_after(beat: Seconds) -> Seconds {
        144 * beat
    }

    pub(super) fn has_receiver(&self, name: &str) -> bool {
        let mut targets = [Some(self.default), self.critical, self.database].into_iter().flatten();
        let is_named = targets.any(|target| matches!(target, Target::Receiver(named) if named == name));
        is_named || !self.is_tidy || !RECEIVERS.contains(&name)
    }
}

impl History {
    /// Three in four last for hours, and the others for days or weeks.
    pub(super) fn draw(seed: u64) -> History {
        let mut random = Random::new(seed);
        let beat = if random.chance(25) { 10 * MINUTE } else { MINUTE };
        let members = random.pick(&[1, 2, 3, 3]);
        let routing = Routing { is_tidy: seed.is_multiple_of(3), ..Routing::FIRST };
        let mut draw = Draw { random, beat, rules: Vec::new(), routing };
        let mut sequels = Random::new(!seed);
        let mut steps = vec![draw.configure(4)];
        for _ in 0..draw.random.within(1..4) {
            let rule = draw.new_rule();
            steps.push(Step::Activate { member: 0, rule });
        }
        steps.push(Step::Wait { beats: 8 });
        for _ in 0..draw.random.within(10..40) {
            let rules = draw.rules.clone();
            let step = draw.step();
            steps.push(step);
            if draw.random.chance(70) {
                steps.push(draw.wait());
            }
            if sequels.chance(25) {
                steps.extend(Draw::sequel(step, &rules, &mut sequels));
            }
        }
        History { members, beat, steps }
    }
}

struct Draw {
    random: Random,
    beat: Seconds,
    rules: Vec<Rule>,
    routing: Routing,
}

impl Draw {
    fn step(&mut self) -> Step {
        let member = self.random.below(3) as usize;
        let host = self.random.pick(&HOSTS);
        let place = self.random.below(self.rules.len() as u64) as usize;
        let kind = self.rules[place].kind;
        match self.random.below(100) {
            0..18 => Step::Errors { host, count: self.random.pick(&[0, 0, 1, 3, 6]) },
            18..23 => Step::Burst { host, count: self.random.pick(&[1, 8]) },
            23..32 => Step::Heartbeats { host, are_sent: self.random.chance(40) },
            32..37 => Step::Delay { host, beats: self.random.pick(&[0, 0, 1, 5, 12, 30]) },
            37..54 => {
                self.rules[place] = self.edited(self.rules[place]);
                Step::Activate { member, rule: self.rules[place] }
            }
            54..56 => Step::Activate { member, rule: self.new_rule() },
            56..59 => Step::Deactivate { member, kind },
            59..67 => self.configure(1),
            67..73 => {
                let of = if self.random.chance(75) { Muted::Host(host) } else { Muted::Rule(kind) };
                Step::Silence { member, of, beats: self.random.pick(&[10, 60, 2_000]) }
            }
            73..75 => Step::ExpireSilences { member },
            75..85 => {
                let [for_good, for_a_while] = [None, Some(48)].map(|beats| Decision::Acknowledge { beats });
                let decisions = [for_good, for_good, for_a_while, Decision::Unacknowledge, Decision::Resolve];
                Step::Decide { member, kind, decision: self.random.pick(&decisions) }
            }
            85..90 => Step::Restart { member },
            90..92 => Step::Stop { member },
            92..94 => Step::CutOff { member },
            94..98 => Step::Repair,
            _ => Step::KeepLogs { beats: self.random.pick(&[30, 432]) },
        }
    }

    /// Returns what often follows a step, but would seldom be drawn. `rules` are those from before it.
    fn sequel(step: Step, rules: &[Rule], random: &mut Random) -> Vec<Step> {
        let host = random.pick(&HOSTS);
        let pause = Step::Wait { beats: random.within(1..6).cast_signed() };
        let take_back = |member, kind| {
            let earlier = rules.iter().find(|rule| rule.kind == kind);
            earlier.map_or_else(Vec::new, |rule| vec![pause, Step::Activate { member, rule: *rule }, pause])
        };
        match step {
            Step::Activate { member, rule } => take_back(member, rule.kind),
            Step::Deactivate { member, kind } => take_back(member, kind),
            Step::Errors { host, count: 1.. } | Step::Burst { host, .. } => {
                let Rule { kind, logic, .. } = random.pick(rules);
                let stop = Step::Errors { host, count: 0 };
                let raise = |rule: &Rule| Rule { logic: Logic { threshold: 1_000, ..logic }, ..*rule };
                let mut steps = vec![pause, stop];
                if random.chance(50) {
                    steps.extend(
                        rules.iter().find(|it| it.kind == kind).map(|it| Step::Activate { member: 0, rule: raise(it) }),
                    );
                    steps.extend(take_back(0, kind));
                } else {
                    steps.push(Step::Decide { member: 0, kind, decision: Decision::Resolve });
                    steps.extend([
                        Step::Delay { host, beats: 30 },
                        Step::Burst { host, count: 8 },
                        Step::Wait { beats: 35 },
                    ]);
                }
                steps
            }
            Step::CutOff { member } => {
                let rule = Rule { logic: Logic { excluded: None, ..rules[0].logic }, ..rules[0] };
                let edit = Step::Activate { member: member + 1, rule };
                let off = Step::Deactivate { member, kind: rule.kind };
                vec![off, pause, edit, Step::Burst { host, count: 8 }, pause, Step::Repair, Step::Wait { beats: 15 }]
            }
            _ => Vec::new(),
        }
    }

    fn wait(&mut self) -> Step {
        let beats = match self.random.below(100) {
            0..60 => self.random.within(1..8),
            60..94 => self.random.within(8..40),
            94..98 => self.random.within(100..300),
            _ => self.random.within(500..1_200),
        };
        Step::Wait { beats: beats.cast_signed() }
    }

    fn new_rule(&mut self) -> Rule {
        let logic = Logic {
            excluded: None,
            by_host: true,
            window: self.beat,
            is_sliding: false,
            threshold: 3,
            hold: 0,
            keep: 0,
            flap: 0,
            grace: 30,
            remember: 144 * self.beat,
        };
        let first = Rule { kind: self.random.pick(&Kind::ALL), title: 0, level: LEVELS[0], logic };
        let rule = (0..5).fold(first, |rule, _| self.edited(rule));
        self.rules.retain(|other| other.kind != rule.kind);
        self.rules.push(rule);
        rule
    }

    fn edited(&mut self, mut rule: Rule) -> Rule {
        let Draw { random, beat, .. } = self;
        let logic = &mut rule.logic;
        match (random.below(9), rule.kind) {
            (0, _) => rule.title += 1,
            (1, _) => rule.level = random.pick(&LEVELS),
            (2, _) | (_, Kind::Sigma) => logic.excluded = random.pick(&[None, Some("lab"), Some("web")]),
            (3 | 4, Kind::Metric) => logic.threshold = random.pick(&[2, 5]),
            (3, _) => logic.window = *beat * random.pick(&[1, 2, 3]),
            (4 | 5, Kind::Absence) => logic.grace = random.pick(&[30, 90]),
            (_, Kind::Absence) => logic.remember = *beat * random.pick(&[144, 432, 2_016]),
            (4, _) => logic.by_host = !logic.by_host,
            (5, Kind::Count) => logic.is_sliding = !logic.is_sliding,
            (5 | 6, Kind::Condition | Kind::Metric) => logic.hold = random.pick(&[0, 1, 2]),
            (7, Kind::Condition | Kind::Metric) => {
                (logic.keep, logic.flap) = (random.pick(&[0, 2]), random.pick(&[0, 0, 6]))
            }
            _ => logic.threshold = random.pick(&[2, 3, 5, 10]),
        }
        rule
    }

    fn configure(&mut self, changes: usize) -> Step {
        let Draw { random, routing, .. } = self;
        for _ in 0..changes {
            let target = if random.chance(25) { Target::Policy } else { Target::Receiver(random.pick(&RECEIVERS)) };
            match random.below(10) {
                0 | 1 => routing.default = target,
                2 => routing.critical = random.chance(80).then_some(target),
                3 => routing.database = random.chance(80).then_some(target),
                4 => routing.without_resolutions = random.pick(&[None, Some(RECEIVERS[0]), Some(RECEIVERS[1])]),
                5 => routing.muted_from = random.pick(&[None, Some(0), Some(2)]),
                6 => routing.inhibits = !routing.inhibits,
                7 => routing.group_by = random.pick(&["rule", "incident", "all", "host"]),
                8 => routing.repeat_interval = random.pick(&[HOUR, 4 * HOUR, DAY]),
                _ => routing.first_on_call = 1 - routing.first_on_call,
            }
        }
        Step::Configure(*routing)
    }
}
