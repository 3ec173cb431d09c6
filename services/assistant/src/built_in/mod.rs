//! The embedding model that runs inside the process. All sites share it, and it takes no memory
//! while no site wants it. Nobody ever waits for its download.

mod download;
mod keeper;
mod loaded;
#[cfg(test)]
mod tests;

pub use loaded::EmbeddingWork;
pub(crate) use loaded::LoadedModel;

use crate::settings::AssistantSettings;
use download::ModelDownload;
use frontdesk_desk_core::knowledge::models::{
    BuiltInModelState, BuiltInModelStatus, ModelSettings,
};
use frontdesk_embeddings::ModelFileError;
use parking_lot::Mutex;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::sync::Notify;

/// Clones share the model.
#[derive(Clone)]
pub struct BuiltInModel(Arc<ModelSlot>);

struct ModelSlot {
    source: ModelSource,
    state: Mutex<BuiltInModelState>,
    loaded: Mutex<Option<Arc<LoadedModel>>>,
    keeper_wake_up: Notify,
}

enum ModelSource {
    OperatorFolder(PathBuf),
    Hub(ModelDownload),
}

impl BuiltInModel {
    /// Reads no file yet.
    pub fn new(settings: &AssistantSettings, data_folder: &Path) -> Self {
        Self::from_source(match &settings.model_folder {
            Some(folder) => ModelSource::OperatorFolder(folder.clone()),
            None => ModelSource::Hub(ModelDownload::of_default_model(&data_folder.join("models"))),
        })
    }

    /// Blocks until the model is ready for every site.
    pub fn load(folder: &Path) -> Result<Self, ModelFileError> {
        let model = Self::from_source(ModelSource::OperatorFolder(folder.into()));
        model.set_ready(LoadedModel::load(folder)?);
        Ok(model)
    }

    fn from_source(source: ModelSource) -> Self {
        Self(Arc::new(ModelSlot {
            source,
            state: Mutex::new(BuiltInModelState::Off),
            loaded: Mutex::default(),
            keeper_wake_up: Notify::new(),
        }))
    }

    /// `None` if the site does not want the model, or the model is not ready.
    pub(crate) fn find_for(&self, site: &ModelSettings) -> Option<Arc<LoadedModel>> {
        if !self.is_wanted_by(site) {
            return None;
        }
        self.start_if_off();
        self.0.loaded.lock().clone()
    }

    fn model_folder(&self) -> &Path {
        match &self.0.source {
            ModelSource::OperatorFolder(folder) => folder,
            ModelSource::Hub(download) => &download.folder,
        }
    }

    pub(crate) fn read_status(&self) -> BuiltInModelStatus {
        self.start_if_off();
        BuiltInModelStatus {
            name: self.model_folder().file_name().unwrap_or_default().to_string_lossy().into(),
            is_set_by_operator: self.is_set_by_operator(),
            state: self.0.state.lock().clone(),
        }
    }

    /// Also ends the pause after a failure.
    pub(crate) fn check_now(&self) {
        self.0.keeper_wake_up.notify_one();
    }

    /// In a cluster, only one process hears of an administrator's click.
    fn start_if_off(&self) {
        if *self.0.state.lock() == BuiltInModelState::Off {
            self.0.keeper_wake_up.notify_waiters();
        }
    }

    fn is_set_by_operator(&self) -> bool {
        matches!(self.0.source, ModelSource::OperatorFolder(_))
    }

    fn is_wanted_by(&self, site: &ModelSettings) -> bool {
        site.embeddings.is_none() && (site.uses_built_in_model || self.is_set_by_operator())
    }

    fn set_state(&self, state: BuiltInModelState) {
        *self.0.state.lock() = state;
    }

    fn set_ready(&self, model: LoadedModel) {
        *self.0.loaded.lock() = Some(Arc::new(model));
        self.set_state(BuiltInModelState::Ready);
    }
}
