//! The entries of the audit log, and which accesses to a conversation get one. The log cannot be
//! erased, so an entry must never describe a customer. Of an outside recipient it keeps only the
//! domain.
//!
//! We offer no way to delete an entry, because somebody who wants to hide an action would use it.

use derive_more::Display;
use frontdesk_conversation::MAX_COPIES;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{AgentId, AuditId, SiteId};
use frontdesk_core::principal::{Participant, ParticipantKind, Principal, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::visitor_ids::{derive_uuid, is_derived_uuid};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::str::FromStr;
use std::sync::Arc;
use uuid::Uuid;

/// A page of 100 entries stays below 2 MB.
pub const MAX_DETAILS_BYTES: usize = 16 * 1024;
pub const MAX_SUBJECT_BYTES: usize = 200;
pub const MAX_NETWORK_ADDRESS_BYTES: usize = 200;
pub const MAX_PAGE_ENTRIES: u32 = 100;

/// An audited action. The methods of the API name further ones in the schema.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[derive(Serialize, Deserialize, Display, schemars::JsonSchema)]
#[serde(transparent)]
pub struct AuditAction(Cow<'static, str>);

impl AuditAction {
    /// Followed a conversation live.
    pub const WATCH: Self = Self::new("watch");
    pub const READ_CONVERSATION: Self = Self::new("read_conversation");
    pub const DOWNLOAD_TRANSCRIPT: Self = Self::new("download_transcript");
    pub const DOWNLOAD_FILE: Self = Self::new("download_file");
    pub const WHISPER: Self = Self::new("whisper");
    pub const EMAIL_TRANSCRIPT: Self = Self::new("email_transcript");
    /// Opened a conversation with the link in an email.
    pub const OPEN_LINK: Self = Self::new("open_link");
    /// Opened a stream over which an API key chats for customers.
    pub const OPEN_RELAY: Self = Self::new("open_relay");
    pub const SET_EMAIL_COPIES: Self = Self::new("set_email_copies");
    /// Removed or replaced the address to which replies go.
    pub const CHANGE_RECIPIENT: Self = Self::new("change_recipient");
    pub const JOIN: Self = Self::new("join");
    pub const DISMISS_GUEST: Self = Self::new("dismiss_guest");
    pub const ASSIGN: Self = Self::new("assign");
    pub const UNASSIGN: Self = Self::new("unassign");
    pub const UPDATE_CONVERSATION: Self = Self::new("update_conversation");
    pub const SET_UP_SITE: Self = Self::new("set_up_site");
    pub const DELETE_SITE: Self = Self::new("delete_site");
    /// Changed a site's suspension, limits or grants.
    pub const CHANGE_SITE_TERMS: Self = Self::new("change_site_terms");
    /// In the platform's log: an operator's key has called a method of a site.
    pub const CALL_IN_SITE: Self = Self::new("call_in_site");
    pub const READ_IN_SITE: Self = Self::new("read_in_site");
    pub const CREATE_API_KEY: Self = Self::new("create_api_key");
    pub const ERASE_CUSTOMER: Self = Self::new("erase_customer");
    /// Erased data again that a restore had brought back.
    pub const REPEAT_ERASURE: Self = Self::new("repeat_erasure");
    /// Created an account for a person or a bot.
    pub const CREATE_ACCOUNT: Self = Self::new("create_account");
    pub const CHANGE_ROLE: Self = Self::new("change_role");
    pub const DISABLE_ACCOUNT: Self = Self::new("disable_account");
    pub const ENABLE_ACCOUNT: Self = Self::new("enable_account");
    /// Changed the queues that an account serves.
    pub const CHANGE_QUEUES: Self = Self::new("change_queues");
    /// Changed another setting of an account, such as its name or its skills.
    pub const UPDATE_ACCOUNT: Self = Self::new("update_account");
    /// Changed a setting of the site that decides who gets in, or who may read.
    pub const CHANGE_ACCESS_SETTING: Self = Self::new("change_access_setting");
    pub const CHANGE_PASSWORD: Self = Self::new("change_password");
    pub const SET_UP_TWO_FACTOR: Self = Self::new("set_up_two_factor");
    pub const REMOVE_TWO_FACTOR: Self = Self::new("remove_two_factor");
    /// Removed two-factor authentication for another person.
    pub const RESET_TWO_FACTOR: Self = Self::new("reset_two_factor");
    /// Changed the name or the picture of one's own account.
    pub const CHANGE_PROFILE: Self = Self::new("change_profile");
    /// Created a link for an invitation or for a new password.
    pub const CREATE_PASSWORD_LINK: Self = Self::new("create_password_link");
    /// Linked an account to a person's identity at an OpenID provider.
    pub const LINK_PROVIDER: Self = Self::new("link_provider");
    pub const SIGN_IN: Self = Self::new("sign_in");
    /// Rejected the sign-in to an existing account. Only the first of a series is recorded.
    pub const REJECTED_SIGN_IN: Self = Self::new("rejected_sign_in");
    /// Called a method without the right to do so. Only a few in an hour are recorded.
    pub const DENIED_CALL: Self = Self::new("denied_call");
    pub const RESOLVE: Self = Self::new("resolve");
    pub const ADD_NOTE: Self = Self::new("add_note");
    pub const MARK_SPAM: Self = Self::new("mark_spam");
    pub const UNMARK_SPAM: Self = Self::new("unmark_spam");
    pub const EDIT_SUBJECT: Self = Self::new("edit_subject");
    pub const REMOVE_OWN_MESSAGE: Self = Self::new("remove_own_message");
    pub const SET_FOLLOWING: Self = Self::new("set_following");
    pub const MARK_UNREAD: Self = Self::new("mark_unread");
    pub const SNOOZE: Self = Self::new("snooze");
    pub const REOPEN: Self = Self::new("reopen");
    pub const INVITE: Self = Self::new("invite");
    /// Put a configuration into force.
    pub const APPLY_CONFIGURATION: Self = Self::new("apply_configuration");
    pub const CREATE_IDENTITY_SECRET: Self = Self::new("create_identity_secret");
    pub const REMOVE_IDENTITY_SECRET: Self = Self::new("remove_identity_secret");

    /// Moved all shards or clients away from a process.
    pub const DRAIN: Self = Self::new("drain");
    pub const MOVE_SHARDS: Self = Self::new("move_shards");
    /// Changed the voters or the leader of the presence group.
    pub const CHANGE_VOTERS: Self = Self::new("change_voters");
    pub const ACTIVATE_FORMAT: Self = Self::new("activate_format");
    /// Gave the database to another cluster.
    pub const TAKE_OVER_DATABASE: Self = Self::new("take_over_database");
    /// Removed the secrets that the encryption key cannot read.
    pub const RESET_WEBHOOK_SECRETS: Self = Self::new("reset_webhook_secrets");

    /// The ways by which a participant takes a conversation out of the desk.
    const DISCLOSURES: [Self; 6] = [
        Self::DOWNLOAD_TRANSCRIPT,
        Self::DOWNLOAD_FILE,
        Self::EMAIL_TRANSCRIPT,
        Self::OPEN_LINK,
        Self::SET_EMAIL_COPIES,
        Self::CHANGE_RECIPIENT,
    ];

    /// The actions that change how a conversation shows, who hears of it, or what leaves the desk.
    const ARRANGEMENTS: [Self; 10] = [
        Self::new("decide_action"),
        Self::MARK_SPAM,
        Self::UNMARK_SPAM,
        Self::MARK_UNREAD,
        Self::EDIT_SUBJECT,
        Self::SET_FOLLOWING,
        Self::new("edit_note"),
        Self::new("edit_message"),
        Self::new("schedule_reply"),
        Self::new("cancel_reply"),
    ];

    /// The reads whose names begin with none of the words that `is_read` knows.
    const OTHER_READS: [Self; 4] = [
        Self::WATCH,
        Self::new("search"),
        Self::new("draft_assistant_test"),
        Self::new("replay_chats"),
    ];

    const fn new(name: &'static str) -> Self {
        Self(Cow::Borrowed(name))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the action only shows data, so that its repetition tells nothing new.
    pub fn is_read(&self) -> bool {
        ["read_", "list_", "download_"].iter().any(|verb| self.0.starts_with(*verb))
            || Self::OTHER_READS.contains(self)
    }

    /// How often the log records this action in the actor's own conversation. A visitor must not
    /// be able to fill the log, and a page downloads its pictures each time it shows them.
    pub fn frequency_for_participant(&self, role: UserRole) -> AuditFrequency {
        if !Self::DISCLOSURES.contains(self) && !Self::ARRANGEMENTS.contains(self) {
            AuditFrequency::Never
        } else if role == UserRole::Visitor || *self == Self::DOWNLOAD_FILE {
            AuditFrequency::FirstTime
        } else {
            AuditFrequency::EveryTime
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AuditFrequency {
    Never,
    FirstTime,
    EveryTime,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("an action has 1 to 40 characters: a-z and _")]
pub struct MalformedAuditActionName;

impl FromStr for AuditAction {
    type Err = MalformedAuditActionName;

    fn from_str(name: &str) -> Result<Self, MalformedAuditActionName> {
        let has_valid_length = (1..=40).contains(&name.len());
        let has_valid_characters = name.bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
        if has_valid_length && has_valid_characters {
            Ok(Self(Cow::Owned(name.to_owned())))
        } else {
            Err(MalformedAuditActionName)
        }
    }
}

/// The account that acted, with the time and the origin of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AuditAuthor {
    pub at: Timestamp,
    pub id: AgentId,
    /// The account's name at that time.
    pub name: Arc<str>,
    /// The account's role at that time.
    pub role: UserRole,
    /// The network address of the request.
    pub network_address: Arc<str>,
}

impl AuditAuthor {
    /// Has neither an id nor a network address, which would be personal data.
    pub fn visitor(at: Timestamp) -> Self {
        let id = AgentId::from_uuid(Uuid::nil());
        Self { at, id, name: "visitor".into(), role: UserRole::Visitor, network_address: "".into() }
    }

    /// The member of the staff who has run a macro, or else a rule that has fired by itself.
    pub fn of_fired_rule(by: &Participant, at: Timestamp) -> Self {
        let is_supervisor = by.kind == ParticipantKind::Supervisor;
        let role = if is_supervisor { UserRole::Supervisor } else { UserRole::Agent };
        let rule = Self { name: "rule".into(), role, ..Self::visitor(at) };
        match by.agent_id() {
            Some(id) => Self { id, name: by.name.clone(), ..rule },
            None => rule,
        }
    }

    /// `None` for a visitor.
    pub fn from_principal(
        principal: &Principal,
        at: Timestamp,
        network_address: impl Into<Arc<str>>,
    ) -> Option<Self> {
        let name = principal.name.clone();
        let role = principal.role;
        let network_address = network_address.into();
        Some(Self { at, id: principal.agent_id()?, name, role, network_address })
    }
}

/// One action, stored before it is carried out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AuditEntry {
    /// An entry that is added twice with the same id is stored once.
    pub id: AuditId,
    pub site: SiteId,
    pub author: AuditAuthor,
    pub action: AuditAction,
    /// Usually the id of a conversation.
    pub subject: String,
    /// A JSON object.
    pub details: String,
}

impl AuditEntry {
    /// An entry that the log stores only the first time, because its id follows from its content.
    pub fn for_first_time(
        site: SiteId,
        author: AuditAuthor,
        action: AuditAction,
        subject: String,
        details: String,
    ) -> Self {
        let id = derive_uuid(&format!("audit {site} {} {action} {subject} {details}", author.id));
        Self { id: AuditId::from_uuid(id), site, author, action, subject, details }
    }

    /// Gives the same id to all equal reads of an hour, so that a page that polls, or a script that
    /// repeats a call, adds one entry. A read of other data or from another network address differs.
    pub fn merge_repeated_reads(self) -> Self {
        if !self.action.is_read() || self.is_for_first_time() {
            return self;
        }

        let Self { site, author, action, subject, details, .. } = &self;
        let hour = author.at.as_millis() / Millis::from_mins(60).get();
        let reader = format!("{site} {} {}", author.id, author.network_address);
        let id = derive_uuid(&format!("read {hour} {reader} {action} {subject} {details}"));
        Self { id: AuditId::from_uuid(id), ..self }
    }

    pub fn is_for_first_time(&self) -> bool {
        is_derived_uuid(self.id.as_uuid())
    }

    pub fn position(&self) -> AuditPosition {
        AuditPosition { at: self.author.at, id: self.id }
    }
}

/// A position in the log of a site, which is ordered by time. Its text is a page token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Display)]
#[display("{}.{id}", at.as_millis())]
pub struct AuditPosition {
    pub at: Timestamp,
    /// Orders entries of the same time.
    pub id: AuditId,
}

impl FromStr for AuditPosition {
    type Err = ();

    fn from_str(token: &str) -> Result<Self, ()> {
        let (at, id) = token.split_once('.').ok_or(())?;
        let at = Timestamp::from_millis(at.parse().map_err(drop)?);
        Ok(Self { at, id: id.parse().map_err(drop)? })
    }
}

/// Selects entries by account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AuditActorFilter {
    ById(AgentId),
    /// The account's name at the time of the action.
    ByName(String),
}

/// Selects entries of a site, newest first. A filter that is `None` matches every entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditQuery {
    pub site: SiteId,
    /// Inclusive.
    pub from: Option<Timestamp>,
    /// Exclusive.
    pub to: Option<Timestamp>,
    pub actor: Option<AuditActorFilter>,
    pub action: Option<AuditAction>,
    pub subject: Option<String>,
    /// Only entries older than this one, which was the last of the previous page.
    pub before: Option<AuditPosition>,
    pub limit: u32,
}

impl AuditQuery {
    /// All entries of a site.
    pub fn query_for_site(site: SiteId) -> Self {
        let from = None;
        let to = None;
        let actor = None;
        let action = None;
        Self { site, from, to, actor, action, subject: None, before: None, limit: MAX_PAGE_ENTRIES }
    }
}

/// Where a conversation has gone, for the detail `to_domains`. An erasure removes the addresses from
/// the conversation, so without this nobody could tell afterwards who got a copy. A whole address
/// would name a person for ever. Texts that are no addresses are left out.
pub fn recipient_domains(addresses: &[impl AsRef<str>]) -> BTreeSet<String> {
    let texts = addresses.iter().take(MAX_COPIES);
    let addresses = texts.filter_map(|text| EmailAddress::from_header(text.as_ref().trim()));
    addresses.map(|address| address.domain().to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_actions_are_kept_and_malformed_rejected() {
        assert_eq!("add_note".parse(), Ok(AuditAction::ADD_NOTE));
        assert_eq!(
            "levitate".parse::<AuditAction>().map(|action| action.to_string()),
            Ok("levitate".into())
        );
        for bad in ["", "Watch", "a b", "a\0", &"x".repeat(41)] {
            assert_eq!(bad.parse::<AuditAction>(), Err(MalformedAuditActionName), "{bad:?}");
        }
        let json = serde_json::to_string(&AuditAction::WATCH).unwrap();
        assert_eq!(serde_json::from_str::<AuditAction>(&json).unwrap(), AuditAction::WATCH);
    }
}
