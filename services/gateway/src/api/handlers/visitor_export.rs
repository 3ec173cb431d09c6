//! Streams all stored data of a customer, or of a buyer in all her sites.

use super::table::GatewayHandlers;
use crate::admission::file_transfers::{DownloadPlace, attachment_to_proto, open_attachment};
use crate::api::calls::Call;
use crate::api::state::ApiState;
use crate::api::streams::{AnswerStream, stopping_error};
use crate::identity::audit::record_action;
use crate::identity::customers::{SentJwt, verify_customer};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{ConversationSummary, DeliveryContent, Event, EventBody};
use frontdesk_conversation_proto::{event_from_proto, summary_to_conversation_state};
use frontdesk_core::ids::{ConversationId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::{Audience, ParticipantKind};
use frontdesk_core::visitor_ids::{customer_visitor_id, visitor_of_buyer};
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState};
use frontdesk_desk_rpc::desk::{AttachmentFilter, find_attachment_patiently};
use frontdesk_proto::v1::{self, ExportCustomerPage};
use frontdesk_rpc::ApiError;
use futures::TryStreamExt as _;
use serde_json::json;
use std::sync::Arc;
use tokio::sync::mpsc;

/// Events per page, so that a page stays far below the gRPC message limit.
const EVENTS_PER_PAGE: usize = 20;
/// Pages that may wait for the caller.
const MAX_QUEUED_PAGES: usize = 4;

type ExportPageSender = mpsc::Sender<Result<ExportCustomerPage, ApiError>>;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.add_stream(export_customer);
    handlers.add_stream(export_buyer);
}

async fn export_customer(
    call: Call,
    request: v1::ExportCustomerRequest,
) -> Result<AnswerStream<ExportCustomerPage>, ApiError> {
    let download = DownloadPlace::reserve(&call, &call.peer.signed_in_requester(call.caller()))?;
    let with_notes = request.include_notes;
    let (first_page, conversations) =
        call.deps.visitor_data.begin_customer_export(call.site(), request).await?;
    let details = json!({ "conversations": conversations.len(), "notes": with_notes });
    let id: String = first_page.customer.iter().map(|record| record.customer_id.as_str()).collect();
    call.audit(id, details.clone()).await?;
    for record in &first_page.included_customers {
        call.audit(record.customer_id.clone(), details.clone()).await?;
    }

    let send_all = move |call: Arc<Call>, pages: ExportPageSender| async move {
        send(&pages, first_page).await?;
        for conversation in conversations {
            send_conversation_pages(&call, conversation, with_notes, &pages).await?;
        }
        Ok(())
    };
    Ok(stream_export(call, download, send_all))
}

async fn export_buyer(
    call: Call,
    request: v1::ExportBuyerRequest,
) -> Result<AnswerStream<ExportCustomerPage>, ApiError> {
    let download = DownloadPlace::reserve(&call, &call.peer.signed_in_requester(call.caller()))?;
    let platform = call.deps.load_site(call.site()).await?;
    let jwt = SentJwt { text: &request.identity_token, page: None };
    let identity = verify_customer(&call, &platform, jwt).await;
    let identity = identity.map_err(|rejection| {
        ApiError::invalid_field("identity_token", rejection.error.to_string())
    })?;
    let buyer = customer_visitor_id(call.site(), &identity.customer.id);

    let mut sites = call.deps.desk.list_sites_of_buyer(buyer).await?;
    call.audit(buyer.to_string(), json!({ "sites": sites.len() })).await?;
    // The platform itself has her devices.
    sites.insert(0, platform.id.clone());

    let send_all = move |call: Arc<Call>, pages: ExportPageSender| async move {
        for site in &sites {
            send_buyers_site(&call, site, buyer, &pages).await?;
        }
        Ok(())
    };
    Ok(stream_export(call, download, send_all))
}

async fn send_buyers_site(
    call: &Call,
    site: &SiteId,
    buyer: VisitorId,
    pages: &ExportPageSender,
) -> Result<(), ApiError> {
    let customer_id = visitor_of_buyer(site, buyer).to_string();
    let request =
        v1::ExportCustomerRequest { customer_id: customer_id.clone(), ..Default::default() };
    let (mut first_page, conversations) =
        match call.deps.visitor_data.begin_customer_export(site, request).await {
            Err(ApiError::NotFound(_)) => return Ok(()),
            begun => begun?,
        };
    if !site.is_platform() {
        let details = json!({ "conversations": conversations.len() });
        let action = call.audit_action()?;
        record_action(call, site, call.author.clone(), action, customer_id, details).await?;
    }

    // These two are hints for an administrator, and the operator passes the export on as it is.
    first_page.related_customer_ids.clear();
    first_page.leftovers.clear();
    send(pages, ExportCustomerPage { site: site.to_string(), ..first_page }).await?;
    for conversation in conversations {
        send_conversation_pages(call, conversation, false, pages).await?;
    }
    Ok(())
}

/// Its task ends when everything is sent, the caller disconnects or the gateway stops.
fn stream_export<F: Future<Output = Result<(), ApiError>> + Send + 'static>(
    call: Call,
    download: DownloadPlace,
    send_all: impl FnOnce(Arc<Call>, ExportPageSender) -> F,
) -> AnswerStream<ExportCustomerPage> {
    let call = Arc::new(call);
    let (pages, stream) = mpsc::channel(MAX_QUEUED_PAGES);
    let sending = send_all(call.clone(), pages.clone());
    call.tasks.clone().spawn("gateway.export", async move {
        let result = tokio::select! {
            result = sending => result,
            () = pages.closed() => return,
            () = call.stopping.cancelled() => Err(stopping_error()),
        };
        if let Err(error) = result {
            // Sending fails when the caller has disconnected, which is fine here.
            let _ = pages.send(Err(error)).await;
        }
    });
    AnswerStream { download: Some(download), ..AnswerStream::new(stream) }
}

/// Whether emails of the conversation may have gone to another person than its customer.
fn has_foreign_address(summary: &ConversationSummary) -> bool {
    summary.email_address.is_some() && summary.verified_email().is_none()
        || summary.reader_history.address_changes > 0
}

/// The schema says which kinds of events are. Some of these concern a recipient, who may be another
/// person.
fn is_customers_own(summary: &ConversationSummary, event: &Event) -> bool {
    match &event.body {
        // The staff may send a transcript to anybody. The system records a visitor's own request.
        EventBody::TranscriptRequested { .. } => event.by.kind == ParticipantKind::System,
        EventBody::DeliveryAttempted(attempt) if attempt.content == DeliveryContent::Transcript => {
            false
        }
        EventBody::DeliveryAttempted(_)
        | EventBody::VerificationChanged { .. }
        | EventBody::ActionAdvanced { .. }
        | EventBody::ActionEnded(_) => !may_tell_of_another_person(summary, &event.body),
        body => body.is_customers_data(),
    }
}

/// Bounces, scores and links tell of the person who got an email. A new kind of event counts too.
fn may_tell_of_another_person(summary: &ConversationSummary, body: &EventBody) -> bool {
    match body {
        EventBody::DeliveryAttempted(attempt) if attempt.copy_to.is_some() => true,
        EventBody::Note { .. }
        | EventBody::NoteEdited { .. }
        | EventBody::Whisper { .. }
        | EventBody::AgentInvited { .. }
        | EventBody::ReplyScheduled(_)
        | EventBody::ReplyStopped { .. }
        | EventBody::RecipientsChanged(_)
        | EventBody::DeliveryReported(_)
        | EventBody::MessageRemoved { .. }
        | EventBody::CustomerRead { .. }
        | EventBody::Reported { .. }
        | EventBody::Offered { .. }
        | EventBody::OfferEnded { .. }
        | EventBody::Transferred { .. }
        | EventBody::TransferReturned { .. }
        | EventBody::AssigneeChanged { .. }
        | EventBody::QueueChanged { .. }
        | EventBody::TagsChanged { .. }
        | EventBody::FieldsChanged { .. }
        | EventBody::PriorityChanged { .. }
        | EventBody::DueTimesChanged { .. }
        | EventBody::TargetMissed { .. }
        | EventBody::AlarmScheduled { .. }
        | EventBody::AlarmRaised(_)
        | EventBody::RuleFired(_) => false,
        _ => has_foreign_address(summary),
    }
}

/// The ids of the files that the messages of a conversation name.
#[derive(Default)]
struct NamedFiles {
    shown: Vec<String>,
    /// Their headers are those of a person in Cc, or of a relay.
    foreign_originals: Vec<String>,
}

impl NamedFiles {
    fn add_files_of(&mut self, event: &v1::Event) {
        let Some(v1::event::Body::Message(message)) = &event.body else { return };
        self.shown.extend(message.attachments.iter().map(|file| file.id.clone()));
        if let Some(email) = message.origin.as_ref().and_then(|origin| origin.email.as_ref())
            && (email.colleague.is_some() || email.sent_by.is_some())
        {
            self.foreign_originals.push(email.original_id.clone());
        }
    }

    /// An unsent upload of the staff may be a mistake, and belong to another customer.
    fn may_export(&self, file: &AttachmentRecord, with_notes: bool) -> bool {
        let id = file.id.to_string();
        match file.is_from_staff {
            true => self.shown.contains(&id) || with_notes && file.state == AttachmentState::Sent,
            false => !self.foreign_originals.contains(&id),
        }
    }
}

async fn send_conversation_pages(
    shared: &ApiState,
    conversation: ConversationId,
    with_notes: bool,
    pages: &ExportPageSender,
) -> Result<(), ApiError> {
    let complete_summary =
        shared.deps.sessions.read_conversation_summary(conversation, SystemRight::Privacy.into());
    let summary = &complete_summary.await?;
    let mut state = summary_to_conversation_state(summary, Audience::Internal);
    // The events of an action follow the rules below, so the state must not repeat them.
    state.action_to_approve = None;
    // The customer's own rating is among the events.
    if has_foreign_address(summary) {
        state.rating = 0;
        state.links.clear();
    }
    if !with_notes {
        state.tags.clear();
        state.due_times.clear();
        state.extra_priority_minutes = 0;
    }
    send(pages, ExportCustomerPage { conversation: Some(state), ..Default::default() }).await?;

    let mut named_files = NamedFiles::default();
    let mut next_page = Some(Seq::ZERO);
    while let Some(after) = next_page {
        let page = shared
            .deps
            .sessions
            .scan_event_page(summary.id, Audience::Internal, after, SystemRight::Privacy)
            .await?;
        let mut exported = Vec::new();
        for event in page.events {
            named_files.add_files_of(&event);
            let decoded = event_from_proto(event.clone(), Seq::ZERO)
                .map_err(|error| ApiError::Internal(error.to_string()))?;
            if is_customers_own(summary, &decoded)
                || with_notes && !may_tell_of_another_person(summary, &decoded.body)
            {
                exported.push(event);
            }
        }
        for events in exported.chunks(EVENTS_PER_PAGE) {
            send(pages, ExportCustomerPage { events: events.to_vec(), ..Default::default() })
                .await?;
        }
        next_page = page.next_page;
    }

    let filter = AttachmentFilter::InConversation(summary.id);
    for file in shared.deps.desk.list_attachment_records(&summary.site, filter).await? {
        if file.state.is_available() && named_files.may_export(&file, with_notes) {
            send_file_pages(shared, file, pages).await?;
        }
    }
    Ok(())
}

/// Sends a file's description, and then one page for each chunk of the file store. A file that the
/// virus scanner has blocked gets only its description.
async fn send_file_pages(
    shared: &ApiState,
    file: AttachmentRecord,
    pages: &ExportPageSender,
) -> Result<(), ApiError> {
    let checked = find_attachment_patiently(&*shared.deps.desk, &file.site, file.id).await?;
    let chunks = match checked {
        // A file that still waits fails the export, because the export would look complete.
        Some(checked) if matches!(checked.verdict, FileVerdict::Allowed | FileVerdict::Waiting) => {
            open_attachment(shared, &checked).await?
        }
        _ => None,
    };
    let attachment = Some(attachment_to_proto(file));
    send(pages, ExportCustomerPage { attachment, ..Default::default() }).await?;
    let Some(mut chunks) = chunks else { return Ok(()) };
    let unreadable = |_| ApiError::unavailable("the attachment store is unavailable");
    while let Some(chunk) = chunks.try_next().await.map_err(unreadable)? {
        let attachment_content = chunk.to_vec();
        send(pages, ExportCustomerPage { attachment_content, ..Default::default() }).await?;
    }
    Ok(())
}

async fn send(pages: &ExportPageSender, page: ExportCustomerPage) -> Result<(), ApiError> {
    pages.send(Ok(page)).await.map_err(|_| ApiError::unavailable("the caller has disconnected"))
}
