//! Keeps presence and the connected agents informed about each other.
//!
//! In a team of thousands, a call for each workspace and each change would cost more than the chats
//! do, so everything here is shared. The voters stream each change of an agent, and gateways and
//! couriers read their own copy. They ask a voter only while that stream is down. A gateway loads a
//! site's accounts with one call, and keeps them until one of them changes. Sign-outs are frequent,
//! so they have their own topic in the change feed, and do not outdate the accounts.
//!
//! The roster sorts agents and accounts once for all readers (`frontdesk_desk_core::team_roster`),
//! and `ListTeam` returns at most 50 colleagues from it. When a gateway dies, its agents all
//! reconnect at once, so each other gateway gathers them into one Raft write every 25 ms.

pub(crate) mod agent_profiles;
pub(crate) mod open_requests;
pub(crate) mod staffed_sites;
