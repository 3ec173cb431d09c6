//! The task of a group. It takes the messages of its mailbox, and runs the checks that are due.

use crate::check_intervals::UNSERVED_RECHECK_DELAY;
use crate::due_actions::{ConversationOwnerAnswer, DueActionResult};
use crate::site_group::{SiteGroup, SiteGroupMessage};
use crate::site_state::SiteState;
use frontdesk_rpc::FairReceiver;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

impl SiteGroup {
    /// Runs until `stop`. No state must be saved, because all of it is derived from the
    /// conversations.
    pub(crate) async fn run_site_group(
        mut self,
        mut mailbox: mpsc::Receiver<SiteGroupMessage>,
        mut site_mailbox: FairReceiver<SiteGroupMessage>,
    ) {
        loop {
            let next_position_update = self.next_position_update_time();
            let next_unserved_check =
                self.sites.values().filter_map(|site| site.next_unserved_check).min();
            let next_alarm_check =
                self.sites.values().filter_map(|site| site.next_alarm_check).min();
            tokio::select! {
                message = mailbox.recv() => match message {
                    Some(message) => self.handle_group_message(message),
                    None => return,
                },
                Some(message) = site_mailbox.recv() => {
                    // A request must not overtake the listing after which its shard became ready.
                    while let Ok(earlier) = mailbox.try_recv() {
                        self.handle_group_message(earlier);
                    }
                    self.handle_group_message(message);
                }
                () = sleep_until(next_position_update.unwrap_or_else(Instant::now)),
                    if next_position_update.is_some() => self.send_due_position_updates(),
                () = sleep_until(next_unserved_check.unwrap_or_else(Instant::now)),
                    if next_unserved_check.is_some() => self.run_due_unserved_checks(),
                () = sleep_until(next_alarm_check.unwrap_or_else(Instant::now)),
                    if next_alarm_check.is_some() => self.run_due_alarm_checks(),
                Some(site) = self.unserved_commands.next_finished_command() => self.schedule_unserved_check(&site, UNSERVED_RECHECK_DELAY),
                Some(result) = self.due_actions.next_result() => self.handle_due_action_result(result),
            }
        }
    }

    /// Carries out due alarms, as far as capacity allows.
    fn run_due_alarm_checks(&mut self) {
        let now = Instant::now();
        let timestamp = self.now();
        let reachability = self.clock.reachability_at(timestamp);
        let is_due = |site: &SiteState| site.next_alarm_check.is_some_and(|at| at <= now);
        for (id, site) in self.sites.iter_mut().filter(|(_, site)| is_due(site)) {
            let free_capacity = self.due_actions.free_capacity(id);
            // Alarms without free capacity are checked again when a running one finishes.
            site.next_alarm_check = None;
            let due = site.take_due_actions(reachability, timestamp, free_capacity);
            for (conversation, due_actions) in due {
                self.due_actions.start_due_actions(id, conversation, due_actions);
            }
            if self.due_actions.free_capacity(id) > 0 {
                site.schedule_next_alarm_check(timestamp);
            }
        }
    }

    /// Handles the result for one conversation.
    fn handle_due_action_result(&mut self, result: DueActionResult) {
        let now = self.now();
        if let Some(site) = self.sites.get_mut(&result.site) {
            match result.owner_answer {
                ConversationOwnerAnswer::CurrentState(summary) => {
                    site.alarm_schedule.apply_owner_answer(&summary, now);
                }
                ConversationOwnerAnswer::NotFound => {
                    site.alarm_schedule.remove_conversation(result.conversation)
                }
                ConversationOwnerAnswer::CheckAgain => {}
            }
        }
        // There is capacity for another alarm, of any site.
        self.sites.values_mut().for_each(|site| site.schedule_next_alarm_check(now));
    }
}
