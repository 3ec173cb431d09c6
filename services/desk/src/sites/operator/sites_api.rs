//! The operator's calls that create, read and delete sites.

use super::terms::{parse_domains, parse_limits, site_to_proto};
use crate::access::platform_sign_in::parse_platform_id;
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::validate::{normalize_email, normalize_name};
use crate::sites::setup::{SellerSite, SiteSetup};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::operator_terms::OperatorTerms;
use frontdesk_desk_rpc::api_keys::{encode_hex, hash_secret};
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

const DEFAULT_PAGE_SITES: u32 = 100;
const MAX_PAGE_SITES: u32 = 1_000;

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<SiteSetup>) {
    handlers.add(get_platform);
    handlers.add(create_site);
    handlers.add(get_site);
    handlers.add(list_sites);
    handlers.add(delete_site);
}

async fn get_platform(call: ApiCall, _: v1::GetPlatformRequest) -> Result<v1::Platform, DeskError> {
    let platform = call.desk.load_site_config(call.site()).await?;
    Ok(v1::Platform { site: platform.id.to_string(), site_key: platform.widget_key.clone() })
}

async fn create_site(
    call: CallTo<SiteSetup>,
    request: v1::CreateSiteRequest,
) -> Result<v1::Site, DeskError> {
    let terms = OperatorTerms {
        is_suspended: false,
        resumed_at: None,
        limits: parse_limits(request.limits.clone())?,
        granted_domains: parse_domains(&request.domains)?,
        creation_digest: Some(digest_request(&request)),
    };
    let site = SellerSite {
        name: call.parse_operated_site(&request.site)?,
        title: parse_optional_name("title", &request.title)?,
        owner_email: normalize_email(&request.owner_email)
            .map_err(|error| ApiError::invalid_field("owner_email", error.to_string()))?,
        owner_name: parse_optional_name("owner_name", &request.owner_name)?,
        owner_platform_id: parse_platform_id("owner_platform_id", &request.owner_platform_id)?,
        template: request.template,
        terms,
    };

    let created = call.feature.create_seller_site(site, call.author.clone()).await?;
    Ok(site_to_proto(&created))
}

fn digest_request(request: &v1::CreateSiteRequest) -> String {
    let mut content = json!(request);
    content.sort_all_objects();
    encode_hex(&hash_secret(&content.to_string())[..16])
}

fn parse_optional_name(field: &str, text: &str) -> Result<Option<String>, ApiError> {
    if text.is_empty() {
        return Ok(None);
    }
    normalize_name(text)
        .map(Some)
        .map_err(|error| ApiError::invalid_field(field, error.to_string()))
}

async fn get_site(call: ApiCall, request: v1::GetSiteRequest) -> Result<v1::Site, DeskError> {
    let stored = call.desk.store.find_site(&call.parse_operated_site(&request.site)?).await?;
    Ok(site_to_proto(&stored.ok_or(DeskError::NotFound("site"))?.value))
}

async fn list_sites(
    call: ApiCall,
    request: v1::ListSitesRequest,
) -> Result<v1::ListSitesResponse, DeskError> {
    let limit = resolve_page_limit(request.page_size, DEFAULT_PAGE_SITES, MAX_PAGE_SITES)?;
    let after: Option<SiteId> = parse_optional("page_token", &request.page_token)?;
    let page = call.desk.store.list_page_of_sites(after.as_ref(), limit).await?;

    let next_page = page.next_after.map(|last| last.to_string());
    Ok(v1::ListSitesResponse {
        sites: page.sites.iter().map(site_to_proto).collect(),
        next_page_token: next_page.unwrap_or_default(),
    })
}

async fn delete_site(
    call: ApiCall,
    request: v1::DeleteSiteRequest,
) -> Result<v1::DeleteSiteResponse, DeskError> {
    let site = call.parse_operated_site(&request.site)?;
    if !call.desk.store.is_site_deleted(&site).await? {
        call.desk.begin_site_deletion(&site, call.author.clone()).await?;
    }

    let unfinished = call.desk.list_unfinished_site_deletions().await?;
    Ok(v1::DeleteSiteResponse { finished: unfinished.iter().all(|one| one.site != site) })
}
