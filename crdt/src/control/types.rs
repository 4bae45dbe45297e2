//! Data types of membership and access control.

use std::sync::Arc;

use vigil_model::{Class, ClassSet, ClusterId, Hash, HoldId, LogId, NodeId, RequestId, SignedHeader, Timestamp};

use super::{Change, Choice, ColdObject, LogPrefix, Mark, Target};
use super::{CoverageStep, ExpiredRange, MemberRole, PlacementRule, StoragePolicy, TableStep};
use crate::Waiver;

/// Hash domain for deriving a cluster id from its founder's key.
pub const CLUSTER_DOMAIN: &str = "vigil cluster of one v1";

/// What a member replicates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Profile {
    /// All data.
    #[default]
    Full,
    /// Its own data, plus the classes of other nodes that every member replicates.
    Edge,
}

/// The permissions of a token. Each role includes the ones before it, except that a writer cannot read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Role {
    /// May query.
    Reader,
    /// May ingest events, but not query.
    Writer,
    /// May query, ingest, view peers and status, and start a sync.
    Operator,
    /// May do everything, including managing members and tokens.
    Admin,
}

/// Restrictions on a token within its role.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Scope {
    /// Classes that the token may query; see [`Scope::visible`].
    pub classes: ClassSet,
    /// Whether the token's creator listed the classes explicitly, even if they equal the default.
    pub named: bool,
    /// A VQL filter that is joined to every query with AND; empty for none.
    pub filter: String,
    /// Whether the filter also limits the events that the token may write. Tokens of earlier releases lack this.
    pub limits_writes: bool,
    /// The classes that the token may write. Tokens of earlier releases lack this, and write all that their role allows.
    pub writable: Option<ClassSet>,
}

impl Scope {
    /// Whether it was granted by a release in which classes did not limit writing, and every reader had the audit log.
    pub fn is_of_earlier_release(&self) -> bool {
        self.writable.is_none()
    }

    /// Returns the classes that may actually be queried. A filter is written for log events; other classes have
    /// different fields, so a filter such as `NOT team:red` would pass all of their events. With a filter, other
    /// classes are therefore visible only if listed explicitly.
    pub fn visible(&self) -> ClassSet {
        let all = Scope::default().classes;
        let is_open = self.filter.is_empty() || self.named || self.classes != all;
        if is_open { self.classes } else { ClassSet::one(Class::Logs) }
    }
}

impl Default for Scope {
    fn default() -> Scope {
        let classes = ClassSet::ALL.without(ClassSet::one(Class::Control));
        Scope { classes, named: false, filter: String::new(), limits_writes: false, writable: None }
    }
}

/// The public id of a token: a prefix of the hash of its secret.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct TokenId(pub [u8; 8]);

impl TokenId {
    /// The id of the token whose secret has this hash.
    pub fn of(hash: &Hash) -> TokenId {
        TokenId(*hash.0.first_chunk().expect("a hash has 32 bytes"))
    }

    /// Parses 16 hexadecimal characters.
    pub fn parse(text: &str) -> Option<TokenId> {
        let digit = |at: usize| u8::from_str_radix(text.get(2 * at..2 * at + 2)?, 16).ok();
        let plain = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let mut id = TokenId::default();
        for (at, byte) in id.0.iter_mut().enumerate() {
            *byte = plain.then(|| digit(at))??;
        }
        Some(id)
    }
}

impl std::fmt::Display for TokenId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// A log that a node wrote before it joined, adopted unchanged.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Adopted {
    pub log: LogId,
    /// Seq of its last block.
    pub seq: u64,
    /// Hash of that block's header.
    pub hash: Hash,
    /// The cluster that it was written for.
    pub cluster: ClusterId,
}

/// The operation of a control record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Op {
    /// Admits a node as a member.
    Admit {
        /// The node's key.
        node: NodeId,
        /// Human-readable name.
        name: String,
        /// Replication profile.
        profile: Profile,
        /// Logs that the node wrote before it joined.
        adopted: Vec<Adopted>,
        /// Whether it starts as a restricted member without grants.
        restricted: bool,
    },
    /// Restricts a member, replaces its grants, or gives it full rights.
    SetRole {
        /// The member's key.
        node: NodeId,
        /// Counts the changes for this member. The highest wins, and among equals the more restrictive.
        version: u32,
        role: MemberRole,
        /// Log and number of blocks that keep the former role. Unlisted logs have the new one throughout.
        positions: Vec<(LogId, u64)>,
    },
    /// Removes a member permanently. Each listed log counts up to its position; unlisted logs do not count at all.
    Remove {
        /// The member's key.
        node: NodeId,
        /// Log and number of blocks that count.
        positions: Vec<(LogId, u64)>,
        /// Human-readable reason.
        reason: String,
    },
    /// Voids a member's control records beyond these positions, once it is removed. Its events count up to the
    /// positions of the removal, which may be later.
    Void {
        /// The member's key.
        node: NodeId,
        /// Log and number of blocks whose control records count. Those of unlisted logs do not count at all.
        positions: Vec<(LogId, u64)>,
    },
    /// States that the author had stored blocks of a removed member beyond the positions of its removal.
    Stored {
        /// The removed member's key.
        node: NodeId,
        /// Log and number of blocks that the author holds.
        positions: Vec<(LogId, u64)>,
    },
    /// Marks a member's key as stolen. Once it is removed, nothing beyond the positions of the removal counts.
    Stolen {
        /// The member's key.
        node: NodeId,
    },
    /// Renames a member.
    Rename {
        /// The member's key.
        node: NodeId,
        /// The new name.
        name: String,
    },
    /// Publishes the addresses of the record's author.
    Addresses {
        /// `host:port` of its peer port, best first, at most 8.
        addresses: Vec<String>,
    },
    /// Creates a token.
    CreateToken {
        /// Public id.
        id: TokenId,
        /// BLAKE3 of the secret, domain `vigil token v1`.
        hash: Hash,
        /// Human-readable name.
        name: String,
        role: Role,
        /// Restrictions within the role.
        scope: Scope,
        /// Expiry time, if any.
        expires: Option<Timestamp>,
    },
    /// Revokes a token permanently.
    RevokeToken { id: TokenId },
    /// Proof that one author signed two headers for the same position. It is self-verifying, so any node may write it.
    Fork {
        /// The header with the lower hash, once written.
        lower: Box<SignedHeader>,
        /// The conflicting header.
        upper: Box<SignedHeader>,
    },
    /// Requests the erasure of events on all nodes. Identifies the events and contains none of their content.
    Erase {
        /// The request id. Other records may add events to the same request.
        request: RequestId,
        /// The events, grouped by body and sorted.
        targets: Vec<Target>,
        /// Human-readable reason.
        reason: String,
    },
    /// Receipt: the author has carried out all that it knows of a request. A later receipt supersedes an earlier one.
    Erased {
        request: RequestId,
        /// Events that are destroyed in the bodies that it holds.
        destroyed: u64,
        /// Events of bodies that it does not hold.
        absent: u64,
        /// Events retained under a legal hold.
        held: u64,
    },
    /// Places a legal hold: matching events must not be erased or retired on any node.
    Hold {
        id: HoldId,
        /// Human-readable name.
        name: String,
        /// Inclusive lower bound on event time; `None` for unbounded.
        from: Option<Timestamp>,
        /// Exclusive upper bound on event time; `None` for unbounded.
        to: Option<Timestamp>,
        /// The classes that the hold covers.
        classes: ClassSet,
        /// A VQL filter; empty matches everything. On a node that cannot parse it, it matches everything.
        filter: String,
        /// Human-readable reason.
        reason: String,
    },
    /// Releases a legal hold permanently.
    Release { id: HoldId },
    /// Retires the author's logs below these positions on all nodes.
    Retire {
        /// Marks for the author's own logs, sorted by log and class.
        positions: Vec<Mark>,
    },
    /// Expires ranges of bodies above the marks of the author's logs, on all nodes.
    Expire {
        /// Ranges of the author's own logs, sorted by log, class and seq.
        ranges: Vec<ExpiredRange>,
    },
    /// Declares which bodies the author keeps.
    Storage {
        /// Counts the author's declarations. The highest wins.
        version: u32,
        policy: StoragePolicy,
    },
    /// Says on how many members the bodies of a class are kept.
    Place {
        class: Class,
        /// Counts the changes for this class. The highest wins.
        version: u32,
        /// `None` keeps them everywhere.
        rule: Option<PlacementRule>,
    },
    /// Chooses other holders for an author's bodies of a class than the ring does.
    Assign {
        class: Class,
        author: NodeId,
        /// Counts the changes for this class and author. The highest wins.
        version: u32,
        holders: Vec<NodeId>,
    },
    /// States that no member holds these bodies, and that an administrator has accepted their loss.
    AcceptLoss {
        /// Sorted by log, class and seq.
        ranges: Vec<ExpiredRange>,
    },
    /// States that the author holds bodies whose loss was accepted.
    WithdrawLoss {
        /// Later acceptances stand.
        accepted_at: Timestamp,
        /// Sorted by log, class and seq.
        ranges: Vec<ExpiredRange>,
    },
    /// States that the author has stored the events of deleted bodies again. No member keeps the originals any more.
    Recover {
        /// Sorted by log, class and seq.
        originals: Vec<ExpiredRange>,
        /// The blocks of the author among which the copies are.
        copies: ExpiredRange,
    },
    /// Records a step towards reaching all events of an erasure request.
    Coverage { request: RequestId, step: CoverageStep },
    /// Records a step concerning the table of the lake that has this id.
    Table { table: String, step: TableStep },
    /// Lists objects that replace those of a removed member in cold storage, after an erasure.
    ReplaceObjects {
        /// Sorted by log, class and blocks.
        objects: Vec<ColdObject>,
    },
    /// Lists bodies of the author's logs that are also in cold storage.
    ColdObjects {
        /// Objects of the author's own logs, sorted by log, class and blocks.
        objects: Vec<ColdObject>,
    },
    /// States that the author holds these logs up to these positions.
    Checkpoint {
        /// Sorted by log.
        positions: Vec<LogPrefix>,
    },
    /// Confirms that another member's checkpoint matches the author's own copy.
    Witness {
        /// The author of the checkpoint.
        node: NodeId,
        /// A copy of the checkpoint's positions.
        positions: Vec<LogPrefix>,
    },
    /// States that the author takes summaries in place of waived blocks, and agrees that members prune those.
    AllowCompaction,
    /// States that no member needs these blocks any more.
    Waive {
        /// Signed by the author, and sorted by log and seq.
        waivers: Vec<Waiver>,
    },
    /// Changes documents, without enabling the new versions.
    Change {
        /// The document kind, such as `rule`.
        kind: String,
        changes: Arc<[Change]>,
    },
    /// Enables these versions of documents.
    Activate {
        /// The document kind, such as `rule`.
        kind: String,
        /// The author's clock, or just after the latest choice that it knows. The highest value wins.
        order: Timestamp,
        /// The version to enable for each document.
        choices: Arc<[Choice]>,
    },
}

/// A control record as its author wrote it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ControlRecord {
    /// The control heads that the author had seen, as log and number of blocks (headers), sorted by log. A log whose
    /// last control record was seen by another head may be omitted. Used to order names, addresses and erasures. No
    /// right depends on it, because an author can lie about it.
    pub seen: Vec<(LogId, u64)>,
    /// Time by the author's clock. Used for display and expiry, never for ordering.
    pub at: Timestamp,
    pub op: Op,
}

/// A control record and its offset in its body. Records of unknown kinds have no entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    /// Index of the record in the body.
    pub offset: u32,
    pub record: ControlRecord,
}

/// The position of a control record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RecordPosition {
    /// The log; its node is the author.
    pub log: LogId,
    /// Seq of the block.
    pub seq: u64,
    /// Offset in the control body.
    pub offset: u32,
}

/// Whether a member is active or removed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MemberState {
    /// Currently a member.
    Active,
    /// Removed. Holds the lowest number of blocks that count for each log that a removal lists.
    Removed {
        /// Time by the removing node's clock.
        at: Timestamp,
        /// The removing node.
        by: NodeId,
        /// Log and number of blocks.
        positions: Vec<(LogId, u64)>,
    },
}

/// A current or former member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Member {
    /// The member's key.
    pub node: NodeId,
    /// Human-readable name.
    pub name: String,
    /// Whether the name comes from a record. The founder has no admission, so it is named after its key until it is
    /// renamed.
    pub named: bool,
    /// Replication profile.
    pub profile: Profile,
    pub role: MemberRole,
    pub state: MemberState,
    /// The admitting node; the founder's own key for the founder.
    pub by: NodeId,
    /// Time of admission.
    pub since: Timestamp,
    /// Addresses at which it can be reached.
    pub addresses: Vec<String>,
    /// Logs that it wrote before it joined.
    pub adopted: Vec<Adopted>,
}

/// A token, possibly expired or revoked.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Token {
    /// Public id.
    pub id: TokenId,
    /// BLAKE3 of the secret.
    pub hash: Hash,
    /// Human-readable name.
    pub name: String,
    pub role: Role,
    /// Restrictions within the role.
    pub scope: Scope,
    /// Creation time.
    pub created: Timestamp,
    /// The node that created it.
    pub by: NodeId,
    /// Expiry time, if any.
    pub expires: Option<Timestamp>,
    /// Whether it was revoked.
    pub revoked: bool,
}

impl Token {
    /// Whether the token is valid at this time.
    pub fn good_at(&self, now: Timestamp) -> bool {
        !self.revoked && self.expires.is_none_or(|expires| now < expires)
    }
}

/// The reason why an operation is not admissible.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ControlError {
    /// This node is not, or no longer, a member.
    #[error("this node is not a member of the cluster; join again")]
    NotMember,
    /// This node's log does not count from the fork on. A restart begins a new log.
    #[error("the log of this node is forked, and further writes to it are ignored; restart the node")]
    LogForked,
    /// Only a full member may do this.
    #[error("this node is a restricted member and may not do that; use a full member")]
    Restricted,
    /// Only these members, among others, can demote the member.
    #[error("a member can be restricted only on one that has been a full member for longer; use {}", .0.join(" or "))]
    NotSenior(Vec<String>),
    /// No member can demote the member.
    #[error("the longest-standing full member cannot be restricted; remove it, and invite it again as restricted")]
    MostSenior,
    /// Erasures could no longer reach what the member keeps outside its disk.
    #[error(
        "the member has objects in cold storage or writes to the lake, and could no longer erase events there; remove \
         it, and invite it again as restricted"
    )]
    KeepsExternalData,
    /// Nobody could administer the remaining members.
    #[error("this is the last full member; give another member full rights first")]
    LastFullMember,
    /// No member has this key.
    #[error("there is no member {0}; see `vigil peers`")]
    Unknown(NodeId),
    /// The node is already a member.
    #[error("{0} is a member already")]
    AlreadyMember(NodeId),
    /// The node was removed, which is permanent.
    #[error("{node} was removed on {at}; it may join again with a new key (an empty data directory)")]
    WasRemoved {
        /// The removed node.
        node: NodeId,
        /// Time of removal.
        at: Timestamp,
    },
    /// Another member has this name.
    #[error("another member is called `{0}`; choose another name")]
    NameTaken(String),
    /// The name is invalid.
    #[error("a name has 1 to 63 letters, digits, `-`, `_` or `.`: `{0}`")]
    Name(String),
    /// No token with this id.
    #[error("there is no token {0}; see `vigil token list`")]
    UnknownToken(String),
    /// No hold with this id, or it is released.
    #[error("there is no active legal hold {0}; see `vigil privacy hold list`")]
    UnknownHold(HoldId),
    /// A list that is too long.
    #[error("too many {what}: {count}, at most {max}")]
    TooMany {
        /// Description of the items.
        what: &'static str,
        /// Actual number.
        count: usize,
        /// Maximum number.
        max: usize,
    },
    /// The record violates a format rule.
    #[error("malformed control record: {0}")]
    Malformed(&'static str),
}
