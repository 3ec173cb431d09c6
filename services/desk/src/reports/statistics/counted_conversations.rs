//! Lists the conversations behind a figure. It reads the same shares as a report, so the two agree.

use super::report::{add_latest_messages, create_filtered_table, saturate_to_u32};
use super::service::StatisticsService;
use crate::conversations::inbox::load_summaries;
use crate::shared::api::{ApiCall, CallTo};
use crate::shared::error::DeskError;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::automation::rules::QuestionKind;
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::reports::statistics::{
    CountStatistic, DurationStatistic, SHARE_SPAN, StatisticsRow, StatisticsTable, SumPeriod,
    TagRename, apply_tag_renames,
};
use frontdesk_desk_rpc::desk_api::{resolve_page_limit, summary_to_list_entry};
use frontdesk_desk_store::desk::damaged_report_error;
use frontdesk_proto::convert::{millis_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::HashMap;
use uuid::Uuid;

const DEFAULT_PAGE_SIZE: u32 = 25;
const MAX_PAGE_SIZE: u32 = 100;
/// A read has 1,000 shares. The page of a rare figure ends after these, also if it is not full.
const MAX_READS_PER_PAGE: usize = 50;

struct ListedShare {
    conversation: ConversationId,
    began_at: Timestamp,
    figures: StatisticsRow,
}

pub(super) async fn list_counted_conversations(
    call: CallTo<StatisticsService>,
    request: v1::ListCountedConversationsRequest,
) -> Result<v1::ListCountedConversationsResponse, DeskError> {
    add_latest_messages(&call).await;
    let (found, next_page_token) = find_counted_shares(&call, &request).await?;
    let ids = Vec::from_iter(found.iter().map(|share| share.conversation));
    if request.include_surveys {
        call.audit(call.site(), json!({ "conversations": ids })).await?;
    }
    let mut summaries = load_summaries(&call, call.site(), ids).await?;
    summaries.retain(|summary| !summary.erased);
    let is_limited = !call.caller.role.may_supervise();
    call.desk.store.apply_customer_names(call.site(), &mut summaries, is_limited).await?;

    let mut conversations = Vec::new();
    for share in &found {
        let Some(summary) = summaries.iter().find(|one| one.id == share.conversation) else {
            continue;
        };

        let mut counted = v1::CountedConversation {
            conversation: Some(summary_to_list_entry(summary)),
            began_at: Some(timestamp_to_proto(share.began_at)),
            iqs: share.figures.internal_quality_score(),
            count: saturate_to_u32(count_figure(&share.figures, &request.figure).unwrap_or(0)),
            ..Default::default()
        };
        for (name, statistic) in DurationStatistic::with_names() {
            let times = share.figures.duration_distribution(statistic, request.business_hours);
            if times.count > 0 {
                counted.durations.insert(name.into(), millis_to_proto(times.mean));
            }
        }

        if request.include_surveys {
            add_survey_results(&call, share, &mut counted).await?;
        }
        conversations.push(counted);
    }
    Ok(v1::ListCountedConversationsResponse { conversations, next_page_token })
}

/// `None` if no figure has this name.
fn count_figure(row: &StatisticsRow, figure: &str) -> Option<u64> {
    if let Some((_, count)) = CountStatistic::with_names().find(|(name, _)| *name == figure) {
        return Some(row.count_of(count));
    }
    let (_, duration) = DurationStatistic::with_names().find(|(name, _)| *name == figure)?;
    Some(row.duration_distribution(duration, false).count)
}

fn is_share_wanted(
    row: &StatisticsRow,
    request: &v1::ListCountedConversationsRequest,
) -> Result<bool, ApiError> {
    let unknown = |field: &str| ApiError::invalid_field(field, "is no count and no duration");
    let count = count_figure(row, &request.figure).ok_or_else(|| unknown("figure"))?;
    let is_left_out = !request.without.is_empty()
        && count_figure(row, &request.without).ok_or_else(|| unknown("without"))? > 0;
    Ok(count > 0 && !is_left_out)
}

fn parse_share_position(token: &str) -> Option<(Timestamp, Uuid)> {
    let (millis, id) = token.split_once('_')?;
    Some((Timestamp::from_millis(millis.parse().ok()?), id.parse().ok()?))
}

/// Returns a page, and the token of the next.
async fn find_counted_shares(
    call: &CallTo<StatisticsService>,
    request: &v1::ListCountedConversationsRequest,
) -> Result<(Vec<ListedShare>, String), DeskError> {
    let size = resolve_page_limit(request.page_size, DEFAULT_PAGE_SIZE, MAX_PAGE_SIZE)?;
    let (from, to) =
        call.feature.parse_statistics_period(request.from.as_ref(), request.to.as_ref())?;
    let mut table = create_filtered_table(Vec::new(), &request.time_zone, &request.filters)?;
    // This rejects an unknown name also in a period without conversations.
    is_share_wanted(&StatisticsRow::default(), request)?;

    let mut found = Vec::new();
    let mut position = (to, Uuid::nil());
    if !request.page_token.is_empty() {
        let invalid = || ApiError::invalid_field("page_token", "is not from an earlier page");
        position = position.min(parse_share_position(&request.page_token).ok_or_else(invalid)?);
    }

    let renames =
        call.desk.store.list_tag_renames(call.site(), std::slice::from_ref(&table)).await?;
    let mut has_ended = false;
    'page: for _ in 0..MAX_READS_PER_PAGE {
        let shares = match request.figure.as_str() {
            "reviews" => call.desk.store.list_review_shares(call.site(), from, position).await?,
            _ => call.desk.store.list_report_shares(call.site(), from, position).await?,
        };
        if shares.is_empty() {
            has_ended = true;
            break;
        }

        let ids = Vec::from_iter(shares.iter().map(|(_, id, _)| *id));
        let tables = std::slice::from_ref(&table);
        let companies =
            call.desk.store.find_companies_for_report(call.site(), tables, &ids).await?;
        for (began_at, conversation, cells) in shares {
            let cells =
                apply_tag_renames(&renames, began_at, cells).ok_or_else(damaged_report_error)?;
            let figures = table
                .read_shares(&[(began_at, cells)], companies.get(&conversation))
                .ok_or_else(damaged_report_error)?;
            if is_share_wanted(&figures, request)? {
                if found.len() == size as usize {
                    break 'page;
                }
                found.push(ListedShare { conversation, began_at, figures });
            }
            position = (began_at, conversation.as_uuid());
        }
    }

    if !request.include_surveys && request.figure != "reviews" && !found.is_empty() {
        found = join_shares(call, request, found, (from, to), &mut table, &renames).await?;
    }
    if has_ended {
        return Ok((found, String::new()));
    }
    Ok((found, format!("{}_{}", position.0.as_millis(), position.1)))
}

/// Keeps a conversation only at its latest share, which may be on an earlier page, and gives it
/// the figures of the whole period.
async fn join_shares(
    call: &ApiCall,
    request: &v1::ListCountedConversationsRequest,
    mut found: Vec<ListedShare>,
    period: (Timestamp, Timestamp),
    table: &mut StatisticsTable,
    renames: &[TagRename],
) -> Result<Vec<ListedShare>, DeskError> {
    let store = &call.desk.store;
    let ids = Vec::from_iter(found.iter().map(|share| share.conversation));
    let companies =
        store.find_companies_for_report(call.site(), std::slice::from_ref(table), &ids).await?;

    let mut wanted = HashMap::<ConversationId, Vec<(Timestamp, Vec<u8>)>>::new();
    for (began_at, conversation, cells) in
        store.list_shares_of_conversations(call.site(), &ids, period).await?
    {
        let cells = apply_tag_renames(renames, began_at, cells).ok_or_else(damaged_report_error)?;
        let share = [(began_at, cells)];
        let figures = table
            .read_shares(&share, companies.get(&conversation))
            .ok_or_else(damaged_report_error)?;
        if is_share_wanted(&figures, request)? {
            wanted.entry(conversation).or_default().extend(share);
        }
    }

    found.retain(|share| {
        let latest = wanted.get(&share.conversation).and_then(|shares| shares.last());
        latest.is_some_and(|(began_at, _)| *began_at == share.began_at)
    });
    for share in &mut found {
        let shares = wanted.remove(&share.conversation).unwrap_or_default();
        share.figures = table
            .read_shares(&shares, companies.get(&share.conversation))
            .ok_or_else(damaged_report_error)?;
    }
    Ok(found)
}

/// Comments come from the journal, so an erasure reaches them.
async fn add_survey_results(
    call: &ApiCall,
    share: &ListedShare,
    counted: &mut v1::CountedConversation,
) -> Result<(), DeskError> {
    let to_result = |score: u8, comment: &str| v1::SurveyResult {
        score: score.into(),
        comment: comment.into(),
    };

    let share_end = SumPeriod::containing(share.began_at, SHARE_SPAN).end();
    let mut next_page = Some(Seq::ZERO);
    while let Some(after) = next_page {
        let page = call
            .sessions
            .scan_event_page(share.conversation, Audience::Internal, after, SystemRight::Reports)
            .await?;
        for event in page.events {
            let event = event_from_proto(event, Seq::ZERO)?;
            match event.body.survey_result() {
                _ if event.at < share.began_at => {}
                _ if event.at >= share_end => return Ok(()),
                Some((QuestionKind::Stars, score, comment)) => {
                    counted.rating = Some(to_result(score, comment));
                }
                Some((QuestionKind::Score, score, comment)) => {
                    counted.nps = Some(to_result(score, comment));
                }
                _ => {}
            }
        }
        next_page = page.next_page;
    }
    Ok(())
}
