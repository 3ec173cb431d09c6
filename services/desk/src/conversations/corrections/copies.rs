//! Copies messages and files into a new conversation. Each conversation owns its files, so its
//! reader needs no access to the originals.

use crate::conversations::creation::derive_id;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use bytes::Bytes;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{
    Attachment, Command, CommandEnvelope, ConversationSummary, CopiedMessage, Event, LinkKind,
    LinkedOpening,
};
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_core::ids::{AttachmentId, ConversationId, Seq};
use frontdesk_core::principal::{
    Audience, Origin, Participant, Principal, ReadableQueues, UserRole,
};
use frontdesk_core::size_limits;
use frontdesk_desk_core::sites::configuration::AttachmentState::{
    Pending, Sending, Sent, Uploaded,
};
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState};
use frontdesk_desk_store::attachments::{IncomingFile, measure_file_operation};
use frontdesk_rpc::ApiError;
use futures::TryStreamExt as _;
use std::collections::BTreeSet;
use uuid::Uuid;

const MAX_COPIED_FILES: usize = 20;

/// Each original with its copy.
type NewFileIds = [(AttachmentId, AttachmentId)];

/// The chosen events, the oldest first.
pub(super) async fn read_originals(
    call: &ApiCall,
    source: &ConversationSummary,
    seqs: &[u32],
) -> Result<Vec<Event>, ApiError> {
    size_limits::COPIED_MESSAGES.check_size("seqs", seqs.len())?;
    let invalid = || ApiError::invalid_field("seqs", "must be existing messages");
    if seqs.iter().any(|seq| *seq > source.head_seq.get()) {
        return Err(invalid());
    }

    let mut originals = Vec::new();
    for seq in BTreeSet::from_iter(seqs.to_vec()) {
        let before = Seq::new(seq.saturating_sub(1));
        let page = call
            .sessions
            .scan_event_page(source.id, Audience::Internal, before, SystemRight::CheckedCaller)
            .await?;
        let found = page.events.into_iter().find(|event| event.seq == seq);
        let found = found.and_then(|event| event_from_proto(event, Seq::ZERO).ok());
        originals
            .push(found.filter(|one| !source.is_message_removed(one.seq)).ok_or_else(invalid)?);
    }
    Ok(originals)
}

/// A repetition of the call finds the conversation that it has started.
pub(super) async fn start_linked_conversation(
    call: &ApiCall,
    source: &ConversationSummary,
    reader: Participant,
    mut opening: LinkedOpening,
) -> Result<ConversationSummary, DeskError> {
    let conversation = ConversationId::from_uuid(derive_id(call, "conversation"));
    match call.sessions.read_conversation_summary(conversation, SystemRight::Creation.into()).await
    {
        Err(ApiError::NotFound(_)) => {}
        repeated => return Ok(repeated?),
    }
    if call.desk.store.is_conversation_deleted(conversation).await? {
        return Err(DeskError::NotFound("conversation"));
    }
    // An erasure finds the copies only by the link, which needs the same room for every kind.
    source.next_link_version(LinkKind::SplitInto, conversation)?;

    let files = copy_files(call, conversation, &mut opening).await?;
    change_file_states(call, &files, Uploaded, Sending).await?;

    let Participant { id, name, .. } = reader;
    let site = source.site.clone();
    let origin = Origin::Client(Principal {
        site,
        role: UserRole::Visitor,
        id,
        name,
        is_bot: false,
        queues: ReadableQueues::All,
    });
    let command = Command::StartLinked(Box::new(opening));
    let started =
        call.sessions.submit_command(CommandEnvelope { conversation, origin, command }).await;

    // After a temporary error, the conversation may exist too.
    let is_rejected = started.as_ref().is_err_and(|error| !error.is_retryable());
    change_file_states(call, &files, Sending, if is_rejected { Uploaded } else { Sent }).await?;
    started?;
    Ok(call.sessions.read_conversation_summary(conversation, SystemRight::Creation.into()).await?)
}

/// The sweep removes the copies if the call ends here.
async fn copy_files(
    call: &ApiCall,
    conversation: ConversationId,
    opening: &mut LinkedOpening,
) -> Result<Vec<AttachmentRecord>, DeskError> {
    let count: usize = opening.messages.iter().map(|copy| copy.attachments.len()).sum();
    if count > MAX_COPIED_FILES {
        return Err(ApiError::invalid_field("seqs", "must have at most 20 files").into());
    }

    let mut records = Vec::new();
    for message in &mut opening.messages {
        records.extend(copy_files_of_message(call, conversation, message).await?);
    }
    Ok(records)
}

/// These are its attachments, and an email's source and HTML.
async fn copy_files_of_message(
    call: &ApiCall,
    conversation: ConversationId,
    message: &mut CopiedMessage,
) -> Result<Vec<AttachmentRecord>, DeskError> {
    let mut records = Vec::new();
    let mut new_ids = Vec::new();
    for file in std::mem::take(&mut message.attachments) {
        let Some(record) = copy_file(call, conversation, file.id, &[]).await? else { continue };
        new_ids.push((file.id, record.id));
        message.attachments.push(Attachment { id: record.id, ..file });
        records.push(record);
    }

    let Some(origin) = &mut message.origin else { return Ok(records) };
    let email = &mut origin.email;
    let copied_pictures = new_ids.iter().filter(|(old, _)| email.inline_picture_ids.contains(old));
    email.inline_picture_ids = copied_pictures.map(|(_, new)| *new).collect();

    for (id, renamed) in [(&mut email.original_id, &[][..]), (&mut email.html_id, &new_ids[..])] {
        let Some(original) = *id else { continue };
        let copy = copy_file(call, conversation, original, renamed).await?;
        *id = copy.as_ref().map(|record| record.id);
        records.extend(copy);
    }
    Ok(records)
}

/// An email's HTML names its pictures by their ids. The length stays the same.
fn replace_file_ids(text: &str, new_ids: &NewFileIds) -> String {
    new_ids
        .iter()
        .fold(text.to_owned(), |text, (old, new)| text.replace(&old.to_string(), &new.to_string()))
}

/// `None` if the retention of the original has ended.
async fn copy_file(
    call: &ApiCall,
    conversation: ConversationId,
    original: AttachmentId,
    new_ids: &NewFileIds,
) -> Result<Option<AttachmentRecord>, DeskError> {
    let site = call.site();
    let store = &call.desk.store;
    let away = || ApiError::unavailable("the attachment store is unavailable");
    let record = store.find_attachment_record(site, original).await?;
    let body = call.files.open_file(site, original).await.map_err(|_| away())?;
    let Some((record, body)) = record.zip(body) else { return Ok(None) };
    let content = if new_ids.is_empty() {
        IncomingFile::from_chunks(body.chunks)
    } else {
        let html: Vec<u8> = body.chunks.try_collect::<Vec<_>>().await.map_err(|_| away())?.concat();
        IncomingFile::from(Bytes::from(replace_file_ids(&String::from_utf8_lossy(&html), new_ids)))
    };

    let id = AttachmentId::from_uuid(Uuid::now_v7());
    let created_at = call.clock.now();
    let pending = AttachmentRecord { id, conversation, created_at, state: Pending, ..record };
    store.add_attachment_record(pending.clone()).await?;
    let storing = call.files.store_file(site, id, content);
    measure_file_operation("put", id, storing).await.map_err(|_| away())?;

    let uploaded = AttachmentRecord { state: Uploaded, ..pending };
    store.advance_attachment_record(uploaded.clone(), Pending).await?;
    Ok(Some(uploaded))
}

async fn change_file_states(
    call: &ApiCall,
    files: &[AttachmentRecord],
    from: AttachmentState,
    state: AttachmentState,
) -> Result<(), DeskError> {
    for file in files {
        let changed = AttachmentRecord { state, ..file.clone() };
        call.desk.store.advance_attachment_record(changed, from).await?;
    }
    Ok(())
}
