//! Reads every conversation through the API after the run, as a supervisor, and compares it with
//! the acknowledged messages.

use super::error::CoordinatorError;
use crate::message_audit::{AuditFindings, ConversationAudit, StoredConversationAuditor};
use crate::results::{AuditViolation, ViolationDetails};
use crate::test_accounts::TargetSystem;
use frontdesk_client::{
    ClientSession, ClientSessionSettings, RequestError, TokenClient, Transport,
};
use futures::future::try_join_all;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// Connections that read conversations in parallel. A large run has more of them.
const MIN_READERS: usize = 8;
const MAX_READERS: usize = 128;
const CONVERSATIONS_PER_READER: usize = 250;

#[derive(Debug, Default)]
pub(super) struct ReadBackResult {
    pub(super) findings: AuditFindings,
    pub(super) conversation_count: u64,
    pub(super) message_count: u64,
}

/// The number of a conversation determines from which target system it is read.
pub(super) async fn read_back_all_conversations(
    run_id: u32,
    target_systems: &[TargetSystem],
    audited_conversations: &BTreeMap<u32, ConversationAudit>,
) -> Result<ReadBackResult, CoordinatorError> {
    let mut total = ReadBackResult::default();
    let reader_count =
        (audited_conversations.len() / CONVERSATIONS_PER_READER).clamp(MIN_READERS, MAX_READERS);
    for (system_index, target_system) in target_systems.iter().enumerate() {
        let conversations_of_system = audited_conversations
            .iter()
            .filter(|(number, _)| **number as usize % target_systems.len() == system_index);
        let queue = Mutex::new(conversations_of_system);
        let token = sign_in_as_supervisor(target_system).await?;
        let readers = (0..reader_count).map(|n| {
            let queue = &queue;
            let address =
                target_system.gateway_addresses[n % target_system.gateway_addresses.len()].clone();
            let token = token.clone();
            async move {
                let settings =
                    ClientSessionSettings::new(address, Transport::WebSocketProtobuf, token);
                let mut session = ClientSession::new(settings);
                let mut read = ReadBackResult::default();
                loop {
                    let next = queue.lock().next();
                    let Some((number, conversation)) = next else { return Ok(read) };
                    read_back_conversation(&mut session, run_id, *number, conversation, &mut read)
                        .await?;
                }
            }
        });

        for result in try_join_all(readers).await.map_err(CoordinatorError::ReadBack)? {
            total.findings.merge(result.findings);
            total.conversation_count += result.conversation_count;
            total.message_count += result.message_count;
        }
    }
    Ok(total)
}

async fn sign_in_as_supervisor(target_system: &TargetSystem) -> Result<String, CoordinatorError> {
    let login = target_system.accounts.supervisor_logins(1)?.remove(0);
    let tokens = TokenClient::new(&target_system.gateway_addresses[0])?;
    let token = tokens.sign_in(&target_system.accounts.site, &login.email, &login.password).await?;
    Ok(token.token)
}

async fn read_back_conversation(
    session: &mut ClientSession,
    run_id: u32,
    conversation_number: u32,
    conversation: &ConversationAudit,
    result: &mut ReadBackResult,
) -> Result<(), RequestError> {
    let mut auditor = StoredConversationAuditor::new(run_id, conversation_number, conversation);
    let id = conversation.conversation_id();
    loop {
        let page = match session.read_events_after(id, auditor.last_seq()).await {
            Ok(page) => page,
            // If the start was never acknowledged, the conversation need not exist.
            Err(RequestError::Rejected(_)) if conversation.acknowledged_count() == 0 => {
                return Ok(());
            }
            Err(RequestError::Rejected(error)) => {
                let detail = format!("cannot be read back: {}", error.message);
                result.findings.record_violation(ViolationDetails::new(
                    AuditViolation::Lost,
                    id,
                    detail,
                ));
                return Ok(());
            }
            Err(error) => return Err(error),
        };

        let has_more = page.has_more && !page.events.is_empty();
        page.events.into_iter().for_each(|push| auditor.check_event(push));
        if !has_more {
            break;
        }
    }

    let (findings, messages) = auditor.finish_audit();
    result.findings.merge(findings);
    result.message_count += messages;
    result.conversation_count += 1;
    Ok(())
}
