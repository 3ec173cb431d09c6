//! Follows conversations and sends their emails. Nothing waits outside the journal: the cursor
//! stays before the first event whose email is not finished, and each result is recorded as an
//! event.

use super::conversation_emails::ConversationEmails;
use super::mailer::{EmailFailure, EmailTransport, Mailer, count_email};
use super::plan::{
    EMAIL_PATIENCE, PlannedContent, PlannedEmail, deferred_email_delay, email_retry_delay,
    plan_emails,
};
use super::survey::has_survey_after_resolve;
use crate::channels::email::EMAIL_CHANNEL;
use crate::channels::email::status::{
    EmailKind, EmailProblem, EmailState, EmailStatus, email_attempt,
};
use crate::follow::{
    BatchOutcome, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace,
};
use crate::shared::conversations::report_delivery;
use crate::shared::event_pages::read_events_before;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{
    ConversationSummary, Event, EventBody, Exchange, SENDING_PATIENCE, is_messenger,
};
use frontdesk_core::ids::Seq;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_desk_core::channels::email::EmailSettings;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// An email that a limit holds back is tried again after this time.
const LIMIT_PAUSE: Millis = Millis::from_mins(10);
/// 64 mailboxes with 3 connections each leave 64 for the operator's server. A conversation reads
/// its files only when it has a connection.
const CONVERSATIONS_AT_ONCE: usize = 256;

pub(super) struct EmailSubscriber(pub(super) Arc<Mailer>);

#[async_impl]
impl Subscriber for EmailSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: EMAIL_CHANNEL.into(),
            kind: "email",
            pace: Pace::ForEmail,
            runs_in: WorkPlace::SiteOwner,
            start: SubscriberStart::WhenAdded,
            max_concurrency: CONVERSATIONS_AT_ONCE,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        if batch.summary.erased
            && let EmailTransport::DevMailbox(mailbox) = &self.0.transport
        {
            mailbox.remove_conversation_emails(batch.summary.id);
        }
        if plan_emails_of_site(&batch.site.email, &batch.summary, &batch.events).is_empty()
            && !brings_late_address(batch)
            && find_removed_reply(&batch.summary, &batch.events).is_none()
        {
            return BatchOutcome::done(batch);
        }
        self.send_due_emails(batch).await.unwrap_or_else(|error| {
            BatchOutcome::new(batch.cursor, retry_later(batch, error.to_string()))
        })
    }
}

impl EmailSubscriber {
    async fn send_due_emails(&self, batch: &EventBatch) -> Result<BatchOutcome, ApiError> {
        let (summary, events) = self.read_current_state(batch).await?;
        self.fail_removed_reply(&summary, &events).await?;

        let writer = ConversationEmails { mailer: &self.0, site: &batch.site, summary: &summary };
        let mut unfinished: Vec<(Seq, Timestamp)> = Vec::new();
        let mut outage: Option<String> = None;
        for mut email in plan_emails_of_site(&batch.site.email, &summary, &events) {
            if has_survey_after_resolve(&batch.site.rules) {
                email.wait_for_survey(&summary, &events);
            }
            // The cursor must move on if a whole batch lies behind it.
            let is_crowded = batch.has_more && email.first_seq == batch.cursor.next();
            if email.due_at > batch.now && !is_crowded {
                unfinished.push((email.first_seq, email.due_at));
                continue;
            }

            email.drop_outdated_survey(&events, batch.now);
            let result = match &outage {
                _ if email.is_outdated_by(&events, batch.now) => {
                    Err(EmailFailure::Impossible(EmailProblem::Outdated))
                }
                Some(reason) if !email.is_cancelled => {
                    Err(EmailFailure::ServerAway(reason.clone()))
                }
                _ => {
                    self.audit_transcript_of_rule(&summary, &email, &events).await?;
                    writer.send_planned_email(&email).await
                }
            };
            match &result {
                Err(EmailFailure::ServerAway(reason)) => outage = Some(reason.clone()),
                Err(failure @ EmailFailure::NoSender) => {
                    self.0.report_missing_setting(&summary.site, &failure.to_string()).await;
                }
                _ => {}
            }

            let is_busy = matches!(result, Err(EmailFailure::ServerBusy));
            let mut status = status_of_attempt(&email, result, batch.now)?;
            if is_busy {
                // A short wait behind other emails is no news for the staff.
                if status.state != EmailState::Delayed {
                    self.record_status(&summary, &email, status, &events).await?;
                }
                let next = NextCall::At(self.0.context.clock.now());
                return Ok(BatchOutcome::new(batch.cursor, next));
            }

            let is_deferred =
                matches!(status.problem, Some(EmailProblem::Deferred | EmailProblem::NoSender));
            // A copy must not hide the replies in the next batch.
            if is_deferred && is_crowded && email.copy_to.is_some() {
                let failed = email.status_with_state(EmailState::Failed);
                status = failed.with_problem(EmailProblem::Deferred, &status.reason);
            }
            if status.state < EmailState::Sent {
                let age = batch.now.since(email.due_at);
                let pause = if is_deferred { deferred_email_delay(age) } else { LIMIT_PAUSE };
                unfinished.push((email.first_seq, batch.now + pause));
            }
            self.record_status(&summary, &email, status, &events).await?;
        }

        let (Some((first_seq, _)), Some(due_at)) =
            (unfinished.iter().min(), unfinished.iter().map(|(_, due_at)| *due_at).min())
        else {
            return Ok(BatchOutcome::done(batch));
        };

        let cursor = Seq::new(first_seq.get() - 1).min(batch.last_seq());
        let next = match outage {
            // The server's words may contain the address, so only the event has them.
            Some(_) => retry_later(batch, "the SMTP server does not accept the email yet".into()),
            None if batch.has_more && cursor > batch.cursor => NextCall::At(batch.now),
            None => NextCall::At(due_at),
        };
        Ok(BatchOutcome::new(cursor, next))
    }

    async fn fail_removed_reply(
        &self,
        summary: &ConversationSummary,
        events: &[Event],
    ) -> Result<(), ApiError> {
        let Some(seq) = find_removed_reply(summary, events) else { return Ok(()) };
        let status = EmailStatus::of_outgoing_email(EmailKind::Answers, seq, EmailState::Failed);
        let report = status.with_problem(EmailProblem::Removed, "").to_report(false);
        report_delivery(&self.0.context, summary.id, report).await
    }

    /// The gateway records the transcripts that somebody requests.
    async fn audit_transcript_of_rule(
        &self,
        summary: &ConversationSummary,
        email: &PlannedEmail,
        events: &[Event],
    ) -> Result<(), ApiError> {
        if email.content != PlannedContent::Transcript(None) || summary.email_address.is_none() {
            return Ok(());
        }
        let Some(fired) = events.iter().find(|event| event.seq == email.seq) else { return Ok(()) };

        // A visitor can make a rule fire again and again, so only macros get an entry each.
        let macro_seq = fired.by.agent_id().map(|_| fired.seq.get());
        let entry = AuditEntry::for_first_time(
            summary.site.clone(),
            AuditAuthor::of_fired_rule(&fired.by, fired.at),
            AuditAction::EMAIL_TRANSCRIPT,
            summary.id.to_string(),
            serde_json::json!({ "macro_seq": macro_seq, "to_other_address": false }).to_string(),
        );
        self.0.context.desk.record_audit_entry(entry).await
    }

    /// The batch may lack the visitor's read position, and the status of an email that was just
    /// sent.
    async fn read_current_state(
        &self,
        batch: &EventBatch,
    ) -> Result<(ConversationSummary, Vec<Event>), ApiError> {
        let context = &self.0.context;
        let conversation = batch.summary.id;
        let summary = context
            .sessions
            .read_conversation_summary(conversation, SystemRight::Delivery.into())
            .await?;
        let mut events = self.read_chat_before_address(batch, &summary).await?;
        events.extend_from_slice(&batch.events);
        if summary.head_seq > batch.last_seq() {
            // The newest events, because a status is always appended at the end.
            let (newest, _) = read_events_before(context, conversation, Seq::ZERO).await?;
            events.extend(newest.into_iter().filter(|event| {
                // A batch may end between a reply and its addresses in Bcc.
                let is_needed =
                    email_attempt(event).is_some() || event.body.blind_copies_of_reply().is_some();
                event.seq > batch.last_seq() && is_needed
            }));
        }
        Ok((summary, events))
    }

    /// The replies in a chat without an address cause no email, so the cursor passes them. Those that
    /// are still unread must leave when the address comes.
    async fn read_chat_before_address(
        &self,
        batch: &EventBatch,
        summary: &ConversationSummary,
    ) -> Result<Vec<Event>, ApiError> {
        if !brings_late_address(batch) {
            return Ok(Vec::new());
        }

        let (mut events, _) =
            read_events_before(&self.0.context, summary.id, batch.cursor.next()).await?;
        let import = summary.ticket.import.as_ref();
        events.retain(|event| {
            let is_in_chat = matches!(event.body, EventBody::Message { delivery: None, .. });
            (is_in_chat || email_attempt(event).is_some())
                && import.is_none_or(|mark| !mark.is_silent(event.seq))
        });
        Ok(events)
    }

    async fn record_status(
        &self,
        summary: &ConversationSummary,
        email: &PlannedEmail,
        status: EmailStatus,
        events: &[Event],
    ) -> Result<(), ApiError> {
        count_email(status.kind.into(), status.state.into());
        if events.iter().filter_map(email_attempt).any(|known| known.client_msg_id == status.id) {
            return Ok(());
        }

        if let Some(problem @ (EmailProblem::ServerAway | EmailProblem::Rejected)) = status.problem
        {
            tracing::warn!(
                event = "email.not_sent",
                site = %summary.site,
                conversation = %summary.id,
                state = <&str>::from(status.state),
                ?problem,
                "failed to send an email, the conversation shows the reason"
            );
        }

        let is_automatic = email.messages().iter().all(|message| message.by.agent_id().is_none());
        report_delivery(&self.0.context, summary.id, status.to_report(is_automatic)).await
    }
}

fn brings_late_address(batch: &EventBatch) -> bool {
    let may_give_address = |event: &Event| {
        matches!(
            event.body,
            EventBody::ContactProvided(_)
                | EventBody::CustomerIdentified { .. }
                | EventBody::RecipientsChanged(_)
        )
    };
    batch.cursor > Seq::ZERO
        && batch.summary.email_address.is_some()
        && batch.events.iter().any(may_give_address)
}

/// A site without a sender address may want no email. Only the replies that customers expect wait
/// for one.
fn plan_emails_of_site(
    settings: &EmailSettings,
    summary: &ConversationSummary,
    events: &[Event],
) -> Vec<PlannedEmail> {
    let mut emails = plan_emails(settings, summary, events);
    emails.retain(|email| settings.sends_email() || email.is_awaited(summary));
    emails
}

/// The reply for whose email the request still waits, if it was removed and can never leave.
fn find_removed_reply(summary: &ConversationSummary, events: &[Event]) -> Option<Seq> {
    let Exchange::Sending { reply, .. } = summary.request.as_parts().exchange else { return None };
    let event = events.iter().find(|event| event.seq == reply)?;
    let EventBody::Message { delivery: Some(way), .. } = &event.body else { return None };
    (summary.is_message_removed(reply) && !is_messenger(&way.channel)).then_some(reply)
}

fn retry_later(batch: &EventBatch, error: String) -> NextCall {
    NextCall::Retry {
        at: batch.now + email_retry_delay(batch.attempts),
        error: Problem::without_code(error),
    }
}

fn status_of_attempt(
    email: &PlannedEmail,
    result: Result<(), EmailFailure>,
    now: Timestamp,
) -> Result<EmailStatus, ApiError> {
    let Err(failure) = result else { return Ok(email.status_with_state(EmailState::Sent)) };
    let (problem, reason, may_pass) = match failure {
        EmailFailure::Api(error) => return Err(error),
        EmailFailure::Impossible(problem) => (problem, String::new(), false),
        EmailFailure::ServerAway(reason) => (EmailProblem::ServerAway, reason, true),
        busy @ EmailFailure::ServerBusy => (EmailProblem::ServerAway, busy.to_string(), true),
        EmailFailure::Deferred(reason) => (EmailProblem::Deferred, reason, true),
        EmailFailure::NoSender => (EmailProblem::NoSender, String::new(), true),
        EmailFailure::Rejected(reason) => (EmailProblem::Rejected, reason, false),
        EmailFailure::LimitReached(limit) => {
            (EmailProblem::TooManyEmails, limit.to_string(), email.waits_for_limit(limit.scope))
        }
    };

    let state = match now.since(email.due_at) {
        age if !may_pass || age >= EMAIL_PATIENCE => EmailState::Failed,
        age if age >= SENDING_PATIENCE && email.kind == EmailKind::Answers => EmailState::Overdue,
        _ => EmailState::Delayed,
    };
    Ok(email.status_with_state(state).with_problem(problem, &reason))
}
