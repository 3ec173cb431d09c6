//! Decides what becomes of a mail. An automatic reply never becomes a message, so it cannot fire a
//! rule, wake a conversation or get an answer.
//!
//! After an error, the same mail may be received again. A refusal is a receipt and is final.

use super::automatic_mail::MailAuthor;
use super::correspondents::is_own_address;
use super::kept_out::{BLOCKED, NO_SENDER, TOO_MANY_MAILS};
use super::mail_identity::sender_visitor_id;
use super::parsed_mail::{ParsedMail, parse_mail};
use super::sender_check::check_sender;
use super::store::IncomingMailRecord;
use super::thread_search::FoundThread;
use super::threads::MailSender;
use crate::CourierContext;
use crate::budgets::CourierBudgets;
use crate::channels::files::FileNeed;
use crate::mail::outgoing::MailKey;
use crate::mail::record_activity;
use crate::mail::status::{MailProblem, MailStatus};
use crate::store::store_error_to_api_error;
use frontdesk_core::conversation::{ConversationSummary, SenderCheck};
use frontdesk_core::email_address::MailAddress;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::limits::{LimitScope, Requester, Resource};
use frontdesk_core::payment_cards::mask_card_numbers;
use frontdesk_core::visitor_ids::mail_visitor_id;
use frontdesk_rpc::{ApiError, MailReceipt, RawMail, SiteConfig, with_deadline};
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;
use tokio::sync::{OnceCell, Semaphore};
use uuid::Uuid;

pub(super) use crate::channels::conversations::CALL_DEADLINE;

const MAX_PARSING_THREADS: usize = 2;

pub(super) struct MailReceiver {
    pub(super) context: CourierContext,
    ordinary_budgets: CourierBudgets,
    forged_mail_budgets: CourierBudgets,
    mail_key: OnceCell<MailKey>,
    parsing_places: Arc<Semaphore>,
}

/// A mail of a person to a site.
pub(super) struct PersonalMail<'a> {
    pub(super) site: &'a SiteConfig,
    pub(super) mail: &'a ParsedMail,
    pub(super) from: &'a MailAddress,
    pub(super) sender: MailSender<'a>,
    pub(super) file_need: FileNeed,
}

/// The mail is not handled yet.
#[derive(derive_more::From)]
pub(super) enum ReceiveError {
    /// Only mails to this site must wait.
    SiteLimit(SiteId, ApiError),
    #[from]
    Other(ApiError),
}

fn refusal(reason: &str) -> MailReceipt {
    MailReceipt::Refused(reason.to_owned())
}

impl MailReceiver {
    pub(super) fn new(context: &CourierContext) -> Self {
        Self {
            context: context.clone(),
            ordinary_budgets: CourierBudgets::new(&context.settings.limits),
            forged_mail_budgets: CourierBudgets::new(&context.settings.limits),
            mail_key: OnceCell::new(),
            parsing_places: Arc::new(Semaphore::new(MAX_PARSING_THREADS)),
        }
    }

    /// Mails that failed their check share no budget with others, not even that of the site.
    pub(super) fn choose_budgets(&self, mail: &ParsedMail) -> &CourierBudgets {
        let domain = mail.from.as_ref().map_or("", MailAddress::domain);
        match check_sender(&mail.headers, domain, false) {
            SenderCheck::Failed => &self.forged_mail_budgets,
            SenderCheck::Verified | SenderCheck::Unverified => &self.ordinary_budgets,
        }
    }

    /// Without `site`, the mail's recipients decide.
    pub(super) async fn receive_raw_mail(
        &self,
        site: Option<&SiteId>,
        raw: RawMail,
        file_need: FileNeed,
    ) -> Result<MailReceipt, ReceiveError> {
        let result = match self.parse_on_thread(raw).await {
            Some(mut mail) => self.receive_parsed_mail(site, &mut mail, file_need).await,
            None => Ok(refusal("this is not a mail that can be read")),
        };
        let outcome = result.as_ref().map_or("postponed", <&str>::from);
        metric_catalog::COURIER_INCOMING_MAILS.with_labels([outcome]).increment(1);
        result
    }

    /// A panic of the parser ends only its thread's task.
    async fn parse_on_thread(&self, raw: RawMail) -> Option<ParsedMail> {
        let place = self.parsing_places.clone().acquire_owned().await;
        let parsing = tokio::task::spawn_blocking(move || {
            let _place = place;
            parse_mail(&raw)
        });
        parsing.await.ok().flatten()
    }

    async fn receive_parsed_mail(
        &self,
        site: Option<&SiteId>,
        mail: &mut ParsedMail,
        file_need: FileNeed,
    ) -> Result<MailReceipt, ReceiveError> {
        let load_key = || MailKey::load_from_store(&self.context.store);
        let key = self.mail_key.get_or_try_init(load_key).await?;
        let mut threads = self.find_signed_threads(mail, key).await?;
        let site = match site {
            Some(site) => {
                let call = self.context.desk.find_site_config(site);
                with_deadline(CALL_DEADLINE, "desk", call).await?
            }
            None => self.find_addressed_site(mail, &threads).await?,
        };

        let Some(site) = site else { return Ok(self.refuse_unknown_address(mail).await?) };
        threads.retain(|thread| thread.summary.site == site.id);
        mail.follow_reply_to(&site.mail, &threads);
        let answered = threads.first().map(|thread| thread.summary.id);
        let received = self.receive_mail_for_site(&site, mail, key, threads, file_need).await;
        if let Ok(receipt) = &received {
            self.list_if_kept_out(&site, mail, receipt, answered).await?;
        }

        received.map_err(|error| match error {
            ApiError::RateLimited { .. } => ReceiveError::SiteLimit(site.id.clone(), error),
            _ => ReceiveError::Other(error),
        })
    }

    async fn receive_mail_for_site(
        &self,
        site: &SiteConfig,
        mail: &ParsedMail,
        key: &MailKey,
        mut threads: Vec<FoundThread>,
        file_need: FileNeed,
    ) -> Result<MailReceipt, ApiError> {
        let answered = threads.first().map(|thread| &thread.summary);
        if mail.author == MailAuthor::MailServer {
            return self.record_bounce(mail, key, answered).await;
        }
        let is_from_site = mail.from.as_ref().is_some_and(|from| is_own_address(&site.mail, from));
        if key.parse_message_id(&mail.message_id).is_some()
            || is_from_site && mail.author != MailAuthor::Person
        {
            return Ok(MailReceipt::Robot);
        }
        if mail.author == MailAuthor::AutomaticReply {
            self.record_refusal(mail, answered, MailProblem::AutomaticReply).await?;
            return Ok(MailReceipt::Robot);
        }
        let Some(from) = &mail.from else {
            self.record_refusal(mail, answered, MailProblem::OtherSender).await?;
            return Ok(refusal(NO_SENDER));
        };

        let trusts_server = self.context.settings.trust_authentication_results;
        let check = mail.limit_check(check_sender(&mail.headers, from.domain(), trusts_server));
        let visitor = sender_visitor_id(&site.id, from, check);
        let sender = MailSender { address: from.as_str(), check, visitor };
        let personal = PersonalMail { site, mail, from, sender, file_need };
        let as_colleague = self.find_thread_of_colleague(&personal, key, &threads).await?;
        threads.extend(as_colleague);
        self.receive_personal_mail(personal, threads).await
    }

    async fn receive_personal_mail(
        &self,
        mut personal: PersonalMail<'_>,
        mut threads: Vec<FoundThread>,
    ) -> Result<MailReceipt, ApiError> {
        let PersonalMail { site, mail, from, sender, .. } = personal;
        let store = &self.context.store;
        let mail_id = mail.mail_id();
        let known = store.find_incoming_mail(&site.id, &mail_id).await;
        let known = known.map_err(store_error_to_api_error)?;
        if known.is_some_and(|record| record.is_appended) {
            return Ok(MailReceipt::Duplicate);
        }

        let signed_count = threads.len();
        let check_of = |thread: &FoundThread| sender.check_for_continuing(&thread.as_candidate());
        if !threads.iter().any(|thread| check_of(thread).is_some()) {
            threads.extend(self.find_unsigned_threads(&site.id, mail, from).await?);
        }

        let is_claimed = |t: &&FoundThread| sender.needs_linked_conversation(&t.as_candidate());
        let link = match threads.iter().find(is_claimed) {
            Some(claimed) => Some(self.find_link(&claimed.summary, &sender).await?),
            None => None,
        };
        let linked_thread = link.as_ref().and_then(|link| link.thread.as_ref());
        let own_thread = threads.iter().find(|t| check_of(t).is_some()).or(linked_thread);
        let new_link = link.as_ref().filter(|_| own_thread.is_none());
        if known.is_none()
            && let Some(refusal) = self.find_refusal(&personal, own_thread).await?
        {
            return Ok(refusal);
        }

        if own_thread.is_none() && new_link.is_none() {
            let foreign_thread = threads[..signed_count].first().map(|thread| &thread.summary);
            self.record_refusal(mail, foreign_thread, MailProblem::OtherSender).await?;
        }

        // The conversation is chosen for good before the append, so a repetition finds the same.
        let new_id = || ConversationId::from_uuid(Uuid::now_v7());
        let conversation = own_thread.map_or_else(new_id, |thread| thread.summary.id);
        let mut record = IncomingMailRecord { conversation, is_appended: false };
        if let Some(link) = new_link {
            record.conversation = self.record_link(link, record).await?;
        }

        let now = self.context.clock.now();
        let record = store.record_incoming_mail(&site.id, &mail_id, record, now).await;
        let record = record.map_err(store_error_to_api_error)?;
        personal.sender.check =
            mail.limit_check(own_thread.and_then(check_of).unwrap_or(sender.check));

        let claimed = new_link.map(|link| link.claimed);
        let receipt = self.append_mail(&personal, record.conversation, claimed).await?;
        if let Some(link) = new_link {
            self.complete_link(link, record.conversation).await?;
        }
        let appended = IncomingMailRecord { is_appended: true, ..record };
        let stored = store.record_incoming_mail(&site.id, &mail_id, appended, now).await;
        stored.map(|_| receipt).map_err(store_error_to_api_error)
    }

    /// Checks blocks and limits. A site's limit is an error, because it is not the sender's fault.
    async fn find_refusal(
        &self,
        personal: &PersonalMail<'_>,
        thread: Option<&FoundThread>,
    ) -> Result<Option<MailReceipt>, ApiError> {
        let PersonalMail { site, mail, from, sender, .. } = *personal;
        let address_owner = sender_visitor_id(&site.id, from, SenderCheck::Unverified);
        let thread_visitor = thread.map(|thread| VisitorId::from_uuid(thread.summary.visitor.id));
        let mut visitors = vec![address_owner, sender.visitor];
        visitors.extend(thread_visitor);
        visitors.extend(mail.sent_by.as_ref().map(|address| mail_visitor_id(&site.id, address)));
        visitors.dedup();

        for visitor in visitors {
            if self.context.is_blocked(&site.id, visitor).await? {
                return Ok(Some(refusal(BLOCKED)));
            }
        }

        // Mail that anybody could have written must not use up the budget of a verified sender.
        let spender = match (sender.check, &mail.sent_by) {
            (SenderCheck::Verified, _) => sender.visitor,
            (_, Some(relay)) => mail_visitor_id(&site.id, &format!("{from} by {relay}")),
            _ => sender_visitor_id(&site.id, from, SenderCheck::Failed),
        };
        let requester = Requester::of_mail(site.id.clone()).with_person(spender.as_uuid());
        let budgets = self.choose_budgets(mail);
        let spent = match thread {
            Some(thread) => {
                let requester = requester.with_conversation(thread.summary.id);
                budgets.spend_budget(Resource::MailReplies, &requester, 1)
            }
            None => budgets.spend_budget(Resource::DailyMailStarts, &requester, 1),
        };

        let Err(exceeded) = spent else { return Ok(None) };
        if exceeded.limit.scope == LimitScope::Site {
            return Err(exceeded.into());
        }

        let shown_in = match thread {
            Some(thread) => Some(thread.summary.clone()),
            None => self.list_latest_conversations(personal).await?.into_iter().next(),
        };
        self.record_refusal(mail, shown_in.as_ref(), MailProblem::TooManyMails).await?;
        Ok(Some(refusal(TOO_MANY_MAILS)))
    }

    async fn record_refusal(
        &self,
        mail: &ParsedMail,
        thread: Option<&ConversationSummary>,
        problem: MailProblem,
    ) -> Result<(), ApiError> {
        let Some(thread) = thread else { return Ok(()) };
        let requester = Requester::of_mail(thread.site.clone()).with_conversation(thread.id);
        let budgets = self.choose_budgets(mail);
        if budgets.spend_budget(Resource::MailRefusalNotices, &requester, 1).is_err() {
            return Ok(());
        }
        // A sender's words must not be stored in the conversation of another person.
        let is_senders_own = thread.is_address_proven && problem != MailProblem::OtherSender;
        let mut detail = Arc::from(if is_senders_own { mail.subject.as_str() } else { "" });
        mask_card_numbers(&mut detail);
        let status = MailStatus::of_refused_mail(mail.mail_id()).with_problem(problem, &detail);
        record_activity(&self.context, thread.id, status.to_activity()).await
    }
}
