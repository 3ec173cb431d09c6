//! Shares the processor between the users of a loaded model. Background work must never delay a
//! question or a chat.

use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_embeddings::{MODEL_FILES, ModelFileError, TextEncoder, TextRole};
use frontdesk_runtime::tasks::spawn_blocking;
use ring::digest::{Context, SHA256};
use std::error::Error;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;
use std::thread;
use tokio::sync::Semaphore;

/// Other callers get their turn after so many texts.
const TEXTS_IN_A_TURN: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EmbeddingWork {
    /// Somebody waits for the answer.
    Question,
    /// Example questions, in the background.
    Examples,
    /// Sections of articles, in the background.
    Sections,
}

pub(crate) struct LoadedModel {
    id: String,
    encoder: TextEncoder,
    question_turns: Arc<Semaphore>,
    background_turns: Arc<Semaphore>,
}

impl LoadedModel {
    pub(super) fn load(folder: &Path) -> Result<Self, ModelFileError> {
        let encoder = TextEncoder::load(folder)?;

        let mut all_files = Context::new(&SHA256);
        for name in MODEL_FILES.into_iter().filter(|name| folder.join(name).exists()) {
            let hash = hash_file(&folder.join(name)).map_err(|e| ModelFileError::new(name, e))?;
            all_files.update(hash.as_bytes());
        }

        let cores = thread::available_parallelism().map_or(1, usize::from);
        Ok(Self {
            id: encode_hex(&all_files.finish().as_ref()[..16]),
            encoder,
            question_turns: Arc::new(Semaphore::new(cores.div_ceil(2))),
            background_turns: Arc::new(Semaphore::new(1)),
        })
    }

    /// Depends only on the contents of the model's files.
    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    pub(crate) async fn embed(
        self: &Arc<Self>,
        work: EmbeddingWork,
        texts: &[String],
    ) -> Result<Vec<Vec<f32>>, Box<dyn Error + Send + Sync>> {
        let (turns, role) = match work {
            EmbeddingWork::Question => (&self.question_turns, TextRole::Query),
            EmbeddingWork::Examples => (&self.background_turns, TextRole::Query),
            EmbeddingWork::Sections => (&self.background_turns, TextRole::Passage),
        };

        let mut vectors = Vec::with_capacity(texts.len());
        for texts in texts.chunks(TEXTS_IN_A_TURN) {
            let turn = turns.clone().acquire_owned().await?;
            let model = self.clone();
            let texts = texts.to_vec();
            let embedding = spawn_blocking(move || {
                // The turn lasts as long as the work, also if the caller gives up.
                let _turn = turn;
                let embed = || model.encoder.embed(role, &texts);
                if work == EmbeddingWork::Question { embed() } else { run_at_low_priority(embed) }
            });
            vectors.extend(embedding.await??);
        }
        Ok(vectors)
    }
}

/// Uses a new thread, because a thread cannot get its priority back.
fn run_at_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let lowered = || {
        #[cfg(target_os = "linux")]
        use_only_idle_time();
        work()
    };
    let outcome = thread::scope(|scope| scope.spawn(lowered).join());
    outcome.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Any waking thread now interrupts this one. With a nice value, chats would wait for the end of
/// its time slice. A failure costs only speed.
#[cfg(target_os = "linux")]
fn use_only_idle_time() {
    // SAFETY: zeros are a valid `sched_param`, and the call only reads it.
    unsafe {
        libc::pthread_setschedparam(libc::pthread_self(), libc::SCHED_IDLE, &std::mem::zeroed());
    }
}

pub(super) fn hash_file(path: &Path) -> io::Result<String> {
    let mut file = File::open(path)?;
    let mut hash = Context::new(&SHA256);
    let mut buffer = vec![0; 256 << 10];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(encode_hex(hash.finish().as_ref())),
            length => hash.update(&buffer[..length]),
        }
    }
}
