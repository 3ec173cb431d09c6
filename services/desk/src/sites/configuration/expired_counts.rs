//! Counts what a shorter retention would erase, before anybody agrees to it. Erases nothing.

use super::outcome::Consequence;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::TimerFilter;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::privacy::RetentionPeriods;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;

/// Conversations are counted page by page, which must not take minutes.
const MAX_COUNTED_CONVERSATIONS: u32 = 10_000;
const CONVERSATIONS_PER_PAGE: u32 = 1_000;

/// Adds the counts to each shorter retention. It drops one that destroys nothing, because the site
/// has no such data yet.
pub(super) async fn complete_consequences(
    call: &ApiCall,
    consequences: &[Consequence],
) -> Result<Vec<v1::ConfigurationConsequence>, DeskError> {
    let mut completed = Vec::new();
    for consequence in consequences {
        let mut entry = v1::ConfigurationConsequence {
            kind: consequence.kind.to_string(),
            path: consequence.path.clone(),
            text: consequence.text.clone(),
            ..Default::default()
        };
        if let Some(periods) = consequence.shorter_retention {
            let Some(counts) = count_expired_data(call, periods).await? else { continue };
            entry.text = format!("{}. {}", entry.text, describe_counts(&counts));
            entry.counts = counts.into_iter().map(|(name, count)| (name.into(), count)).collect();
        }
        completed.push(entry);
    }
    Ok(completed)
}

fn describe_counts(counts: &[(&str, u32)]) -> String {
    let mut parts = Vec::new();
    for &(name, count) in counts {
        let noun = name.replace('_', " ");
        let noun = if count == 1 { noun.trim_end_matches('s') } else { &noun };
        parts.push(match name {
            "conversations" if count >= MAX_COUNTED_CONVERSATIONS => {
                format!("at least {count} {noun}")
            }
            "customers" if count > 0 => format!("up to {count} {noun}"),
            _ => format!("{count} {noun}"),
        });
    }
    format!("The next check erases {}, and the rest follows at that age", parts.join(", "))
}

/// `None` if the site has no data to which the periods apply, of any age.
async fn count_expired_data(
    call: &ApiCall,
    periods: RetentionPeriods,
) -> Result<Option<Vec<(&'static str, u32)>>, DeskError> {
    let now = call.clock.now();
    let mut counts = Vec::new();
    let mut selects = Vec::new();
    let mut has_data = false;
    if let Some(cutoff) = periods.conversation_retention_cutoff(now) {
        has_data = count_conversations(call, now, 1).await? > 0;
        let count = count_conversations(call, cutoff, MAX_COUNTED_CONVERSATIONS).await?;
        counts.push(("conversations", count));
        let customers = sql!(
            "SELECT count(*), count(CASE WHEN active_at <= $2 THEN 1 END) FROM customers
            WHERE site = $1",
            call.site(),
            cutoff,
        );
        let room_messages = sql!(
            "SELECT count(*), count(CASE WHEN sent_at <= $2 THEN 1 END) FROM room_messages
            WHERE site = $1",
            call.site(),
            cutoff,
        );
        selects.extend([("customers", customers), ("room_messages", room_messages)]);
    }
    if let Some(cutoff) = periods.attachment_retention_cutoff(now) {
        let files = sql!(
            "SELECT count(*), count(CASE WHEN created_at < $2 THEN 1 END) FROM attachments
            WHERE site = $1",
            call.site(),
            cutoff,
        );
        selects.push(("files", files));
    }

    for (name, select) in selects {
        let read = |row: &mut Row| Ok((row.read::<u32>()?, row.read::<u32>()?));
        let (all, expired) = call.desk.store.fetch_one(select.long_read(), read).await?;
        has_data |= all > 0;
        counts.push((name, expired));
    }
    Ok(if has_data { Some(counts) } else { None })
}

/// The conversations that were resolved by `cutoff`, up to `most`.
async fn count_conversations(
    call: &ApiCall,
    cutoff: Timestamp,
    most: u32,
) -> Result<u32, DeskError> {
    let retained_by = Some(call.site().clone());
    let filter = TimerFilter { timer_before: cutoff + Millis::new(1), retained_by };
    let mut count = 0;
    let mut after = None;
    while count < most {
        let limit = CONVERSATIONS_PER_PAGE.min(most - count);
        let page = call.sessions.list_timers(&filter, after, limit).await?;
        count += page.summaries.len() as u32;
        after = page.next_page;
        if after.is_none() {
            break;
        }
    }
    Ok(count)
}
