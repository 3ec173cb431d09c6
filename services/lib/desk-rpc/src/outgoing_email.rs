//! The courier's calls about outgoing email. An email that was not sent is a `Conflict`, so that
//! no caller repeats it by itself.

use crate::sign_in::SignInTimeAndAddress;
use frontdesk_conversation_rpc::api::courier::{
    any_courier_route, courier_owner_route, courier_singleton_route,
};
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::access::identity::password_link::LinkPurpose;
use frontdesk_proto::v1;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Longer than the courier waits for the SMTP server while somebody waits for the result.
pub const EMAIL_CALL_DEADLINE: Duration = Duration::from_secs(14);
/// Short, because the sensitive call itself waits meanwhile.
const NOTICE_DEADLINE: Duration = Duration::from_secs(2);
/// Longer than the courier tries a mailbox.
pub(super) const MAILBOX_CALL_DEADLINE: Duration = Duration::from_secs(28);

/// Has no `Debug`, because the token must never be logged.
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct PasswordLinkEmail {
    pub to: EmailAddress,
    pub purpose: LinkPurpose,
    pub token: String,
    pub language: String,
}

/// A call of which all administrators of a site get an email.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct SensitiveCall {
    pub author: AuditAuthor,
    pub action: AuditAction,
    /// The account or the settings that the call concerns. May be empty.
    pub subject: String,
}

impl SensitiveCall {
    /// Call it before the change, which may remove an administrator or the site's sender. A failure
    /// does not stop the call, because people must be able to disable an intruder at any time.
    pub async fn report_to_administrators(self, courier: &dyn OutgoingEmail, site: &SiteId) {
        if let Err(error) = courier.notify_administrators(site, self).await {
            tracing::warn!(
                event = "email.notice_not_queued",
                %site,
                %error,
                "failed to tell administrators of a sensitive call, only the audit log shows it"
            );
        }
    }
}

/// An email that `frontdesk dev` would have sent.
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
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
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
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

        /// Answers before the email leaves. Repeating it is harmless.
        async fn notify_administrators(&site: SiteId, call: SensitiveCall) -> ()
            => courier_singleton_route().with_deadline(NOTICE_DEADLINE);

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
