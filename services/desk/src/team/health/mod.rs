//! Shows the health of a site. Each feature reports its own, and the courier tells the administrators.

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::sites::configuration::list_rejected_rules;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::{DiskLossRisk, HealthEntry};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::LazyLock;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

/// The consequence of a failure and its remedy, in the English words of the page Health.
pub fn health_advice(kind: HealthKind) -> &'static str {
    find_page_text(&format!("advice.{kind}"))
}

/// The same for something that a lost disk would take with it.
pub fn disk_loss_advice(risk: DiskLossRisk) -> &'static str {
    find_page_text(&format!("advice.{}", risk.subject().name))
}

fn find_page_text(key: &str) -> &'static str {
    static PAGE_TEXTS: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
        let json = include_str!("../../../../web/src/workspace/settings/team/health/texts/en.json");
        serde_json::from_str(json).unwrap_or_default()
    });
    PAGE_TEXTS.get(key).map_or("", String::as_str)
}

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(get_health);
}

async fn get_health(
    call: ApiCall,
    _: v1::GetHealthRequest,
) -> Result<v1::GetHealthResponse, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let stored = call.desk.store.list_health_entries(call.site()).await?;

    let current = stored.into_iter().filter_map(|entry| entry.into_current(call.author.at));
    let mut entries =
        Vec::from_iter(current.filter(|entry| site.has_health_subject(&entry.subject)));
    entries.sort_by_key(|entry| {
        let is_at_risk = DiskLossRisk::of_subject(&entry.subject).is_some();
        Reverse((entry.failures, entry.expiry.is_some(), is_at_risk))
    });
    if call.caller.role != UserRole::Administrator {
        entries.retain(|entry| entry.subject.kind.delays_customers());
    }

    let mut shown = Vec::new();
    if call.caller.role == UserRole::Administrator {
        shown = describe_rejected_rules(&call, &site).await?;
    }
    shown.extend(entries.into_iter().map(entry_to_proto));
    Ok(v1::GetHealthResponse { entries: shown })
}

/// These entries are not stored, because they follow from the settings.
async fn describe_rejected_rules(
    call: &ApiCall,
    site: &SiteConfig,
) -> Result<Vec<v1::HealthStatus>, DeskError> {
    let mut entries = Vec::new();
    for (name, problem) in list_rejected_rules(site) {
        let newest = call.desk.store.list_config_versions(&site.id, u32::MAX, 1).await?.pop();
        entries.push(v1::HealthStatus {
            kind: "rule".into(),
            name,
            state: "broken".into(),
            since: Some(timestamp_to_proto(newest.map_or(call.author.at, |it| it.created_at))),
            error: problem.text,
            advice: find_page_text("advice.rule").into(),
            ..Default::default()
        });
    }
    Ok(entries)
}

fn entry_to_proto(entry: HealthEntry) -> v1::HealthStatus {
    let kind = entry.subject.kind;
    let (state, advice) = match (DiskLossRisk::of_subject(&entry.subject), entry.failures) {
        (Some(risk), _) => ("at_risk", disk_loss_advice(risk)),
        (None, 0) if entry.expiry.is_some() => ("expiring", health_advice(kind)),
        (None, 0) => ("working", ""),
        _ if entry.is_broken() => ("broken", health_advice(kind)),
        _ => ("failing", health_advice(kind)),
    };

    v1::HealthStatus {
        kind: kind.to_string(),
        name: entry.subject.name,
        state: state.into(),
        since: Some(timestamp_to_proto(entry.since)),
        error: entry.words,
        advice: advice.into(),
        last_success_at: entry.last_success.map(|success| timestamp_to_proto(success.at)),
        expires_at: entry.expiry.map(|expiry| timestamp_to_proto(expiry.at)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_has_advice() {
        for &name in frontdesk_telemetry::metric_catalog::HEALTH_KIND.values {
            assert_ne!(health_advice(serde_json::from_value(name.into()).unwrap()), "", "{name}");
        }
    }
}
