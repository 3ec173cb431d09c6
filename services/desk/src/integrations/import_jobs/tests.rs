//! Tests of import jobs, with a courier that plays the old desk.

use super::runner::run_import;
use super::settings::{ImportSettings, parse_login};
use super::store::{IMPORTS, ImportClaim, ImportRemark, StoredImport};
use crate::shared::store::TestDeskStore;
use crate::shared::task_queue::run_with_lease;
use crate::shared::test_api::TestApi;
use crate::tests::operator_author;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::integrations::import_jobs::{
    ImportKind, ImportProgress, ImportSourceFailure,
};
use frontdesk_desk_rpc::import_sources::{
    ImportSourceAccess, ImportSourcePage, ImportSourceRecords, ImportSources,
};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_fakes::at_minute;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{self, ImportJobState, import_record::Record};
use frontdesk_rpc::ApiError;
use frontdesk_store::conformance::sample_data::site_id;
use serde_json::{Value, json};
use std::sync::Arc;
use uuid::Uuid;

type Answer<T> = Result<Result<T, ImportSourceFailure>, ApiError>;

/// Has two pages of conversations. The second needs the token `fresh`, and two of its items fail.
struct TwoPageDesk;

#[async_trait]
impl frontdesk_desk_rpc::import_sources::stand_in::ImportSources for TwoPageDesk {
    async fn authorize_at_import_source(
        &self,
        site: &SiteId,
        login: v1::ImportLogin,
    ) -> Answer<ImportSourceAccess> {
        Ok(Ok(ImportSourceAccess { site: site.clone(), login, credentials: Vec::new() }))
    }

    async fn preview_import_source(&self, _: ImportSourceAccess) -> Answer<v1::ImportPreview> {
        Ok(Ok(v1::ImportPreview::default()))
    }

    async fn list_import_source_page(
        &self,
        access: ImportSourceAccess,
        kind: ImportKind,
        cursor: Option<String>,
    ) -> Answer<ImportSourcePage> {
        let (items, next_cursor) = match cursor {
            _ if kind != ImportKind::Conversations => (vec![], None),
            None => (vec![json!({ "id": 1 })], Some("2".into())),
            _ if access.login.token != "fresh" => {
                return Ok(Err(ImportSourceFailure::TokenRejected));
            }
            _ => {
                (vec![json!({ "id": "gone" }), json!({ "id": "locked" }), json!({ "id": 2 })], None)
            }
        };
        Ok(Ok(ImportSourcePage { items, next_cursor, context: Value::Null }))
    }

    async fn read_import_source_item(
        &self,
        _: ImportSourceAccess,
        _: ImportKind,
        item: &Value,
        _: &Value,
    ) -> Answer<ImportSourceRecords> {
        if item["id"] == "locked" {
            return Ok(Err(ImportSourceFailure::TokenRejected));
        }
        let Some(id) = item["id"].as_u64() else {
            return Ok(Err(ImportSourceFailure::Status(404)));
        };
        let at = Some(timestamp_to_proto(at_minute(1)));
        let conversation = v1::ImportedConversation {
            external_id: id.to_string(),
            messages: vec![v1::ImportedMessage { at, text: "Hi".into(), ..Default::default() }],
            ..Default::default()
        };
        let records = vec![v1::ImportRecord { record: Some(Record::Conversation(conversation)) }];
        Ok(Ok(ImportSourceRecords { records, problems: Vec::new() }))
    }
}

fn login_at(url: &str) -> v1::ImportLogin {
    let source = v1::ImportSource::Zendesk.into();
    v1::ImportLogin { source, url: url.into(), token: "old".into(), ..Default::default() }
}

async fn run_job_due_at(api: &TestApi, now: Timestamp) -> v1::ImportJob {
    let mut deps = api.context.clone();
    deps.courier.import_sources = <dyn ImportSources>::from_stand_in(Arc::new(TwoPageDesk));
    let lease = deps.desk.store.claim_task_due_at(IMPORTS, now).await.unwrap();

    let work = run_import(deps.clone(), api.desk.import_targets.clone(), lease.clone());
    run_with_lease(&deps, lease, work).await;
    api.call(v1::ListImportsRequest {}).await.unwrap().imports.remove(0)
}

async fn start_until_token_expires(api: &TestApi) -> v1::ImportJob {
    let login = Some(login_at("shop.example"));
    api.call(v1::StartImportRequest { login, ..Default::default() }).await.unwrap();
    run_job_due_at(api, api.context.clock.now()).await
}

async fn has_token(api: &TestApi) -> bool {
    let jobs = api.context.desk.store.list_import_jobs(&site_id("demo")).await.unwrap();
    jobs[0].tokens.is_some()
}

#[tokio::test]
async fn expired_token_pauses_the_import_and_the_end_deletes_the_new_one() {
    let api = TestApi::start().await;
    let paused = start_until_token_expires(&api).await;
    assert_eq!(paused.state(), ImportJobState::NeedsToken);
    assert_eq!(paused.login.unwrap().token, "");
    let health = api.call(v1::GetHealthRequest {}).await.unwrap();
    assert_eq!(health.entries[0].kind, "import");

    let import_id = paused.import_id;
    let resume = v1::ResumeImportRequest { import_id, token: "fresh".into(), ..Default::default() };
    api.call(resume).await.unwrap();
    let job = run_job_due_at(&api, api.context.clock.now()).await;

    assert_eq!(job.state(), ImportJobState::Finished);
    assert_eq!((job.counts[2].imported, job.counts[2].rejected), (2, 2));
    let report = v1::GetImportReportRequest { import_id: job.import_id, ..Default::default() };
    assert!(api.call(report).await.unwrap().lines.iter().any(|line| line.external_id == "gone"));
    assert!(!has_token(&api).await);
}

#[tokio::test]
async fn cancelled_import_has_no_token() {
    let api = TestApi::start().await;
    let import_id = start_until_token_expires(&api).await.import_id;
    assert!(has_token(&api).await);

    api.call(v1::CancelImportRequest { import_id }).await.unwrap();

    assert!(!has_token(&api).await);
}

#[tokio::test]
async fn forgotten_import_loses_its_token_after_a_week() {
    let api = TestApi::start().await;
    start_until_token_expires(&api).await;
    let next_week = api.context.clock.now() + Millis::from_mins(7 * 24 * 60);

    run_job_due_at(&api, next_week).await;

    assert!(!has_token(&api).await);
}

#[test]
fn pasted_address_is_cut_to_that_of_the_desk() {
    for pasted in ["Shop.example/", "https://shop.example/agent/tickets/7?brand=1"] {
        assert_eq!(parse_login(Some(login_at(pasted))).unwrap().url, "https://shop.example");
    }
}

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; expired_claim_passes_to_another_desk);

async fn expired_claim_passes_to_another_desk(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let now = at_minute(1);
    let settings = ImportSettings {
        login: login_at("shop.example"),
        author: operator_author(),
        agents: Default::default(),
        inboxes: Default::default(),
        is_first_run: true,
    };
    let progress = ImportProgress::of_new_run(now);
    let job =
        StoredImport { site: site_id("one"), id: Uuid::nil(), settings, progress, tokens: None };
    desk.put_import_job(&job).await.unwrap();

    let claim_at = async |now| {
        let lease = desk.claim_task_due_at(IMPORTS, now).await?;
        let stored = desk.find_import_job(&job.site, job.id).await.unwrap()?;
        Some(ImportClaim::new(stored, lease))
    };
    let first = claim_at(now).await.unwrap();
    assert!(claim_at(now).await.is_none());
    let second = claim_at(now + IMPORTS.lease).await.unwrap();
    assert!(desk.transaction(first.checkpoint()).await.is_err());

    let mut statements = second.checkpoint();
    statements.push(second.report_line("7", &ImportRemark::Rejection("odd\0".into())));
    desk.transaction(statements).await.unwrap();
    assert_eq!(desk.read_import_report(&job, 0).await.unwrap()[0].problem, "odd");
    desk.prune_import_report(&job).await.unwrap();
    assert_eq!(desk.count_import_report(&job).await, Ok(0));
}

frontdesk_fakes::test_stored_samples!(import_settings: ImportSettings, import_progress: ImportProgress);
