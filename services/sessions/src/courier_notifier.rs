//! Notifies the courier of new events, without delaying the shards. Notices about one conversation
//! are merged. A lost notice only delays the courier until its next check.

use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_rpc::api::courier::{Courier, HeadNotice};
use futures::future::join_all;
use parking_lot::{Mutex, RwLock};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::sleep;

/// Conversations of one site for which notices may wait: about 500 KiB.
const MAX_WAITING_NOTICES: usize = 8_192;
/// The pause after sending grows with the load, so that many notices share one call.
const PAUSE_PER_NOTICE: Duration = Duration::from_millis(10);
const SHORTEST_PAUSE: Duration = Duration::from_millis(25);
const LONGEST_PAUSE: Duration = Duration::from_millis(150);
/// Plain messages wait this long if only search wants them.
const LAZY_NOTICE_DELAY: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct CourierNotifier {
    prompt_sites: RwLock<BTreeSet<SiteId>>,
    prompt: NoticeQueue,
    lazy: NoticeQueue,
}

impl CourierNotifier {
    /// Sets the sites whose plain messages the courier needs at once.
    pub(crate) fn set_prompt_sites(&self, sites: Vec<SiteId>) {
        *self.prompt_sites.write() = sites.into_iter().collect();
    }

    pub(crate) fn queue_notice(&self, site: &SiteId, notice: HeadNotice) {
        let is_prompt = notice.changes_summary || self.prompt_sites.read().contains(site);
        let queue = if is_prompt { &self.prompt } else { &self.lazy };
        queue.merge_notice(site, notice);
    }

    /// Runs until it is aborted.
    pub(crate) async fn send_notices(self: Arc<Self>, courier: Arc<dyn Courier>) {
        tokio::join!(
            self.prompt.keep_sending(&*courier, Duration::ZERO),
            self.lazy.keep_sending(&*courier, LAZY_NOTICE_DELAY),
        );
    }
}

#[derive(Default)]
struct NoticeQueue {
    waiting: Mutex<BTreeMap<SiteId, BTreeMap<ConversationId, HeadNotice>>>,
    new_notices: Notify,
}

impl NoticeQueue {
    fn merge_notice(&self, site: &SiteId, notice: HeadNotice) {
        let mut sites = self.waiting.lock();
        if sites.is_empty() {
            self.new_notices.notify_one();
        }

        let waiting = sites.entry(site.clone()).or_default();
        if let Some(earlier) = waiting.get_mut(&notice.conversation) {
            earlier.merge_with(notice);
        } else if waiting.len() < MAX_WAITING_NOTICES {
            waiting.insert(notice.conversation, notice);
        }
    }

    async fn keep_sending(&self, courier: &dyn Courier, delay: Duration) {
        loop {
            if self.waiting.lock().is_empty() {
                self.new_notices.notified().await;
                continue;
            }
            if !delay.is_zero() {
                sleep(delay).await;
            }

            let waiting = std::mem::take(&mut *self.waiting.lock());
            let pause =
                PAUSE_PER_NOTICE * waiting.values().map(BTreeMap::len).sum::<usize>() as u32;
            let calls = waiting.into_iter().map(|(site, notices)| async move {
                let sent = courier.notice_new_heads(&site, notices.into_values().collect()).await;
                if let Err(error) = sent {
                    tracing::debug!(%site, %error, "failed to notify the courier of new events");
                }
            });
            join_all(calls).await;
            sleep(pause.clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::Seq;
    use uuid::Uuid;

    #[test]
    fn plain_messages_wait_unless_their_site_is_prompt() {
        let notifier = CourierNotifier::default();
        let [prompt, other]: [SiteId; 2] = ["prompt", "other"].map(|id| id.parse().unwrap());
        notifier.set_prompt_sites(vec![prompt.clone()]);
        let conversation = ConversationId::from_uuid(Uuid::max());
        let notice = |head, changes_summary| HeadNotice {
            changes_summary,
            ..HeadNotice::of_plain_message(conversation, Seq::new(head))
        };
        for site in [&prompt, &other] {
            notifier.queue_notice(site, notice(1, true));
            notifier.queue_notice(site, notice(2, false));
        }
        let at_once = notifier.prompt.waiting.lock();
        assert_eq!(at_once[&prompt][&conversation], notice(2, true));
        assert_eq!(at_once[&other][&conversation], notice(1, true));
        assert_eq!(notifier.lazy.waiting.lock()[&other][&conversation], notice(2, false));
    }
}
