//! Runs a site's check before delivery on the commands of the gateway, the desk and the courier.
//!
//! A message has many ways in, and a check in each of them would miss the next one. All of them end in
//! `submit_command`, so these roles get `CheckedSessions` in place of `Sessions`, and have no other way
//! to a conversation. `message_check` in the crate `conversation` says which texts a command has.
//!
//! Most sites have no check, and pay one look-up in memory. A site's rules run in the caller's task.
//! Only a command that must wait, for the webhook `before_send` or behind such a command, gets a task of
//! its own. The checks of one sender run side by side, but the commands go on in their order: see
//! `lanes`. No shard ever waits, so a slow receiver delays only its own site.
//!
//! A sender who has not heard the answer sends a message again, and the rules may have changed since.
//! So before a rejection or a failure, the conversation is asked whether it has the message already.
//!
//! Nothing here is stored. After a crash the sender repeats the message, and it is checked again.

mod forwarded_calls;
mod lanes;
mod site_checks;

use crate::desk::Desk;
use crate::webhooks::Webhooks;
use frontdesk_conversation::message_check::{CheckVerdict, MessageToCheck};
use frontdesk_conversation::{Command, CommandEnvelope, CommandOutcome};
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_conversation_rpc::api::command_reply::CommandReplyFuture;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::principal::Origin;
use frontdesk_core::problem;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::{Supervisor, with_clone};
use lanes::{LaneKey, Lanes, Turn};
use site_checks::{CheckChain, SiteCheck, SiteChecks};
use std::sync::{Arc, OnceLock, Weak};
use tokio::sync::oneshot;

const RECEIVER_DOWN: &str = "the site's check before delivery does not answer";

#[derive(Clone)]
pub struct CheckedSessions(Arc<CheckState>);

struct CheckState {
    owner: Arc<dyn Sessions>,
    sites: Arc<SiteChecks>,
    /// Weak, because on one machine it is the courier, which holds this value.
    webhooks: OnceLock<Weak<dyn Webhooks>>,
    lanes: Arc<Lanes>,
    tasks: Supervisor,
}

/// The steps of the check that a waiting command still has before it.
enum PendingSteps {
    /// This process has not loaded the settings yet.
    All,
    /// The receiver of this check, and then the further checks.
    Receiver(Arc<SiteCheck>, CheckChain),
    Rejection(ApiError),
    Nothing,
}

impl CheckedSessions {
    /// The caller stops the returned tasks after the roles.
    pub fn start(owner: Arc<dyn Sessions>, desk: Arc<dyn Desk>) -> (Self, Supervisor) {
        let sites = Arc::new(SiteChecks::new(desk));
        let tasks = Supervisor::new();
        tasks.spawn_restarting("message_checks.settings", with_clone(&sites, SiteChecks::follow));

        let state = CheckState {
            owner,
            sites,
            webhooks: OnceLock::new(),
            lanes: Arc::default(),
            tasks: tasks.clone(),
        };
        (Self(Arc::new(state)), tasks)
    }

    /// Only the first call has an effect. The caller keeps `webhooks` alive.
    pub fn connect_courier(&self, webhooks: &Arc<dyn Webhooks>) {
        self.0.webhooks.get_or_init(|| Arc::downgrade(webhooks));
    }

    fn check_and_submit(
        &self,
        mut envelope: CommandEnvelope,
        trace: Option<TraceContext>,
    ) -> CommandReplyFuture {
        let state = &self.0;
        let Origin::Client(sender) = &envelope.origin else { return state.submit(envelope, trace) };
        let lane = LaneKey::new(envelope.conversation, sender);
        let known = state.sites.find_known(&sender.site);
        if known.as_ref().is_some_and(CheckChain::is_empty) && !state.lanes.is_open(lane) {
            return state.submit(envelope, trace);
        }

        let site = sender.site.clone();
        let steps = match known {
            None => PendingSteps::All,
            Some(checks) => apply_rules(checks, &mut envelope),
        };
        if matches!(steps, PendingSteps::Nothing) && !state.lanes.is_open(lane) {
            return state.submit(envelope, trace);
        }

        let turn = state.lanes.join(lane, &site);
        let (answer, answered) = oneshot::channel();
        let waiting = state.clone();
        // It is a task, because a caller may drop the reply or wait for several in any order.
        state.tasks.spawn("message_checks.command", async move {
            let outcome = match turn {
                Ok(turn) => waiting.submit_in_turn(turn, &site, steps, envelope, trace).await,
                Err(error) => Err(error),
            };
            drop(answer.send(outcome));
        });
        CommandReplyFuture::from_channel(answered)
    }
}

/// Goes as far as it can without waiting.
fn apply_rules(mut checks: CheckChain, envelope: &mut CommandEnvelope) -> PendingSteps {
    while let Some(check) = checks.pop_front() {
        match check.apply_rules(envelope) {
            Ok(true) => return PendingSteps::Receiver(check, checks),
            Ok(false) => {}
            Err(explanation) => {
                if let Err(rejection) = withhold_or_reject(envelope, &explanation) {
                    return PendingSteps::Rejection(rejection);
                }
            }
        }
    }
    PendingSteps::Nothing
}

fn withhold_or_reject(envelope: &mut CommandEnvelope, explanation: &str) -> Result<(), ApiError> {
    if envelope.withhold_message(explanation) {
        return Ok(());
    }
    Err(ApiError::Conflict(problem::message_rejected(explanation).into()))
}

impl CheckState {
    fn submit(&self, envelope: CommandEnvelope, trace: Option<TraceContext>) -> CommandReplyFuture {
        match trace {
            Some(trace) => self.owner.submit_traced_command(envelope, trace),
            None => self.owner.submit_command(envelope),
        }
    }

    async fn submit_in_turn(
        &self,
        mut turn: Turn,
        site: &SiteId,
        steps: PendingSteps,
        mut envelope: CommandEnvelope,
        trace: Option<TraceContext>,
    ) -> Result<CommandOutcome, ApiError> {
        let checking = async { Ok(self.finish_check(site, steps, &mut envelope).await) };
        let ((), checked) = futures::future::try_join(turn.wait_for_previous(), checking).await?;

        let Err(error) = checked else {
            let reply = self.submit(envelope, trace);
            turn.let_next_pass();
            return reply.await;
        };

        let stored = self.find_stored_outcome(envelope).await?;
        if stored.is_some() || !error.is_retryable() {
            turn.let_next_pass();
        }
        stored.ok_or(error)
    }

    async fn finish_check(
        &self,
        site: &SiteId,
        mut steps: PendingSteps,
        envelope: &mut CommandEnvelope,
    ) -> Result<(), ApiError> {
        loop {
            let checks = match steps {
                PendingSteps::Nothing => return Ok(()),
                PendingSteps::Rejection(rejection) => return Err(rejection),
                PendingSteps::All => self.sites.load_for_command(site, envelope).await?,
                PendingSteps::Receiver(check, further_checks) => {
                    let verdict = self.ask_receiver(site, &check, envelope).await?;
                    if let Err(explanation) = envelope.apply_verdict(verdict) {
                        withhold_or_reject(envelope, &explanation)?;
                    }
                    further_checks
                }
            };
            steps = apply_rules(checks, envelope);
        }
    }

    async fn ask_receiver(
        &self,
        site: &SiteId,
        check: &SiteCheck,
        envelope: &mut CommandEnvelope,
    ) -> Result<CheckVerdict, ApiError> {
        let (Some(webhook), Some(message)) = (&check.webhook, envelope.find_message_to_check())
        else {
            return Ok(CheckVerdict::Allow);
        };

        let request = build_request(site, envelope.conversation, message);
        let courier = self.webhooks.get().and_then(Weak::upgrade);
        let answer = match courier {
            Some(courier) => {
                courier.ask_before_send(&check.owner, webhook.clone(), request).await.ok()
            }
            None => None,
        };
        match answer.flatten().and_then(read_verdict) {
            Some(verdict) => Ok(verdict),
            None if webhook.allow_when_down => Ok(CheckVerdict::Allow),
            None => Err(ApiError::unavailable(RECEIVER_DOWN)),
        }
    }

    /// The outcome that the command has had before, if it is a repeat. It stores nothing.
    async fn find_stored_outcome(
        &self,
        envelope: CommandEnvelope,
    ) -> Result<Option<CommandOutcome>, ApiError> {
        let CommandEnvelope { conversation, origin, command } = envelope;
        let Origin::Client(sender) = &origin else { return Ok(None) };

        let found = if let Some(id) = command.client_msg_id() {
            let command = Command::FindMessage { client_msg_id: id.clone() };
            self.owner.submit_command(CommandEnvelope { conversation, origin, command }).await
        } else if matches!(
            command,
            Command::Start(_) | Command::WriteFirst(_) | Command::StartLinked(_)
        ) {
            let summary = self.owner.read_conversation_summary(conversation, sender.into());
            summary.await.map(|_| CommandOutcome::Done)
        } else {
            return Ok(None);
        };

        match found {
            Ok(outcome) => Ok(Some(outcome)),
            Err(error) if error.is_retryable() => Err(error),
            Err(_) => Ok(None),
        }
    }
}

fn build_request(
    site: &SiteId,
    conversation: ConversationId,
    message: MessageToCheck,
) -> v1::BeforeSendRequest {
    let MessageToCheck { kind, sender, client_msg_id, channel, texts, file_names } = message;
    v1::BeforeSendRequest {
        r#type: "before_send".into(),
        site: site.to_string(),
        conversation_id: conversation.to_string(),
        kind: kind.into(),
        sender: Some(participant_to_proto(&sender)),
        client_msg_id: client_msg_id.map(|id| id.as_str().to_owned()).unwrap_or_default(),
        channel,
        texts: texts.into_iter().map(|named| (named.name, named.text)).collect(),
        file_names,
    }
}

/// `None` for an unknown action.
pub fn read_verdict(answer: v1::BeforeSendAnswer) -> Option<CheckVerdict> {
    match answer.action.as_str() {
        "allow" => Some(CheckVerdict::Allow),
        "rewrite" => Some(CheckVerdict::Rewrite(answer.texts.into_iter().collect())),
        "reject" => Some(CheckVerdict::Reject(answer.explanation)),
        _ => None,
    }
}
