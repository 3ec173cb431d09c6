//! Loads a state of a site once for all its watchers, and not at all without watchers. Each watcher
//! gets the difference from what it was sent, so a slow one skips states and misses no change.

use crate::live::frames::codec::{build_push_frame, encode_frame};
use crate::live::frames::outbox::FrameDurability;
use crate::live::registry::ReaderConnection;
use frontdesk_core::ids::{ConnectionId, SiteId};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Remembers what one connection was sent.
pub(crate) trait SiteWatcher {
    type State;
    /// Names the state in the log.
    const SUBJECT: &'static str;
    const UPDATE_INTERVAL: Duration;
    /// How long the updates continue after the last watcher has left.
    const LINGER: Duration;

    /// `None` if the client is up to date. The returned frame counts as sent.
    fn take_difference(&mut self, state: &Self::State) -> Option<Frame>;
}

/// Bounded by the number of connections.
pub(crate) struct SiteWatchers<W: SiteWatcher> {
    sites: Mutex<HashMap<SiteId, SiteAudience<W>>>,
}

struct SiteAudience<W: SiteWatcher> {
    watchers: BTreeMap<ConnectionId, (Arc<ReaderConnection>, W)>,
    latest: Option<Arc<W::State>>,
    last_left_at: Instant,
}

impl<W: SiteWatcher> Default for SiteWatchers<W> {
    fn default() -> Self {
        Self { sites: Mutex::default() }
    }
}

impl<W: SiteWatcher> SiteWatchers<W> {
    /// Replaces the connection's previous watcher. Returns whether the caller must start
    /// `update_until_unwatched`.
    pub(crate) fn add_watcher(&self, reader: &Arc<ReaderConnection>, mut watcher: W) -> bool {
        let mut sites = self.sites.lock();
        let is_first = !sites.contains_key(&reader.principal.site);
        let audience = sites.entry(reader.principal.site.clone()).or_insert_with(|| SiteAudience {
            watchers: BTreeMap::new(),
            latest: None,
            last_left_at: Instant::now(),
        });

        if let Some(state) = audience.latest.as_deref() {
            send_difference(reader, &mut watcher, state);
        }
        audience.watchers.insert(reader.connection_id, (reader.clone(), watcher));
        is_first
    }

    /// Does nothing if the reader does not watch.
    pub(crate) fn remove_watcher(&self, reader: &ReaderConnection) {
        if let Some(audience) = self.sites.lock().get_mut(&reader.principal.site)
            && audience.watchers.remove(&reader.connection_id).is_some()
        {
            audience.last_left_at = Instant::now();
        }
    }

    pub(crate) fn latest_state(&self, site: &SiteId) -> Option<Arc<W::State>> {
        self.sites.lock().get(site)?.latest.clone()
    }

    pub(crate) async fn update_until_unwatched<L>(&self, site: &SiteId, load: impl Fn() -> L)
    where
        L: Future<Output = Result<Arc<W::State>, ApiError>>,
    {
        let mut is_failing = false;
        while !self.remove_if_unwatched(site) {
            let next_update = Instant::now() + W::UPDATE_INTERVAL;
            let sent = load().await.map(|state| self.send_state(site, state));
            if !is_failing && let Err(error) = &sent {
                tracing::warn!(
                    event = "gateway.board_load_failed",
                    %site,
                    subject = W::SUBJECT,
                    %error,
                    "failed to load the board or the team rooms, retrying"
                );
            }
            is_failing = sent.is_err();
            sleep_until(next_update).await;
        }
    }

    fn send_state(&self, site: &SiteId, state: Arc<W::State>) {
        let mut sites = self.sites.lock();
        let Some(audience) = sites.get_mut(site) else { return };
        for (reader, watcher) in audience.watchers.values_mut() {
            send_difference::<W>(reader, watcher, &state);
        }
        audience.latest = Some(state);
    }

    fn remove_if_unwatched(&self, site: &SiteId) -> bool {
        let mut sites = self.sites.lock();
        let is_unwatched = sites.get(site).is_none_or(|audience| {
            audience.watchers.is_empty() && audience.last_left_at.elapsed() >= W::LINGER
        });
        if is_unwatched {
            sites.remove(site);
        }
        is_unwatched
    }
}

fn send_difference<W: SiteWatcher>(reader: &ReaderConnection, watcher: &mut W, state: &W::State) {
    let outbox = &reader.outbox;
    if outbox.has_room_for_history()
        && let Some(frame) = watcher.take_difference(state)
    {
        let encoded_frame = encode_frame(outbox.format(), &build_push_frame(frame));
        outbox.push_frame(&encoded_frame, FrameDurability::Durable);
    }
}
