//! Parses and checks documents outside the runtime's threads. A large document takes seconds, and
//! the chats of all sites would wait for it.

use crate::shared::error::DeskError;
use frontdesk_runtime::tasks::spawn_blocking;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Works on one document at a time, which limits both CPU and memory.
pub(crate) struct DocumentWorker(Arc<Semaphore>);

impl Default for DocumentWorker {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(1)))
    }
}

impl DocumentWorker {
    pub(crate) async fn run_in_turn<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, DeskError> {
        let permit = self.0.clone().acquire_owned().await;
        let permit = permit.map_err(|error| DeskError::Internal(error.to_string()))?;
        let finished = spawn_blocking(move || {
            // Held until the work is done, even if the caller has given up.
            let _permit = permit;
            work()
        });
        finished.await.map_err(|e| DeskError::Internal(format!("cannot process a document: {e}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use std::time::Duration;

    #[tokio::test]
    async fn long_work_delays_only_the_next_document() {
        let worker = DocumentWorker::default();
        let (finish, finished) = std::sync::mpsc::sync_channel::<()>(1);
        let long_work = worker.run_in_turn(move || finished.recv_timeout(Duration::from_secs(60)));
        assert!(long_work.now_or_never().is_none());
        assert_eq!(worker.0.available_permits(), 0, "the caller has given up, but the work runs");
        finish.send(()).unwrap();
        assert_eq!(worker.run_in_turn(|| 7).await.unwrap(), 7);
    }
}
