//! Serializes control records so that they are readable in `class=control` queries.
//!
//! `docs/internals/formats/control.md` specifies what all control records share, and the kinds that third parties read:
//! checkpoints, witnesses, erasure requests and receipts. The other kinds follow. Short values are text, and hashes and
//! token ids are hexadecimal. Lists that only programs read are packed into bytes.
//!
//! # Kinds, by `control.kind`
//!
//! - `member.admit`: admits the node. Fields: `control.node`, `control.name`, `control.profile` (`full`, `edge`),
//!   `control.adopted`?
//! - `member.admit_restricted`, `member.role`: see `docs/internals/formats/control.md`
//! - `member.remove`: removes it permanently; the positions say how many blocks of its logs count. Fields:
//!   `control.node`, `control.reason`, `control.positions`
//! - `member.void`: once it is removed, its control records count only up to these positions. Fields: `control.node`,
//!   `control.positions`
//! - `member.stored`: the author holds this many blocks of the removed member's logs. Fields: `control.node`,
//!   `control.positions`
//! - `member.stolen`: once it is removed, no `member.stored` makes its blocks count. Fields: `control.node`
//! - `member.rename`: renames it. Fields: `control.node`, `control.name`
//! - `member.addresses`: the author's addresses. Fields: `control.addresses` (list of text)
//! - `token.create`: creates a token. Fields: `control.token`, `control.hash`, `control.name`, `control.role`
//!   (`reader`, `writer`, `operator`, `admin`), `control.class_set`, `control.classes`, `control.classes_named`? (true
//!   if the default set was given explicitly), `control.filter`?, `control.limits_writes`? (true if the filter also
//!   applies to what the token writes), `control.writable_set`? (the classes that it may write, as a number),
//!   `control.expires`? (time)
//! - `token.revoke`: revokes it permanently. Fields: `control.token`
//! - `log.fork`: one author signed both headers for one position. Fields: `control.lower`, `control.upper`,
//!   `control.log`, `control.seq`
//! - `hold.place`: protects matching events from erasure and retention. Fields: `control.hold`, `control.name`,
//!   `control.from`? (time), `control.to`? (time), `control.class_set`, `control.classes`, `control.filter`,
//!   `control.reason`
//! - `hold.release`: ends the hold permanently. Fields: `control.hold`
//! - `retention.mark`: retires the author's logs below these positions on every node. Fields: `control.marks`
//! - `archive.list`: these cold storage objects hold bodies of the author's logs. Fields: `control.objects`
//! - `archive.replace`: these objects replace a removed member's objects with the same blocks. Fields: `control.objects`
//! - `retention.expire`: retires these ranges of the author's logs on every node. Fields: `control.ranges`
//! - `member.storage`: which bodies the author keeps. Fields: `control.version`, `control.ages`, `control.class_set` and
//!   `control.classes` (those with a size limit), `control.keep_rules` (a digest, or 0), `control.relies_on_copies` (0
//!   or 1), `control.site`?, `control.defaults`?,
//!   `control.limits_peers`? (1), `control.prunes_headers`? (1), `control.offered`? (the set
//!   of classes that it keeps for others, as a number), `control.frees_disk`? (the set of placed classes of which it
//!   deletes the oldest bodies while its disk is nearly full), `control.archive_age_ms`?
//! - `placement.set`: on how many members a class is kept. Fields: `control.class`, `control.version`, `control.copies`
//!   (0 for everywhere), and otherwise `control.across_sites` (0 or 1) and `control.restore_after_ms`
//! - `placement.assign`: who keeps a class of one author's logs. Fields: `control.class`, `control.author` (32 bytes),
//!   `control.version`, `control.holders` (2 to 16 different keys, 32 bytes each)
//! - `loss.accept`: no member holds the bodies in these ranges of any logs. Fields: `control.ranges`
//! - `loss.withdraw`: the author holds these bodies after all. Fields: `control.ranges`, `control.accepted_at` (the time
//!   of the latest acceptance that it knows)
//! - `retention.recover`: the author has stored the events of these deleted bodies of any logs again, and they have
//!   expired on all nodes. Fields: `control.ranges`, `control.copies_in` (one range, of a log of the author)
//! - `compaction.allow`: the author agrees that members prune waived blocks. It has no fields.
//! - `compaction.waive`: no member needs these blocks. Fields: `control.waivers` (at most 512; see `pruning/waiver.rs`)
//! - `erasure.search`: every member must add its matching events to `control.request`. Fields: `control.filter` (a
//!   reference to the encrypted filter), `control.class_set`, `control.classes`
//! - `erasure.searched`: the author has done so. Fields: `control.request`, `control.extent` (`none`, `first`, `second`,
//!   `cluster`), `control.removed` (keys of the removed members whose objects it searched, 32 bytes each)
//! - `erasure.unreached`: what keeps the author from finishing. Fields: `control.request`, `control.obstacles` (at most
//!   16 texts of 1,024 bytes)
//! - `erasure.cleaned`: the author has erased the events from the objects of the removed `control.node`. Fields:
//!   `control.request`, `control.events` (those of the request), `control.held`
//! - `erasure.files`, `erasure.mentions`: the author's backups, and the other places, that may still have the data.
//!   Fields: `control.request`, `control.places` (at most 64 texts of 1,024 bytes)
//! - `erasure.late_filter`: the author erases late events. Fields: `control.request`, `control.late_until`
//! - `table.declare`: the author exports to the lake's table `control.table`. Fields: `control.class`, `control.location`
//! - `table.searched`: the author has added the matching events of `control.table` to `control.request`
//! - `table.cleaned`: the author has erased the events of `control.request` from `control.table`. Fields:
//!   `control.events` (those of the request), `control.removed_writers`, `control.held`
//! - `table.forget`: erasures no longer wait for `control.table`
//! - `document.change`: one change per named document; activates nothing. Fields: `control.document_kind`,
//!   `control.documents` (list of text), `control.changes` (list of bytes)
//! - `document.activate`: activates these versions. Fields: `control.document_kind`, `control.documents`,
//!   `control.versions`, `control.order` (time)
//!
//! `?` marks an optional field. Every kind may have `control.seen`. `control.classes`, `control.log` and `control.seq`
//! only repeat other fields in readable form. A hold id is 16 random bytes in base32. A token's hash is BLAKE3 of its
//! secret under the domain `vigil token v1`; its id is the first 8 bytes of that.
//!
//! # Binary lists
//!
//! Items are concatenated, ascending by log, without duplicates:
//!
//! - `control.seen` (at most 1,024): node 32 ‖ epoch 16 ‖ varint number of blocks
//! - `control.positions` (at most 6,144): epoch 16 ‖ varint number of blocks; the node is `control.node`
//! - `control.adopted` (at most 1,024): epoch 16 ‖ varint last seq ‖ header hash 32 ‖ cluster 32; the node is
//!   `control.node`
//! - `control.marks` (at most 2,048): node 32 ‖ epoch 16 ‖ class 1 ‖ varint number of blocks
//! - `control.ranges` (at most 2,048): node 32 ‖ epoch 16 ‖ class 1 ‖ varint first seq ‖ varint seq after the last
//! - `control.ages`: class 1 ‖ varint milliseconds
//! - `control.objects` (at most 512, each of 1 GiB and 2³² − 1 records): node 32 ‖ epoch 16 ‖ class 1 ‖ varint first
//!   seq ‖ varint seq after the last ‖ varint records ‖ varint erased records ‖ varint bytes ‖ first event time i64 ‖
//!   last i64 ‖ BLAKE3 of the object 32
//!
//! # Constraints
//!
//! - Marks and ranges ascend by log and class, and are never of class control. Those of retention, and the objects of
//!   `archive.list`, name only their author's logs.
//! - A fork record has both complete signed headers, the one with the lower hash first.
//! - `control.versions` has 32 bytes per document, in order: the hash of the version's last change, or zeros to disable
//!   the document.
//! - A record has at most 256 documents and 128 KiB of changes. A document's kind is a name (`rule`). Its own name is 1
//!   to 128 ASCII letters, digits, `-`, `_` or `.`.
//! - A rule too long for one change is split into documents of kind `rule-part`, each named by the hash of its single
//!   change. The rule's own text lists these names.
//! - Other names are 1 to 63 ASCII letters, digits, `-`, `_` or `.`. A record has at most 8 addresses of 264 visible
//!   ASCII characters. A reason is at most 1,024 bytes, the filter of a token or hold 4,096.

use vigil_model::{ClassSet, List, LogId, RecordBuilder, Records, SignedHeader, Value, put_varint};

use super::checkpoint::{push_checkpoint, push_witness};
use super::cold_storage::push_cold_objects;
use super::document::{named, push_changes, push_choices};
use super::erasure::{self, push_erase, push_erased};
use super::hold::{push_hold, push_release};
use super::placement::{place_message, push_assign, push_place};
use super::retention::{push_ranges, push_recovery, push_retire};
use super::roles::push_role;
use super::storage_policy::push_storage;
use super::waivers::push_waivers;
use super::{Adopted, ControlError, ControlRecord, Op, Profile, Role, Scope, validate};

/// Appends `record` in its canonical form, with its own time as event time. Nothing is appended on
/// error.
pub fn write(record: &ControlRecord, out: &mut Records) -> Result<(), ControlError> {
    validate::check(record)?;
    let mut fields = RecordBuilder::new();
    let seen = pack_seen(&record.seen);
    if !seen.is_empty() {
        fields.push("control.seen", Value::Bytes(&seen));
    }
    push_op(&mut fields, &record.op);
    fields.push("message", Value::Str(&message(&record.op)));
    out.push(&mut fields, record.at, false).map_err(|_| ControlError::Malformed("longer than a record may be"))
}

/// Names of the record kinds. They must never change.
pub(super) mod kind {
    pub(in crate::control) const ADMIT: &str = "member.admit";
    /// A kind of its own, because earlier releases would ignore a field and admit a full member.
    pub(in crate::control) const ADMIT_RESTRICTED: &str = "member.admit_restricted";
    pub(in crate::control) const SET_ROLE: &str = "member.role";
    pub(in crate::control) const REMOVE: &str = "member.remove";
    pub(in crate::control) const VOID: &str = "member.void";
    pub(in crate::control) const STORED: &str = "member.stored";
    pub(in crate::control) const STOLEN: &str = "member.stolen";
    pub(in crate::control) const RENAME: &str = "member.rename";
    pub(in crate::control) const ADDRESSES: &str = "member.addresses";
    pub(in crate::control) const CREATE_TOKEN: &str = "token.create";
    pub(in crate::control) const REVOKE_TOKEN: &str = "token.revoke";
    pub(in crate::control) const FORK: &str = "log.fork";
    pub(in crate::control) const ERASE: &str = "event.erase";
    pub(in crate::control) const ERASED: &str = "event.erased";
    pub(in crate::control) const HOLD: &str = "hold.place";
    pub(in crate::control) const RELEASE: &str = "hold.release";
    pub(in crate::control) const RETIRE: &str = "retention.mark";
    pub(in crate::control) const COLD_OBJECTS: &str = "archive.list";
    pub(in crate::control) const REPLACE_OBJECTS: &str = "archive.replace";
    pub(in crate::control) const EXPIRE: &str = "retention.expire";
    pub(in crate::control) const RECOVER: &str = "retention.recover";
    pub(in crate::control) const STORAGE: &str = "member.storage";
    pub(in crate::control) const PLACE: &str = "placement.set";
    pub(in crate::control) const ASSIGN: &str = "placement.assign";
    pub(in crate::control) const ACCEPT_LOSS: &str = "loss.accept";
    pub(in crate::control) const WITHDRAW_LOSS: &str = "loss.withdraw";
    pub(in crate::control) const ALLOW_COMPACTION: &str = "compaction.allow";
    pub(in crate::control) const WAIVE: &str = "compaction.waive";
    pub(in crate::control) const SEARCH: &str = "erasure.search";
    pub(in crate::control) const SEARCHED: &str = "erasure.searched";
    pub(in crate::control) const UNREACHED: &str = "erasure.unreached";
    pub(in crate::control) const CLEANED: &str = "erasure.cleaned";
    pub(in crate::control) const FILES: &str = "erasure.files";
    pub(in crate::control) const MENTIONS: &str = "erasure.mentions";
    pub(in crate::control) const LATE_FILTER: &str = "erasure.late_filter";
    pub(in crate::control) const TABLE: &str = "table.declare";
    pub(in crate::control) const TABLE_SEARCHED: &str = "table.searched";
    pub(in crate::control) const TABLE_CLEANED: &str = "table.cleaned";
    pub(in crate::control) const TABLE_FORGET: &str = "table.forget";
    pub(in crate::control) const CHECKPOINT: &str = "checkpoint";
    pub(in crate::control) const WITNESS: &str = "checkpoint.witness";
    pub(in crate::control) const CHANGE: &str = "document.change";
    pub(in crate::control) const ACTIVATE: &str = "document.activate";
}

fn push_op(fields: &mut RecordBuilder, op: &Op) {
    match op {
        Op::Admit { node, name, profile, adopted, restricted } => {
            fields.push("control.kind", Value::Str(if *restricted { kind::ADMIT_RESTRICTED } else { kind::ADMIT }));
            fields.push("control.node", Value::Str(&node.to_string()));
            fields.push("control.name", Value::Str(name));
            fields.push("control.profile", Value::Str(profile.name()));
            if !adopted.is_empty() {
                fields.push("control.adopted", Value::Bytes(&pack_adopted(adopted)));
            }
        }
        Op::SetRole { node, version, role, positions } => push_role(fields, node, *version, role, positions),
        Op::Remove { node, positions, reason } => {
            fields.push("control.kind", Value::Str(kind::REMOVE));
            fields.push("control.node", Value::Str(&node.to_string()));
            fields.push("control.reason", Value::Str(reason));
            fields.push("control.positions", Value::Bytes(&pack_positions(positions)));
        }
        Op::Void { node, positions } => {
            fields.push("control.kind", Value::Str(kind::VOID));
            fields.push("control.node", Value::Str(&node.to_string()));
            fields.push("control.positions", Value::Bytes(&pack_positions(positions)));
        }
        Op::Stored { node, positions } => {
            fields.push("control.kind", Value::Str(kind::STORED));
            fields.push("control.node", Value::Str(&node.to_string()));
            fields.push("control.positions", Value::Bytes(&pack_positions(positions)));
        }
        Op::Stolen { node } => {
            fields.push("control.kind", Value::Str(kind::STOLEN));
            fields.push("control.node", Value::Str(&node.to_string()));
        }
        Op::Rename { node, name } => {
            fields.push("control.kind", Value::Str(kind::RENAME));
            fields.push("control.node", Value::Str(&node.to_string()));
            fields.push("control.name", Value::Str(name));
        }
        Op::Addresses { addresses } => {
            fields.push("control.kind", Value::Str(kind::ADDRESSES));
            let mut items = Vec::new();
            addresses.iter().for_each(|address| Value::Str(address).encode(&mut items));
            fields.push("control.addresses", Value::List(List::from_encoded(&items)));
        }
        Op::CreateToken { id, hash, name, role, scope, expires } => {
            fields.push("control.kind", Value::Str(kind::CREATE_TOKEN));
            fields.push("control.token", Value::Str(&id.to_string()));
            fields.push("control.hash", Value::Str(&hash.to_hex()));
            fields.push("control.name", Value::Str(name));
            fields.push("control.role", Value::Str(role.name()));
            push_classes(fields, scope.classes);
            if scope.named && scope.classes == Scope::default().classes {
                fields.push("control.classes_named", Value::Bool(true));
            }
            if !scope.filter.is_empty() {
                fields.push("control.filter", Value::Str(&scope.filter));
            }
            if scope.limits_writes {
                fields.push("control.limits_writes", Value::Bool(true));
            }
            if let Some(writable) = scope.writable {
                fields.push("control.writable_set", Value::Int(i64::from(writable.0)));
            }
            if let Some(expires) = expires {
                fields.push("control.expires", Value::Time(*expires));
            }
        }
        Op::RevokeToken { id } => {
            fields.push("control.kind", Value::Str(kind::REVOKE_TOKEN));
            fields.push("control.token", Value::Str(&id.to_string()));
        }
        Op::Fork { lower, upper } => push_fork(fields, lower, upper),
        Op::Erase { request, targets, reason } => push_erase(fields, request, targets, reason),
        Op::Erased { request, destroyed, absent, held } => push_erased(fields, request, [*destroyed, *absent, *held]),
        Op::Hold { .. } => push_hold(fields, op),
        Op::Release { id } => push_release(fields, id),
        Op::Retire { positions } => push_retire(fields, positions),
        Op::Expire { ranges } => push_ranges(fields, kind::EXPIRE, ranges),
        Op::AllowCompaction => fields.push("control.kind", Value::Str(kind::ALLOW_COMPACTION)),
        Op::Waive { waivers } => push_waivers(fields, waivers),
        Op::AcceptLoss { ranges } => push_ranges(fields, kind::ACCEPT_LOSS, ranges),
        Op::WithdrawLoss { accepted_at, ranges } => {
            push_ranges(fields, kind::WITHDRAW_LOSS, ranges);
            fields.push("control.accepted_at", Value::Time(*accepted_at));
        }
        Op::Recover { originals, copies } => push_recovery(fields, originals, copies),
        Op::Storage { version, policy } => push_storage(fields, *version, policy),
        Op::Place { class, version, rule } => push_place(fields, *class, *version, *rule),
        Op::Assign { class, author, version, holders } => push_assign(fields, *class, author, *version, holders),
        Op::Coverage { request, step } => step.push(fields, request),
        Op::Table { table, step } => step.push(fields, table),
        Op::ColdObjects { objects } => push_cold_objects(fields, kind::COLD_OBJECTS, objects),
        Op::ReplaceObjects { objects } => push_cold_objects(fields, kind::REPLACE_OBJECTS, objects),
        Op::Checkpoint { positions } => push_checkpoint(fields, positions),
        Op::Witness { node, positions } => push_witness(fields, node, positions),
        Op::Change { kind, changes } => push_changes(fields, kind, changes),
        Op::Activate { kind, order, choices } => push_choices(fields, kind, *order, choices),
    }
}

/// Sorts the headers by hash, so that both orders of one fork yield the same record.
fn push_fork(fields: &mut RecordBuilder, a: &SignedHeader, b: &SignedHeader) {
    let (lower, upper) = if (a.hash, a.bytes()) <= (b.hash, b.bytes()) { (a, b) } else { (b, a) };
    fields.push("control.kind", Value::Str(kind::FORK));
    fields.push("control.log", Value::Str(&lower.header.log.to_string()));
    fields.push("control.seq", Value::Int(lower.header.seq.min(i64::MAX as u64) as i64));
    fields.push("control.lower", Value::Bytes(lower.bytes()));
    fields.push("control.upper", Value::Bytes(upper.bytes()));
}

/// Writes the known classes by name for people, and the full set as a number for programs.
pub(super) fn push_classes(fields: &mut RecordBuilder, classes: ClassSet) {
    let mut items = Vec::new();
    classes.iter().for_each(|class| Value::Str(class.name()).encode(&mut items));
    fields.push("control.classes", Value::List(List::from_encoded(&items)));
    fields.push("control.class_set", Value::Int(i64::from(classes.0)));
}

/// Describes an operation in words.
pub(super) fn message(op: &Op) -> String {
    match op {
        Op::Admit { node, name, restricted: true, .. } => format!("{name} ({node}) becomes a restricted member"),
        Op::Admit { node, name, .. } => format!("{name} ({node}) becomes a member"),
        Op::SetRole { node, role, .. } => format!("{node} is a {} member", role.name()),
        Op::Remove { node, reason, .. } if reason.is_empty() => format!("{node} is removed"),
        Op::Remove { node, reason, .. } => format!("{node} is removed: {reason}"),
        Op::Void { node, .. } => format!("what {node} decided during its removal is void"),
        Op::Stored { node, .. } => format!("blocks of {node} are stored here that its remover lacked"),
        Op::Stolen { node } => format!("the key of {node} is stolen"),
        Op::Rename { node, name } => format!("{node} is called {name}"),
        Op::Addresses { addresses } => format!("reached at {}", addresses.join(", ")),
        Op::CreateToken { id, name, role, .. } => format!("token {name} ({id}) is made: {}", role.name()),
        Op::RevokeToken { id } => format!("token {id} is revoked"),
        Op::Fork { lower, .. } => format!("log {} is forked at seq {}", lower.header.log, lower.header.seq),
        Op::Erase { request, targets, .. } => {
            format!("{} events are to be erased (request {request})", erasure::count(targets))
        }
        Op::Erased { request, destroyed, absent, held } => {
            format!("request {request}: {destroyed} events destroyed, {absent} not here, {held} kept by a legal hold")
        }
        Op::Hold { id, name, .. } => format!("legal hold {name} ({id}) is placed"),
        Op::Release { id } => format!("legal hold {id} is released"),
        Op::Retire { positions } => format!("{} classes of logs are retired up to a block", positions.len()),
        Op::ColdObjects { objects } => format!("{} objects are in the archive", objects.len()),
        Op::ReplaceObjects { objects } => format!("{} objects of a removed member are replaced", objects.len()),
        Op::Expire { ranges } => format!("{} ranges of blocks have expired", ranges.len()),
        Op::Storage { .. } => "declares which events it keeps".to_owned(),
        Op::Place { class, rule, .. } => place_message(*class, *rule),
        Op::Assign { class, author, .. } => format!("the {class} of {author} get other holders"),
        Op::AllowCompaction => "this node agrees to the compaction of logs".to_owned(),
        Op::Waive { waivers } => format!("{} runs of expired blocks are no longer needed", waivers.len()),
        Op::AcceptLoss { ranges } => format!("the loss of {} ranges of blocks is accepted", ranges.len()),
        Op::Recover { originals, .. } => format!("{} ranges of deleted blocks are stored again", originals.len()),
        Op::WithdrawLoss { ranges, .. } => format!("{} ranges of lost blocks are back", ranges.len()),
        Op::Coverage { request, step } => step.message(request),
        Op::Table { table, step } => step.message(table),
        Op::Checkpoint { positions } => format!("checkpoint of {} logs", positions.len()),
        Op::Witness { node, positions } => format!("the checkpoint of {} logs by {node} is witnessed", positions.len()),
        Op::Change { kind, changes } => {
            format!("{kind} changed: {}", named(changes.iter().map(|change| &change.document)))
        }
        Op::Activate { kind, choices, .. } => {
            format!("{kind} put in force or switched off: {}", named(choices.iter().map(|choice| &choice.document)))
        }
    }
}

impl Profile {
    /// Returns the profile's name.
    pub fn name(self) -> &'static str {
        match self {
            Profile::Full => "full",
            Profile::Edge => "edge",
        }
    }

    /// The profile with this name.
    pub fn parse(text: &str) -> Option<Profile> {
        [Profile::Full, Profile::Edge].into_iter().find(|profile| profile.name() == text)
    }
}

impl Role {
    /// All roles, weakest first.
    pub const ALL: [Role; 4] = [Role::Reader, Role::Writer, Role::Operator, Role::Admin];

    /// Returns the role's name.
    pub fn name(self) -> &'static str {
        match self {
            Role::Reader => "reader",
            Role::Writer => "writer",
            Role::Operator => "operator",
            Role::Admin => "admin",
        }
    }

    /// The role with this name.
    pub fn parse(text: &str) -> Option<Role> {
        Role::ALL.into_iter().find(|role| role.name() == text)
    }
}

fn pack_seen(seen: &[(LogId, u64)]) -> Vec<u8> {
    let mut out = Vec::with_capacity(seen.len() * 51);
    for (log, blocks) in seen {
        out.extend_from_slice(&log.node.0);
        out.extend_from_slice(&log.epoch.0);
        put_varint(&mut out, *blocks);
    }
    out
}

pub(super) fn pack_positions(positions: &[(LogId, u64)]) -> Vec<u8> {
    let mut out = Vec::with_capacity(positions.len() * 19);
    for (log, blocks) in positions {
        out.extend_from_slice(&log.epoch.0);
        put_varint(&mut out, *blocks);
    }
    out
}

fn pack_adopted(adopted: &[Adopted]) -> Vec<u8> {
    let mut out = Vec::with_capacity(adopted.len() * 83);
    for adopted in adopted {
        out.extend_from_slice(&adopted.log.epoch.0);
        put_varint(&mut out, adopted.seq);
        out.extend_from_slice(&adopted.hash.0);
        out.extend_from_slice(&adopted.cluster.0);
    }
    out
}
