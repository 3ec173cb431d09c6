//! Identifiers, each with a type of its own, checked when they are parsed.
//!
//! Ids that Frontdesk generates are UUIDv7. People choose the names of sites and queues.

use crate::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use uuid::Uuid;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{id_kind} {problem}")]
pub struct InvalidId {
    id_kind: &'static str,
    problem: &'static str,
}

macro_rules! uuid_ids {
    ($($(#[$doc:meta])* $name:ident = $what:literal;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[derive(Debug, derive_more::Display, JsonSchema)]
        #[serde(transparent)]
        pub struct $name(Uuid);

        impl $name {
            /// For a UUID that is known to be such an id.
            pub const fn from_uuid(id: Uuid) -> Self {
                Self(id)
            }

            pub const fn as_uuid(self) -> Uuid {
                self.0
            }

            /// Big-endian, as stored.
            pub const fn as_bytes(&self) -> &[u8; 16] {
                self.0.as_bytes()
            }
        }

        impl FromStr for $name {
            type Err = InvalidId;
            fn from_str(s: &str) -> Result<Self, InvalidId> {
                match Uuid::try_parse(s) {
                    Ok(id) if !id.is_nil() => Ok(Self(id)),
                    _ => Err(InvalidId { id_kind: $what, problem: "is not a UUID" }),
                }
            }
        }
    )*};
}

uuid_ids! {
    /// A conversation. Its id determines the shard.
    ConversationId = "conversation id";
    /// A visitor of a site.
    VisitorId = "visitor id";
    /// The record of a customer.
    CustomerId = "customer id";
    /// An organisation to which customers belong.
    CompanyId = "company id";
    /// An agent or supervisor.
    AgentId = "agent id";
    /// One offer of one conversation to one agent.
    OfferId = "offer id";
    /// An uploaded file.
    AttachmentId = "attachment id";
    /// One connection of a client to a gateway.
    ConnectionId = "connection id";
    /// An article in all its languages.
    ArticleId = "article id";
    /// An entry of the audit log.
    AuditId = "audit id";
    /// A presence group, and with it a cluster. A database names the one that may write to it.
    PresenceGroupId = "presence group id";
}

/// An id after `or` is valid too, although it breaks the rules for those that people choose.
macro_rules! slug_ids {
    ($($(#[$doc:meta])* $name:ident = $what:literal $(or $reserved:ident)?;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, JsonSchema)]
        #[serde(transparent)]
        #[schemars(transform = Format::Id)]
        pub struct $name(Arc<str>);

        impl $name {
            pub const MAX_BYTES: usize = 64;

            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl FromStr for $name {
            type Err = InvalidId;
            fn from_str(s: &str) -> Result<Self, InvalidId> {
                match slug_problem(s) {
                    $(Some(_) if s == $reserved => Ok(Self(Arc::from(s))),)?
                    Some(problem) => Err(InvalidId { id_kind: $what, problem }),
                    None => Ok(Self(Arc::from(s))),
                }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
                let s = String::deserialize(d)?;
                s.parse().map_err(serde::de::Error::custom)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({})", stringify!($name), self.0)
            }
        }
    )*};
}

slug_ids! {
    /// A site (brand, website), which is a tenant. 1–64 characters of `[a-z0-9-]`.
    SiteId = "site" or PLATFORM_SITE;
    /// A queue of a site. 1–64 characters of `[a-z0-9-]`.
    QueueId = "queue";
    /// Opening hours of a site. 1–64 characters of `[a-z0-9-]`.
    CalendarId = "calendar";
    /// A named priority of a site. 1–64 characters of `[a-z0-9-]`.
    PriorityId = "priority";
    /// A field of a site's conversations. 1–64 characters of `[a-z0-9-]`.
    FieldId = "field";
    /// A question of a site. 1–64 characters of `[a-z0-9-]`.
    QuestionId = "question";
    /// An ability of agents, which may be a language. 1–64 characters of `[a-z0-9-]`.
    SkillId = "skill";
    /// An action of the assistant. 1–64 characters of `[a-z0-9-]`.
    ActionId = "action";
    /// A webhook of a site. 1–64 characters of `[a-z0-9-]`.
    WebhookId = "webhook";
    /// A process of the cluster: its name and its incarnation. A restarted process has a new id.
    NodeId = "node";
}

/// No version has let anybody give this name to a site.
const PLATFORM_SITE: &str = "_platform";

impl SiteId {
    /// The record with the operator's keys and the settings that apply to all sites. It is stored
    /// like a site, but has no conversations and no staff.
    pub fn platform() -> Self {
        Self(PLATFORM_SITE.into())
    }

    pub fn is_platform(&self) -> bool {
        self.as_str() == PLATFORM_SITE
    }
}

pub fn slug_problem(s: &str) -> Option<&'static str> {
    if s.is_empty() {
        Some("is empty")
    } else if s.len() > 64 {
        Some("is longer than 64 bytes")
    } else if !s.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-') {
        Some("has characters other than a-z, 0-9 and -")
    } else {
        None
    }
}

/// The sender's own id of a message, 1–64 bytes. It makes retries safe (guarantee P3 in the
/// handbook).
///
/// The server derives ids too, for example so that a reply which two agents resend leaves once. A
/// client who could take such an id first would suppress that message. So each derived id begins
/// with `~`, and no client may choose one that does. `parse` accepts both, and is for stored ids.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(transparent)]
pub struct ClientMsgId(Arc<str>);

impl ClientMsgId {
    pub const MAX_BYTES: usize = 64;
    const DERIVED_MARK: char = '~';

    /// An id that the server makes itself. `name` must have at most 63 bytes and no control
    /// character, so it must never contain text from outside.
    pub fn derived(name: impl fmt::Display) -> Self {
        format!("{}{name}", Self::DERIVED_MARK).parse().expect("a derived id is short and plain")
    }

    /// Reads the id that a client has chosen for a message, a note or a request.
    pub fn from_client(text: &str) -> Result<Self, InvalidId> {
        if text.starts_with(Self::DERIVED_MARK) {
            return Err(InvalidId { id_kind: "client_msg_id", problem: "must not begin with ~" });
        }
        text.parse()
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Does not copy the text.
    pub fn to_arc(&self) -> Arc<str> {
        self.0.clone()
    }
}

impl FromStr for ClientMsgId {
    type Err = InvalidId;
    fn from_str(s: &str) -> Result<Self, InvalidId> {
        let problem = if s.is_empty() {
            "is empty"
        } else if s.len() > Self::MAX_BYTES {
            "is longer than 64 bytes"
        } else if s.contains(char::is_control) {
            // PostgreSQL cannot store U+0000 in a text column.
            "contains a control character"
        } else {
            return Ok(Self(Arc::from(s)));
        };
        Err(InvalidId { id_kind: "client_msg_id", problem })
    }
}

impl<'de> Deserialize<'de> for ClientMsgId {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        String::deserialize(d)?.parse().map_err(serde::de::Error::custom)
    }
}

/// Position of an event in its conversation: 1, 2, 3 …; 0 is before the first event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Seq(u32);

impl Seq {
    /// Before the first event.
    pub const ZERO: Self = Self(0);

    pub const fn new(seq: u32) -> Self {
        Self(seq)
    }

    pub const fn get(self) -> u32 {
        self.0
    }

    /// The next position. Panics past `u32::MAX`, which 30 events a second reach in four and a half
    /// years. The conversation rejects commands long before.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for Seq {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Generation of a shard's ownership: the Raft log index of its assignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Epoch(u64);

impl Epoch {
    pub const fn new(epoch: u64) -> Self {
        Self(epoch)
    }

    pub const fn get(self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_slugs_are_rejected() {
        assert!("acme-eu-1".parse::<SiteId>().is_ok());
        for bad in ["", "Acme", "a b", "ä", &"x".repeat(65)] {
            assert!(bad.parse::<QueueId>().is_err(), "{bad:?}");
        }
        assert!(serde_json::from_str::<SiteId>("\"No\"").is_err());
    }

    #[test]
    fn message_ids_are_checked_when_deserialized() {
        let read = |id: &str| serde_json::from_str::<ClientMsgId>(&format!("{id:?}"));
        let longest = "x".repeat(ClientMsgId::MAX_BYTES);
        assert!(read("m1").is_ok() && read(&longest).is_ok());
        assert!(read("").is_err() && read(&format!("{longest}x")).is_err());
    }

    #[test]
    fn message_ids_with_control_characters_are_rejected() {
        for id in ["a\0b", "a\n", "\u{7f}", "\u{85}"] {
            assert!(id.parse::<ClientMsgId>().is_err(), "{id:?}");
        }
        assert!("ä 1/😀".parse::<ClientMsgId>().is_ok());
    }

    #[test]
    fn client_cannot_choose_a_derived_message_id() {
        let derived = ClientMsgId::derived("again:3");

        assert!(ClientMsgId::from_client(derived.as_str()).is_err());
        assert_ne!(ClientMsgId::from_client("again:3").unwrap(), derived);
        assert_eq!(derived.as_str().parse(), Ok(derived));
    }

    #[test]
    fn nil_and_malformed_uuids_are_rejected() {
        assert!("00000000-0000-0000-0000-000000000000".parse::<AgentId>().is_err());
        assert!("zzz".parse::<AgentId>().is_err());
    }
}
