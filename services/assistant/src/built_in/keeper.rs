//! Loads the model while a site wants it, and frees it afterwards. Each process does so for itself.

use super::download::ModelSetupError;
use super::{BuiltInModel, LoadedModel, ModelSource};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::models::{BuiltInModelState, ModelJob};
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_rpc::desk::{Desk, list_sites_including};
use frontdesk_runtime::Backoff;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_runtime::tasks::spawn_blocking;
use std::sync::Arc;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// An attempt may download the whole model again.
const RETRY_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_secs(10), Duration::from_secs(30 * 60)).with_jitter(1.0..2.0);

impl BuiltInModel {
    pub(crate) async fn follow_sites(self, desk: Arc<dyn Desk>) {
        let mut retry_pauses = RETRY_BACKOFF.pauses();
        loop {
            let pause = if let Err(error) = self.load_or_free(&*desk).await {
                tracing::warn!(
                    event = "assistant.built_in_model_failed",
                    folder = %self.model_folder().display(),
                    %error,
                    "failed to set up the embedding model, retrying"
                );
                retry_pauses.next().unwrap_or(CHECK_INTERVAL)
            } else {
                retry_pauses = RETRY_BACKOFF.pauses();
                CHECK_INTERVAL
            };
            let _woken_or_due = tokio::time::timeout(pause, self.0.keeper_wake_up.notified()).await;
        }
    }

    pub(super) async fn load_or_free(&self, desk: &dyn Desk) -> Result<(), ModelSetupError> {
        let Some(sites) = self.list_wanting_sites(desk).await else { return Ok(()) };
        if sites.is_empty() {
            self.set_state(BuiltInModelState::Off);
            let unused = self.0.loaded.lock().take();
            if let Some(model) = unused {
                // A tokenizer has a million allocations.
                spawn_blocking(move || drop(model)).await?;
            }
            return Ok(());
        } else if self.0.loaded.lock().is_some() {
            return Ok(());
        }

        let outcome = self.fetch_and_load().await;
        let failure = outcome.as_ref().err().map(ToString::to_string);
        if let Some(reason) = failure.clone() {
            self.set_state(BuiltInModelState::Failed { reason });
        }

        // Sites may have changed their settings during the download.
        for site in self.list_wanting_sites(desk).await.unwrap_or(sites) {
            let report = desk.report_model_call(
                &site,
                ModelJob::Embeddings,
                failure.clone(),
                SystemClock.now(),
            );
            let _also_on_the_settings_page = report.await;
        }
        outcome
    }

    /// `None` while no desk answers.
    async fn list_wanting_sites(&self, desk: &dyn Desk) -> Option<Vec<SiteId>> {
        let sites = list_sites_including(desk, vec![SiteMark::BuiltInModel]).await.ok()?;
        let wanting = sites.iter().filter(|site| self.is_wanted_by(&site.models));
        Some(wanting.map(|site| site.id.clone()).collect())
    }

    async fn fetch_and_load(&self) -> Result<(), ModelSetupError> {
        self.set_state(BuiltInModelState::Loading);
        let folder = match &self.0.source {
            ModelSource::OperatorFolder(folder) => folder.clone(),
            ModelSource::Hub(download) => {
                download.complete(&|progress| self.set_state(progress)).await?;
                self.set_state(BuiltInModelState::Loading);
                download.folder.clone()
            }
        };

        let model = spawn_blocking(move || LoadedModel::load(&folder)).await??;
        tracing::info!(
            event = "assistant.built_in_model_loaded",
            model = model.id(),
            "loaded the embedding model"
        );
        self.set_ready(model);
        Ok(())
    }
}
