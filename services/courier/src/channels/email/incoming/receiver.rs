//! Decides what becomes of an email. An automatic reply never becomes a message, so it cannot fire
//! a rule, wake a conversation or get an answer.
//!
//! After an error, the same email may be received again. A rejection is a receipt and is final.

use super::correspondents::is_own_address;
use super::kept_out::{BLOCKED, NO_SENDER};
use super::other_teams::find_team_of_mailbox;
use super::parsing::automatic_email::{EmailAuthor, is_flagged_as_spam};
use super::parsing::parsed_email::{MailboxArrival, ParsedEmail};
use super::parsing::trusted_server::TrustedServer;
use super::personal_email::PersonalEmail;
use super::receive_error::ReceiveError;
use super::receiver_state::EmailReceiver;
use super::thread_search::FoundThread;
use super::threads::EmailSender;
use super::unwanted_answers::continues_spam;
use crate::channels::email::outgoing::EmailKey;
use crate::channels::email::received::store::IncomingEmailRecord;
use crate::channels::email::status::{EmailProblem, EmailStatus};
use crate::shared::conversations::{hashed_message_id, report_delivery};
use crate::shared::files::FileNeed;
use frontdesk_conversation::{ConversationSummary, SenderCheck};
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::{BlockReach, WriteAttempt};
use frontdesk_core::limits::{LimitScope, Requester, Resource};
use frontdesk_core::rejection::SITE_SUSPENDED;
use frontdesk_core::visitor_ids::{derive_visitor_id, email_visitor_id};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, RawEmail};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use uuid::Uuid;

/// An email of this size never waits for the budget of uploads. The limits on their number bound these.
const MAX_SMALL_EMAIL_BYTES: usize = 256 * 1024;
const UNREADABLE: &str = "this is not an email that can be read";

fn rejection(reason: &str) -> EmailReceipt {
    EmailReceipt::Rejected(reason.to_owned())
}

impl EmailReceiver {
    /// Without `site`, the email's recipients decide.
    pub(super) async fn receive_raw_email(
        &self,
        site: Option<&SiteId>,
        arrival: Option<MailboxArrival>,
        server: Option<&TrustedServer>,
        raw: RawEmail,
        file_need: FileNeed,
    ) -> Result<EmailReceipt, ReceiveError> {
        let result = match self.parse_on_thread(raw).await {
            Some(mut email) => {
                email.arrival = arrival;
                self.receive_parsed_email(site, server, &mut email, file_need).await
            }
            None if site.is_some() => Ok(rejection(UNREADABLE)),
            None => Err(ReceiveError::NoSite(UNREADABLE, Vec::new())),
        };
        let outcome = result.as_ref().map_or("postponed", <&str>::from);
        metric_catalog::COURIER_INCOMING_EMAILS.with_labels([outcome]).increment(1);
        result
    }

    async fn receive_parsed_email(
        &self,
        site: Option<&SiteId>,
        server: Option<&TrustedServer>,
        email: &mut ParsedEmail,
        file_need: FileNeed,
    ) -> Result<EmailReceipt, ReceiveError> {
        self.end_returned_links(email).await?;

        let key = self.load_email_key().await?;
        let mut threads = self.find_signed_threads(email, key).await?;
        let site = match site {
            Some(site) => self.context.desk.find_site_config(site).await?,
            None => self.find_addressed_site(email, &threads).await?,
        };

        let Some(site) = site.filter(|site| !site.id.is_platform()) else {
            return match email.author {
                EmailAuthor::AutomaticReply | EmailAuthor::MailServer => Ok(EmailReceipt::Robot),
                _ => {
                    let likely_sites = self.list_likely_sites(email).await?;
                    Err(ReceiveError::NoSite("no single site has its address", likely_sites))
                }
            };
        };

        if site.terms.is_suspended {
            let suspension = ApiError::unavailable(SITE_SUSPENDED);
            return Err(ReceiveError::SiteLimit(site.id.clone(), suspension));
        }

        threads.retain(|thread| thread.summary.site == site.id);
        email.identify_sender(&site.email, &threads, server);
        if self.is_automatic_reply_of_person(email, threads.first()).await? {
            email.author = EmailAuthor::AutomaticReply;
        }
        let answered = threads.first().map(|thread| thread.summary.id);
        let received = self.receive_email_for_site(&site, email, key, threads, file_need).await;
        self.update_kept_out_list(&site, email, &received, answered, file_need).await?;

        received.map_err(|error| match error {
            ReceiveError::Other(error @ ApiError::RateLimited { .. }) => {
                ReceiveError::SiteLimit(site.id.clone(), error)
            }
            other => other,
        })
    }

    /// The mailbox keeps the email as it came. A customer's reply quotes her own link, so only a
    /// bounce ends a link to a conversation.
    async fn end_returned_links(&self, email: &ParsedEmail) -> Result<(), ApiError> {
        let hashes = Vec::from_iter(email.secrets.link_hashes.iter().copied());
        if hashes.is_empty() {
            return Ok(());
        }

        let desk = &self.context.desk;
        if email.delivery_failure.is_some() {
            desk.end_conversation_links(hashes.clone()).await?;
        }
        desk.end_password_links(hashes).await
    }

    async fn receive_email_for_site(
        &self,
        site: &SiteConfig,
        email: &ParsedEmail,
        key: &EmailKey,
        threads: Vec<FoundThread>,
        file_need: FileNeed,
    ) -> Result<EmailReceipt, ReceiveError> {
        let answered = threads.first().map(|thread| &thread.summary);
        if email.author == EmailAuthor::MailServer {
            return Ok(self.record_bounce(email, key, threads.first()).await?);
        }
        // An agent's reply to a notification is meant for the team, and is no customer's question.
        if email.references.iter().any(|id| key.is_notification_id(id)) {
            return Ok(EmailReceipt::Robot);
        }
        let is_from_site =
            email.from.as_ref().is_some_and(|from| is_own_address(&site.email, from));
        if is_from_site && self.receive_test_email(&site.id, email).await? {
            return Ok(EmailReceipt::Duplicate);
        }
        if key.parse_message_id(&email.message_id).is_some()
            || is_from_site && email.author != EmailAuthor::Person
        {
            return Ok(EmailReceipt::Robot);
        }
        if email.author == EmailAuthor::AutomaticReply {
            self.record_rejection(email, answered, EmailProblem::AutomaticReply).await?;
            return Ok(EmailReceipt::Robot);
        }
        // A reply to our own email is wanted, whatever the filter has guessed.
        if answered.is_none() && is_flagged_as_spam(&email.headers) {
            return Ok(EmailReceipt::Spam);
        }
        self.receive_from_sender(site, email, threads, file_need).await
    }

    pub(super) async fn receive_from_sender(
        &self,
        site: &SiteConfig,
        email: &ParsedEmail,
        mut threads: Vec<FoundThread>,
        file_need: FileNeed,
    ) -> Result<EmailReceipt, ReceiveError> {
        let Some(from) = &email.from else {
            let answered = threads.first().map(|thread| &thread.summary);
            self.record_rejection(email, answered, EmailProblem::OtherSender).await?;
            return Ok(rejection(NO_SENDER));
        };

        let visitor =
            self.context.find_current_owner(&site.id, email.sender_visitor_id(&site.id)).await?;
        let sender = EmailSender { address: from.as_str(), check: email.check, visitor };
        let team = find_team_of_mailbox(site, email);
        let personal = PersonalEmail { site, email, from, sender, file_need, team };

        let key = self.load_email_key().await?;
        let as_colleague = self.find_thread_of_colleague(&personal, key, &threads).await?;
        threads.extend(as_colleague);
        self.receive_personal_email(personal, threads).await
    }

    async fn receive_personal_email(
        &self,
        mut personal: PersonalEmail<'_>,
        threads: Vec<FoundThread>,
    ) -> Result<EmailReceipt, ReceiveError> {
        let PersonalEmail { site, email, sender, .. } = personal;
        let store = &self.context.store;
        let email_id = email.email_id();
        let known = store.find_incoming_email(&site.id, &email_id).await?;
        if let Some(record) = known.filter(|record| record.is_appended) {
            self.copy_repeated_email(&personal, record.conversation).await?;
            return Ok(EmailReceipt::Duplicate);
        }

        // A side conversation gets a link instead of a notice.
        let answered = threads.first().filter(|thread| !thread.summary.is_side_conversation());
        let foreign_thread = answered
            .filter(|thread| !thread.has_address(personal.from) || sender.is_claimant())
            .map(|thread| thread.summary.clone());
        let threads = self.list_safe_threads(&personal, threads).await?;

        let check_of = |thread: &FoundThread| sender.check_for_continuing(&thread.as_candidate());
        let is_claimed = |t: &&FoundThread| sender.needs_linked_conversation(&t.as_candidate());
        let link = match threads.iter().find(is_claimed) {
            Some(claimed) => Some(self.find_link(claimed, &personal).await?),
            None => None,
        };
        let linked_thread = link.as_ref().and_then(|link| link.thread.as_ref());
        let own_thread = threads.iter().find(|t| check_of(t).is_some()).or(linked_thread);
        let new_link = link.as_ref().filter(|_| own_thread.is_none());

        if let Some(thread) = own_thread {
            personal.sender.check = self.check_sender_in_thread(sender, thread).await?;
        }
        if known.is_none() && email.restored_id.is_none() {
            if let Some(rejection) = self.find_rejection(&personal, own_thread).await? {
                return Ok(rejection);
            }
            if own_thread.is_some_and(|thread| continues_spam(email, thread)) {
                return Ok(EmailReceipt::Spam);
            }
        }

        if own_thread.is_none() && new_link.is_none() {
            self.record_rejection(email, foreign_thread.as_ref(), EmailProblem::OtherSender)
                .await?;
        }

        // The conversation is chosen for good before the append, so a repetition finds the same.
        let new_id = || ConversationId::from_uuid(Uuid::now_v7());
        let conversation = own_thread.map_or_else(new_id, |thread| thread.summary.id);
        let mut record = IncomingEmailRecord { conversation, is_appended: false };
        if let Some(link) = new_link {
            record.conversation = self.record_link(link, record).await?;
        }

        let now = self.context.clock.now();
        let record = store.record_incoming_email(&site.id, &email_id, record, now).await?;

        let claimed = new_link.map(|link| link.claimed);
        let receipt = self.append_email(&personal, record.conversation, claimed).await?;
        // A restore must not take it for a duplicate.
        if let EmailReceipt::Rejected(_) = receipt {
            return Ok(receipt);
        }

        if let Some(link) = new_link {
            self.complete_link(link, record.conversation).await?;
        } else if own_thread.is_none() {
            self.link_answer_to_forward(&personal, record.conversation).await?;
        }
        self.copy_to_other_teams(&personal, record.conversation).await?;
        self.remember_mailbox(&personal, record.conversation).await?;
        self.mark_as_appended(&personal, record.conversation, &receipt).await?;
        Ok(receipt)
    }

    async fn mark_as_appended(
        &self,
        personal: &PersonalEmail<'_>,
        conversation: ConversationId,
        receipt: &EmailReceipt,
    ) -> Result<(), ApiError> {
        let PersonalEmail { site, email, sender, .. } = *personal;
        let store = &self.context.store;
        let email_id = email.email_id();
        if sender.is_claimant() && matches!(receipt, EmailReceipt::Started(_)) {
            store.mark_as_claimed_start(&site.id, &email_id, sender.visitor).await?;
        }

        let appended = IncomingEmailRecord { conversation, is_appended: true };
        let citation_key = email.citation_key().filter(|key| *key != email_id);
        let now = self.context.clock.now();
        for key in citation_key.into_iter().chain([email_id]) {
            store.record_incoming_email(&site.id, &key, appended, now).await?;
        }
        Ok(())
    }

    async fn is_sender_blocked(
        &self,
        personal: &PersonalEmail<'_>,
        thread: Option<&ConversationSummary>,
    ) -> Result<bool, ApiError> {
        let PersonalEmail { site, email, from, sender, .. } = *personal;
        // A stranger can make a form send in its own name. That block must not stop its other users.
        let is_own_form = |address: &str| {
            let domain = address.rsplit('@').next();
            email.check == SenderCheck::Relayed
                || site.email.addresses.iter().any(|own| Some(own.address.domain()) == domain)
        };
        let writer = email.sent_by.as_deref().filter(|address| !is_own_form(address));

        let stopped_by = BlockReach::Emails(sender.check);
        let of_sender = self.attempt_of_owner(&site.id, from.as_str()).await?;
        let mut attempts = vec![WriteAttempt { stopped_by, ..of_sender }];
        if let Some(writer) = writer {
            attempts.push(self.attempt_of_owner(&site.id, writer).await?);
        }
        attempts.extend(thread.map(|thread| {
            let visitor = VisitorId::from_uuid(thread.visitor.id);
            WriteAttempt::of_visitor(&site.id, visitor, Some(thread.id))
        }));
        self.context.is_any_blocked(attempts).await
    }

    async fn attempt_of_owner(&self, site: &SiteId, from: &str) -> Result<WriteAttempt, ApiError> {
        let owner = self.context.find_current_owner(site, email_visitor_id(site, from)).await?;
        Ok(WriteAttempt::of_visitor(site, owner, None))
    }

    /// Checks blocks and limits. A limit is an error, so that the email waits.
    async fn find_rejection(
        &self,
        personal: &PersonalEmail<'_>,
        thread: Option<&FoundThread>,
    ) -> Result<Option<EmailReceipt>, ReceiveError> {
        if self.is_sender_blocked(personal, thread.map(|thread| &thread.summary)).await? {
            return Ok(Some(rejection(BLOCKED)));
        }

        let PersonalEmail { site, email, .. } = *personal;
        let spender = personal.budget_id(thread.map(|thread| thread.summary.id));
        let requester = site.remote_requester().with_person(spender.as_uuid());
        let budgets = self.choose_budgets(email);
        // The email waits as a whole, because it would otherwise lose its files.
        let mut room = Ok(());
        if email.original.len() > MAX_SMALL_EMAIL_BYTES {
            room = budgets.spend_budget(Resource::UploadBytes, &requester, 0);
        }
        let spent = match thread {
            _ if room.is_err() => room,
            Some(thread) => {
                let own_share = derive_visitor_id(&format!("{} {spender}", thread.summary.id));
                let requester =
                    requester.with_conversation(ConversationId::from_uuid(own_share.as_uuid()));
                budgets.spend_budget(Resource::EmailReplies, &requester, 1)
            }
            None => budgets.spend_budget(Resource::DailyEmailStarts, &requester, 1),
        };

        let Err(exceeded) = spent else { return Ok(None) };
        let words = "more emails arrive than this limit allows, so they wait";
        let now = self.context.clock.now();
        self.context.store.report_flood(&site.id, exceeded.limit.name, words, now).await;
        if exceeded.limit.scope == LimitScope::Site {
            return Err(ReceiveError::SiteLimit(site.id.clone(), exceeded.into()));
        }

        let shown_in = match thread {
            Some(thread) => Some(thread.summary.clone()),
            None => self.list_latest_conversations(personal).await?.into_iter().next(),
        };
        self.record_rejection(email, shown_in.as_ref(), EmailProblem::TooManyEmails).await?;
        Err(ReceiveError::SenderLimit(site.id.clone(), exceeded))
    }

    async fn record_rejection(
        &self,
        email: &ParsedEmail,
        thread: Option<&ConversationSummary>,
        problem: EmailProblem,
    ) -> Result<(), ApiError> {
        let Some(thread) = thread else { return Ok(()) };
        let requester = Requester::of_email(thread.site.clone()).with_conversation(thread.id);
        let budgets = self.choose_budgets(email);
        if budgets.spend_budget(Resource::EmailRejectionNotices, &requester, 1).is_err() {
            return Ok(());
        }

        // A sender's words must not be stored in the conversation of another person.
        let first_owner = email.sender_visitor_id(&thread.site);
        let sender = self.context.find_current_owner(&thread.site, first_owner).await?;
        let is_senders_own = thread.visitor.id == sender.as_uuid();
        // A subject repeats that of the email which it answers, and that one may be removed.
        let may_show = is_senders_own && thread.ticket.removed_messages.is_empty();
        let detail = if may_show { email.subject.as_str() } else { "" };

        // The email may still become a message, under its own id.
        let id = hashed_message_id("kept", &[email.email_id().as_str().as_bytes()]);
        let status = EmailStatus::of_rejected_email(id).with_problem(problem, detail);
        report_delivery(&self.context, thread.id, status.to_report(true)).await
    }
}
