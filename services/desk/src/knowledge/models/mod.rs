//! The endpoints of a site's language models, and its daily budget. No answer of the API has a key.

mod built_in;

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::feature::Feature;
use crate::shared::site_records::SiteRecords;
use crate::shared::store::DeskStore;
use frontdesk_conversation::automation::model_usage::ModelUsage;
use frontdesk_core::ids::SiteId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::rejection;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::integrations::webhooks::parse_webhook_url;
use frontdesk_desk_core::knowledge::models::{
    ModelAccess, ModelCaller, ModelEndpoint, ModelJob, ModelSettings,
};
use frontdesk_desk_core::shared::content_version::{NO_VERSION, content_version};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::{FeatureTables, Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use serde_json::json;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("models")), personal_data: &[] },
    handlers: &[add_handlers, built_in::add_handlers],
    jobs: &[],
};

const DAY_MS: u64 = 86_400_000;

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(get_models);
    handlers.add(set_model);
    handlers.add(list_provider_models);
    handlers.add(set_model_budget);
    handlers.add(test_model);
}

pub(crate) async fn read_settings(
    desk: &SiteRecords,
    site: &SiteId,
) -> Result<ModelSettings, DeskError> {
    Ok(desk.find_site_config(site).await?.ok_or(DeskError::NotFound("site"))?.models.clone())
}

pub(crate) async fn reserve_call(
    desk: &SiteRecords,
    site: &SiteId,
    job: ModelJob,
    caller: ModelCaller,
    now: Timestamp,
) -> Result<ModelAccess, DeskError> {
    let reject = |reason: Problem| DeskError::from(ApiError::Conflict(reason.into()));
    let mut settings = read_settings(desk, site).await?;
    let ModelEndpoint { url, model, encrypted_key } = settings
        .endpoint_mut(job)
        .take()
        .ok_or_else(|| ApiError::InvalidState(rejection::NO_MODEL.into()))?;
    let key = encrypted_key.map(|key| desk.store.decrypt_secret(&key_context(site, &url), &key));
    let Ok(key) = key.transpose() else {
        let problem = problem::unreadable_model_key();
        desk.store.report_broken(&HealthSubject::of_model(site, job), &problem.text, now).await;
        return Err(reject(problem));
    };

    let budget = settings.daily_budget_for(caller);
    if !desk.store.count_model_call(site, now.as_millis() / DAY_MS, budget).await? {
        let problem = problem::model_budget_used_up();
        desk.store.report_flood(site, "daily_calls", &problem.text, now).await;
        return Err(reject(problem));
    }

    Ok(ModelAccess {
        url,
        model,
        api_key: String::from_utf8_lossy(&key.unwrap_or_default()).into(),
    })
}

pub(crate) async fn count_usage(
    desk: &SiteRecords,
    site: &SiteId,
    usage: ModelUsage,
) -> Result<(), DeskError> {
    Ok(desk.store.add_model_usage(site, usage).await?)
}

fn key_context(site: &SiteId, url: &str) -> String {
    format!("model of {site} at {url}")
}

fn parse_job(name: &str) -> Result<ModelJob, DeskError> {
    match name {
        "chat" => Ok(ModelJob::Chat),
        "embeddings" => Ok(ModelJob::Embeddings),
        "speech" => Ok(ModelJob::Speech),
        _ => Err(DeskError::NotFound("job")),
    }
}

async fn get_models(call: ApiCall, _: v1::GetModelsRequest) -> Result<v1::SiteModels, DeskError> {
    let store = &call.desk.store;
    let site = call.site();
    let day = call.author.at.as_millis() / DAY_MS;
    let settings = store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?.value.models;
    let select = sql!(
        "SELECT calls, tokens, millis FROM model_calls WHERE site = $1 AND day = $2",
        site,
        day
    );
    let used = store.fetch_optional(select, read_usage).await?.unwrap_or_default();

    let narrow = |count: u64| u32::try_from(count).unwrap_or(u32::MAX);
    let describe = |endpoint: ModelEndpoint| v1::SiteModel {
        version: content_version(&endpoint),
        url: endpoint.url,
        model: endpoint.model,
        has_api_key: endpoint.encrypted_key.is_some(),
    };
    Ok(v1::SiteModels {
        budget_version: budget_version(&settings),
        chat: settings.chat.map(describe),
        embeddings: settings.embeddings.map(describe),
        speech: settings.speech.map(describe),
        daily_calls: settings.daily_calls,
        calls_today: narrow(used.calls),
        daily_tokens: settings.daily_tokens,
        tokens_today: narrow(used.tokens),
        daily_minutes: settings.daily_minutes,
        minutes_today: narrow(used.millis / 60_000),
    })
}

fn budget_version(models: &ModelSettings) -> String {
    content_version(&(models.daily_calls, models.daily_tokens, models.daily_minutes))
}

fn model_version(endpoint: Option<&ModelEndpoint>) -> String {
    endpoint.map_or(NO_VERSION.into(), content_version)
}

/// Any other parameter could be a key, which would be stored and audited in the clear.
fn is_model_url(text: &str) -> bool {
    parse_webhook_url(text)
        .is_ok_and(|url| url.query_pairs().all(|(name, _)| name == "api-version"))
}

fn check_url_and_key(url: &str, key: &str) -> Result<(), ApiError> {
    if !is_model_url(url) {
        return Err(ApiError::field_problem("url", &problem::invalid_model_url()));
    }
    if key.len() > 4_096 || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(ApiError::field_problem("api_key", &problem::invalid_model_key()));
    }
    Ok(())
}

async fn list_provider_models(
    call: ApiCall,
    request: v1::ListProviderModelsRequest,
) -> Result<v1::ListProviderModelsResponse, DeskError> {
    let job = parse_job(&request.job)?;
    let url = request.url.trim().trim_end_matches('/');
    let mut api_key = request.api_key.trim().to_owned();
    check_url_and_key(url, &api_key)?;

    // A stored key never goes to another address.
    let stored = read_settings(&call.desk, call.site()).await?.endpoint_mut(job).take();
    if api_key.is_empty()
        && let Some(encrypted) =
            stored.filter(|old| old.url == url).and_then(|old| old.encrypted_key)
    {
        let key = call.desk.store.decrypt_secret(&key_context(call.site(), url), &encrypted);
        let key = key.map_err(|_| ApiError::Conflict(problem::unreadable_model_key().into()))?;
        api_key = String::from_utf8_lossy(&key).into();
    }

    let provider = ModelAccess { url: url.into(), model: String::new(), api_key };
    let names = call.assistant.list_provider_models(call.site(), provider).await?;
    Ok(v1::ListProviderModelsResponse { names })
}

async fn set_model(
    call: ApiCall,
    request: v1::SetModelRequest,
) -> Result<v1::SiteModels, DeskError> {
    let job = parse_job(&request.job)?;
    let key = request.api_key.trim();
    let url = request.url.trim().trim_end_matches('/');
    let model = request.model.trim();
    if !url.is_empty() {
        check_url_and_key(url, key)?;
        if !(1..=500).contains(&model.len()) {
            return Err(ApiError::invalid_field("model", "must have 1 to 500 bytes").into());
        }
    }

    let encrypt = || call.desk.store.encrypt_secret(&key_context(call.site(), url), key.as_bytes());
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        let endpoint = config.models.endpoint_mut(job);
        let current = model_version(endpoint.as_ref());
        // A stored key never goes to another address.
        let kept_key =
            endpoint.take().filter(|old| old.url == url).and_then(|old| old.encrypted_key);
        let encrypted_key = if key.is_empty() { kept_key } else { Some(encrypt()) };
        let changed = ModelEndpoint { url: url.into(), model: model.into(), encrypted_key };
        *endpoint = (!url.is_empty()).then_some(changed);
        check_expected_version(
            &request.expected_version,
            &current,
            &model_version(endpoint.as_ref()),
        )?;
        Ok(((), call.audit_entry(&request.job, json!({ "url": url, "model": model }))?))
    });
    change.await?;

    call.desk.store.remove_health_entry(&HealthSubject::of_model(call.site(), job)).await?;
    get_models(call, v1::GetModelsRequest {}).await
}

async fn set_model_budget(
    call: ApiCall,
    request: v1::SetModelBudgetRequest,
) -> Result<v1::SiteModels, DeskError> {
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        let models = &mut config.models;
        let current = budget_version(models);
        models.daily_calls = request.daily_calls.unwrap_or(models.daily_calls);
        models.daily_tokens = request.daily_tokens.unwrap_or(models.daily_tokens);
        models.daily_minutes = request.daily_minutes.unwrap_or(models.daily_minutes);
        check_expected_version(&request.expected_version, &current, &budget_version(models))?;

        let budget = json!({
            "daily_calls": models.daily_calls,
            "daily_tokens": models.daily_tokens,
            "daily_minutes": models.daily_minutes,
        });
        Ok(((), call.audit_entry(call.site(), budget)?))
    });
    change.await?;
    get_models(call, v1::GetModelsRequest {}).await
}

async fn test_model(
    call: ApiCall,
    request: v1::TestModelRequest,
) -> Result<v1::TestModelResponse, DeskError> {
    call.assistant.test_model(call.site(), parse_job(&request.job)?).await?;
    Ok(v1::TestModelResponse {})
}

fn read_usage(row: &mut Row) -> StoreResult<ModelUsage> {
    Ok(ModelUsage { calls: row.read()?, tokens: row.read()?, millis: row.read()? })
}

impl DeskStore {
    /// Returns whether the budget had room for the call.
    async fn count_model_call(
        &self,
        site: &SiteId,
        day: u64,
        budget: ModelUsage,
    ) -> StoreResult<bool> {
        let upsert = sql!(
            "INSERT INTO model_calls (site, day, calls, tokens, millis) VALUES ($1, $2, 1, 0, 0)
            ON CONFLICT (site) DO UPDATE SET day = $2,
                calls = CASE WHEN model_calls.day = $2 THEN model_calls.calls + 1 ELSE 1 END,
                tokens = CASE WHEN model_calls.day = $2 THEN model_calls.tokens ELSE 0 END,
                millis = CASE WHEN model_calls.day = $2 THEN model_calls.millis ELSE 0 END
            WHERE model_calls.day <> $2
                OR (model_calls.calls < $3 AND model_calls.tokens < $4 AND model_calls.millis < $5)",
            site,
            day,
            budget.calls,
            budget.tokens,
            budget.millis,
        );
        let allows_calls = ModelUsage::default().leaves_room_in(budget);
        Ok(allows_calls && self.count_changed_rows(upsert).await? > 0)
    }

    async fn add_model_usage(&self, site: &SiteId, usage: ModelUsage) -> StoreResult<()> {
        let update = sql!(
            "UPDATE model_calls SET tokens = tokens + $2, millis = millis + $3 WHERE site = $1",
            site,
            usage.tokens,
            usage.millis,
        );
        self.execute(update).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::TestDeskStore;
    use crate::shared::test_api::TestApi;
    use frontdesk_desk_core::knowledge::models::ModelCaller::{Assistant, Staff};
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; budget_lasts_for_a_site_and_a_day);

    async fn budget_lasts_for_a_site_and_a_day(desk: &mut TestDeskStore) {
        add_sites(desk, &["one", "two"]).await;
        let usage = ModelUsage { calls: 1, tokens: 1, millis: 1 };
        let roomy = ModelUsage { calls: 9, tokens: 9, millis: 9 };
        for (site, day, budget) in [
            ("one", 1, ModelUsage { calls: 2, ..roomy }),
            ("two", 1, ModelUsage { calls: 2, ..roomy }),
            ("one", 2, ModelUsage { calls: 2, ..roomy }),
            ("one", 3, ModelUsage { tokens: 2, ..roomy }),
            ("one", 4, ModelUsage { millis: 2, ..roomy }),
        ] {
            for has_room in [true, true, false] {
                assert_eq!(desk.count_model_call(&site_id(site), day, budget).await, Ok(has_room));
                assert_eq!(desk.add_model_usage(&site_id(site), usage).await, Ok(()));
            }
        }
    }

    #[tokio::test]
    async fn visitors_leave_a_quarter_of_the_budget_to_the_staff() {
        let api = TestApi::start().await;
        let site = site_id("demo");
        let job = "chat".into();
        let url = "https://a/v1".into();
        let model = "small".into();
        api.call(v1::SetModelRequest { job, url, model, ..Default::default() }).await.unwrap();
        api.call(v1::SetModelBudgetRequest { daily_calls: Some(4), ..Default::default() })
            .await
            .unwrap();
        for (caller, allowed) in [(Assistant, 3), (Staff, 1)] {
            for made in 0..5 {
                let call = reserve_call(&api.desk, &site, ModelJob::Chat, caller, Timestamp::ZERO);
                assert_eq!(call.await.is_ok(), made < allowed, "{caller:?}");
            }
        }
    }

    #[tokio::test]
    async fn key_stays_only_with_its_address() {
        let api = TestApi::start().await;
        let site = site_id("demo");
        for (host, key, sent) in [("a", "secret", "secret"), ("a", "", "secret"), ("b", "", "")] {
            let job = "chat".into();
            let url = format!("https://{host}/v1");
            let model = "small".into();
            api.call(v1::SetModelRequest {
                job,
                url,
                model,
                api_key: key.into(),
                ..Default::default()
            })
            .await
            .unwrap();
            let access =
                reserve_call(&api.desk, &site, ModelJob::Chat, Staff, Timestamp::ZERO).await;
            assert_eq!(access.unwrap().api_key, sent);
        }
    }
}
