//! Starts a conversation.

use super::conversation_opening::submit_opening_command;
use super::execution::RequestAnswer;
use super::load_shedding::slow_down_offers_if_late;
use super::opening_checks::count_opening;
use crate::identity::customers::check_anonymous_visitors_allowed;
use crate::identity::customers::find_buyer;
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use crate::live::client::ConnectedClient;
use crate::live::delivery::following;
use crate::live::offer_watch::count_immediate_offer;
use frontdesk_conversation::content::payment_cards::MaskCardNumbers as _;
use frontdesk_conversation::{
    Command, CommandEnvelope, CompanyFacts, MessageData, SUBJECT_ATTRIBUTE, StartRequest,
};
use frontdesk_conversation_proto::accepted_invitation_from_proto;
use frontdesk_conversation_rpc::api::message_data::{parse_message_data, reject_value};
use frontdesk_core::ids::{ClientMsgId, ConversationId, Seq, VisitorId};
use frontdesk_core::principal::Origin;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::{problem, rejection};
use frontdesk_desk_core::conversations::page_input::PageInputCorrector;
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_desk_core::customers::visited_pages::clean_visited_pages;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_telemetry::LogLimit;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

/// The allowed difference between the time in a client's UUIDv7 and the server's time.
const MAX_ID_CLOCK_SKEW: Millis = Millis::from_mins(24 * 60);
const COMPANY_DEADLINE: Duration = Duration::from_secs(2);

/// A validated request to start a conversation.
pub(super) struct NewConversation {
    pub(super) id: ConversationId,
    /// The values of the web page, not yet corrected.
    pub(super) request: v1::StartConversation,
    pub(super) first_message: Option<(ClientMsgId, Arc<str>)>,
    pub(super) first_message_data: Option<Box<MessageData>>,
}

impl NewConversation {
    pub(super) fn from_request(
        client: &ConnectedClient,
        mut r: v1::StartConversation,
    ) -> Result<Self, ApiError> {
        let id = if r.conversation_id.is_empty() {
            ConversationId::from_uuid(Uuid::now_v7())
        } else {
            parse_client_chosen_id(&r.conversation_id, client.shared.now())?
        };

        let first_message_data = match &r.first_message {
            Some(m) if !m.choices.is_empty() => {
                return Err(reject_value(problem::button_of_customer()));
            }
            Some(m) => parse_message_data(m.data.as_deref(), &m.text, client.principal())?,
            None => None,
        };
        if r.only_if_exists && r.key.is_empty() {
            return Err(ApiError::invalid_field("only_if_exists", "needs a key"));
        }
        let first_message = match r.first_message.take() {
            Some(m) if !m.attachment_ids.is_empty() => {
                return Err(ApiError::InvalidArgument(
                    "a first message cannot have attachments; upload them to the open conversation"
                        .into(),
                ));
            }
            Some(m) => Some((ClientMsgId::from_client(&m.client_msg_id)?, m.text.into())),
            None => None,
        };
        Ok(Self { id, request: r, first_message, first_message_data })
    }

    pub(super) fn has_key(&self) -> bool {
        !self.request.key.is_empty()
    }
}

/// Validates an id that the client chose. It must contain the current time, so that ids stay in
/// chronological order.
fn parse_client_chosen_id(id: &str, now: Timestamp) -> Result<ConversationId, ApiError> {
    let id: ConversationId = id.parse()?;
    let uuid = id.as_uuid();
    let at = uuid
        .get_timestamp()
        .filter(|_| uuid.get_version_num() == 7)
        .ok_or_else(|| ApiError::InvalidArgument("conversation_id is not a UUIDv7".into()))?;
    let (seconds, nanos) = at.to_unix();
    let at = Timestamp::from_millis(seconds * 1_000 + u64::from(nanos) / 1_000_000);
    if at.since(now) > MAX_ID_CLOCK_SKEW || now.since(at) > MAX_ID_CLOCK_SKEW {
        return Err(ApiError::InvalidArgument(
            "the time in conversation_id differs from the server's by more than a day".into(),
        ));
    }
    Ok(id)
}

pub(super) fn count_start(client: &Arc<ConnectedClient>) -> Result<(), ApiError> {
    count_opening(client)?;
    client.shared.overload.count_start(&client.principal().site);
    slow_down_offers_if_late(client);
    Ok(())
}

/// Returns the warnings for the page.
pub(super) async fn submit_start(
    client: &Arc<ConnectedClient>,
    new_conversation: NewConversation,
) -> Result<Vec<String>, ApiError> {
    let NewConversation { id, request, first_message, first_message_data } = new_conversation;
    let site = client.shared.deps.load_site(&client.principal().site).await?;
    if site.id.is_platform() {
        let reason =
            "this connection has only the buyer's inbox; connect to a seller's site to write";
        return Err(ApiError::Forbidden(reason.into()));
    }

    let mut corrector = PageInputCorrector::default();
    let mut start = build_start_request(client, &site, &request, first_message, &mut corrector)?;
    start.company = find_company_of_client(client).await;
    start.first_message_data = first_message_data;
    let mut visitor = client.principal().clone();
    // The page cannot replace the name of a customer.
    if visitor.name.is_empty() && !request.visitor_name.is_empty() {
        visitor.name = corrector.correct_visitor_name(&request.visitor_name);
    }

    // This wait is not measured, because a slow desk must not turn visitors away.
    check_visitor_not_blocked(&client.shared, client.principal(), id).await?;
    // This comes first, so that her inbox cannot lack a conversation that she has started.
    if let Some(buyer) = client.basis.customer().and_then(|customer| find_buyer(customer)) {
        client.shared.deps.desk.add_buyer_to_site(buyer, &site.id).await?;
    }

    let may_be_live = may_start_live_chat(&site, &start);
    let origin = Origin::Client(visitor);
    let envelope =
        CommandEnvelope { conversation: id, origin, command: Command::Start(Box::new(start)) };
    submit_opening_command(client, envelope, may_be_live).await?;

    let warnings = corrector.into_warnings();
    log_page_mistakes(&site, id, &warnings);
    Ok(warnings)
}

/// Only the owner applies the routes, so each queue to which one leads is possible.
fn may_start_live_chat(site: &SiteConfig, start: &StartRequest) -> bool {
    let routes = if start.is_queue_named { &[] } else { &site.routes[..] };
    let mut queues = routes.iter().map(|route| &route.queue).chain([&start.queue]);
    queues.any(|id| !site.find_queue(id).is_some_and(|queue| queue.messaging))
}

/// Events before the owner has attached this gateway are read from history.
pub(super) async fn follow_started_conversation(
    client: &Arc<ConnectedClient>,
    id: ConversationId,
    warnings: Vec<String>,
) -> RequestAnswer {
    let attached =
        following::follow_conversation(&client.shared, &client.reader, id, Seq::ZERO).await?;
    count_immediate_offer(&attached.summary);
    let state = client.visible_conversation_state(&attached.summary).await;
    Ok(Some(Frame::Conversation(v1::ConversationState { warnings, ..state })))
}

/// Asks only for a signed-in customer. A chat must also start while the desk is away.
async fn find_company_of_client(client: &ConnectedClient) -> Option<Arc<CompanyFacts>> {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    let signed = client.basis.customer()?;
    let site = &client.principal().site;
    let visitor = VisitorId::from_uuid(client.principal().id);
    let customer = CustomerFacts {
        external_id: signed.id.to_string(),
        addresses: Vec::from_iter(signed.address()),
        ..CustomerFacts::nothing_about(visitor, client.shared.now())
    };

    let call = client.shared.deps.visitor_data.find_company_facts(site, customer);
    let found = with_deadline(COMPANY_DEADLINE, "desk", call).await;
    if let Err(error) = &found
        && let Some(skipped_lines) = LOG_LIMIT.admit_line()
    {
        tracing::warn!(
            event = "gateway.company_lookup_failed",
            %site,
            %error,
            skipped_lines,
            "failed to find a customer's company, routing the chat without it"
        );
    }
    found.ok().flatten()
}

fn build_start_request(
    client: &ConnectedClient,
    site: &SiteConfig,
    request: &v1::StartConversation,
    first_message: Option<(ClientMsgId, Arc<str>)>,
    corrector: &mut PageInputCorrector,
) -> Result<StartRequest, ApiError> {
    let customer = client.basis.customer().cloned();
    if customer.is_none() {
        check_anonymous_visitors_allowed(site)?;
    }

    let accepted_version = Some(request.consent_version.as_str()).filter(|v| !v.is_empty());
    let consent_version = check_accepted_consent(site, accepted_version.map(Arc::from))?;
    let requested_queue = corrector.correct_queue(site, &request.queue);
    let subject = SUBJECT_ATTRIBUTE.to_owned();
    let mut page_attributes: BTreeMap<_, _> = request.attributes.iter().collect();
    if !request.title.is_empty() {
        page_attributes.insert(&subject, &request.title);
    }
    let attributes = corrector.correct_attributes(page_attributes);

    let page = corrector.correct_page(&request.page, &site.privacy.page_parameters);
    let language = corrector.correct_language(&request.language);
    let channel = corrector.correct_channel(&request.channel);
    Ok(StartRequest {
        attributes,
        page,
        language,
        channel,
        consent_version,
        time_zone: corrector.correct_time_zone(&request.time_zone),
        first_message,
        customer,
        key: (!request.key.is_empty()).then(|| request.key.as_str().into()),
        invitation: request.invitation.as_deref().map(accepted_invitation_from_proto),
        visited_pages: clean_visited_pages(site, Uuid::nil(), &request.visited_pages),
        ..StartRequest::for_named_or_routed_queue(requested_queue.as_ref(), &site.default_queue)
    })
}

fn log_page_mistakes(site: &SiteConfig, conversation: ConversationId, warnings: &[String]) {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    if !warnings.is_empty()
        && let Some(skipped_lines) = LOG_LIMIT.admit_line()
    {
        let mut mistakes = warnings.join("; ");
        mistakes.mask_card_numbers();
        tracing::warn!(
            event = "gateway.page_input_corrected",
            site = %site.id,
            %conversation,
            mistakes,
            skipped_lines,
            "a web page started a chat with unusable values, the chat goes on without them"
        );
    }
}

/// The accepted consent. It must match the text that the site requires.
fn check_accepted_consent(
    site: &SiteConfig,
    accepted_version: Option<Arc<str>>,
) -> Result<Option<Arc<str>>, ApiError> {
    match &site.privacy.consent {
        None => Ok(None),
        Some(required) if accepted_version.as_ref() == Some(&required.version) => {
            Ok(accepted_version)
        }
        Some(required) => Err(ApiError::InvalidState(format!(
            "the visitor must first accept version {} {}",
            required.version,
            rejection::CONSENT_REQUIRED
        ))),
    }
}
