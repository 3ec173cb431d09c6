//! The calls about a site's document and its history.

use super::expired_counts::complete_consequences;
use super::export::with_clear_units;
use super::holidays::read_holidays;
use super::site_documents::SiteDocuments;
use crate::shared::api::{CallTo, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::sites::configuration::outcome::{
    ApplyOptions, ApplySiteConfigResult, ConsequenceKind, DocumentSource, SiteConfigProblem,
};
use frontdesk_core::problem;
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::Spread;

const DEFAULT_HISTORY_PAGE: u32 = 20;
const MAX_HISTORY_PAGE: u32 = 50;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers<SiteDocuments>) {
    handlers.add(get_configuration);
    handlers.add(apply_configuration);
    handlers.add(list_configuration_versions);
    handlers.add(get_configuration_version);
    handlers.add(preview_holidays);
}

async fn get_configuration(
    call: CallTo<SiteDocuments>,
    request: v1::GetConfigurationRequest,
) -> Result<v1::Configuration, DeskError> {
    call.feature.export_site_document(call.site(), request.known_version).await
}

async fn apply_configuration(
    call: CallTo<SiteDocuments>,
    request: v1::ApplyConfigurationRequest,
) -> Result<v1::ApplyConfigurationResponse, DeskError> {
    let (applied, consequences) = apply_as_caller(&call, &request).await?;
    if !applied.problems.is_empty() {
        return Err(invalid_document_error(applied.problems).into());
    }

    if !request.dry_run {
        let changes = applied.change_lines.len();
        tracing::info!(site = %call.site(), by = %call.caller.id, changes, "site configuration applied");
        // A renamed choice has scheduled a task.
        call.wake_task_workers();
    }

    let mut restored_json = String::new();
    if request.restore_version > 0 {
        let json = applied.restored_json;
        restored_json =
            call.feature.document_worker.run_in_turn(move || with_clear_units(&json)).await??;
    }

    let accounts = applied.created_accounts.into_iter();
    let accounts = accounts
        .map(|account| v1::CreatedAccount { email: account.email, password: account.password });
    Ok(v1::ApplyConfigurationResponse {
        version: applied.version,
        kept: applied.kept_parts,
        changes: applied.change_lines,
        created_accounts: accounts.collect(),
        still_spreading: Spread::so_far() == Spread::StillSpreading,
        consequences,
        restored_json,
    })
}

/// Only the planned change shows whether a document is sensitive or destroys something, so such a
/// one is planned again after these checks.
async fn apply_as_caller(
    call: &CallTo<SiteDocuments>,
    request: &v1::ApplyConfigurationRequest,
) -> Result<(ApplySiteConfigResult, Vec<v1::ConfigurationConsequence>), DeskError> {
    let site = call.site();
    let documents = &call.feature;
    let (document, mut options) = select_document(call, request).await?;
    options.holds_sensitive_changes = call.caller.is_bot || !request.dry_run;
    let author = (!request.dry_run).then(|| call.author.clone());

    let first = documents.apply_site_config(site, &document, options, author.clone()).await?;
    let changes = first.held_changes.join("; ");
    if call.caller.is_bot && !changes.is_empty() {
        let reason = format!("an API key may not {changes}; ask an administrator");
        return Err(ApiError::Forbidden(reason).into());
    }
    let consequences = complete_consequences(call, &first.consequences).await?;
    if changes.is_empty() {
        return Ok((first, consequences));
    }

    let destroys = ConsequenceKind::Destroys.to_string();
    let destroyed = consequences.iter().filter(|consequence| consequence.kind == destroys);
    let destroyed = Vec::from_iter(destroyed.map(|consequence| consequence.text.as_str()));
    if !destroyed.is_empty() && !request.confirm {
        return Err(
            ApiError::Conflict(problem::needs_confirmation(destroyed.join("; ")).into()).into()
        );
    }

    call.guard_sensitive_change(changes).await?;
    options.holds_sensitive_changes = false;
    let applied = documents.apply_site_config(site, &document, options, author).await?;
    Ok((applied, consequences))
}

/// The document that the request applies, and how far its values count as decisions.
async fn select_document(
    call: &CallTo<SiteDocuments>,
    request: &v1::ApplyConfigurationRequest,
) -> Result<(String, ApplyOptions), DeskError> {
    let site = call.site();
    let expected_version = Some(request.expected_version).filter(|number| *number > 0);
    if request.restore_version > 0 {
        if !request.document.is_empty() {
            return Err(
                ApiError::invalid_field("document", "must be empty with restore_version").into()
            );
        }
        let loading = call.feature.load_version_to_restore(site, request.restore_version);
        let (document, mut options) = loading.await?;
        options.expected_version = expected_version.or(options.expected_version);
        return Ok((document, options));
    }

    let source = if request.edited { DocumentSource::Edited } else { DocumentSource::File };
    let mut options =
        ApplyOptions { source, prune: request.prune, expected_version, ..Default::default() };
    // An unchanged export is a restore, unless its sender has seen the version in force.
    if !request.edited
        && expected_version.is_none()
        && let Some(number) = call.feature.find_version_with_text(site, &request.document).await?
    {
        options.source = call.feature.load_version_to_restore(site, number).await?.1.source;
    }
    Ok((request.document.clone(), options))
}

async fn preview_holidays(
    call: CallTo<SiteDocuments>,
    request: v1::PreviewHolidaysRequest,
) -> Result<v1::PreviewHolidaysResponse, DeskError> {
    let now = call.clock.now();
    let read = move || read_holidays(&request.content, &request.zone, now);
    Ok(call.feature.document_worker.run_in_turn(read).await??)
}

async fn list_configuration_versions(
    call: CallTo<SiteDocuments>,
    request: v1::ListConfigurationVersionsRequest,
) -> Result<v1::ListConfigurationVersionsResponse, DeskError> {
    let limit = resolve_page_limit(request.page_size, DEFAULT_HISTORY_PAGE, MAX_HISTORY_PAGE)?;
    let before = parse_optional("page_token", &request.page_token)?.unwrap_or(u32::MAX);
    let mut versions = call.feature.list_config_history(call.site(), before, limit + 1).await?;
    let has_more = versions.len() > limit as usize;
    versions.truncate(limit as usize);
    let next_page = versions.last().filter(|_| has_more).map(|last| last.version.to_string());
    Ok(v1::ListConfigurationVersionsResponse {
        versions,
        next_page_token: next_page.unwrap_or_default(),
    })
}

async fn get_configuration_version(
    call: CallTo<SiteDocuments>,
    request: v1::GetConfigurationVersionRequest,
) -> Result<v1::Configuration, DeskError> {
    call.feature.export_config_version(call.site(), request.version).await
}

pub(crate) fn invalid_document_error(problems: Vec<SiteConfigProblem>) -> ApiError {
    let to_u32 = |n: u64| u32::try_from(n).unwrap_or(u32::MAX);
    let to_proto = |SiteConfigProblem { line, column, field, reason, cause }| v1::FieldProblem {
        line: to_u32(line),
        column: to_u32(column),
        reason,
        field,
        cause: cause.map(|cause| *cause),
    };
    ApiError::InvalidFields(problems.into_iter().map(to_proto).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::test_api::TestApi;
    use frontdesk_desk_rpc::sign_in::RECENT_SIGN_IN_PROBLEM;

    #[tokio::test]
    async fn api_key_gives_no_account_more_access() {
        let api = TestApi::start().await;
        let listing = |agents: &str| v1::ApplyConfigurationRequest {
            document: format!("agents: [{agents}]"),
            ..Default::default()
        };
        let accounts = "{ email: off@a.example, name: A, disabled: true }, \
                        { email: lead@a.example, name: A, role: supervisor }, \
                        { email: boss@a.example, name: A, role: administrator }, \
                        { email: bot@a.example, name: A, bot: true }";
        api.call(listing(accounts)).await.unwrap();

        for (agent, is_rejected) in [
            ("email: new@a.example", true),
            ("email: new@a.example, bot: true", true),
            ("email: off@a.example, disabled: false", true),
            ("email: bot@a.example, bot: false", true),
            ("email: agent@demo.example, role: supervisor", true),
            ("email: lead@a.example, role: administrator", true),
            ("email: boss@a.example, role: agent", true),
            ("email: lead@a.example, role: agent", true),
            ("email: lead@a.example, role: supervisor, disabled: true", true),
            ("email: agent@demo.example, bot: true", true),
            ("email: agent@demo.example, disabled: true", false),
        ] {
            let request = listing(&format!("{{ name: A, {agent} }}"));
            let rejection = api.call_with(request, |call| call.caller.is_bot = true).await.err();
            let is_forbidden = rejection.map(|error| matches!(error, ApiError::Forbidden(_)));
            assert_eq!(is_forbidden, is_rejected.then_some(true), "{agent}");
        }
    }

    #[tokio::test]
    async fn old_sign_in_changes_texts_but_no_access() {
        let api = TestApi::start().await;
        for (document, dry_run, is_accepted) in [
            ("title: Tea", false, true),
            ("webhooks: [{ name: crm, url: 'https://a' }]", true, true),
            ("webhooks: [{ name: crm, url: 'https://a' }]", false, false),
            ("agents: [{ email: thief@else.example, name: A }]", false, false),
            ("agents: [{ email: agent@demo.example, name: A, role: administrator }]", false, false),
        ] {
            let request = v1::ApplyConfigurationRequest {
                document: document.into(),
                dry_run,
                ..Default::default()
            };

            let answer = api.call_with(request, |call| call.has_recent_sign_in = false).await;

            let rejection = ApiError::Forbidden(RECENT_SIGN_IN_PROBLEM.into());
            assert_eq!(answer.err(), (!is_accepted).then_some(rejection), "{document}");
        }
        let stored = api.call(v1::GetConfigurationRequest::default()).await.unwrap().yaml;
        assert!(stored.contains("Tea") && !stored.contains("thief") && !stored.contains("crm"));
    }

    #[tokio::test]
    async fn api_key_opens_no_way_to_conversations() {
        let api = TestApi::start().await;
        let applying = |text: &str| v1::ApplyConfigurationRequest {
            document: text.into(),
            ..Default::default()
        };
        let by_key = |text: &str| api.call_with(applying(text), |call| call.caller.is_bot = true);
        api.call(applying("webhooks: [{ name: crm, url: 'https://a' }]")).await.unwrap();
        let secret = v1::CreateWebhookSecretRequest { name: "crm".into(), ..Default::default() };
        api.call(secret).await.unwrap();
        api.call(applying("webhooks: [{ name: erp, url: 'https://a' }]")).await.unwrap();

        for (header, is_valid) in [("Host", false), ("a b", false), ("X-Key", true)] {
            let name = "erp".into();
            let headers = [(header.into(), "secret".into())].into();
            let answer = api
                .call(v1::SetWebhookHeadersRequest { name, headers, ..Default::default() })
                .await;
            assert_eq!(answer.is_ok(), is_valid, "{header}");
        }

        let strict = "limit_agents_to_own_queues: true\nrequire_two_factor: true";
        api.call(applying(strict)).await.unwrap();
        by_key(&format!("{strict}\ntitle: Tea")).await.unwrap();
        for document in [
            "webhooks: [{ name: crm, url: 'https://b' }]",
            "limit_agents_to_own_queues: false",
            "require_two_factor: false",
            "webhooks: [{ name: erp, url: 'https://b' }]",
            "webhooks: [{ name: new, url: 'https://b' }]",
            "email: { sender_address: support@demo.example, addresses: [{ address: a@evil.example }] }",
            "email: { sender_address: a@evil.example }",
            "origins: ['https://evil.example']",
            "help_centre: { domain: evil.example }",
            "page_parameters: [token]",
            "queues: [{ name: tax }]\nagents: [{ email: agent@demo.example, name: A, queues: [tax] }]",
            "keep_card_numbers: true",
            "retention: { resolved: 1h }",
            &format!("identity: {{ public_keys: ['{}='] }}", "A".repeat(43)),
        ] {
            assert!(matches!(by_key(document).await, Err(ApiError::Forbidden(_))), "{document}");
        }
    }
}
