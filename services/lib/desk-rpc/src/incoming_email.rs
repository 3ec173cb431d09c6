//! The courier's calls for incoming email.

use super::outgoing_email::MAILBOX_CALL_DEADLINE;
use crate::base64_bytes::{decode_base64, encode_base64};
use crate::channels::ChannelProblem;
use frontdesk_conversation_rpc::api::courier::{
    any_courier_route, courier_owner_route, courier_singleton_route,
};
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_desk_core::channels::email::incoming::{
    EMAIL_BEGINNING_BYTES, MAX_INCOMING_EMAIL_BYTES,
};
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_proto::v1;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Storing hundreds of files may take long.
pub const RECEIVE_EMAIL_DEADLINE: Duration = Duration::from_secs(120);

/// An email as its sender wrote it, of at most `MAX_INCOMING_EMAIL_BYTES`.
#[derive(Clone, PartialEq, Eq)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[debug("RawEmail {{ size: {}, .. }}", bytes.len())]
pub struct RawEmail {
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    #[schemars(with = "String")]
    pub bytes: Vec<u8>,
    /// Whether `bytes` are only the beginning of the email.
    pub is_cut_off: bool,
}

impl RawEmail {
    /// Keeps only the beginning of an email that is too large.
    pub fn from_bytes(bytes: Vec<u8>) -> Self {
        if bytes.len() > MAX_INCOMING_EMAIL_BYTES {
            return Self::from_beginning(bytes);
        }
        Self { bytes, is_cut_off: false }
    }

    pub fn from_beginning(mut bytes: Vec<u8>) -> Self {
        bytes.truncate(EMAIL_BEGINNING_BYTES);
        bytes.shrink_to_fit();
        Self { bytes, is_cut_off: true }
    }
}

/// The two forms from which a filtered email can be restored. The desk keeps one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct KeptOutSources {
    /// Only this visitor's export has the email. A claimant is not the owner of the address.
    pub writer: VisitorId,
    /// `None` if it is too large, or has something that the site must not store.
    pub whole: Option<RawEmail>,
    pub without_files: RawEmail,
}

/// The final result of receiving an email. Its names appear in metrics and in the HTTP API.
#[derive(Debug, Clone, PartialEq, Eq)]
#[derive(Serialize, Deserialize, strum::IntoStaticStr, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum EmailReceipt {
    Started(ConversationId),
    Continued(ConversationId),
    /// The email was received before.
    Duplicate,
    /// One of our emails has come back.
    Bounce,
    /// An automatic reply, a report of a mail server, or our own email. It became no message.
    Robot,
    /// The mail server has flagged it. It must not bounce, because its sender may be forged.
    Spam,
    /// The reason is for the sender, and reveals nothing about a conversation.
    Rejected(String),
}

role_calls! {
    "frontdesk.internal.v1.IncomingEmail", ToCluster;
    pub trait IncomingEmail {
        /// Gives an email to a site, whatever its recipients are. Repeating it is harmless.
        async fn receive_email(&site: SiteId, email: RawEmail) -> EmailReceipt
            => courier_owner_route(site).with_deadline(RECEIVE_EMAIL_DEADLINE);

        /// Receives a filtered email without filters and limits. Repeating it is harmless.
        async fn restore_email(&site: SiteId, listed: v1::KeptOutEmail, source: RawEmail)
            -> EmailReceipt => courier_owner_route(site).with_deadline(RECEIVE_EMAIL_DEADLINE);

        /// Signs in to the servers, and encrypts the secrets. The caller stores the result.
        async fn prepare_mailbox(
            &site: SiteId,
            old: Option<MailboxConnection>,
            wanted: v1::ConnectMailboxRequest,
        ) -> Result<MailboxConnection, ChannelProblem>
            => courier_owner_route(site).with_deadline(MAILBOX_CALL_DEADLINE);

        /// Whether the last test email of each address has come back. `None` without a test.
        async fn list_test_arrivals(&site: SiteId, addresses: Vec<EmailAddress>)
            -> Vec<Option<bool>> => any_courier_route();

        /// The addresses of those mailboxes that believe their provider's verdict about a sender.
        async fn list_verifying_mailboxes(&site: SiteId, connections: Vec<MailboxConnection>)
            -> Vec<EmailAddress> => any_courier_route();

        /// The address of the operator's mailbox.
        async fn find_forwarding_address() -> Option<EmailAddress> => any_courier_route();

        async fn describe_mailbox(&site: SiteId) -> v1::MailboxStatus => courier_singleton_route();
    }
}
