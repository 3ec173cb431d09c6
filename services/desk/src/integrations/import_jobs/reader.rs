//! Asks the courier for the old desk's pages, items and files. It repeats failed requests, and makes
//! all requests of a run wait for a rate limit.

use super::downloads::check_download;
use super::store::ImportClaim;
use crate::integrations::import::{FileSource, MAX_FILE_BYTES};
use crate::shared::feature_deps::FeatureDeps;
use bytes::Bytes;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::integrations::import_jobs::{
    ImportFileHosts, ImportHost, ImportKind, ImportSourceFailure,
};
use frontdesk_desk_rpc::import_sources::{
    ImportSourceAccess, ImportSourcePage, ImportSourceRecords, ImportSources,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde_json::Value;

const MAX_JITTER_MILLIS: u64 = 250;

type ReadResult<T> = Result<T, ImportSourceFailure>;
type CourierAnswer<'a, T> = BoxFuture<'a, Result<ReadResult<T>, ApiError>>;
type CourierRequest<'a, T> = dyn Fn(ImportSourceAccess) -> CourierAnswer<'a, T> + Sync + 'a;

pub(super) struct ImportSourceReader<'a> {
    context: &'a FeatureDeps,
    courier: &'a dyn ImportSources,
    claim: &'a ImportClaim,
    access: Mutex<Option<ImportSourceAccess>>,
    file_hosts: Mutex<ImportFileHosts>,
    /// Why a file has stopped the run. The importer only passes on an `ApiError`.
    file_failure: Mutex<Option<ImportSourceFailure>>,
}

impl<'a> ImportSourceReader<'a> {
    pub(super) fn new(context: &'a FeatureDeps, claim: &'a ImportClaim) -> Self {
        Self {
            context,
            courier: &*context.courier.import_sources,
            claim,
            access: Mutex::default(),
            file_hosts: Mutex::default(),
            file_failure: Mutex::default(),
        }
    }

    pub(super) async fn read_preview(&self) -> ReadResult<v1::ImportPreview> {
        let request = |access| self.courier.preview_import_source(access);
        self.ask_with_retries(ImportHost::Source, &request).await
    }

    pub(super) async fn list_page(
        &self,
        kind: ImportKind,
        cursor: Option<String>,
    ) -> ReadResult<ImportSourcePage> {
        let request = |access| self.courier.list_import_source_page(access, kind, cursor.clone());
        self.ask_with_retries(ImportHost::Source, &request).await
    }

    /// The inner failure concerns only this item.
    pub(super) async fn read_item(
        &self,
        kind: ImportKind,
        item: &Value,
        page_context: &Value,
    ) -> ReadResult<ReadResult<ImportSourceRecords>> {
        let request =
            |access| self.courier.read_import_source_item(access, kind, item, page_context);
        let answer = self.ask_with_retries(ImportHost::Source, &request).await;
        if let Err(failure) = &answer {
            self.check_failure_is_isolated(failure).await?;
        }
        Ok(answer)
    }

    pub(super) fn take_file_failure(&self) -> Option<ImportSourceFailure> {
        self.file_failure.lock().take()
    }

    /// A desk may answer an expired token with its sign-in page instead of a 401. A request to its API
    /// renews the token, so a wrong download from the desk itself gets a second attempt after one.
    async fn download_file(
        &self,
        host: ImportHost,
        file: &v1::ImportedFile,
    ) -> ReadResult<Vec<u8>> {
        let request =
            |access| self.courier.fetch_import_source_file(access, &file.url, MAX_FILE_BYTES);
        let content = self.ask_with_retries(host, &request).await?.bytes;
        if host == ImportHost::Other || check_download(file, &content).is_ok() {
            return Ok(content);
        }

        self.read_preview().await?;
        Ok(self.ask_with_retries(host, &request).await?.bytes)
    }

    /// One broken record must not stop the run, and an outage must not cost any record.
    async fn check_failure_is_isolated(&self, failure: &ImportSourceFailure) -> ReadResult<()> {
        match failure {
            ImportSourceFailure::TokenRejected
            | ImportSourceFailure::Status(403)
            | ImportSourceFailure::Busy { .. }
            | ImportSourceFailure::Unreachable(_) => self.read_preview().await.map(drop),
            _ => Ok(()),
        }
    }

    async fn ask_with_retries<T>(
        &self,
        host: ImportHost,
        request: &CourierRequest<'_, T>,
    ) -> ReadResult<T> {
        let mut failures = 0;
        loop {
            let failure = match self.ask_once(request).await {
                Ok(answer) => return Ok(answer),
                Err(failure) => failure,
            };

            let Some(wait) = failure.wait_before_retry(host, failures) else { return Err(failure) };
            match host {
                ImportHost::Source => self.hold_requests(wait, &failure).await,
                ImportHost::Other => tokio::time::sleep(wait.to_duration()).await,
            }
            failures += 1;
        }
    }

    async fn ask_once<T>(&self, request: &CourierRequest<'_, T>) -> ReadResult<T> {
        self.wait_for_turn().await;

        let known_access = self.access.lock().clone();
        if let Some(access) = known_access {
            match await_courier(request(access)).await {
                // A token that the adapter has obtained may have expired.
                Err(ImportSourceFailure::TokenRejected) => {}
                answer => return answer,
            }
        }

        let login = self.claim.job.unseal_login(&self.context.desk.store);
        let site = &self.claim.job.site;
        let access = await_courier(self.courier.authorize_at_import_source(site, login)).await?;
        *self.access.lock() = Some(access.clone());
        await_courier(request(access)).await
    }

    /// The wait is stored, so that the page shows it and a restart keeps it.
    async fn hold_requests(&self, wait: Millis, reason: &ImportSourceFailure) {
        let jitter = Millis::new(rand::random_range(0..MAX_JITTER_MILLIS));
        self.claim.progress.lock().extend_wait(self.context.clock.now() + wait + jitter, reason);

        if let Err(error) = self.context.desk.store.transaction(self.claim.checkpoint()).await {
            tracing::debug!(%error, "failed to store the wait of an import, waiting anyway");
        }
    }

    async fn wait_for_turn(&self) {
        loop {
            let rest = self.claim.progress.lock().waits_until.since(self.context.clock.now());
            if rest == Millis::ZERO {
                return;
            }
            tokio::time::sleep(rest.to_duration()).await;
        }
    }
}

async fn await_courier<T>(answer: CourierAnswer<'_, T>) -> ReadResult<T> {
    answer.await.map_err(|error| ImportSourceFailure::Unreachable(error.to_string()))?
}

#[async_impl]
impl FileSource for ImportSourceReader<'_> {
    async fn read_file(&self, file: &v1::ImportedFile) -> Result<Bytes, ApiError> {
        if self.file_hosts.lock().is_gone(&file.url) {
            return Err(ApiError::NotFound("the file's server has failed repeatedly".into()));
        }

        let path = file.url.strip_prefix(&self.claim.job.settings.login.url).unwrap_or(&file.url);
        let host = if path.starts_with('/') { ImportHost::Source } else { ImportHost::Other };
        let failure = match self.download_file(host, file).await {
            Ok(content) => {
                self.file_hosts.lock().record_success(&file.url);
                return match check_download(file, &content) {
                    Ok(()) => Ok(content.into()),
                    Err(reason) => Err(ApiError::InvalidArgument(reason.into())),
                };
            }
            Err(failure) => failure,
        };

        if let Err(general) = self.check_failure_is_isolated(&failure).await {
            *self.file_failure.lock() = Some(general);
            return Err(ApiError::unavailable("the old desk"));
        }
        if host == ImportHost::Other && matches!(failure, ImportSourceFailure::Unreachable(_)) {
            self.file_hosts.lock().record_outage(&file.url);
        }
        Err(ApiError::NotFound(failure.to_string()))
    }
}
