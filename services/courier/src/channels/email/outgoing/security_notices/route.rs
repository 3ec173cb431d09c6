//! Chooses the sender and the server of a security notice, and keeps to them when the site's
//! settings change.

use super::notice::NoticeRoute;
use crate::channels::email::outgoing::mailer::{
    AdmittedEmail, EmailDraft, EmailFailure, EmailTransport, INTERACTIVE_DEADLINE, Mailer,
    count_email,
};
use frontdesk_desk_core::channels::email::FailureBlame;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

impl NoticeRoute {
    /// Prefers the operator's server, because no administrator can change it. If the site's sender
    /// is gone or has no grant, that server sends as the last sender that had one.
    pub(super) async fn choose(
        mailer: &Mailer,
        site: &SiteConfig,
    ) -> Result<Option<Self>, ApiError> {
        let store = &mailer.context.store;
        let sender = site.email.sender_address.as_ref();
        if let Some(sender) = sender.filter(|_| mailer.has_operator_server(site)) {
            store.put_notice_sender(&site.id, sender).await?;
            return Ok(Some(Self { sender: sender.clone(), mailbox: None }));
        }

        let grants = &mailer.context.settings.domain_grants;
        if !matches!(mailer.transport, EmailTransport::Missing)
            && let Some(last) = store.find_notice_sender(&site.id).await?
            && site.may_use_domain(last.domain(), grants)
        {
            return Ok(Some(Self { sender: last, mailbox: None }));
        }

        let Some(sender) = sender else { return Ok(None) };
        let mailbox = mailer.choose_own_server(site, sender);
        Ok(mailbox.map(|own| Self { sender: sender.clone(), mailbox: Some(own.clone()) }))
    }

    /// The site's present settings, with the sender and the mailbox of this route. It has none of
    /// the names that an administrator chooses, because they could disguise the notice as spam.
    pub(super) fn apply_to_site(&self, current: &SiteConfig) -> SiteConfig {
        let mut site = current.clone();
        site.title = format!("Frontdesk ({})", site.id);
        let email = Arc::make_mut(&mut site.email);
        email.sender_address = Some(self.sender.clone());
        email.sender_name = None;
        email.addresses.clear();
        site.mailboxes.extend(self.mailbox.clone());
        site
    }

    /// Health hears nothing of a mailbox here, because it may no longer be the site's.
    pub(super) async fn send_notice(
        &self,
        mailer: &Mailer,
        site: &SiteConfig,
        email: AdmittedEmail,
        draft: EmailDraft,
    ) -> Result<(), EmailFailure> {
        let Some(mailbox) = self.choose_connection(site) else {
            return mailer.send_staff_email(site, email, draft).await;
        };

        let composed = mailer.compose_email(site, &email, draft).await?;
        let message = composed.to_mime_message().map_err(EmailFailure::Rejected)?;
        let server = mailer.mailbox_senders.sender_for(&mailer.context, site, mailbox);
        let server = server.map_err(EmailFailure::ServerAway)?;
        let result = server.send_email(message, INTERACTIVE_DEADLINE).await;
        count_email("staff", if result.is_ok() { "sent" } else { "failed" });
        result.map_err(|failure| {
            if failure.is_permanent() && matches!(failure.blame(), FailureBlame::Recipient) {
                EmailFailure::Rejected(failure.words)
            } else {
                EmailFailure::Deferred(failure.words)
            }
        })
    }

    /// One of the reported calls may have given the mailbox its new password, so the site's present
    /// connection counts if it leads to the same account on the same server.
    pub(super) fn choose_connection<'a>(
        &'a self,
        site: &'a SiteConfig,
    ) -> Option<&'a MailboxConnection> {
        let old = self.mailbox.as_ref()?;
        let current = site.find_mailbox(&old.address);
        Some(current.filter(|new| new.smtp == old.smtp && new.user == old.user).unwrap_or(old))
    }
}
