//! Draws the weekly sample from the shares of reports, when somebody asks for it.

use crate::conversations::inbox::load_summaries;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::time::TimeRange;
use frontdesk_desk_core::reports::reviews::{SampleDraw, WEEK, week_containing};
use frontdesk_desk_core::reports::statistics::list_replying_agents;
use frontdesk_desk_store::desk::{as_list, damaged_report_error};
use frontdesk_desk_store::sql;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use std::collections::HashMap;
use uuid::Uuid;

const MAX_LISTED: usize = 100;

async fn draw_sample(call: &ApiCall, (from, to): TimeRange) -> Result<SampleDraw, DeskError> {
    let store = &call.desk.store;
    let config = call.desk.load_site_config(call.site()).await?;
    let mut draw = SampleDraw::default();
    let mut next_page = Some((to, Uuid::nil()));
    while let Some(before) = next_page.take() {
        for (at, id, share) in store.list_report_shares(call.site(), from, before).await? {
            for (agent, _) in list_replying_agents(&share).ok_or_else(damaged_report_error)? {
                draw.add_candidate(id, agent, config.weekly_reviews as usize);
            }
            next_page = Some((at, id.as_uuid()));
        }
    }
    Ok(draw)
}

pub(super) async fn get_review_sample(
    call: ApiCall,
    request: v1::GetReviewSampleRequest,
) -> Result<v1::ReviewSample, DeskError> {
    let at = request.week.as_ref().map_or(Some(call.author.at - WEEK), timestamp_from_proto);
    let at = at.ok_or_else(|| DeskError::Invalid("week is not a valid time".into()))?;
    let mut drawn = draw_sample(&call, week_containing(at)).await?.into_turns();
    let accounts = call.desk.list_accounts(call.site()).await?;
    let colleagues: HashMap<_, _> = accounts
        .iter()
        .filter(|account| !account.disabled && account.id.as_uuid() != call.caller.id)
        .map(|account| (account.id, account.profile.to_participant(account.id)))
        .collect();
    drawn.retain(|(_, agent)| colleagues.contains_key(agent));

    let select = sql!(
        "SELECT conversation, agent FROM reviews WHERE site = $1 AND conversation = ANY($2)",
        call.site(),
        as_list(drawn.iter().map(|(id, _)| id))
    );
    let reviewed: Vec<(ConversationId, AgentId)> =
        call.desk.store.fetch_all(select.long_read(), |row| Ok((row.read()?, row.read()?))).await?;
    let mut sample = v1::ReviewSample { total_size: drawn.len() as u32, ..Default::default() };
    drawn.retain(|one| !reviewed.contains(one));
    sample.reviewed_count = sample.total_size - drawn.len() as u32;
    drawn.truncate(MAX_LISTED);

    let ids = Vec::from_iter(drawn.iter().map(|(id, _)| *id));
    let summaries = load_summaries(&call, call.site(), ids).await?;
    for (id, agent) in drawn {
        match summaries.iter().find(|summary| summary.id == id && !summary.erased) {
            Some(summary) => sample.pending.push(v1::SampledConversation {
                conversation_id: id.to_string(),
                agent: colleagues.get(&agent).map(participant_to_proto),
                preview: summary.preview.to_string(),
            }),
            None => sample.total_size -= 1,
        }
    }
    Ok(sample)
}
