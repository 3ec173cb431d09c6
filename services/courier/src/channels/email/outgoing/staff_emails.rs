//! Emails to the staff: invitations, links for a new password, notices and test emails. They are
//! tried once. A link's token is never stored or logged.
//!
//! Providers keep a copy of each email in the mailbox that has sent it, and a team often shares that
//! mailbox. So a link leaves through the operator's server. Without one, it leaves through the
//! mailbox only if reading it would give a colleague no further rights. The same rule applies to a
//! link for an account whose address is one of the site's own.

use super::email_key::plus_tag_of_test;
use super::health_notice::show_health_entry;
use super::layout::EmailLink;
use super::mailer::{
    AdmittedEmail, EmailDraft, EmailFailure, Mailer, count_email, sender_address,
    usable_reply_address,
};
use super::mime::OutgoingAuthor;
use super::texts::{fill_in_site, texts_for_language};
use crate::channels::email::mailboxes::round_trip::RoundTrip;
use crate::shared::conversations::hash_fields;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::password_link::LinkPurpose;
use frontdesk_desk_core::channels::email::EmailClass;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_core::team::health::{HealthEntry, HealthSubject};
use frontdesk_desk_rpc::link_secret::build_password_token;
use frontdesk_desk_rpc::outgoing_email::PasswordLinkEmail;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_proto::v1::TestMailboxResponse;
use frontdesk_rpc::ApiError;
use sha2::{Digest as _, Sha256};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};
use uuid::Uuid;

const ROUND_TRIP_TIME: Duration = Duration::from_secs(25);
const LINK_NOT_PRIVATE: &str = "the link would stay in a mailbox that the team may share, and this \
    account has no 2FA; an administrator must hand a link over in another way";

pub(super) struct PasswordResetRequest {
    pub(super) to: EmailAddress,
    pub(super) language: String,
    pub(super) origin: SignInTimeAndAddress,
}

/// Has the sender, the reply address and the header of an agent's reply to a customer who has
/// written to `addressed`, so that a server treats both alike.
fn draft_test_reply(
    site: &SiteConfig,
    addressed: Option<&EmailAddress>,
    language: &str,
) -> EmailDraft {
    let texts = texts_for_language(language);
    let mut draft = EmailDraft::automatic(texts, fill_in_site(texts.test_subject, &site.title));
    draft.content.introduction = texts.test_text.into();
    draft.author = OutgoingAuthor::Person;
    draft.addressed = addressed.cloned();
    draft.ask_for_answers(site, &site.default_queue, &plus_tag_of_test());
    draft
}

impl Mailer {
    pub(super) async fn send_test_email(
        &self,
        site: &SiteId,
        to: EmailAddress,
        language: &str,
    ) -> Result<(), EmailFailure> {
        let site = self.load_site(site).await?;
        let sender = sender_address(&site)?;
        let mailbox = site.email.reply_address_for_queue(&site.default_queue);

        // A reply to a chat leaves from the sender address, and a reply to an email from the mailbox
        // that has received it. A server may accept only one of the two.
        let mut origins = vec![None];
        if mailbox.is_some_and(|own| own != sender) && !site.email.only_sender_address {
            origins.push(mailbox);
        }
        for addressed in origins {
            let email = self.admit_staff_email(&site, to.clone(), EmailClass::Staff).await?;
            let draft = draft_test_reply(&site, addressed, language);
            self.send_staff_email(&site, email, draft).await?;
        }
        Ok(())
    }

    /// Sends a reply from `address` to where a customer's answer would go, and waits for it.
    pub(super) async fn test_round_trip(
        &self,
        site: &SiteId,
        address: &EmailAddress,
        language: &str,
    ) -> Result<TestMailboxResponse, EmailFailure> {
        let deadline = Instant::now() + ROUND_TRIP_TIME;
        let site = self.load_site(site).await?;
        let listed = site.email.find_incoming_address(address);
        let address = &listed.ok_or_else(|| ApiError::NotFound("mailbox".into()))?.address;

        let trip = RoundTrip::begin(&self.context, &site.id, address.domain()).await?;
        if let Err(failure) = self.send_test_reply(&site, address, &trip.mark, language).await {
            return Ok(TestMailboxResponse {
                failed_step: "send".into(),
                error: failure.to_string(),
            });
        }

        trip.remember_as_last(address).await?;
        if let Ok(arrival) = timeout_at(deadline, trip.wait_for_arrival()).await {
            arrival?;
            return Ok(TestMailboxResponse::default());
        }

        let reader = match site.find_mailbox(address).filter(|own| own.imap.is_some()) {
            Some(own) => own.receiving_health(&site.id),
            None => HealthSubject::of_server(HealthKind::Mailbox),
        };
        let health = self.context.store.find_health_entry(&reader).await?;
        let error = health.map(|entry| entry.words).unwrap_or_default();
        Ok(TestMailboxResponse { failed_step: "receive".into(), error })
    }

    async fn send_test_reply(
        &self,
        site: &SiteConfig,
        address: &EmailAddress,
        mark: &str,
        language: &str,
    ) -> Result<(), EmailFailure> {
        let mut draft = draft_test_reply(site, Some(address), language);
        let to = usable_reply_address(site, draft.reply_to.as_ref().unwrap_or(address).clone());
        let email = self.admit_staff_email(site, to, EmailClass::Staff).await?;

        draft.references.push(mark.to_owned());
        self.send_staff_email(site, email, draft).await
    }

    pub(super) async fn send_health_notice(
        &self,
        site: &SiteConfig,
        to: EmailAddress,
        entries: &[HealthEntry],
        page: &str,
    ) -> Result<(), EmailFailure> {
        // Each attempt has the same id, so an outage does not use up the limit for test emails.
        let now = self.context.clock.now();
        let outages = Vec::from_iter(entries.iter().map(|entry| {
            let is_reminder = entry.expiry.is_some_and(|expiry| expiry.is_last_day(now));
            (&entry.subject, entry.since, is_reminder)
        }));
        let name = hash_fields(&[format!("{} {to} {outages:?}", site.id).as_bytes()]);
        let message_id = format!("{name}@{}", sender_address(site)?.domain());
        let email = self.admit_email(site, to, EmailClass::Staff, message_id, None).await?;

        let texts = texts_for_language(site.languages.first().map_or("", |first| first.as_str()));
        let mut draft =
            EmailDraft::automatic(texts, fill_in_site(texts.health_subject, &site.title));
        let zone = site.time_zone_for_emails(&site.default_queue);
        draft.content.messages =
            entries.iter().map(|entry| show_health_entry(entry, texts, zone.as_ref())).collect();
        draft.content.button =
            Some(EmailLink { label: texts.open_health, url: self.public_link(page)? });
        self.send_staff_email(site, email, draft).await
    }

    pub(super) async fn send_off_call_notice(
        &self,
        site: &SiteConfig,
        to: EmailAddress,
    ) -> Result<(), EmailFailure> {
        let email = self.admit_staff_email(site, to, EmailClass::Staff).await?;
        let texts = texts_for_language(site.languages.first().map_or("", |first| first.as_str()));
        let mut draft = EmailDraft::automatic(texts, texts.off_call_subject.into());
        draft.content.introduction = texts.off_call_text.into();
        self.send_staff_email(site, email, draft).await
    }

    pub(super) async fn send_password_link(
        &self,
        site: &SiteId,
        link: PasswordLinkEmail,
    ) -> Result<(), EmailFailure> {
        let site = self.load_site(site).await?;
        self.check_link_stays_private(&site, link.to.as_str()).await?;
        let email = self.admit_staff_email(&site, link.to.clone(), EmailClass::Staff).await?;
        self.send_staff_email(&site, email, self.draft_password_link(&site, &link)?).await
    }

    /// Nobody may learn the result, so a failure is only logged.
    pub(super) async fn send_password_resets(&self, request: PasswordResetRequest) {
        let call = self.context.desk.list_accounts_with_email(request.to.as_str());
        let (accounts, mut failures) = match call.await {
            Ok(accounts) => (accounts, Vec::new()),
            Err(error) => (Vec::new(), vec![EmailFailure::Api(error)]),
        };
        for account in accounts.iter().filter(|account| !account.disabled && !account.profile.bot) {
            failures.extend(self.send_password_reset(account, &request).await.err());
        }

        for error in failures.iter().filter(|e| !matches!(e, EmailFailure::LimitReached(_))) {
            tracing::warn!(
                event = "email.password_reset_failed",
                %error,
                "failed to email a link for a new password, the person must ask again"
            );
        }
    }

    async fn send_password_reset(
        &self,
        account: &AgentAccount,
        request: &PasswordResetRequest,
    ) -> Result<(), EmailFailure> {
        let site = self.load_site(&account.site).await?;
        let to = request.to.clone();
        // Admitted first, because a new link ends the previous one.
        let email = self.admit_staff_email(&site, to.clone(), EmailClass::PasswordReset).await?;
        self.check_link_stays_private(&site, &account.email).await?;
        let token = build_password_token(&rand::random());
        let purpose = LinkPurpose::Reset;
        let hash = Sha256::digest(token.as_bytes()).into();
        let desk = &self.context.desk;
        let origin = request.origin.clone();
        desk.create_requested_password_link(&site.id, &account.email, hash, origin).await?;
        let link = PasswordLinkEmail { to, purpose, token, language: request.language.clone() };
        self.send_staff_email(&site, email, self.draft_password_link(&site, &link)?).await
    }

    async fn check_link_stays_private(
        &self,
        site: &SiteConfig,
        email: &str,
    ) -> Result<(), EmailFailure> {
        let uses_mailbox = site.email.sender_address.is_some() && !self.has_operator_server(site);
        let is_site_address = email.parse::<EmailAddress>().is_ok_and(|to| {
            site.email.find_incoming_address(&to).is_some()
                || site.email.sender_address == Some(to.without_plus_tag())
        });
        let is_shared = uses_mailbox || is_site_address;
        if is_shared && self.context.desk.needs_private_link(&site.id, email).await? {
            return Err(EmailFailure::Rejected(LINK_NOT_PRIVATE.into()));
        }
        Ok(())
    }

    fn draft_password_link(
        &self,
        site: &SiteConfig,
        link: &PasswordLinkEmail,
    ) -> Result<EmailDraft, ApiError> {
        let texts = texts_for_language(&link.language);
        let (subject, text) = match link.purpose {
            LinkPurpose::Invitation => (texts.invitation_subject, texts.invitation_text),
            LinkPurpose::Reset => (texts.reset_subject, texts.reset_text),
        };
        let url = self.public_link(&format!("#link={}", link.token))?;
        let mut draft = EmailDraft::automatic(texts, fill_in_site(subject, &site.title));
        draft.content.introduction = text.into();
        draft.content.button = Some(EmailLink { label: texts.choose_password, url });
        draft.is_about_account = true;
        Ok(draft)
    }

    pub(super) async fn load_site(&self, site: &SiteId) -> Result<Arc<SiteConfig>, ApiError> {
        let site = self.context.desk.find_site_config(site);
        site.await?.ok_or_else(|| ApiError::NotFound("site".into()))
    }

    pub(super) async fn admit_staff_email(
        &self,
        site: &SiteConfig,
        to: EmailAddress,
        class: EmailClass,
    ) -> Result<AdmittedEmail, EmailFailure> {
        let message_id = format!("{}@{}", Uuid::now_v7(), sender_address(site)?.domain());
        self.admit_email(site, to, class, message_id, None).await
    }

    pub(super) async fn send_staff_email(
        &self,
        site: &SiteConfig,
        email: AdmittedEmail,
        draft: EmailDraft,
    ) -> Result<(), EmailFailure> {
        let result = self.send_email(site, email, draft).await;
        count_email("staff", if result.is_ok() { "sent" } else { "failed" });
        result
    }
}
