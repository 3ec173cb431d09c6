//! A bounded channel in which the sites take turns. Each site's messages keep their order, and the
//! backlog of one site neither delays nor crowds out the others.

use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::fair_queue::FairQueue;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::mpsc::{self, error::TrySendError};

type SharedFairQueue<M> = Arc<Mutex<FairQueue<Option<SiteId>, M>>>;

/// One site may queue `capacity` messages, and all sites together twice as many.
pub fn fair_channel<M>(capacity: usize) -> (FairSender<M>, FairReceiver<M>) {
    let queue = Arc::new(Mutex::new(FairQueue::new(capacity)));
    let (wake_sender, wake_receiver) = mpsc::channel(1);
    (FairSender { queue: queue.clone(), wake_sender }, FairReceiver { queue, wake_receiver })
}

pub struct FairSender<M> {
    queue: SharedFairQueue<M>,
    /// Wakes the receiver. It also shows each end whether the other one is gone.
    wake_sender: mpsc::Sender<()>,
}

impl<M> Clone for FairSender<M> {
    fn clone(&self) -> Self {
        Self { queue: self.queue.clone(), wake_sender: self.wake_sender.clone() }
    }
}

impl<M> FairSender<M> {
    /// Never waits. Messages without a site take turns like those of one more site.
    ///
    /// # Errors
    /// Returns the message if the site may not queue more, or if the receiver is gone.
    pub fn try_send(&self, site: Option<SiteId>, message: M) -> Result<(), TrySendError<M>> {
        let mut queue = self.queue.lock();
        if self.wake_sender.is_closed() {
            return Err(TrySendError::Closed(message));
        }
        queue.try_push(site, message, 1).map_err(TrySendError::Full)?;
        drop(queue);
        // Fails if the receiver will wake anyway, or is gone.
        let _ = self.wake_sender.try_send(());
        Ok(())
    }

    pub fn waiting_message_count(&self) -> usize {
        self.queue.lock().len()
    }
}

/// Dropping it closes the channel and drops the waiting messages.
pub struct FairReceiver<M> {
    queue: SharedFairQueue<M>,
    wake_receiver: mpsc::Receiver<()>,
}

impl<M> FairReceiver<M> {
    /// `None` when all senders are gone and no message is left. Cancel-safe.
    pub async fn recv(&mut self) -> Option<M> {
        // A channel that is never empty must not keep other tasks from running.
        tokio::task::consume_budget().await;
        loop {
            if let Some(message) = self.try_recv() {
                return Some(message);
            }
            self.wake_receiver.recv().await?;
        }
    }

    pub fn try_recv(&mut self) -> Option<M> {
        self.queue.lock().pop_next_if(|_, _| true)
    }
}

impl<M> Drop for FairReceiver<M> {
    fn drop(&mut self) {
        self.wake_receiver.close();
        self.queue.lock().take_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::oneshot;

    #[tokio::test]
    async fn quiet_site_overtakes_the_backlog_of_a_busy_site() {
        let (sender, mut receiver) = fair_channel(100);
        let accepted = (0..200).filter(|n| sender.try_send("busy".parse().ok(), *n).is_ok());
        assert_eq!(accepted.count(), 100);
        sender.try_send("quiet".parse().ok(), -1).unwrap();
        drop(sender);
        let mut received = Vec::new();
        while let Some(message) = receiver.recv().await {
            received.push(message);
        }
        assert_eq!(received, [0, -1].into_iter().chain(1..100).collect::<Vec<_>>());
    }

    #[tokio::test]
    async fn dropped_receiver_drops_and_rejects_messages() {
        let (sender, receiver) = fair_channel(1);
        let (reply, answer) = oneshot::channel::<()>();
        sender.try_send(None, reply).unwrap();
        drop(receiver);
        assert!(answer.await.is_err());
        let rejected = sender.try_send(None, oneshot::channel().0);
        assert!(matches!(rejected, Err(TrySendError::Closed(_))));
    }
}
