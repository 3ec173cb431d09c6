//! The operator's calls about one buyer, who is a separate customer on each of her sites.

use super::service::VisitorDataService;
use crate::customers::app_push::{clear_badges, list_devices};
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use frontdesk_core::ids::VisitorId;
use frontdesk_core::visitor_ids::{
    BUYER_ID_PREFIX, MAX_BUYER_ID_BYTES, buyer_visitor_id, visitor_of_buyer,
};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<VisitorDataService>) {
    handlers.add(add_buyer_to_site);
    handlers.add(erase_buyer);
}

/// No `sub` begins with the prefix, so her external id from a site or an export is clear too.
fn strip_buyer_prefix(id: &str) -> &str {
    id.strip_prefix(BUYER_ID_PREFIX).unwrap_or(id)
}

fn parse_buyer(id: &str) -> Result<VisitorId, ApiError> {
    let id = strip_buyer_prefix(id);
    if !(1..=MAX_BUYER_ID_BYTES).contains(&id.len()) {
        let reason = format!("must have 1 to {MAX_BUYER_ID_BYTES} bytes");
        return Err(ApiError::invalid_field("buyer_id", reason));
    }
    Ok(buyer_visitor_id(id))
}

async fn add_buyer_to_site(
    call: ApiCall,
    request: v1::AddBuyerToSiteRequest,
) -> Result<v1::AddBuyerToSiteResponse, DeskError> {
    let site = call.parse_operated_site(&request.site)?;
    let buyer = parse_buyer(&request.buyer_id)?;
    call.audit(buyer, json!({ "site": site })).await?;

    call.desk.load_site_config(&site).await?;
    call.desk.store.add_buyer_to_site(buyer, &site).await?;
    let external_id = format!("{BUYER_ID_PREFIX}{}", strip_buyer_prefix(&request.buyer_id));
    Ok(v1::AddBuyerToSiteResponse { external_id })
}

/// A site leaves her list only with its erasure, so a repeated call goes on where this one has ended.
async fn erase_buyer(
    call: CallTo<VisitorDataService>,
    request: v1::EraseBuyerRequest,
) -> Result<v1::EraseBuyerResponse, DeskError> {
    let store = &call.desk.store;
    let buyer = parse_buyer(&request.buyer_id)?;
    let sites = store.list_sites_of_buyer(buyer).await?;
    call.audit(buyer, json!({ "sites": sites.len() })).await?;

    let devices = list_devices(&call, &[buyer]).await?;
    store.sign_out_devices_of(call.site(), buyer, call.author.at).await?;
    clear_badges(&call, devices).await;

    let mut answer = v1::EraseBuyerResponse::default();
    let mut first_error = None;
    for site in &sites {
        let customer = visitor_of_buyer(site, buyer).to_string();
        let author = Some(call.author.clone());
        match call.feature.erase_or_count_customer(site, &customer, &[], author).await {
            Ok(erased) => {
                answer.conversation_count += erased.conversation_count;
                answer.attachment_count += erased.attachment_count;
                if !erased.leftovers.is_empty() || !erased.related_customers.is_empty() {
                    answer.sites_to_review.push(site.to_string());
                }
            }
            // She has never written there, or the site is being deleted.
            Err(DeskError::NotFound(_) | DeskError::Api(ApiError::NotFound(_))) => {}
            Err(error) => {
                first_error.get_or_insert(error);
                continue;
            }
        }
        store.remove_buyers_from_site([buyer], site).await?;
        answer.site_count += 1;
    }
    first_error.map_or(Ok(answer), Err)
}
