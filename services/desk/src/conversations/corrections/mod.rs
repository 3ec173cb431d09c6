//! Merges, splits and forwards conversations, and changes their customer.
//!
//! Each of these calls writes to two conversations, and one append decides it. For a merge that is
//! the link in the first conversation. The other calls copy messages into a new conversation, and
//! are decided by its first append. If the desk fails after that append, the courier completes the
//! other side of the link, as `chat/parts/links.rs` in `frontdesk-conversation` explains.
//!
//! A merge first gives both conversations one queue, all tags and the higher priority. Its link names
//! the event after which that began, so an unmerge can read from the journal what to bring back.

mod copies;
#[cfg(test)]
mod tests;

use crate::conversations::creation::{
    check_site_sends_email, check_subject_field, choose_owner_of_address, derive_id,
};
use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use copies::{read_originals, start_linked_conversation};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationSummary, LinkKind, LinkedOpening, plan_merged_labels,
};
use frontdesk_conversation_proto::summary_to_conversation_state;
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::ids::{AttachmentId, ConversationId, Seq, VisitorId};
use frontdesk_core::principal::{Audience, Origin, Participant};
use frontdesk_core::rejection;
use frontdesk_desk_core::access::audit::recipient_domains;
use frontdesk_desk_rpc::merged_groups::MergedGroup;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

type StateAnswer = Result<v1::ConversationState, DeskError>;

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(merge_conversations);
    handlers.add(unmerge_conversations);
    handlers.add_idempotent(split_conversation);
    handlers.add_idempotent(forward_conversation);
    handlers.add_idempotent(change_customer);
}

async fn merge_conversations(call: ApiCall, request: v1::MergeConversationsRequest) -> StateAnswer {
    let own = load_and_audit(&call, &request.conversation_id).await?;
    let other = load_and_audit(&call, &request.other_conversation_id).await?;
    if own.id == other.id {
        return Err(ApiError::invalid_field("other_conversation_id", "must be another one").into());
    }

    // A merge that has no room for its links must move nothing, so the links are planned first.
    let links = plan_links(LinkKind::MergedWith, &own, &other)?;
    // The courier completes a link after a crash, but it never moves a merged conversation.
    let labels_of_own = plan_merged_labels(&own, &other);
    let mut changes_of_other = plan_merged_labels(&other, &own);
    changes_of_other.push(Command::MoveToQueue { queue: own.queue.clone(), seen_seq: None });
    for (summary, commands) in [(&own, labels_of_own), (&other, changes_of_other)] {
        load_group(&call, summary.clone()).await?.submit_and_share(commands).await?;
    }
    for (id, link) in links {
        submit_as_caller(&call, id, link).await?;
    }
    describe_conversation(&call, own.id).await
}

async fn unmerge_conversations(
    call: ApiCall,
    request: v1::UnmergeConversationsRequest,
) -> StateAnswer {
    let own = load_and_audit(&call, &request.conversation_id).await?;
    let other = load_and_audit(&call, &request.other_conversation_id).await?;

    let links = plan_links(LinkKind::UnmergedFrom, &own, &other)?;
    if links.is_empty() {
        return describe_conversation(&call, own.id).await;
    }
    for (id, link) in links {
        submit_as_caller(&call, id, link).await?;
    }

    let mut merges = Vec::new();
    for (id, partner) in [(own.id, other.id), (other.id, own.id)] {
        let group = load_group(&call, call.read_summary(id).await?).await?;
        if let Some(merge) = group.find_merge(partner).await? {
            merges.push((group, merge));
        }
    }
    let was_assigned_since = merges.iter().any(|(_, merge)| merge.was_assigned_since);
    for (group, mut merge) in merges {
        merge.was_assigned_since = was_assigned_since;
        group.undo_merge(&merge).await?;
    }

    // A limited agent may have sent the conversation back to a queue that she cannot read.
    let summary =
        call.sessions.read_conversation_summary(own.id, SystemRight::CheckedCaller.into());
    Ok(summary_to_conversation_state(&summary.await?, Audience::Internal))
}

async fn load_group(call: &ApiCall, own: ConversationSummary) -> Result<MergedGroup, ApiError> {
    MergedGroup::load(&call.sessions, &call.caller, own).await
}

/// The commands that give both conversations the link, unless both have it.
fn plan_links(
    kind: LinkKind,
    own: &ConversationSummary,
    other: &ConversationSummary,
) -> Result<Vec<(ConversationId, Command)>, ApiError> {
    if [own.is_grouped_with(other.id), other.is_grouped_with(own.id)] == [kind.is_grouping(); 2] {
        return Ok(Vec::new());
    }

    let version =
        own.next_link_version(kind, other.id)?.max(other.next_link_version(kind, own.id)?);
    let mut commands = Vec::new();
    for (summary, partner) in [(own, other), (other, own)] {
        let mut link = partner.as_link(kind, version);
        if kind == LinkKind::MergedWith {
            link.merged_after_seq = Some(summary.head_seq);
            link.other_merged_after_seq = Some(partner.head_seq);
        }
        commands.push((summary.id, Command::Link { link: Box::new(link), seen_seq: None }));
    }
    Ok(commands)
}

async fn split_conversation(call: ApiCall, request: v1::SplitConversationRequest) -> StateAnswer {
    let source = load_and_audit(&call, &request.conversation_id).await?;
    let originals = read_originals(&call, &source, &request.seqs).await?;
    check_subject_field(&request.subject)?;
    let author = call.caller.to_participant();
    let (opening, reader) =
        match LinkedOpening::for_split_of_cc(&source, &originals, author.clone())? {
            Some((opening, writer, name)) => {
                let visitor = find_visitor_of_writer(&call, &writer).await?;
                (opening, Participant::visitor_participant(visitor, name))
            }
            None => {
                (LinkedOpening::for_split(&source, &originals, author)?, source.visitor.clone())
            }
        };

    let opening = opening.with_subject(request.subject.trim());
    let new = start_linked_conversation(&call, &source, reader, opening).await?;
    submit_as_caller(&call, source.id, new.command_for_link(LinkKind::SplitInto, 1)).await?;
    describe_conversation(&call, new.id).await
}

/// As with an email that starts a conversation, a mere claim leads into nobody's record.
async fn find_visitor_of_writer(
    call: &ApiCall,
    writer: &CustomerAddress,
) -> Result<VisitorId, DeskError> {
    let Some(verified) = writer.verified() else {
        return Ok(VisitorId::from_uuid(derive_id(call, "visitor")));
    };
    Ok(call.desk.store.find_current_owner(call.site(), verified.visitor_id(call.site())).await?)
}

async fn forward_conversation(
    call: ApiCall,
    request: v1::ForwardConversationRequest,
) -> StateAnswer {
    let source = load_and_audit_recipient(&call, &request.conversation_id, &request.to).await?;
    let to = parse_recipient(&call, "to", &request.to).await?;
    check_subject_field(&request.subject)?;
    if request.subject.trim().is_empty() {
        return Err(ApiError::invalid_field("subject", "is missing").into());
    }

    let files: Result<Vec<AttachmentId>, _> =
        request.attachment_ids.iter().map(|id| id.parse::<AttachmentId>()).collect();
    let originals = read_originals(&call, &source, &request.seqs).await?;
    let author = call.caller.to_participant();
    let zone = call.desk.load_site_config(call.site()).await?.time_zone_for_emails(&source.queue);
    let text = &request.text;
    let opening =
        LinkedOpening::for_forward(&source, &originals, author, text, &files?, zone.as_ref());
    let opening = opening?.addressed_to(&to, &request.subject);

    let owner = choose_owner_of_address(&call, to.as_str(), String::new()).await?;
    let reader = Participant::visitor_participant(owner.id, "");
    let side = start_linked_conversation(&call, &source, reader, opening).await?;
    submit_as_caller(&call, source.id, side.command_for_link(LinkKind::ForwardedIn, 1)).await?;
    describe_conversation(&call, side.id).await
}

async fn change_customer(call: ApiCall, request: v1::ChangeCustomerRequest) -> StateAnswer {
    let source = load_and_audit_recipient(&call, &request.conversation_id, &request.email).await?;
    let address = parse_recipient(&call, "email", &request.email).await?;
    let originals = read_originals(&call, &source, &request.seqs).await?;
    let author = call.caller.to_participant();
    let opening = LinkedOpening::for_other_customer(&source, &originals, author, &address);
    check_subject_field(&request.subject)?;
    let mut opening = opening?.with_subject(request.subject.trim());
    if let Some(first) = opening.messages.first_mut().filter(|_| !request.text.is_empty()) {
        first.text = request.text.as_str().into();
    }

    let claimant = VisitorId::from_uuid(derive_id(&call, "visitor"));
    let reader = Participant::visitor_participant(claimant, request.name.trim());
    let new = start_linked_conversation(&call, &source, reader, opening).await?;

    let seen = match request.seen_seq {
        0 => source.head_seq,
        seq => Seq::new(seq).min(source.head_seq),
    };
    let link =
        Command::Link { link: Box::new(new.as_link(LinkKind::MovedTo, 1)), seen_seq: Some(seen) };
    submit_as_caller(&call, source.id, link).await?;
    describe_conversation(&call, new.id).await
}

async fn parse_recipient(
    call: &ApiCall,
    field: &str,
    text: &str,
) -> Result<EmailAddress, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let address = EmailAddress::from_header(text.trim());
    let address = address.filter(|to| site.email.find_incoming_address(to).is_none());
    let reason = "must be an email address other than the site's own";
    let address = address.ok_or_else(|| ApiError::invalid_field(field, reason))?;

    check_site_sends_email(call, &site).await?;
    Ok(address)
}

async fn load_and_audit(call: &ApiCall, id: &str) -> Result<ConversationSummary, DeskError> {
    let summary = load_changeable(call, id).await?;
    call.audit(summary.id, json!({})).await?;
    Ok(summary)
}

/// For a call that sends messages of the conversation to the address `to`.
async fn load_and_audit_recipient(
    call: &ApiCall,
    id: &str,
    to: &str,
) -> Result<ConversationSummary, DeskError> {
    let summary = load_changeable(call, id).await?;
    call.audit(summary.id, json!({ "to_domains": recipient_domains(&[to]) })).await?;
    Ok(summary)
}

/// Fails unless the caller may change the conversation.
async fn load_changeable(call: &ApiCall, id: &str) -> Result<ConversationSummary, DeskError> {
    let summary = call.read_summary(id.parse()?).await?;
    let caller = &call.caller;
    let is_in_charge = caller.role.may_supervise() || summary.assignee_id() == caller.agent_id();
    if (summary.phase.is_live() || caller.is_bot || !caller.role.may_pick()) && !is_in_charge {
        return Err(DeskError::Forbidden(rejection::ASSIGNEE_OR_SUPERVISOR_ONLY.into()));
    }
    if summary.erased || summary.is_side_conversation() {
        return Err(ApiError::InvalidState(rejection::TAKES_NO_LINK.into()).into());
    }
    Ok(summary)
}

async fn describe_conversation(call: &ApiCall, id: ConversationId) -> StateAnswer {
    Ok(summary_to_conversation_state(&call.read_summary(id).await?, Audience::Internal))
}

async fn submit_as_caller(
    call: &ApiCall,
    conversation: ConversationId,
    command: Command,
) -> Result<(), ApiError> {
    let origin = Origin::Client(call.caller.clone());
    call.sessions.submit_command(CommandEnvelope { conversation, origin, command }).await.map(drop)
}
