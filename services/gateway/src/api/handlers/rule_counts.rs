//! Counts invitations and canned replies. It counts only rules and variants that exist, and never
//! stores who called.

use super::Handlers;
use crate::api::ApiState;
use crate::api::calls::{Call, PublicCall};
use crate::identity::auth::find_widget_site_checking_origin;
use frontdesk_core::limits::Resource;
use frontdesk_core::rules::counts::{CountedStep, RuleCountKey};
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SiteConfig};

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.public.add(count_invitation);
    handlers.signed_in.add(count_canned_reply_use);
}

async fn count_invitation(
    call: PublicCall,
    request: v1::CountInvitationRequest,
) -> Result<v1::CountInvitationResponse, ApiError> {
    let site =
        find_widget_site_checking_origin(&call, &request.site_key, call.page.as_ref()).await?;
    call.limiter.spend(Resource::InvitationCounts, &call.peer.anonymous_requester(), 1)?;
    let step = match request.step() {
        v1::InvitationStep::Shown => CountedStep::Shown,
        v1::InvitationStep::Clicked => CountedStep::Clicked,
        v1::InvitationStep::Started => CountedStep::Started,
        v1::InvitationStep::Unspecified => {
            return Err(ApiError::invalid_field("step", "is missing"));
        }
    };
    let key = RuleCountKey { rule: request.rule, variant: request.variant, step };
    count_existing_rule(&call, &site, key)?;
    Ok(v1::CountInvitationResponse {})
}

async fn count_canned_reply_use(
    call: Call,
    request: v1::CountCannedReplyUseRequest,
) -> Result<v1::CountCannedReplyUseResponse, ApiError> {
    let site = call.deps.load_site(call.site()).await?;
    let key = RuleCountKey { rule: request.rule, variant: String::new(), step: CountedStep::Used };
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
    shared.rule_counter.count_once(site.id.clone(), key);
    Ok(())
}
