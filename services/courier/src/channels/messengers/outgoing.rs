//! Sends the answers of one channel. Nothing waits outside the journal: the cursor stays until all
//! answers after it are finished, and each step is recorded as an event.

use super::account_health::FailedStep;
use super::channel::Channel;
use super::links::create_file_code;
use super::{
    Button, ChannelTemplate, OutgoingFile, OutgoingPart, PartContent, PlatformError,
    PlatformResult, TemplateParameter,
};
use crate::follow::{EventBatch, NextCall, SUBSCRIBER_BACKOFF};
use crate::knowledge::actions::links::build_action_link;
use crate::shared::conversations::hash_fields;
use crate::shared::files::read_file;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::{Command, DeliveryState, SENDING_PATIENCE};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::Origin;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::channels::messengers::{
    ChannelHistory, DeliveryRecord, DeliveryStep, PlannedPart, PlannedPartContent, match_template,
};
use frontdesk_desk_rpc::checked_attachments::is_file_withheld;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;

/// A platform that stays away for so long raises the alarm.
const LONG_OUTAGE: Millis = Millis::from_mins(5);
/// Then other conversations get their turn.
const LONGEST_TURN: Millis = Millis::from_mins(1);
/// A message in another conversation wakes no cursor here, so a waiting reply looks for one.
const WINDOW_CHECK_PAUSE: Millis = Millis::from_mins(5);
const CHANNEL_BROKEN: &str = "channel_broken";
const WINDOW_CLOSED: &str = "window_closed";
const NO_TEMPLATE: &str = "the text fits no approved template";

pub(super) fn part_id(conversation: ConversationId, record: &DeliveryRecord) -> String {
    hash_fields(&[format!("{conversation} {} {}", record.first_seq, record.part).as_bytes()])
}

pub(super) fn problem_of_error(error: &PlatformError) -> &'static str {
    match error {
        PlatformError::Later(..) => "platform_away",
        PlatformError::Broken(_) | PlatformError::RenewToken(_) => CHANNEL_BROKEN,
        PlatformError::WindowClosed(_) => WINDOW_CLOSED,
        PlatformError::Never(words) if words == NO_TEMPLATE => "template_missing",
        PlatformError::Never(_) => "rejected",
    }
}

impl Channel {
    pub(super) async fn record_delivery(
        &self,
        conversation: ConversationId,
        history: &ChannelHistory,
        record: &DeliveryRecord,
    ) -> Result<(), ApiError> {
        metric_catalog::COURIER_CHANNEL_DELIVERIES.with_labels([record.state.into()]).increment(1);
        let command = Command::RecordDelivery(history.report_of_record(record).into());
        self.context.submit_command(conversation, Origin::System, command).await.map(drop)
    }

    pub(super) async fn handle_batch(&self, batch: &EventBatch) -> Result<NextCall, ApiError> {
        let id = batch.summary.id;
        let (history, next) = loop {
            let history = self.read_history(id, batch.cursor).await?;
            let now = self.context.clock.now();
            match history.next_step(batch.cursor, now) {
                DeliveryStep::Done => break (history, NextCall::OnNewEvents),
                DeliveryStep::WaitUntil(time) if history.current_window.is_some() => {
                    break (history, NextCall::At(time.min(now + WINDOW_CHECK_PAUSE)));
                }
                DeliveryStep::WaitUntil(time) => break (history, NextCall::At(time)),
                _ if now.since(batch.now) > LONGEST_TURN => return Ok(NextCall::At(now)),
                DeliveryStep::Record(record) => self.record_delivery(id, &history, &record).await?,
                DeliveryStep::Send(part) => {
                    if let Some(retry) = self.deliver_part(batch, &history, &part).await? {
                        break (history, retry);
                    }
                }
            }
        };

        Ok(match (self.fetch_late_files(&history).await?, next) {
            (Some(next_attempt), NextCall::OnNewEvents | NextCall::At(_)) => {
                NextCall::At(next_attempt)
            }
            (_, next) => next,
        })
    }

    /// Sends a part and records the result. Returns the retry, if the part needs one.
    async fn deliver_part(
        &self,
        batch: &EventBatch,
        history: &ChannelHistory,
        part: &PlannedPart,
    ) -> Result<Option<NextCall>, ApiError> {
        let id = batch.summary.id;
        let budgets = &self.context.budgets;
        let now = self.context.clock.now();
        if let Some(problem) = self.find_recipient_problem(batch, history, part).await? {
            let failure = part.record.with_state(DeliveryState::Failed, problem, "");
            return self.record_delivery(id, history, &failure).await.map(|()| None);
        }

        // Anybody can fake a costly number, and the site pays for each answer to it.
        let is_automatic_sms = history.limits.counts_sms_segments && !part.record.is_by_person;
        let requester = self.customer_requester(history.recipient());
        if is_automatic_sms
            && let Err(rejection) = budgets.spend_budget(Resource::AutomaticSms, &requester, 0)
        {
            let reason = rejection.to_string();
            let failure = part.record.with_state(DeliveryState::Failed, "allowance_used", &reason);
            return self.record_delivery(id, history, &failure).await.map(|()| None);
        }

        if let Some(words) = self.find_reason_to_hold_replies().await? {
            return self.record_failure(batch, history, part, PlatformError::Broken(words)).await;
        }

        self.remember_earlier_conversation(id, history).await?;
        let told = match self.send_part(id, history.recipient(), part).await {
            Ok(told) => told,
            Err(error) => {
                let error = self.judge_failure(batch, part, error).await?;
                return self.record_failure(batch, history, part, error).await;
            }
        };
        if is_automatic_sms {
            let segments = estimate_sms_segments(&part.content);
            budgets.spend_budget_afterwards(Resource::AutomaticSms, &requester, segments);
        }
        // A failure of this must not repeat the part.
        let _again_with_the_next_reply = self.note_accepted_reply().await;
        self.record_delivery(id, history, &part.record_of_success(&told, now)).await.map(|()| None)
    }

    async fn find_recipient_problem(
        &self,
        batch: &EventBatch,
        history: &ChannelHistory,
        part: &PlannedPart,
    ) -> Result<Option<&'static str>, ApiError> {
        if self.is_former_address(&batch.summary, history.recipient()).await? {
            return Ok(Some("recipient_changed"));
        }

        let is_template = matches!(part.content, PlannedPartContent::Template(_));
        let needs_consent =
            is_template || !history.allows_reply_after_opt_out(part.record.is_by_person);
        Ok((needs_consent && self.is_opted_out(history.recipient()).await?).then_some("opted_out"))
    }

    /// Tells Health. While the account is broken, a rejected reply of a person waits for the repair.
    async fn judge_failure(
        &self,
        batch: &EventBatch,
        part: &PlannedPart,
        error: PlatformError,
    ) -> Result<PlatformError, ApiError> {
        let now = self.context.clock.now();
        let is_long = batch.failing_since.is_some_and(|since| now.since(since) > LONG_OUTAGE);
        match &error {
            PlatformError::Broken(words) => self.mark_broken(words).await?,
            PlatformError::Later(words, _) if is_long => self.mark_broken(words).await?,
            PlatformError::Never(words) if words != NO_TEMPLATE && !part.is_late => {
                // Replies that have waited must not break a repaired account again.
                if batch.attempts == 0 {
                    let id = batch.summary.id;
                    self.note_failed_reply(id, &part.record, FailedStep::Answer, &error).await?;
                }
                if part.record.is_by_person && self.find_outage().await?.is_some() {
                    return Ok(PlatformError::Broken(words.clone()));
                }
            }
            _ => {}
        }
        Ok(error)
    }

    /// Returns the retry, unless the failure is final or the part waits for the customer.
    async fn record_failure(
        &self,
        batch: &EventBatch,
        history: &ChannelHistory,
        part: &PlannedPart,
        error: PlatformError,
    ) -> Result<Option<NextCall>, ApiError> {
        let now = self.context.clock.now();
        let growing = Millis::from(SUBSCRIBER_BACKOFF.with_jitter(1.0..1.25).pause(batch.attempts));
        let pause = match error {
            _ if part.is_late || now >= part.expires_at => None,
            PlatformError::Later(_, asked) => asked.max(Some(growing)),
            PlatformError::Broken(_) | PlatformError::RenewToken(_) => Some(growing),
            PlatformError::WindowClosed(_) | PlatformError::Never(_) => None,
        };
        let (state, problem) = match pause {
            Some(_) => (DeliveryState::Delayed, problem_of_error(&error)),
            None if part.is_late => (DeliveryState::Waiting, WINDOW_CLOSED),
            None => (DeliveryState::Failed, problem_of_error(&error)),
        };

        let record = part.record.with_state(state, problem, &error.to_string());
        self.record_delivery(batch.summary.id, history, &record).await?;
        if pause.is_some() {
            for overdue in history.records_of_overdue_answers(batch.cursor, &record, now) {
                self.record_delivery(batch.summary.id, history, &overdue).await?;
            }
        }

        // The platform's words may name the customer, so the cursor does not get them.
        Ok(pause.map(|pause| NextCall::Retry {
            at: now + pause.min(SENDING_PATIENCE),
            error: Problem::without_code(problem),
        }))
    }

    async fn send_part(
        &self,
        conversation: ConversationId,
        recipient: &str,
        planned: &PlannedPart,
    ) -> PlatformResult<String> {
        let part = &OutgoingPart {
            id: part_id(conversation, &planned.record),
            recipient: recipient.into(),
            content: self.load_content(conversation, planned.content.clone()).await?,
            is_by_person: planned.record.is_by_person,
            since_customer_wrote: self.context.clock.now().since(planned.customer_wrote_at),
            reply_to: planned.reply_to_id.clone(),
            reply_number: planned.record.reply_number,
        };
        self.call_platform(|platform| async move { self.adapter.send(&platform, part).await }).await
    }

    async fn load_content(
        &self,
        conversation: ConversationId,
        planned: PlannedPartContent,
    ) -> PlatformResult<PartContent> {
        let context = &self.context;
        let site = &self.site.id;
        let link =
            |id| format!("{}?file={}", self.setup().url, create_file_code(context, site, id));
        Ok(match planned {
            PlannedPartContent::Text(text) => PartContent::Text(text),
            PlannedPartContent::Buttons(text, buttons) => {
                let buttons =
                    buttons.into_iter().map(|one| Button { label: one.label, data: one.data });
                PartContent::Buttons { text, buttons: buttons.collect() }
            }
            PlannedPartContent::LinkToFile(file) => {
                PartContent::Text(format!("{}\n{}", file.name, link(file.id)))
            }
            PlannedPartContent::LinkToAction(text, ask_seq) => {
                let link = build_action_link(context, conversation, ask_seq)?;
                PartContent::Text(format!("{text}\n{link}").trim_start().into())
            }
            PlannedPartContent::File(file) => match read_file(context, site, file.id).await {
                // The link works once the scanner allows the file, so later replies need not wait.
                Err(error) if is_file_withheld(&error) => {
                    PartContent::Text(format!("{}\n{}", file.name, link(file.id)))
                }
                bytes => PartContent::File(OutgoingFile {
                    name: file.name.to_string(),
                    media_type: file.media_type.to_string(),
                    bytes: bytes?,
                    url: link(file.id),
                }),
            },
            PlannedPartContent::Template(filled) => {
                choose_template(self.list_templates().await?, &filled)?
            }
        })
    }

    pub(super) async fn list_templates(&self) -> PlatformResult<Vec<ChannelTemplate>> {
        self.call_platform(|platform| async move { self.adapter.list_templates(&platform).await })
            .await
    }
}

/// The longest template that fits, because a short one may take the words of another as a value.
pub(super) fn choose_template(
    mut templates: Vec<ChannelTemplate>,
    filled: &str,
) -> PlatformResult<PartContent> {
    templates.sort_by_key(|template| template.text.len());
    let plain = markdown_to_text(filled);
    let found = templates.into_iter().rev().find_map(|ChannelTemplate { name, language, text }| {
        let pairs = match_template(&text, filled).or_else(|| match_template(&text, &plain))?;
        let parameters = pairs.into_iter().map(|(name, value)| TemplateParameter { name, value });
        Some(PartContent::Template { name, language, parameters: parameters.collect() })
    });
    found.ok_or_else(|| PlatformError::Never(NO_TEMPLATE.into()))
}

/// One character outside GSM's alphabet makes all segments shorter. This ignores that a few
/// characters, such as brackets, take two places.
fn estimate_sms_segments(content: &PlannedPartContent) -> u64 {
    const GSM_EXTRAS: &str = "\n\r£¥€¤§¡¿èéùìòàÇØøÅåÆæßÉÄÖÑÜäöñüΔΦΓΛΩΠΨΣΘΞ";
    let (text, link_segments) = match content {
        PlannedPartContent::Text(text) => (text, 0),
        PlannedPartContent::LinkToAction(text, _) => (text, 1),
        _ => return 1,
    };
    let is_gsm = text.chars().all(|c| matches!(c, ' '..='_' | 'a'..='~') || GSM_EXTRAS.contains(c));
    let (single, joined) = if is_gsm { (160, 153) } else { (70, 67) };
    let length = text.encode_utf16().count() as u64;
    link_segments + if length <= single { 1 } else { length.div_ceil(joined) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn alphabet_decides_the_length_of_a_segment() {
        let texts = ["aü".repeat(80), "a".repeat(307), "a’".repeat(35), "😀".repeat(800)];
        let parts = texts.map(super::PlannedPartContent::Text);
        assert_eq!(parts.each_ref().map(super::estimate_sms_segments), [1, 3, 1, 24]);
    }
}
