//! A security notice as it is stored until it has left.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct WaitingNotice {
    pub(super) id: Uuid,
    pub(super) site: SiteId,
    pub(super) due_at: Timestamp,
    pub(super) attempts: u32,
    pub(super) route: NoticeRoute,
    /// The administrators who have not got it yet.
    pub(super) recipients: Vec<EmailAddress>,
    pub(super) calls: Vec<ReportedCall>,
    /// The calls for which `calls` had no room.
    #[serde(default)]
    pub(super) omitted_calls: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ReportedCall {
    pub(super) at: Timestamp,
    pub(super) author: String,
    pub(super) action: AuditAction,
    pub(super) subject: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct NoticeRoute {
    pub(super) sender: EmailAddress,
    /// `None` for the operator's server.
    pub(super) mailbox: Option<MailboxConnection>,
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(security_notice: WaitingNotice);
