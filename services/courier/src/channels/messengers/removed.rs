//! Marks the answers of a removed channel as failed, so that the staff finds another way.

use super::channel::subscriber_name;
use super::{ChannelLimits, TextLimit};
use crate::CourierContext;
use crate::follow::EventBatch;
use crate::shared::conversations::report_delivery;
use crate::shared::event_pages::read_events;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{EventBody, is_messenger};
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_desk_core::channels::messengers::{CHANNEL_PATIENCE, ChannelHistory};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;

pub(super) async fn fail_waiting_answers(
    context: &CourierContext,
    site: &SiteId,
    subscriber: &str,
) -> Result<(), ApiError> {
    let Some(channel) = subscriber.strip_prefix(&subscriber_name("")) else { return Ok(()) };
    let after_all_timers = context.clock.now() + CHANNEL_PATIENCE + CHANNEL_PATIENCE;
    let due = context.store.list_due_cursors(site, subscriber, after_all_timers, u32::MAX);
    for cursor in due.await? {
        fail_answers(context, channel, cursor.conversation, cursor.seq).await?;
    }
    Ok(())
}

/// A removed channel has no subscriber, so that of the inbox calls this.
pub(crate) async fn fail_new_answers(
    context: &CourierContext,
    batch: &EventBatch,
) -> Result<(), ApiError> {
    let lacks = |site: &SiteConfig, name: &str| site.channels.iter().all(|one| one.name != name);
    for event in &batch.events {
        if let EventBody::Message { delivery: Some(way), .. } = &event.body
            && is_messenger(&way.channel)
            && lacks(&batch.site, &way.channel)
            // The batch's site may lack a channel that was just added.
            && let Some(stored) =
                context.store.find_site(&batch.site.id).await?
            && lacks(&stored.value, &way.channel)
        {
            return fail_answers(context, &way.channel, batch.summary.id, batch.cursor).await;
        }
    }
    Ok(())
}

async fn fail_answers(
    context: &CourierContext,
    channel: &str,
    id: ConversationId,
    cursor: Seq,
) -> Result<(), ApiError> {
    let limits = ChannelLimits::of_text(TextLimit::Chars(4_096));
    let mut history = ChannelHistory {
        channel: channel.into(),
        limits,
        events: Vec::new(),
        current_window: None,
    };
    loop {
        let after = history.events.last().map_or(cursor, |event| event.seq);
        match read_events(context, EventPageQuery::forwards(id, SystemRight::Delivery, after, 200))
            .await
        {
            Ok((events, _)) if events.is_empty() => break,
            Ok((events, _)) => history.events.extend(events),
            Err(error) if error.is_retryable() => return Err(error),
            // A damaged conversation must not hold up the site.
            Err(_) => return Ok(()),
        }
    }

    for record in history.records_of_failure(cursor, "channel_removed") {
        report_delivery(context, id, history.report_of_record(&record)).await?;
    }
    Ok(())
}
