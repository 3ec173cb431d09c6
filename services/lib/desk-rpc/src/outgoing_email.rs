//! The courier's calls about outgoing email. An email that was not sent is `InvalidState`, so that
//! no caller repeats it by itself.

use crate::sign_in::SignInTimeAndAddress;
use frontdesk_rpc::api::courier::{
    any_courier_route, courier_owner_route, courier_singleton_route,
};
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::identity::password_link::LinkPurpose;
use frontdesk_proto::v1;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Longer than the courier waits for the SMTP server while somebody waits for the result.
pub const EMAIL_CALL_DEADLINE: Duration = Duration::from_secs(14);
/// Longer than the courier tries a mailbox.
pub(super) const MAILBOX_CALL_DEADLINE: Duration = Duration::from_secs(28);

/// Has no `Debug`, because the token must never be logged.
#[derive(Clone, Serialize, Deserialize)]
pub struct PasswordLinkEmail {
    pub to: EmailAddress,
    pub purpose: LinkPurpose,
    pub token: String,
    pub language: String,
}

/// An email that `frontdesk dev` would have sent.
#[derive(Clone, Serialize, Deserialize)]
pub struct DevEmail {
    /// 1, 2, 3 … since the start of the process.
    pub number: u64,
    pub at: Timestamp,
    pub from: String,
    pub to: String,
    pub subject: String,
    pub html: String,
    pub can_be_answered: bool,
}

/// An email from a customer, written in the mailbox of `frontdesk dev`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DevEmailDraft {
    Reply { number: u64, text: String },
    New { name: String, from: EmailAddress, to: EmailAddress, subject: String, text: String },
}

role_calls! {
    "frontdesk.internal.v1.OutgoingEmail", ToCluster;
    pub trait OutgoingEmail {
        async fn check_mail_server() -> v1::GetMailServerStatusResponse
            => any_courier_route().with_deadline(EMAIL_CALL_DEADLINE);

        /// Whether a mail server is set. It need not answer at the moment.
        async fn has_email_transport() -> bool => any_courier_route();

        async fn send_test_email(&site: SiteId, to: EmailAddress, &language: str) -> ()
            => courier_owner_route(site).with_deadline(EMAIL_CALL_DEADLINE);

        async fn test_mailbox(&site: SiteId, address: EmailAddress, &language: str)
            -> v1::TestMailboxResponse
            => courier_owner_route(site).with_deadline(MAILBOX_CALL_DEADLINE);

        async fn email_password_link(&site: SiteId, email: PasswordLinkEmail) -> ()
            => courier_owner_route(site).with_deadline(EMAIL_CALL_DEADLINE);

        /// Answers before it looks for accounts, so neither the answer nor its time reveals one.
        async fn request_password_reset(
            to: EmailAddress,
            &language: str,
            origin: SignInTimeAndAddress,
        ) -> () => courier_singleton_route().with_deadline(EMAIL_CALL_DEADLINE);

        /// `NotFound` unless the token is from an email of this site.
        async fn check_unsubscribe_token(&site: SiteId, &token: str) -> () => any_courier_route();

        /// Checks the token too. Repeating it is harmless.
        async fn unsubscribe_email_address(&site: SiteId, &token: str) -> () => any_courier_route();

        /// Newest first. `NotFound` unless this is `frontdesk dev` without an SMTP server.
        async fn list_dev_emails() -> Vec<DevEmail> => any_courier_route();

        /// The site that receives the email, and its MIME text.
        async fn encode_dev_email(draft: DevEmailDraft) -> (SiteId, Vec<u8>) => any_courier_route();
    }
}
