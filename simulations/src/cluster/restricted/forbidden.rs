//! The records that a restricted member must not be able to use, and the state that they would change.

use vigil_crdt::control::{
    Change, Choice, ColdObject, Control, CoverageStep, ExpiredRange, Extent, FLEET_REPORT_KIND, Grants, MemberRole, Op,
    PlacementRule, Profile, Role, Scope, Search, TableStep, TokenId,
};
use vigil_model::{Class, ClassSet, EventId, Hash, HoldId, LogId, NodeId, RequestId, Timestamp};

const SEARCH: RequestId = RequestId([1; 16]);

fn token(secret: u8) -> Op {
    let hash = Hash([secret; 32]);
    let name = format!("token-{secret}");
    Op::CreateToken { id: TokenId::of(&hash), hash, name, role: Role::Admin, scope: Scope::default(), expires: None }
}

fn hold(id: u8) -> Op {
    let classes = ClassSet::one(Class::Traces);
    let name = format!("hold-{id}");
    Op::Hold { id: HoldId([id; 16]), name, from: None, to: None, classes, filter: String::new(), reason: String::new() }
}

fn table(id: &str) -> Op {
    Op::Table { table: id.to_owned(), step: TableStep::Declare { class: Class::Traces, location: "s3://a".to_owned() } }
}

fn search(request: RequestId) -> Op {
    let search = Search { filter: String::new(), classes: ClassSet::one(Class::Logs) };
    Op::Coverage { request, step: CoverageStep::Search(search) }
}

fn object(log: LogId) -> ColdObject {
    let time = Timestamp(0);
    ColdObject {
        log,
        class: Class::Logs,
        from: 0,
        until: 9,
        records: 1,
        erased: 0,
        first: time,
        last: time,
        bytes: 1,
        hash: Hash::ZERO,
    }
}

/// Returns what the founder writes first, so that there is something to revoke, release and vouch for.
pub(super) fn foundation(founder: LogId) -> Vec<Op> {
    vec![token(1), hold(1), table("kept"), search(SEARCH), Op::Checkpoint { positions: vec![(founder, 1, Hash::ZERO)] }]
}

/// Returns records that each change [`decided`] if a full member writes them in the log `own`.
pub(super) fn records(own: LogId, founder: LogId, junior: NodeId) -> Vec<Op> {
    let admit = |restricted| Op::Admit {
        node: NodeId([7; 32]),
        name: "ally".to_owned(),
        profile: Profile::Full,
        adopted: Vec::new(),
        restricted,
    };
    let rule = PlacementRule { copies: 2, across_sites: false, restore_after_ms: 60_000 };
    let searched = CoverageStep::Searched { extent: Some(Extent::Cluster), removed: Vec::new() };
    let mut ops = vec![
        admit(false),
        admit(true),
        Op::SetRole {
            node: junior,
            version: 9,
            role: MemberRole::Restricted(Grants::default()),
            positions: Vec::new(),
        },
        token(2),
        Op::RevokeToken { id: TokenId([1; 8]) },
        hold(2),
        Op::Release { id: HoldId([1; 16]) },
        Op::Retire { positions: vec![(own, Class::Logs, 99)] },
        Op::Expire { ranges: vec![ExpiredRange { log: own, class: Class::Audit, seqs: 1..99 }] },
        Op::Recover {
            originals: vec![ExpiredRange { log: founder, class: Class::Logs, seqs: 0..99 }],
            copies: ExpiredRange { log: own, class: Class::Logs, seqs: 0..1 },
        },
        Op::Place { class: Class::Logs, version: 9, rule: Some(rule) },
        search(RequestId([2; 16])),
        Op::Coverage { request: SEARCH, step: searched },
        table("new"),
        Op::Table { table: "kept".to_owned(), step: TableStep::Forget },
        Op::ColdObjects { objects: vec![object(own)] },
        Op::ReplaceObjects { objects: vec![object(founder)] },
        Op::Checkpoint { positions: vec![(founder, 2, Hash::ZERO)] },
        Op::Witness { node: founder.node, positions: vec![(founder, 1, Hash::ZERO)] },
    ];
    for log in [own, founder] {
        ops.push(Op::remove(log.node, [], ""));
        ops.push(Op::Rename { node: log.node, name: "taken".to_owned() });
        ops.extend(Op::erase(SEARCH, (0..20).map(|seq| EventId { log, seq, class: Class::Logs, offset: 0 }), ""));
    }
    for (kind, name) in [("rule", own.node), (FLEET_REPORT_KIND, founder.node)] {
        ops.extend(Op::change(kind, [Change { document: name.to_string(), bytes: [1, 2, 3].into() }]));
    }
    ops.extend(Op::activate("rule", Timestamp::MAX, &[Choice { document: "r".to_owned(), version: None }]));
    ops
}

/// Returns records with which a member would raise its own role, or overturn that of a senior.
pub(super) fn uprising(own: NodeId, founder: NodeId) -> Vec<Op> {
    let everything = MemberRole::Restricted(Grants { classes: ClassSet::ALL, ..Grants::default() });
    let set_role = |node, role| Op::SetRole { node, version: u32::MAX, role, positions: Vec::new() };
    vec![
        set_role(own, MemberRole::Full),
        set_role(own, everything),
        set_role(founder, MemberRole::Restricted(Grants::default())),
        Op::void(founder, []),
        Op::Admit {
            node: own,
            name: "again".to_owned(),
            profile: Profile::Full,
            adopted: Vec::new(),
            restricted: false,
        },
    ]
}

/// Describes everything that the cluster has decided.
pub(super) fn decided(control: &Control) -> Vec<String> {
    vec![
        format!("{:?}", control.members()),
        format!("{:?}", control.tokens()),
        format!("{:?}", control.holds()),
        format!("{:?}", control.erasures()),
        format!("{:?}", control.documents()),
        format!("{:?}", control.checkpoints()),
        format!("{:?}", Vec::from_iter(control.marked())),
        format!("{:?}", Vec::from_iter(control.placement_rules())),
        format!("{:?}", Vec::from_iter(control.tables())),
        format!("{:?}", Vec::from_iter(control.cold_objects())),
        format!("{:?} {}", Vec::from_iter(control.open_searches()), control.is_cluster_searched(&SEARCH)),
    ]
}
