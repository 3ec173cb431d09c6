//! Shares a few slots, such as connections, between sites. Waiting sites take turns, and each
//! site's callers keep their order.

use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::fair_queue::FairQueue;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::oneshot;

/// All work without a site counts as one more site.
type TurnOwner = Option<SiteId>;

#[derive(Debug, Clone, Copy)]
pub struct TurnLimits {
    pub slots: u8,
    /// If this is below `slots`, one busy site never makes another wait.
    pub slots_per_site: u8,
    /// Beyond this, only sites with few waiting callers may add one.
    pub waiting_callers: usize,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("too many requests of this site are waiting")]
pub struct TooManyWaiting;

#[derive(Debug, Clone)]
pub struct FairTurns(Arc<Mutex<TurnTable>>);

#[derive(Debug)]
struct TurnTable {
    slots_per_site: usize,
    /// `None` for a free slot.
    holders: Vec<Option<TurnOwner>>,
    waiting: FairQueue<TurnOwner, (TurnOwner, oneshot::Sender<FairTurn>)>,
}

/// Dropping it passes the slot on.
#[derive(Debug)]
pub struct FairTurn {
    turns: FairTurns,
    slot: usize,
}

impl FairTurns {
    pub fn new(limits: TurnLimits) -> Self {
        Self(Arc::new(Mutex::new(TurnTable {
            slots_per_site: limits.slots_per_site.into(),
            holders: vec![None; limits.slots.into()],
            waiting: FairQueue::new(limits.waiting_callers),
        })))
    }

    /// A cancelled wait takes no slot.
    pub async fn take_turn(&self, site: Option<&SiteId>) -> Result<FairTurn, TooManyWaiting> {
        let (caller, turn) = oneshot::channel();
        let queued = self.0.lock().waiting.try_push(site.cloned(), (site.cloned(), caller), 1);
        queued.map_err(|_| TooManyWaiting)?;

        self.grant_next_turn();
        turn.await.map_err(|_| TooManyWaiting)
    }

    /// Each new caller and each freed slot allows at most one more turn.
    fn grant_next_turn(&self) {
        let next = self.0.lock().assign_free_slot();
        // Outside the lock, because the turn of a caller who has just left is dropped here.
        if let Some((slot, caller)) = next {
            drop(caller.send(FairTurn { turns: self.clone(), slot }));
        }
    }
}

impl TurnTable {
    fn assign_free_slot(&mut self) -> Option<(usize, oneshot::Sender<FairTurn>)> {
        let slot = self.holders.iter().position(Option::is_none)?;
        loop {
            let (owner, caller) = self.waiting.pop_next_if(|owner, _| {
                let own_slots = self.holders.iter().flatten().filter(|holder| *holder == owner);
                own_slots.count() < self.slots_per_site
            })?;
            if !caller.is_closed() {
                self.holders[slot] = Some(owner);
                return Some((slot, caller));
            }
        }
    }
}

impl FairTurn {
    /// The lowest slot that was free, so a quiet process uses few connections.
    pub fn slot(&self) -> usize {
        self.slot
    }
}

impl Drop for FairTurn {
    fn drop(&mut self) {
        self.turns.0.lock().holders[self.slot] = None;
        self.turns.grant_next_turn();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use futures::future::BoxFuture;

    fn turns_with(slots: u8) -> FairTurns {
        FairTurns::new(TurnLimits { slots, slots_per_site: 1, waiting_callers: 8 })
    }

    fn ask<'a>(
        turns: &'a FairTurns,
        site: &str,
    ) -> BoxFuture<'a, Result<FairTurn, TooManyWaiting>> {
        let site: SiteId = site.parse().unwrap();
        async move { turns.take_turn(Some(&site)).await }.boxed()
    }

    #[test]
    fn busy_site_leaves_a_slot_to_another() {
        let turns = turns_with(2);
        let _running = ask(&turns, "busy").now_or_never().unwrap();

        (0..8).for_each(|_| assert!(ask(&turns, "busy").now_or_never().is_none()));

        assert!(ask(&turns, "busy").now_or_never().unwrap().is_err());
        assert_eq!(ask(&turns, "quiet").now_or_never().unwrap().unwrap().slot(), 1);
    }

    #[test]
    fn sites_alternate_and_cancelled_callers_lose_no_slot() {
        let turns = turns_with(1);
        let running = ask(&turns, "busy").now_or_never().unwrap();
        let mut callers = ["busy", "busy", "busy", "quiet"].map(|site| ask(&turns, site));
        callers.iter_mut().for_each(|caller| assert!(caller.now_or_never().is_none()));
        let [granted, cancelled, last, quiet] = callers;

        drop(running);
        drop(granted);
        let turn = quiet.now_or_never().unwrap();
        drop(cancelled);
        drop(turn);

        assert!(last.now_or_never().unwrap().is_ok());
    }
}
