//! Proposes a reply whenever a conversation asks the assistant for one. It must never decide whether
//! the reply is sent: the conversation does, so a late or repeated proposal is harmless.

mod actions;
mod live_turn;
mod matching;
mod model_steps;
mod reply;
mod trial;
mod turn;

pub(crate) use trial::TrialService;

use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace,
};
use crate::knowledge::actions::ActionRunner;
use crate::shared::signed_requests::WebhookSender;
use frontdesk_conversation::{AssistantReply, Command, CommandEnvelope, ConversationSummary};
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_macros::async_impl;
use frontdesk_rpc::with_deadline;
use live_turn::LiveTurn;
use matching::SharedMatching;
use std::sync::Arc;
use std::time::Duration;

const STEP_DEADLINE: Duration = Duration::from_secs(15);
/// For all steps of a chat model. The conversation's own timer watches each of them.
const MODEL_TURN_DEADLINE: Duration = Duration::from_secs(240);

pub(crate) struct AssistantJob {
    pub(crate) context: CourierContext,
    pub(crate) sender: Arc<WebhookSender>,
}

impl CourierJob for AssistantJob {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        // A confirmed action must still end after the assistant was switched off.
        if !site.rules.assistant.enabled && site.actions.is_empty() {
            return Vec::new();
        }
        vec![Arc::new(AssistantSubscriber {
            context: self.context.clone(),
            sender: self.sender.clone(),
            matching: SharedMatching::new(self.context.assistant.clone()),
        })]
    }
}

struct AssistantSubscriber {
    context: CourierContext,
    sender: Arc<WebhookSender>,
    matching: SharedMatching,
}

fn asks_for_assistant(summary: &ConversationSummary) -> bool {
    summary.request.assistant_turn().is_some() || summary.confirmed_action().is_some()
}

#[async_impl]
impl Subscriber for AssistantSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: "assistant".into(),
            kind: "assistant",
            pace: Pace::OnChange,
            runs_in: WorkPlace::ConversationOwner,
            start: SubscriberStart::WhenAdded,
            // Most of them wait for a model: 60 turns a second, of 4 s each.
            max_concurrency: 256,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        if !asks_for_assistant(&batch.summary) {
            return BatchOutcome::done(batch);
        }

        // The batch may lack a model or a secret that is a second old.
        let latest = self.context.desk.find_site_config(&batch.site.id);
        let site = &latest.await.ok().flatten().unwrap_or_else(|| batch.site.clone());

        // The batch may also lack the last reply, and the shop or a model must not be called
        // again. A turn without either only reads, and the conversation ignores its repeat.
        let may_call_outside = site.models.chat.is_some()
            || site.models.embeddings.is_some()
            || !site.actions.is_empty()
            || batch.summary.confirmed_action().is_some();
        let summary = if may_call_outside {
            match self.context.find_summary(batch.summary.id).await {
                Ok(Some(summary)) => Arc::new(summary),
                other => return BatchOutcome::done_or_retried(batch, other.map(drop)),
            }
        } else {
            batch.summary.clone()
        };
        let summary = &*summary;

        if let Some(pending) = summary.confirmed_action() {
            let runner =
                ActionRunner { context: &self.context, sender: &self.sender, site, summary };
            return BatchOutcome::done_or_retried(
                batch,
                runner.run_confirmed(pending, batch.attempts).await,
            );
        }
        let Some(turn) = summary.request.assistant_turn() else {
            return BatchOutcome::done(batch);
        };

        let Self { context, sender, matching } = self;
        let work = LiveTurn { context, sender, matching, site, summary };
        let reply = work.compose_reply(turn, &batch.events);
        let deadline = if site.models.chat.is_some() { MODEL_TURN_DEADLINE } else { STEP_DEADLINE };
        let reply = with_deadline(deadline, "assistant", reply).await;
        let reply = reply.unwrap_or_else(|error| {
            tracing::warn!(
                event = "courier.assistant_failed",
                site = %site.id,
                %error,
                "the assistant cannot reply, handing over to the team"
            );
            AssistantReply::HandOver
        });

        let command = Command::ReplyAsAssistant { turn, reply: Box::new(reply) };
        let envelope =
            CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
        let sent = self.context.sessions.submit_command(envelope).await;
        BatchOutcome::done_or_retried(batch, sent.map(drop))
    }
}
