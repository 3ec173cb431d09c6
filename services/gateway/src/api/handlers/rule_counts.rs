//! Counts goals, invitations and canned replies. It counts only names that exist, and never
//! stores who called.

use super::table::GatewayHandlers;
use crate::api::calls::{Call, PublicCall};
use crate::api::state::ApiState;
use frontdesk_conversation::automation::rules::counts::goals::GoalReport;
use frontdesk_conversation::automation::rules::counts::{CountedStep, RuleCount, RuleCountKey};
use frontdesk_core::limits::Resource;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

const MAX_GOAL_VALUE: f64 = 1e9;
const MAX_GOAL_GROUPS: usize = 32;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(count_invitation);
    handlers.public.add(count_goal);
    handlers.signed_in.add(count_canned_reply_use);
}

async fn count_invitation(
    call: PublicCall,
    request: v1::CountInvitationRequest,
) -> Result<v1::CountInvitationResponse, ApiError> {
    let site = call.admit_widget(&request.site_key).await?;
    call.limiter.spend(Resource::InvitationCounts, &call.peer.anonymous_requester(), 1)?;
    let step = match request.step() {
        v1::InvitationStep::Shown => CountedStep::Shown,
        v1::InvitationStep::Clicked => CountedStep::Clicked,
        v1::InvitationStep::Started => CountedStep::Started,
        v1::InvitationStep::Unspecified => {
            return Err(ApiError::invalid_field("step", "is missing"));
        }
    };
    let key = RuleCountKey::new(&request.rule, &request.variant, step, "");
    count_existing_rule(&call, &site, key)?;
    Ok(v1::CountInvitationResponse {})
}

async fn count_goal(
    call: PublicCall,
    request: v1::CountGoalRequest,
) -> Result<v1::CountGoalResponse, ApiError> {
    let v1::CountGoalRequest { site_key, goal, value, groups } = request;
    let site = call.admit_widget(&site_key).await?;
    call.limiter.spend(Resource::InvitationCounts, &call.peer.anonymous_requester(), 1)?;
    if !site.widget.goals.iter().any(|known| goal.is_empty() || *known == goal) {
        return Err(ApiError::NotFound("goal".into()));
    }
    if !(0.0..=MAX_GOAL_VALUE).contains(&value) {
        return Err(ApiError::invalid_field("value", "must be 0 to 1,000,000,000"));
    }
    if groups.len() > MAX_GOAL_GROUPS {
        return Err(ApiError::invalid_field("groups", "takes at most 32"));
    }

    let mut counts = Vec::<RuleCount>::new();
    for v1::GoalGroup { rule, variant, is_repeat } in &groups {
        let report = GoalReport { goal: &goal, value, rule, variant, is_repeat: *is_repeat };
        counts.extend(report.to_counts(&site.rules));
    }

    // A group that is named twice counts once.
    counts.sort();
    counts.dedup();
    counts.into_iter().for_each(|count| call.rule_counter.add_count(site.id.clone(), count));
    Ok(v1::CountGoalResponse {})
}

async fn count_canned_reply_use(
    call: Call,
    request: v1::CountCannedReplyUseRequest,
) -> Result<v1::CountCannedReplyUseResponse, ApiError> {
    let site = call.deps.load_site(call.site()).await?;
    let key = RuleCountKey::new(&request.rule, "", CountedStep::Used, "");
    count_existing_rule(&call, &site, key)?;
    Ok(v1::CountCannedReplyUseResponse {})
}

fn count_existing_rule(
    shared: &ApiState,
    site: &SiteConfig,
    key: RuleCountKey,
) -> Result<(), ApiError> {
    if !key.exists_in(&site.rules) {
        return Err(ApiError::NotFound("rule or variant".into()));
    }
    shared.rule_counter.add_count(site.id.clone(), RuleCount { key, count: 1 });
    Ok(())
}
