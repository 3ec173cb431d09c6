//! Lets a simulation stand in for other threads and other servers, so that a seed decides a whole
//! run. Only a test installs one, and only for its own thread.

use futures::future::BoxFuture;
use reqwest::{Request, Response};
use std::cell::RefCell;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::DuplexStream;

thread_local! {
    static SURROUNDINGS: RefCell<Option<Arc<dyn Surroundings>>> = const { RefCell::new(None) };
}

/// Everything outside the thread on which the simulated roles run.
pub trait Surroundings: Send + Sync {
    /// Blocking work runs on the simulating thread. Its result is this late, so that races remain.
    fn draw_work_delay(&self) -> Duration;

    fn answer_request(&self, request: Request) -> BoxFuture<'static, io::Result<Response>>;

    /// Has neither TLS nor a login.
    fn connect_smtp(&self) -> DuplexStream;

    /// Has no TLS.
    fn connect_imap(&self) -> DuplexStream;
}

/// Call it before a database is opened, and run the roles on this thread alone.
pub fn simulate_surroundings(surroundings: Arc<dyn Surroundings>) {
    SURROUNDINGS.set(Some(surroundings));
}

/// `None` in a real process.
pub fn simulated_surroundings() -> Option<Arc<dyn Surroundings>> {
    SURROUNDINGS.with_borrow(Clone::clone)
}

/// Returns at once in a real process.
pub async fn wait_for_simulated_work() {
    let delay = simulated_surroundings().map(|surroundings| surroundings.draw_work_delay());
    if let Some(delay) = delay.filter(|delay| !delay.is_zero()) {
        tokio::time::sleep(delay).await;
    }
}
