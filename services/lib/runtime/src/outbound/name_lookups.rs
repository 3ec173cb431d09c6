//! Looks up host names, each at most once at a time. A lookup blocks a thread and cannot be
//! cancelled, so a name server that never answers could otherwise take all blocking threads.

use futures::future::{BoxFuture, FutureExt as _, Shared};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::sync::Arc;

type NameLookup = Shared<BoxFuture<'static, Result<Vec<SocketAddr>, String>>>;

#[derive(Clone, Default)]
pub(super) struct NameLookups {
    running: Arc<Mutex<HashMap<String, NameLookup>>>,
}

impl NameLookups {
    pub(super) fn look_up(&self, name: &str) -> NameLookup {
        let start_lookup = || {
            let name = name.to_owned();
            let running = self.running.clone();
            let task = tokio::task::spawn_blocking(move || {
                let found = (name.as_str(), 0).to_socket_addrs();
                running.lock().remove(&name);
                found.map(Iterator::collect).map_err(describe_failed_lookup)
            });
            task.map(|ended| ended.unwrap_or_else(|error| Err(error.to_string()))).boxed().shared()
        };
        self.running.lock().entry(name.to_owned()).or_insert_with(start_lookup).clone()
    }
}

/// The system's words, such as "Name or service not known", mean little to somebody who has mistyped
/// a mail server. They still follow, because they tell an operator whether the DNS server is down.
fn describe_failed_lookup(error: io::Error) -> String {
    format!("its host name was not found, and may be misspelled ({error})")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn mistyped_name_gets_a_plain_error() {
        // No DNS server is asked for a name with an empty label.
        let error = NameLookups::default().look_up("imap..example").await.unwrap_err();
        assert!(error.contains("may be misspelled"), "{error}");
    }

    #[test]
    fn running_lookup_is_shared_and_a_finished_one_is_forgotten() {
        let runtime =
            tokio::runtime::Builder::new_current_thread().max_blocking_threads(1).build().unwrap();
        runtime.block_on(async {
            // The lookups cannot end while this task occupies the only blocking thread.
            let (release, released) = std::sync::mpsc::sync_channel::<()>(1);
            tokio::task::spawn_blocking(move || released.recv());
            let lookups = NameLookups::default();
            let [first, second, other] =
                ["127.0.0.1", "127.0.0.1", "127.0.0.2"].map(|name| lookups.look_up(name));
            assert!(first.ptr_eq(&second) && !first.ptr_eq(&other));
            drop(release);
            assert_eq!(second.await, Ok(vec![SocketAddr::from(([127, 0, 0, 1], 0))]));
            assert_eq!(other.await, Ok(vec![SocketAddr::from(([127, 0, 0, 2], 0))]));
            assert!(lookups.running.lock().is_empty());
        });
    }
}
