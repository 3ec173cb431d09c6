//! Starts a conversation.

use super::RequestAnswer;
use super::conversation_opening::submit_opening_command;
use crate::connection::ConnectedClient;
use crate::following;
use crate::gateway_state::{CALL_DEADLINE, with_deadline};
use frontdesk_core::conversation::{Command, MAX_NAME_CHARS, StartRequest, is_valid_channel_name};
use frontdesk_core::ids::{ClientMsgId, ConversationId, QueueId, Seq};
use frontdesk_core::principal::{Origin, Principal};
use frontdesk_core::queue_routes::{self, VisitContext};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::{ApiError, CommandEnvelope, SiteConfig};
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;

/// The allowed difference between the time in a client's UUIDv7 and the server's time.
const MAX_ID_CLOCK_SKEW: Millis = Millis::from_mins(24 * 60);

/// A validated request to start a conversation.
pub(super) struct NewConversation {
    id: ConversationId,
    /// `None` when the site's rules select the queue.
    requested_queue: Option<QueueId>,
    attributes: BTreeMap<Arc<str>, Arc<str>>,
    page: Arc<str>,
    language: Arc<str>,
    channel: Option<Arc<str>>,
    /// The version of the site's consent text that the visitor has accepted.
    consent_version: Option<Arc<str>>,
    /// The caller, with the chosen display name.
    visitor: Principal,
    first_message: Option<(ClientMsgId, Arc<str>)>,
}

impl NewConversation {
    pub(super) fn from_request(
        client: &ConnectedClient,
        r: v1::StartConversation,
    ) -> Result<Self, ApiError> {
        let id = if r.conversation_id.is_empty() {
            ConversationId::from_uuid(Uuid::now_v7())
        } else {
            parse_client_chosen_id(&r.conversation_id, client.shared.now())?
        };
        if r.visitor_name.chars().count() > MAX_NAME_CHARS {
            return Err(ApiError::InvalidArgument("visitor_name is at most 80 characters".into()));
        }
        let mut visitor = client.principal().clone();
        if !r.visitor_name.is_empty() {
            visitor.name = r.visitor_name.into();
        }
        if !r.channel.is_empty() && !is_valid_channel_name(&r.channel) {
            return Err(ApiError::InvalidArgument("channel is 1 to 32 of a-z, 0-9 and -".into()));
        }
        let requested_queue = if r.queue.is_empty() { None } else { Some(r.queue.parse()?) };
        let first_message = match r.first_message {
            Some(m) if !m.attachment_ids.is_empty() => {
                return Err(ApiError::InvalidArgument(
                    "a first message cannot have attachments; upload them to the open conversation"
                        .into(),
                ));
            }
            Some(m) => Some((m.client_msg_id.parse()?, m.text.into())),
            None => None,
        };
        Ok(Self {
            id,
            requested_queue,
            attributes: r.attributes.into_iter().map(|(k, v)| (k.into(), v.into())).collect(),
            page: r.page.into(),
            language: r.language.into(),
            channel: (!r.channel.is_empty()).then(|| r.channel.into()),
            consent_version: (!r.consent_version.is_empty()).then(|| r.consent_version.into()),
            visitor,
            first_message,
        })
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

/// Starts the conversation and follows it. Events before the owner has attached this gateway are
/// read from history.
pub(super) async fn start_and_follow_conversation(
    client: &Arc<ConnectedClient>,
    new_conversation: NewConversation,
) -> RequestAnswer {
    let id = new_conversation.id;
    let attributes = merge_signed_attributes(client, new_conversation.attributes);
    let text = new_conversation.first_message.as_ref().map_or("", |(_, text)| text);
    let call = client.shared.deps.desk.find_site_config(&client.principal().site);
    let site = with_deadline(CALL_DEADLINE, "desk", call)
        .await?
        .ok_or_else(|| ApiError::NotFound("site".into()))?;
    let consent = check_accepted_consent(&site, new_conversation.consent_version)?;
    let visit = VisitContext {
        page: &new_conversation.page,
        language: &new_conversation.language,
        attributes: &attributes,
        text,
        channel: new_conversation.channel.as_deref().unwrap_or_default(),
        now: client.shared.now(),
        calendars: &site.calendars,
    };
    let (queue, extra_minutes) = select_queue(&site, new_conversation.requested_queue, &visit)?;
    let command = Command::Start(StartRequest {
        queue,
        attributes,
        page: new_conversation.page,
        language: new_conversation.language,
        channel: new_conversation.channel,
        consent_version: consent,
        extra_priority_minutes: extra_minutes,
        first_message: new_conversation.first_message,
        customer: None,
    });
    let envelope = CommandEnvelope {
        conversation: id,
        origin: Origin::Client(new_conversation.visitor),
        command,
    };
    submit_opening_command(client, envelope).await?;
    let attached =
        following::follow_conversation(&client.shared, &client.reader, id, Seq::ZERO).await?;
    Ok(Some(Frame::Conversation(client.visible_conversation_state(&attached.summary).await)))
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
            "the visitor must first accept version {} of the site's consent text (consent_version)",
            required.version
        ))),
    }
}

/// The queue that the client names, or else the one that the site's rules select. Also returns the
/// minutes that a rule adds to the priority.
fn select_queue(
    site: &SiteConfig,
    requested_queue: Option<QueueId>,
    visit: &VisitContext<'_>,
) -> Result<(QueueId, i32), ApiError> {
    match requested_queue {
        None => {
            let Some(route) = queue_routes::choose_route(&site.routes, visit).route else {
                return Ok((site.default_queue.clone(), 0));
            };
            // At most about 1,440.
            let minutes = i32::try_from(route.priority_minutes).unwrap_or(i32::MAX);
            Ok((route.queue.clone(), minutes))
        }
        Some(queue) if site.queues.iter().any(|q| q.id == queue) => Ok((queue, 0)),
        Some(queue) => Err(ApiError::InvalidArgument(format!("the site has no queue {queue}"))),
    }
}

/// Merges the visitor's attributes. Those confirmed by the token override those sent by the page.
fn merge_signed_attributes(
    client: &ConnectedClient,
    mut attributes: BTreeMap<Arc<str>, Arc<str>>,
) -> BTreeMap<Arc<str>, Arc<str>> {
    for (key, value) in &client.signed_attributes {
        attributes.insert(key.as_str().into(), value.as_str().into());
    }
    attributes
}
