//! Notifies the courier of new events, without delaying the shards. Notices about one conversation
//! are merged. A lost notice only delays the courier until its next check.

use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_rpc::{Courier, HeadNotice};
use futures::future::join_all;
use parking_lot::Mutex;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::Notify;

/// Conversations of one site for which notices may wait: about 500 KiB.
const MAX_WAITING_NOTICES: usize = 8_192;
/// The pause after sending grows with the load, so that the courier stores many notices in one
/// transaction.
const PAUSE_PER_NOTICE: Duration = Duration::from_millis(10);
const SHORTEST_PAUSE: Duration = Duration::from_millis(25);
const LONGEST_PAUSE: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(crate) struct CourierNotifier {
    /// Lets the path of a message skip the lock while no site has a webhook.
    has_prompt_sites: AtomicBool,
    state: Mutex<NotifierState>,
    new_notices: Notify,
}

#[derive(Default)]
struct NotifierState {
    prompt_sites: HashSet<SiteId>,
    waiting: HashMap<SiteId, HashMap<ConversationId, HeadNotice>>,
}

impl CourierNotifier {
    /// Sets the sites whose plain messages cause notices too.
    pub(crate) fn set_prompt_sites(&self, sites: Vec<SiteId>) {
        self.has_prompt_sites.store(!sites.is_empty(), Ordering::Relaxed);
        self.state.lock().prompt_sites = sites.into_iter().collect();
    }

    pub(crate) fn has_prompt_sites(&self) -> bool {
        self.has_prompt_sites.load(Ordering::Relaxed)
    }

    pub(crate) fn queue_notice(&self, site: &SiteId, notice: HeadNotice) {
        let mut state = self.state.lock();
        if !notice.changes_summary && !state.prompt_sites.contains(site) {
            return;
        }
        if state.waiting.is_empty() {
            self.new_notices.notify_one();
        }
        let waiting = state.waiting.entry(site.clone()).or_default();
        if let Some(earlier) = waiting.get_mut(&notice.conversation) {
            earlier.merge_with(notice);
        } else if waiting.len() < MAX_WAITING_NOTICES {
            waiting.insert(notice.conversation, notice);
        }
    }

    /// Runs until it is aborted.
    pub(crate) async fn send_notices(self: Arc<Self>, courier: Arc<dyn Courier>) {
        loop {
            self.new_notices.notified().await;
            let waiting = std::mem::take(&mut self.state.lock().waiting);
            let pause = PAUSE_PER_NOTICE * waiting.values().map(HashMap::len).sum::<usize>() as u32;
            let courier = &courier;
            let calls = waiting.into_iter().map(|(site, notices)| async move {
                let sent = courier.notice_new_heads(&site, notices.into_values().collect()).await;
                if let Err(error) = sent {
                    tracing::debug!(%site, %error, "failed to notify the courier of new events");
                }
            });
            join_all(calls).await;
            tokio::time::sleep(pause.clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::Seq;
    use uuid::Uuid;

    #[test]
    fn plain_messages_cause_notices_only_for_prompt_sites() {
        let notifier = CourierNotifier::default();
        let [prompt, other]: [SiteId; 2] = ["prompt", "other"].map(|id| id.parse().unwrap());
        notifier.set_prompt_sites(vec![prompt.clone()]);
        let conversation = ConversationId::from_uuid(Uuid::max());
        let notice = |head, changes_summary| HeadNotice {
            conversation,
            head: Seq::new(head),
            changes_summary,
            is_live: true,
            may_concern_email: false,
        };
        for site in [&prompt, &other] {
            notifier.queue_notice(site, notice(1, true));
            notifier.queue_notice(site, notice(2, false));
        }
        let state = notifier.state.lock();
        assert_eq!(state.waiting[&prompt][&conversation], notice(2, true));
        assert_eq!(state.waiting[&other][&conversation], notice(1, true));
    }
}
