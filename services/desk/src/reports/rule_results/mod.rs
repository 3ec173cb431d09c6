//! Shows what rules achieve. Gateways collect the counts, and `statistics` stores them.

use crate::reports::statistics::StatisticsService;
use crate::reports::statistics::rule_counts::DEFAULT_PERIOD_DAYS;
use crate::shared::api::{CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1;

pub(crate) const FEATURE: Feature<StatisticsService> =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers<StatisticsService>) {
    handlers.add(get_rule_counts);
    handlers.add(get_canned_reply_uses);
    handlers.add(try_rules);
}

async fn get_rule_counts(
    call: CallTo<StatisticsService>,
    request: v1::GetRuleCountsRequest,
) -> Result<v1::GetRuleCountsResponse, DeskError> {
    Ok(call.feature.summarize_rule_counts(call.site(), request.days).await?)
}

async fn get_canned_reply_uses(
    call: CallTo<StatisticsService>,
    _: v1::GetCannedReplyUsesRequest,
) -> Result<v1::CannedReplyUses, DeskError> {
    let counts = call.feature.summarize_rule_counts(call.site(), DEFAULT_PERIOD_DAYS).await?;
    Ok(v1::CannedReplyUses { uses: counts.canned_reply_uses })
}

async fn try_rules(
    call: CallTo<StatisticsService>,
    request: v1::TryRulesRequest,
) -> Result<v1::TryRulesResponse, DeskError> {
    Ok(call.feature.replay_draft_rules(call.site(), &request).await?)
}
