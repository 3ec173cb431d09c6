//! Finds due alarms of a group's sites, and checks again when the conversations' owners have
//! answered.

use crate::due_actions::{ConversationOwnerAnswer, DueActionResult};
use crate::site_group::{CHECK_DELAY, MAX_CHECK_INTERVAL, SiteGroup};
use crate::site_state::SiteState;
use frontdesk_core::conversation::AlarmInputs;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::queue::{DueAction, QueueAlarmSettings};
use frontdesk_core::time::Timestamp;
use std::time::Duration;
use tokio::time::Instant;

impl SiteGroup {
    /// Carries out due alarms, as far as capacity allows.
    pub(crate) fn run_due_alarm_checks(&mut self) {
        let now = Instant::now();
        let timestamp = self.now();
        let is_due = |site: &SiteState| site.next_alarm_check.is_some_and(|at| at <= now);
        for (id, site) in self.sites.iter_mut().filter(|(_, site)| is_due(site)) {
            let free_capacity = self.due_actions.free_capacity(id);
            // Alarms without free capacity are checked again when a running one finishes.
            site.next_alarm_check = None;
            for (conversation, due_actions) in site.take_due_actions(timestamp, free_capacity) {
                self.due_actions.start_due_actions(id, conversation, due_actions);
            }
            if self.due_actions.free_capacity(id) > 0 {
                site.schedule_next_alarm_check(timestamp);
            }
        }
    }

    /// Handles the result for one conversation.
    pub(crate) fn handle_due_action_result(&mut self, result: DueActionResult) {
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

impl SiteState {
    /// Schedules a check for due alarms, at the latest after `delay`.
    pub(crate) fn schedule_alarm_check(&mut self, delay: Duration) {
        let at = Instant::now() + delay;
        self.next_alarm_check =
            Some(self.next_alarm_check.map_or(at, |scheduled| scheduled.min(at)));
    }

    fn schedule_next_alarm_check(&mut self, now: Timestamp) {
        if let Some(next_check) = self.alarm_schedule.next_due_time() {
            let delay = next_check.since(now).to_duration();
            self.schedule_alarm_check(delay.clamp(CHECK_DELAY, MAX_CHECK_INTERVAL));
        }
    }

    fn take_due_actions(
        &mut self,
        now: Timestamp,
        max_conversations: usize,
    ) -> Vec<(ConversationId, Vec<DueAction>)> {
        let mut alarm_schedule = std::mem::take(&mut self.alarm_schedule);
        let due_actions = alarm_schedule.take_due_actions(
            now,
            max_conversations,
            |inputs| self.queue_alarm_settings(inputs),
            |agent| self.find_agent(agent).is_some_and(|view| view.is_online()),
        );
        self.alarm_schedule = alarm_schedule;
        due_actions
    }

    fn queue_alarm_settings(&self, inputs: &AlarmInputs) -> Option<QueueAlarmSettings<'_>> {
        let config = self.queue_config(&inputs.queue)?;
        let tickets = &self.config.as_ref()?.tickets;
        let target = tickets.answer_target(inputs.priority_minutes, config.answer_within);
        Some(QueueAlarmSettings {
            alarms: self.alarm_times.get(&inputs.queue)?.get(&target)?,
            visitor_gone_after: config.visitor_gone_after,
            return_transfer_after: config.return_transfer_after,
            hours: self.opening_hours(config),
        })
    }
}
