//! Restarts one role while the others go on, by a panic in all its tasks that can start again.
//! Queueing has no such task, so only a crash restarts it.

use frontdesk_runtime::supervision::{self, Policy, find_fatal_failure, list_supervised_tasks};
use std::collections::BTreeMap;
use std::panic;

pub(crate) const RESTARTABLE_ROLES: [&str; 6] =
    ["courier", "desk", "gateway", "presence", "routing", "sessions"];

/// The number of panics, by the name of the task.
#[derive(Default)]
pub(crate) struct InjectedPanics(BTreeMap<&'static str, usize>);

impl InjectedPanics {
    pub(crate) fn restart_role(&mut self, role: &str) {
        for task in list_supervised_tasks() {
            if task.name.starts_with(role) && task.policy != Policy::Vital {
                *self.0.entry(task.name).or_default() += supervision::inject_panic(task.name);
            }
        }
    }

    pub(crate) fn assert_no_other_task_failed(&self) {
        assert_eq!(find_fatal_failure(), None);
        for task in list_supervised_tasks() {
            let injected = self.0.get(task.name).copied().unwrap_or_default();
            assert!(task.restarts <= injected as u64, "a task has failed: {task:?}");
        }
    }
}

/// The panics of 256 shards would bury the story.
pub(crate) fn hide_injected_panics() {
    let print_panic = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !panic.to_string().contains("injected") {
            print_panic(panic);
        }
    }));
}
