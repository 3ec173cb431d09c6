//! Looks up host names, each at most once at a time. A lookup blocks a thread and cannot be
//! cancelled, so a name server that never answers could otherwise take all blocking threads.

use futures::future::{BoxFuture, FutureExt as _, Shared};
use parking_lot::Mutex;
use std::collections::HashMap;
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
            let (name, running) = (name.to_owned(), self.running.clone());
            let task = tokio::task::spawn_blocking(move || {
                let found = (name.as_str(), 0).to_socket_addrs();
                running.lock().remove(&name);
                found.map(Iterator::collect).map_err(|error| error.to_string())
            });
            task.map(|ended| ended.unwrap_or_else(|error| Err(error.to_string()))).boxed().shared()
        };
        self.running.lock().entry(name.to_owned()).or_insert_with(start_lookup).clone()
    }
}
