//! Fetches the default model from the model hub. Only files with the pinned checksums are ever
//! loaded, so neither the hub nor a mirror has to be trusted.

use super::loaded::hash_file;
use frontdesk_desk_core::knowledge::models::BuiltInModelState;
use frontdesk_embeddings::ModelFileError;
use frontdesk_runtime::outbound::{ClientSetupError, OutboundError, client_builder};
use frontdesk_runtime::tasks::spawn_blocking;
use reqwest::redirect::Policy;
use reqwest::{Response, StatusCode};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::fs;
use tokio::io::AsyncWriteExt as _;

const DEFAULT_HUB: &str = "https://huggingface.co";
const PUBLISHER: &str = "ibm-granite";
const MODEL_NAME: &str = "granite-embedding-107m-multilingual";
const REVISION: &str = "d6cffd338414d6a1c1f5decfad5fec62eebc90d5";
const PINNED_FILES: &[PinnedFile] = &[
    PinnedFile {
        name: "config.json",
        bytes: 697,
        sha256: "aa3b6a5d1d6efeacdb844fb8ba773556463af2195003ad5e70a6f014d11be9cf",
    },
    PinnedFile {
        name: "modules.json",
        bytes: 350,
        sha256: "21ddb3037a55ebf4549eb5c1dc44c3f28f10b56ec7f1335c92fd90e5b30d88ac",
    },
    PinnedFile {
        name: "sentence_bert_config.json",
        bytes: 54,
        sha256: "ed20daeb5b882c3e1f116ce7b3d53e6643d11063aa9baaa31f5ae91770cfad8f",
    },
    PinnedFile {
        name: "1_Pooling/config.json",
        bytes: 191,
        sha256: "7fae3727656cff4a760964a58f1e4b31695c97c75d2e26346df32a87d494bbca",
    },
    PinnedFile {
        name: "tokenizer.json",
        bytes: 9_081_382,
        sha256: "7fc9e475f2ac473f070052d92b0c46ec2b91d9cd672935feb6fd837a65d33f78",
    },
    PinnedFile {
        name: "model.safetensors",
        bytes: 214_000_232,
        sha256: "ae6f20cc5dc433041118c900b652d87532e1335dade78c37765f0b94d1161283",
    },
];

const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// On a slower line, the next attempt continues the file.
const FILE_TIMEOUT: Duration = Duration::from_secs(60 * 60);

/// Administrators of sites read these texts, so they name no path and no address.
#[derive(Debug, thiserror::Error)]
pub(super) enum ModelSetupError {
    #[error("cannot download the model: {0}")]
    Hub(#[from] OutboundError),
    #[error("cannot download the model: {0}")]
    Client(#[from] ClientSetupError),
    #[error("cannot store the model in the data folder: {0}")]
    Disk(#[from] io::Error),
    #[error("the downloaded {0} has the wrong checksum")]
    Checksum(&'static str),
    #[error(transparent)]
    Model(#[from] ModelFileError),
    #[error("cannot load the model: {0}")]
    Task(#[from] tokio::task::JoinError),
}

pub(super) struct PinnedFile {
    pub(super) name: &'static str,
    pub(super) bytes: u64,
    pub(super) sha256: &'static str,
}

pub(super) struct ModelDownload {
    /// The part before a file's name.
    pub(super) url: String,
    pub(super) files: &'static [PinnedFile],
    pub(super) folder: PathBuf,
}

impl ModelDownload {
    pub(super) fn of_default_model(models_folder: &Path) -> Self {
        let mirror = std::env::var("HF_ENDPOINT").ok().filter(|url| !url.is_empty());
        let hub = mirror.as_deref().unwrap_or(DEFAULT_HUB).trim_end_matches('/');
        Self {
            url: format!("{hub}/{PUBLISHER}/{MODEL_NAME}/resolve/{REVISION}"),
            files: PINNED_FILES,
            folder: models_folder.join(MODEL_NAME),
        }
    }

    /// Fetches what the folder lacks, and checks every file. A full folder needs no network.
    pub(super) async fn complete(
        &self,
        show_progress: &(dyn Fn(BuiltInModelState) + Sync),
    ) -> Result<(), ModelSetupError> {
        // The processes of one machine may share the folder.
        fs::create_dir_all(&self.folder).await?;
        let lock = fs::File::create(self.folder.join(".lock")).await?.into_std().await;
        let _lock = spawn_blocking(move || lock.lock().map(|()| lock)).await??;

        let total_bytes = self.files.iter().map(|file| file.bytes).sum();
        let mut earlier_bytes = 0;
        for file in self.files {
            let path = self.folder.join(file.name);
            let show_bytes = move |bytes: u64| {
                show_progress(BuiltInModelState::Downloading {
                    bytes: earlier_bytes + bytes,
                    total_bytes,
                });
            };
            self.fetch_rest(file, &path, show_bytes).await?;

            let hashed_path = path.clone();
            if spawn_blocking(move || hash_file(&hashed_path)).await?? != file.sha256 {
                fs::remove_file(path).await?;
                return Err(ModelSetupError::Checksum(file.name));
            }
            earlier_bytes += file.bytes;
        }
        Ok(())
    }

    async fn fetch_rest(
        &self,
        file: &PinnedFile,
        path: &Path,
        show_bytes: impl Fn(u64),
    ) -> Result<(), ModelSetupError> {
        fs::create_dir_all(path.parent().unwrap_or(&self.folder)).await?;
        let mut stored = fs::OpenOptions::new().create(true).append(true).open(path).await?;
        let mut bytes = stored.metadata().await?.len();
        if bytes >= file.bytes {
            return Ok(());
        }

        show_bytes(bytes);
        let mut answer = self.request_from(file, bytes).await?;
        match answer.status() {
            StatusCode::PARTIAL_CONTENT => {}
            StatusCode::OK => bytes = 0,
            status => return Err(OutboundError::Status(status.as_u16()).into()),
        }
        stored.set_len(bytes).await?;

        while bytes < file.bytes {
            let Some(chunk) = answer.chunk().await.map_err(OutboundError::from)? else { break };
            stored.write_all(&chunk).await?;
            stored.flush().await?;
            bytes += chunk.len() as u64;
            show_bytes(bytes);
        }
        Ok(())
    }

    /// The operator has chosen the hub, so it may have a private address.
    async fn request_from(
        &self,
        file: &PinnedFile,
        offset: u64,
    ) -> Result<Response, ModelSetupError> {
        let client = client_builder(None)?
            .redirect(Policy::limited(5))
            .read_timeout(STALL_TIMEOUT)
            .timeout(FILE_TIMEOUT)
            .build()
            .map_err(ClientSetupError::from)?;

        let request = client.get(format!("{}/{}", self.url, file.name));
        let answer = request.header("range", format!("bytes={offset}-")).send().await;
        Ok(answer.map_err(OutboundError::from)?)
    }
}
