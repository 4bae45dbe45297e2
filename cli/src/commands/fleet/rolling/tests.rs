//! Tests of the decision whether a member may go, in clusters that are costly to set up with real nodes.

use std::time::{Duration, Instant};

use vigil_backend::{
    ActionView, AuthorPlacement, ClassPlacement, FleetNode, HolderStatus, MemberPlacement, PeerState, PeerStatus,
    ProblemStatus, Redundancy,
};
use vigil_model::Timestamp;

use super::claim::{CLAIMS, first_rival, unended};
use super::goal::{Goal, Release};
use super::progress::Progress;
use super::safety::{Obstacle, Unfit};
use super::view::{Member, View, events_without_stand_in};

/// Members in step, with names of one letter. The last one is asked.
fn cluster(names: &str) -> View {
    let member = |name: char| Member {
        fleet: FleetNode { name: name.into(), roles: vec!["full".to_owned()], ..FleetNode::default() },
        peer: PeerStatus {
            state: if names.ends_with(name) { PeerState::ThisNode } else { PeerState::InStep },
            behind_blocks: Some(0),
            ahead_blocks: Some(0),
            ..PeerStatus::default()
        },
        ..Member::default()
    };
    View { members: names.chars().map(member).collect(), now: Timestamp::from_millis(1 << 40), ..View::default() }
}

fn may_go(view: &View, name: &str) -> Result<(), Obstacle> {
    view.check_may_go(view.member(name).expect("a member"), &[], None)
}

fn fill_disk(member: &mut Member) {
    member.fleet.problems.push(ProblemStatus { detail: "no space".to_owned(), failed: true, ..Default::default() });
}

fn restart(view: &View, name: &str, state: &str, minutes_ago: u64) -> ActionView {
    let requested = view.now.minus(Duration::from_secs(60 * minutes_ago)).to_string();
    ActionView { id: name.to_owned(), node: name.to_owned(), state: state.into(), requested, ..ActionView::default() }
}

#[test]
fn only_a_healthy_member_with_all_events_stands_in() {
    let flaws: [fn(&mut View); 6] = [
        |view| view.members[0].peer.state = PeerState::Offline,
        |view| view.members[0].peer.ahead_blocks = Some(1),
        |view| view.members[0].fleet.roles.push("edge".to_owned()),
        |view| view.members[0].fleet.roles = vec!["restricted".to_owned()],
        |view| fill_disk(&mut view.members[0]),
        |view| {
            let limited = MemberPlacement { name: "a".to_owned(), site: None, excluded: Some("limits".to_owned()) };
            view.placement.classes.push(ClassPlacement { members: vec![limited], ..ClassPlacement::default() });
        },
    ];
    for flaw in flaws {
        for (names, expected) in [("az", Err(Obstacle::LastFullCopy)), ("abz", Ok(()))] {
            let mut view = cluster(names);
            assert_eq!(may_go(&view, "z"), Ok(()));
            flaw(&mut view);
            assert_eq!(may_go(&view, "z"), expected);
        }
    }
    assert_eq!(may_go(&cluster("z"), "z"), Err(Obstacle::LastFullCopy));
    assert_eq!(may_go(&View { asked_lacks_events: true, ..cluster("az") }, "a"), Err(Obstacle::LastFullCopy));
}

#[test]
fn under_load_a_member_may_lack_the_latest_blocks() {
    let mut view = View { recent_blocks: 250, ..cluster("abz") };
    view.members[0].peer.behind_blocks = Some(250);
    assert_eq!(may_go(&view, "a"), Ok(()));
    view.members[0].peer.behind_blocks = Some(251);
    assert_eq!(may_go(&view, "a"), Err(Obstacle::Undelivered));
    assert_eq!(view.check_fit(&view.members[2]), Err(Unfit::Lagging));
}

#[test]
fn a_placed_class_needs_another_complete_holder() {
    let blocked = |holders: [(&str, &str); 2]| {
        let holder =
            |(name, state): (&str, &str)| HolderStatus { name: name.into(), state: state.into(), lacks_since: None };
        let author = AuthorPlacement { name: "a".into(), holders: holders.map(holder).into(), ..Default::default() };
        let mut view = cluster("abcz");
        view.placement.classes.push(ClassPlacement { authors: vec![author], ..ClassPlacement::default() });
        ["a", "b", "c", "z"].into_iter().filter(|name| may_go(&view, name).is_err()).collect::<String>()
    };
    assert_eq!(blocked([("a", "complete"), ("b", "complete")]), "");
    assert_eq!(blocked([("a", "complete"), ("b", "copying")]), "a");
    assert_eq!(blocked([("a", "offline"), ("b", "complete")]), "b");
    assert_eq!(blocked([("b", "offline"), ("c", "offline")]), "abc", "an edge node may have the only copy");
    assert_eq!(blocked([("b", "copying"), ("c", "copying")]), "abcz", "any member may be their source");
}

#[test]
fn a_member_that_has_not_recovered_holds_up_the_others_for_an_hour() {
    let mut view = cluster("abz");
    fill_disk(&mut view.members[0]);
    view.restarts = vec![restart(&view, "a", "done", 59)];
    let unfit = Unfit::Failed("no space".to_owned());
    assert_eq!(may_go(&view, "b"), Err(Obstacle::OnProbation { member: "a".to_owned(), unfit }));
    assert_eq!(may_go(&view, "a"), Ok(()), "another restart may help");
    assert_eq!(view.check_may_go(&view.members[1], &["a".to_owned()], None), Ok(()));
    view.restarts = vec![restart(&view, "a", "done", 61)];
    assert_eq!(may_go(&view, "b"), Ok(()));
}

#[test]
fn of_two_open_restarts_the_later_gives_way() {
    let mut view = cluster("abz");
    view.restarts = vec![restart(&view, "a", "awaiting_approval", 1), restart(&view, "b", "queued", 2)];
    let check = |index: usize| view.check_may_go(&view.members[index], &["b".to_owned()], view.restarts.get(index));
    assert_eq!(check(0), Err(Obstacle::OtherRestart { member: "b".to_owned(), id: "b".to_owned() }));
    assert_eq!(check(1), Ok(()));
}

#[test]
fn the_count_of_releases_orders_equal_versions() {
    let goal = Goal::Upgrade("0.1.0+4".parse().expect("a version"));
    assert!(["0.1.0+4", "0.1.0+10", "0.2.0"].into_iter().all(|version| goal.accepts(version)));
    assert!(!["0.1.0+3", "0.1.0", "", "0.2", "next"].into_iter().any(|version| goal.accepts(version)));
    assert_eq!(vigil_runtime::VERSION.parse::<Release>().expect("a version").to_string(), vigil_runtime::VERSION);
}

#[test]
fn a_claim_counts_until_it_is_named_or_expires() {
    let mut view = cluster("abcz");
    let claim = |name, age| ActionView { reason: CLAIMS.to_owned(), ..restart(&view, name, "observed", age) };
    let mut actions = vec![claim("a", 0), claim("b", 1), claim("c", 3)];
    view.claims = unended(&actions);
    assert_eq!(first_rival(&view, None), Some(&actions[1]));
    actions.push(ActionView { reason: "gives up the claim b".to_owned(), ..ActionView::default() });
    view.claims = unended(&actions);
    assert_eq!(first_rival(&view, None), Some(&actions[0]));
    assert_eq!(first_rival(&view, Some(&actions[0])), None);
}

#[test]
fn cold_storage_stands_in_unless_it_is_unreachable() {
    for (problem, expected) in [("it is on the file system of the data", 7), ("connection refused", 307)] {
        let archive_problem = problem.to_owned();
        let report = Redundancy { events: 307, archive: 300, only_here: 307, archive_problem, ..Redundancy::default() };
        assert_eq!(events_without_stand_in(&report), expected);
    }
}

#[test]
fn a_line_in_which_only_figures_change_is_rarely_repeated() {
    let begun = Instant::now();
    let mut progress = Progress::default();
    let mut admits = |line, seconds| progress.admits(line, begun + Duration::from_secs(seconds));
    assert!(admits("site-1: 900 bytes are free", 0));
    assert!(!admits("site-1: 80 bytes are free", 1));
    assert!(admits("site-1: 70 bytes are free", 30));
    assert!(admits("site-2: 70 bytes are free", 31));
    assert!(!admits("site-2: 70 bytes are free", 99));
}
