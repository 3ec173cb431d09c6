//! Guests: agents who take part in a conversation that is assigned to somebody else. Handles
//! invitations, mentions, joining and leaving.

use super::conversation_editor::ConversationEditor;
use super::execution::{RequestAnswer, RequestExecution, RequestResult};
use super::message_files::MessageFiles;
use super::submission::{submit_and_answer_done, submit_command, submit_for_sent};
use super::{agent_lookup, common, supervisor};
use crate::live::client::ConnectedClient;
use crate::live::state::LiveState;
use frontdesk_conversation::{AttentionRequestKind, Command};
use frontdesk_conversation_proto::{build_invitation_push, build_mention_push};
use frontdesk_core::ids::{AgentId, ClientMsgId, ConversationId, Seq};
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_core::size_limits;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_proto::v1::{self, server_frame::Frame};
use futures::FutureExt as _;
use serde_json::json;
use std::sync::Arc;

/// Invites an agent to a conversation and notifies that agent.
pub(super) fn invite_agent(client: &Arc<ConnectedClient>, r: v1::InviteAgent) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let id: ConversationId = r.conversation_id.parse()?;
    let agent: AgentId = r.agent_id.parse()?;
    size_limits::INVITATION_NOTE.check_text("note", &r.note)?;

    let client = client.clone();
    Ok(RequestExecution::ordered(async move {
        // A caller without access to the conversation must learn nothing about colleagues.
        let summary = client.load_conversation_summary(id).await?;
        let invited_agent = agent_lookup::load_connected_agent(&client, agent).await?;
        let details = json!({ "agent": agent.to_string() });
        let editor = ConversationEditor::of_client(&client);
        editor.audit_change(&summary, AuditAction::INVITE, details).await?;
        let command = Command::Invite { agent: invited_agent, note: r.note.as_str().into() };
        submit_command(&client, id, command).await?;

        // The sequence number lets the agent's pages recognize the invitation. It may be missing.
        let invited = client.load_conversation_summary(id).await;
        let mut requests = invited.iter().flat_map(|summary| &summary.attention_requests);
        let invitation =
            requests.find(|r| r.agent == agent && r.kind == AttentionRequestKind::Invitation);
        let seq = invitation.map_or(Seq::ZERO, |request| request.seq);
        let author = client.principal().to_participant();
        let push = build_invitation_push(&summary, &author, &r.note, seq);
        agent_lookup::notify_agent_on_any_gateway(
            &client.shared,
            &summary.site,
            agent,
            Frame::Invitation(push),
        );
        Ok(Some(Frame::Done(v1::Done {})))
    }))
}

/// Joins a conversation as a guest and follows it from its beginning.
pub(super) fn join_as_guest(client: &Arc<ConnectedClient>, id: &str) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let id: ConversationId = id.parse()?;
    let client = client.clone();
    Ok(RequestExecution::ordered(async move {
        if client.require_supervisor().is_ok() {
            let action = AuditAction::JOIN;
            supervisor::check_conversation_and_audit_action(&client, id, action, json!({})).await?;
        }
        submit_command(&client, id, Command::Join).await?;
        common::ensure_following_and_return_state(&client, id).await
    }))
}

/// Leaves a conversation as a guest, or removes another guest.
pub(super) fn leave_or_dismiss_guest(
    client: &Arc<ConnectedClient>,
    r: &v1::LeaveConversation,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let is_own_departure = r.agent_id.is_empty() || r.agent_id == client.principal().id.to_string();
    if is_own_departure {
        return submit_and_answer_done(client, &r.conversation_id, Command::Leave { agent: None });
    }
    let leave = Command::Leave { agent: Some(r.agent_id.parse()?) };
    if client.require_supervisor().is_err() {
        return submit_and_answer_done(client, &r.conversation_id, leave);
    }
    let id: ConversationId = r.conversation_id.parse()?;
    let details = json!({ "agent": r.agent_id });
    Ok(supervisor::submit_with_audit(client, id, AuditAction::DISMISS_GUEST, details, leave))
}

/// Adds a private note and notifies the mentioned agents.
pub(super) fn add_private_note(client: &Arc<ConnectedClient>, r: v1::AddNote) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let id: ConversationId = r.conversation_id.parse()?;
    let client_msg_id = ClientMsgId::from_client(&r.client_msg_id)?;
    let text: Arc<str> = r.text.into();
    let translated_seq = r.translated_seq.map(Seq::new);
    let translation_language = r.translation_language.map(Arc::from);
    let is_plain = r.mention_agent_ids.is_empty() && r.attachment_ids.is_empty();
    if is_plain && client.require_supervisor().is_err() {
        let note = Command::Note {
            client_msg_id: client_msg_id.clone(),
            text,
            mentions: vec![],
            attachments: vec![],
            translated_seq,
            translation_language,
            is_draft: false,
        };
        return Ok(RequestExecution::Concurrent(submit_for_sent(client, id, client_msg_id, note)));
    }

    let client = client.clone();
    // Colleagues are looked up first, and later requests of the client must not overtake the note.
    Ok(RequestExecution::ordered_start(async move {
        let editor = ConversationEditor::of_client(&client);
        let mentions = editor.admit_note(id, &r.mention_agent_ids).await?;
        let (files, attachments) = MessageFiles::mark_all_or_none(
            &client.shared.deps,
            client.principal(),
            id,
            &r.attachment_ids,
        )
        .await?;

        let note = Command::Note {
            client_msg_id: client_msg_id.clone(),
            text: text.clone(),
            mentions: mentions.clone(),
            attachments,
            translated_seq,
            translation_language,
            is_draft: false,
        };
        let answer = submit_for_sent(&client, id, client_msg_id, note);
        let finish = move |answer: RequestAnswer| async move {
            files.mark_by_answer(&client.shared.deps, answer.as_ref().err()).await;
            if let Ok(Some(Frame::Sent(sent))) = &answer {
                notify_mentioned_agents(&client.shared, client.principal(), &mentions, sent, &text);
            }
            answer
        };
        Ok(answer.then(finish).boxed())
    }))
}

pub(crate) fn notify_mentioned_agents(
    shared: &LiveState,
    author: &Principal,
    mentions: &[Participant],
    sent: &v1::Sent,
    text: &str,
) {
    let site = &author.site;
    let author = author.to_participant();
    let push = build_mention_push(&sent.conversation_id, &author, text, Seq::new(sent.seq));
    for agent in mentions.iter().filter_map(Participant::agent_id) {
        let frame = Frame::Mention(push.clone());
        agent_lookup::notify_agent_on_any_gateway(shared, site, agent, frame);
    }
}
