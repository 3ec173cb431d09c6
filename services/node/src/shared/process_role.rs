//! The roles that a process of a cluster can have.

use frontdesk_presence_core::NodeRole;

/// In the order in which a local cluster starts them. The names are those on the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display, strum::IntoStaticStr, clap::ValueEnum)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum ProcessRole {
    Presence,
    // It runs all other roles in one process.
    Node,
    Desk,
    Sessions,
    Queueing,
    Routing,
    Assistant,
    Courier,
    Gateway,
}

impl ProcessRole {
    pub(crate) fn includes(self, role: Self) -> bool {
        self == role || self == Self::Node
    }

    /// The roles with which the process joins the cluster. A voter is no member.
    pub(crate) fn member_roles(self) -> Vec<NodeRole> {
        let roles = [
            (Self::Desk, NodeRole::Desk),
            (Self::Sessions, NodeRole::Sessions),
            (Self::Queueing, NodeRole::Queueing),
            (Self::Routing, NodeRole::Routing),
            (Self::Assistant, NodeRole::Assistant),
            (Self::Courier, NodeRole::Courier),
            (Self::Gateway, NodeRole::Gateway),
        ];
        roles.into_iter().filter(|(role, _)| self.includes(*role)).map(|(_, role)| role).collect()
    }

    pub(crate) fn uses_postgres(self) -> bool {
        self == Self::Sessions || self.uses_files()
    }

    pub(crate) fn uses_files(self) -> bool {
        self == Self::Gateway || self.uses_desk_tables()
    }

    pub(crate) fn uses_desk_tables(self) -> bool {
        matches!(self, Self::Desk | Self::Courier | Self::Node)
    }

    pub(crate) fn uses_redis(self) -> bool {
        matches!(self, Self::Sessions | Self::Routing | Self::Courier | Self::Gateway | Self::Node)
    }
}
