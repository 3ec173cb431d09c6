//! Voice calls between two browsers. A link's secret opens nothing but its call.
//!
//! The customer may be writing by email or in a messenger, and so has neither a token nor a live
//! connection. A call is therefore a link in an ordinary reply, and one encrypted row here. Each
//! side opens `/call/` with a secret of its own, and repeats `SyncCall` once a second, by which the
//! row passes each browser's description to the other. Microphone, camera and screen are negotiated
//! once.
//!
//! The offer, the start and the end are events `VoiceCallChanged` in the conversation, so every
//! workspace shows the call. The row is the only state, so any desk can answer the next request
//! after a crash. Once a minute the desk ends the calls whose pages are gone, and deletes those that
//! have ended.

pub(crate) mod relay;
mod store;

use crate::access::passwords::random_characters;
use crate::settings::RelaySettings;
use crate::shared::api::{CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::site_records::SiteRecords;
use frontdesk_conversation::CommandEnvelope;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::open_sign_ins::TokenOrigin;
use frontdesk_desk_core::channels::voice_calls::{
    VoiceCallEndReason, VoiceCallReport, VoiceCallState,
};
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_store::desk::{CustomerExport, FeatureTables, PersonalData};
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::Job;
use frontdesk_store::schema;
use std::sync::Arc;
use std::time::Duration;
use store::erase_calls;

pub(crate) const FEATURE: Feature<RelaySettings> = Feature {
    tables: FeatureTables { schema: Some(schema!("voice_calls")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[abandoned_calls_job],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Erased {
    tables: &["calls"],
    export: CustomerExport::Omitted { reason: "the conversation records each voice call" },
    erase: |database, erasure| Box::pin(erase_calls(database.into(), erasure)),
}];

/// 128 random bits.
const SECRET_CHARACTERS: usize = 26;
const MAX_DEVICE_BYTES: usize = 64;
const SWEEP_INTERVAL: Duration = Duration::from_secs(60);
const MAX_ATTEMPTS: u32 = 5;
const JOURNAL_DEADLINE: Duration = Duration::from_secs(2);

fn add_handlers(handlers: &mut FeatureHandlers<RelaySettings>) {
    handlers.add(get_relay);
}

async fn get_relay(
    call: CallTo<RelaySettings>,
    _: v1::GetCallRelayRequest,
) -> Result<v1::CallRelay, DeskError> {
    let relay = call.feature.grant_access(call.site().as_str(), call.author.at);
    Ok(match call.caller.role {
        UserRole::Administrator => relay,
        _ => v1::CallRelay { urls: relay.urls, ..Default::default() },
    })
}

fn abandoned_calls_job(context: FeatureDeps, _: Arc<RelaySettings>) -> Job {
    Job::every("desk.abandoned_calls", SWEEP_INTERVAL, move || end_abandoned_calls(context.clone()))
        .starting_after(SWEEP_INTERVAL)
}

async fn end_abandoned_calls(FeatureDeps { desk, sessions, clock, .. }: FeatureDeps) {
    let now = clock.now();
    let reachability = clock.reachability_at(now);
    let calls = VoiceCallKeeper { desk: &desk, sessions: &*sessions, reachability, now };
    if let Err(error) = calls.sweep_calls().await {
        tracing::debug!(%error, "failed to end abandoned calls, retrying in a minute");
    }
}

pub(crate) struct VoiceCallKeeper<'d> {
    pub(crate) desk: &'d SiteRecords,
    pub(crate) sessions: &'d dyn Sessions,
    pub(crate) reachability: Reachability,
    pub(crate) now: Timestamp,
}

impl VoiceCallKeeper<'_> {
    pub(crate) async fn open_call(
        &self,
        site: &SiteId,
        id: ConversationId,
        new_agent: Option<(AgentId, TokenOrigin)>,
    ) -> Result<VoiceCallState, DeskError> {
        let store = &self.desk.store;
        if let Some(earlier) = store.find_open_call(site, id).await? {
            self.change_call(&earlier.agent.secret, |call| self.end_if_overdue(call)).await?;
        }
        if let Some(agent) = new_agent {
            let secrets = [SECRET_CHARACTERS; 2].map(random_characters);
            store
                .insert_call(&VoiceCallState::new(site.clone(), id, agent, secrets, self.now))
                .await?;
        }
        store.find_open_call(site, id).await?.ok_or(DeskError::NotFound("call"))
    }

    pub(crate) async fn sync_call(
        &self,
        request: &v1::SyncCallRequest,
        relay: &RelaySettings,
    ) -> Result<v1::SyncCallResponse, DeskError> {
        let secret = request.secret.as_str();
        let report = parse_report(request)?;
        let apply_report = |call: &mut VoiceCallState| {
            let is_agent = call.agent.secret == secret;
            call.apply_report(VoiceCallReport { is_agent, ..report }, self.reachability, self.now);
        };
        let mut call = self.change_call(secret, apply_report).await?;
        let site = self.desk.find_site_config(&call.site).await?;
        let agent = self.desk.find_agent_account(&call.site, call.agent_id).await?;
        if agent.as_ref().is_none_or(|agent| !agent.accepts_token(call.agent_token)) {
            let cancel =
                |call: &mut VoiceCallState| call.end_call(VoiceCallEndReason::Cancelled, self.now);
            call = self.change_call(secret, cancel).await?;
        }

        let is_agent = call.agent.secret == secret;
        let accepted_at = call.accepted_at;
        let end = call.end.map(|end| <&str>::from(end.0));
        let user = call.conversation.to_string();
        let (own, peer) = call.sides_mut(is_agent);
        if let Some(reason) = end.or((!own.is_open_to(report.device)).then_some("taken")) {
            return Ok(v1::SyncCallResponse { end_reason: reason.into(), ..Default::default() });
        }

        Ok(v1::SyncCallResponse {
            end_reason: String::new(),
            is_agent,
            agent_name: agent.map(|agent| agent.profile.name.to_string()).unwrap_or_default(),
            site_title: site.map(|site| site.title.clone()).unwrap_or_default(),
            is_accepted: accepted_at.is_some(),
            peer_description: peer.description.clone(),
            relay: accepted_at.map(|at| relay.grant_access(&user, at)),
        })
    }

    /// Ends the calls that both pages have left without a word, and forgets ended ones.
    async fn sweep_calls(&self) -> Result<(), DeskError> {
        for (call, _) in self.desk.store.list_due_calls(self.now).await? {
            if call.end.is_some() {
                self.record_call_steps(&call).await?;
                self.desk.store.delete_call(hash_secret(&call.agent.secret)).await?;
            } else {
                self.change_call(&call.agent.secret, |call| self.end_if_overdue(call)).await?;
            }
        }
        Ok(())
    }

    fn end_if_overdue(&self, call: &mut VoiceCallState) {
        call.end_if_overdue(self.reachability, self.now);
    }

    async fn change_call(
        &self,
        secret: &str,
        change: impl Fn(&mut VoiceCallState) + Send,
    ) -> Result<VoiceCallState, DeskError> {
        let store = &self.desk.store;
        for _ in 0..MAX_ATTEMPTS {
            let (old, version) =
                store.find_call(secret).await?.ok_or(DeskError::NotFound("call"))?;
            let mut call = old.clone();
            change(&mut call);
            let is_changed = call != old;
            if is_changed && !store.replace_call(&call, version).await? {
                continue;
            }

            // After a failure, the next report or the sweep tries again.
            let step_count = call.commands_after_offer().len();
            if call.recorded < step_count && self.record_call_steps(&call).await.is_ok() {
                call.recorded = step_count;
                store.replace_call(&call, version + u64::from(is_changed)).await?;
            }
            return Ok(call);
        }
        Err(DeskError::Unavailable("the call changes too often".into()))
    }

    async fn record_call_steps(&self, call: &VoiceCallState) -> Result<(), ApiError> {
        for command in call.commands_after_offer().into_iter().skip(call.recorded) {
            let origin = Origin::System;
            let envelope = CommandEnvelope { conversation: call.conversation, origin, command };
            let submitted = self.sessions.submit_command(envelope);
            match with_deadline(JOURNAL_DEADLINE, "sessions", submitted).await {
                Err(error) if error.is_retryable() => return Err(error),
                // An erased conversation accepts no more events.
                Ok(_) | Err(_) => {}
            }
        }
        Ok(())
    }
}

fn parse_report(request: &v1::SyncCallRequest) -> Result<VoiceCallReport<'_>, DeskError> {
    let end_reason = VoiceCallEndReason::parse_reported(&request.end_reason);
    if end_reason.is_none() && !request.end_reason.is_empty() {
        return Err(DeskError::Invalid("end_reason is unknown".into()));
    } else if request.device_id.len() > MAX_DEVICE_BYTES {
        return Err(DeskError::Invalid("device_id must have at most 64 bytes".into()));
    }
    let v1::SyncCallRequest { device_id: device, description, is_connected, .. } = request;
    Ok(VoiceCallReport {
        is_agent: false,
        device,
        description,
        is_connected: *is_connected,
        end_reason,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::test_api::TestApi;
    use crate::tests::demo_site_id;

    #[tokio::test]
    async fn sign_out_ends_a_call() {
        let api = TestApi::start().await;
        let site = demo_site_id();
        let agent = api.desk.store.list_accounts(&site).await.unwrap()[0].id;
        let sessions = frontdesk_fakes::FakeEngine::new(std::sync::Arc::new(
            frontdesk_runtime::clock::SystemClock,
        ))
        .sessions;
        let keeper = VoiceCallKeeper {
            desk: &api.desk,
            sessions: &*sessions,
            reachability: Reachability::ALWAYS,
            now: Timestamp::ZERO,
        };
        let id = ConversationId::from_uuid(uuid::Uuid::now_v7());
        let call = keeper.open_call(&site, id, Some((agent, TokenOrigin::default()))).await;
        let report =
            v1::SyncCallRequest { secret: call.unwrap().agent.secret, ..Default::default() };
        assert_eq!(keeper.sync_call(&report, &api.desk.relay).await.unwrap().end_reason, "");

        api.call(v1::SignOutAccountRequest { account: agent.to_string() }).await.unwrap();
        assert_eq!(
            keeper.sync_call(&report, &api.desk.relay).await.unwrap().end_reason,
            "cancelled"
        );
    }
}
