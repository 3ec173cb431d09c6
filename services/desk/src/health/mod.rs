//! Shows the health of a site. Each feature reports its own, and the courier tells the administrators.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use crate::feature::Feature;
use frontdesk_core::health::HealthEntry;
use frontdesk_core::principal::UserRole;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_store::desk::FeatureTables;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut Handlers) {
    handlers.add(get_health);
}

async fn get_health(
    call: Call,
    _: v1::GetHealthRequest,
) -> Result<v1::GetHealthResponse, DeskError> {
    let site = call.desk.find_site_config(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    let mut entries = call.desk.store.list_health_entries(call.site()).await?;

    entries.retain(|entry| {
        site.has_health_subject(&entry.subject) && !entry.has_expired(call.author.at)
    });
    if call.caller.role != UserRole::Administrator {
        entries.retain(|entry| entry.subject.kind.delays_customers());
    }
    Ok(v1::GetHealthResponse { entries: entries.into_iter().map(entry_to_proto).collect() })
}

fn entry_to_proto(entry: HealthEntry) -> v1::HealthStatus {
    let kind = entry.subject.kind;
    let (state, advice) = match entry.failures {
        0 => ("working", ""),
        _ if entry.is_broken() => ("broken", kind.advice()),
        _ => ("failing", kind.advice()),
    };

    v1::HealthStatus {
        kind: kind.to_string(),
        name: entry.subject.name,
        state: state.into(),
        since: Some(timestamp_to_proto(entry.since)),
        error: entry.words,
        advice: advice.into(),
    }
}
