//! Reads events of a conversation that are not in a subscriber's batch.

use crate::CourierContext;
use frontdesk_conversation::Event;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_proto::decode_event;
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_rpc::ApiError;

/// One page, and whether more events follow in the query's direction.
pub(crate) async fn read_events(
    context: &CourierContext,
    query: EventPageQuery,
) -> Result<(Vec<Event>, bool), ApiError> {
    let page = context.sessions.read_event_page(query).await?;
    let events =
        page.events.iter().map(|entry| decode_event(&entry.encoded_event, entry.previous_seq));
    let events = events.collect::<Result<Vec<_>, _>>();
    Ok((events.map_err(|error| ApiError::Internal(error.to_string()))?, page.has_more))
}

/// One page, and whether there are earlier events. The `end` 0 gives the newest events.
pub(crate) async fn read_events_before(
    context: &CourierContext,
    conversation: ConversationId,
    end: Seq,
) -> Result<(Vec<Event>, bool), ApiError> {
    let query = EventPageQuery::forwards(conversation, SystemRight::Delivery, end, 200);
    read_events(context, EventPageQuery { backwards: true, ..query }).await
}
