//! Changes what the operator allows a site: whether it is open, its limits and its domains.

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::site_records::site_change_audit_entry;
use crate::sites::setup::SiteSetup;
use frontdesk_core::limits::SiteLimits;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::operator_terms::OperatorTerms;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::BTreeSet;

const MAX_GRANTED_DOMAINS: usize = 100;

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<SiteSetup>) {
    handlers.add(suspend_site);
    handlers.add(resume_site);
    handlers.add(set_site_limits);
    handlers.add(set_site_grants);
}

async fn suspend_site(
    call: ApiCall,
    request: v1::SuspendSiteRequest,
) -> Result<v1::Site, DeskError> {
    change_terms(&call, &request.site, |terms| terms.is_suspended = true).await
}

async fn resume_site(call: ApiCall, request: v1::ResumeSiteRequest) -> Result<v1::Site, DeskError> {
    let resume = |terms: &mut OperatorTerms| {
        if terms.is_suspended {
            terms.is_suspended = false;
            terms.resumed_at = Some(call.author.at);
        }
    };
    change_terms(&call, &request.site, resume).await
}

async fn set_site_limits(
    call: ApiCall,
    request: v1::SetSiteLimitsRequest,
) -> Result<v1::Site, DeskError> {
    let limits = parse_limits(request.limits)?;
    change_terms(&call, &request.site, |terms| terms.limits = limits.clone()).await
}

async fn set_site_grants(
    call: ApiCall,
    request: v1::SetSiteGrantsRequest,
) -> Result<v1::Site, DeskError> {
    let domains = parse_domains(&request.domains)?;
    change_terms(&call, &request.site, |terms| terms.granted_domains.clone_from(&domains)).await
}

/// The site's own audit log gets an entry too, so that its administrators can see what has happened.
async fn change_terms(
    call: &ApiCall,
    site: &str,
    change: impl Fn(&mut OperatorTerms) + Send + Sync,
) -> Result<v1::Site, DeskError> {
    let site = call.parse_operated_site(site)?;
    let changing = call.desk.change_site_outside_document(&site, |config| {
        change(&mut config.terms);

        let details = json!({
            "suspended": config.terms.is_suspended,
            "limits": config.terms.limits,
            "domain_count": config.terms.granted_domains.len(),
        });
        let action = AuditAction::CHANGE_SITE_TERMS;
        let entry = site_change_audit_entry(&site, action, call.author.clone(), &details);
        Ok((site_to_proto(config), entry))
    });
    changing.await
}

pub(super) fn parse_limits(
    amounts: impl IntoIterator<Item = (String, u64)>,
) -> Result<SiteLimits, ApiError> {
    SiteLimits::new(amounts.into_iter().collect())
        .map_err(|error| ApiError::invalid_field("limits", error.to_string()))
}

pub(super) fn parse_domains(typed: &[String]) -> Result<BTreeSet<String>, ApiError> {
    if typed.len() > MAX_GRANTED_DOMAINS {
        let reason = format!("a site has at most {MAX_GRANTED_DOMAINS}");
        return Err(ApiError::invalid_field("domains", reason));
    }

    let mut domains = BTreeSet::new();
    for (index, text) in typed.iter().enumerate() {
        // A grant includes its subdomains, so one without a dot would give away all of `.com`.
        match url::Host::parse(text.trim().trim_end_matches('.')) {
            Ok(url::Host::Domain(domain)) if is_usable_domain(&domain) => domains.insert(domain),
            _ => {
                let field = format!("domains[{index}]");
                return Err(ApiError::invalid_field(
                    &field,
                    "must be a domain such as tea.example",
                ));
            }
        };
    }
    Ok(domains)
}

fn is_usable_domain(domain: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    domain.len() <= 253 && domain.contains('.') && domain.split('.').all(is_label)
}

pub(super) fn site_to_proto(site: &SiteConfig) -> v1::Site {
    v1::Site {
        site: site.id.to_string(),
        title: site.title.clone(),
        site_key: site.widget_key.clone(),
        suspended: site.terms.is_suspended,
        limits: site.terms.limits.amounts().clone().into_iter().collect(),
        domains: site.terms.granted_domains.iter().cloned().collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn domain_is_read_as_people_type_it() {
        let parse = |text: &str| parse_domains(&[text.into()]).ok()?.pop_first();

        assert_eq!(parse(" Tea.Example. ").as_deref(), Some("tea.example"));
        assert_eq!(parse("bücher.example").as_deref(), Some("xn--bcher-kva.example"));
        for wrong in ["", "com", "*.tea.example", "https://tea.example", "a@b.example", "10.0.0.1"]
        {
            assert_eq!(parse(wrong), None, "{wrong}");
        }
    }
}
