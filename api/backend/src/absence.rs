//! Why a node cannot read an event, after it has looked on its disk, at the holders and in cold storage.

/// Why an event cannot be read. Only [`Absence::Unreachable`] and [`Absence::Unknown`] can pass.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Absence {
    #[error("retention has deleted it")]
    Expired,
    #[error("it was erased")]
    Erased,
    #[error("it cannot be reached for now: {0}")]
    Unreachable(Obstacle),
    /// It was deleted before its time, its loss was accepted, or it follows a fork or the removal of its author.
    #[error("it is lost to the cluster")]
    Lost,
    /// The log has no such event, as far as this node has received it and may read it.
    #[error("this node does not know it")]
    Unknown,
}

/// What keeps a node from reading an event that may still exist.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    #[error("no connected member holds it")]
    NoHolder,
    #[error("it is only on other members, which this node does not ask (query.remote)")]
    MembersNotAsked,
    #[error("it is in cold storage, which this node does not read for this request")]
    ColdStorageNotRead,
    #[error("it is in cold storage that neither this node nor a connected member can read")]
    NoColdStorage,
    /// A disk, a connected member or cold storage has failed. The text says which, and how.
    #[error("{0}")]
    Failed(String),
}

impl Absence {
    /// Whether asking again may find the event.
    pub fn can_pass(&self) -> bool {
        matches!(self, Absence::Unreachable(_) | Absence::Unknown)
    }
}
