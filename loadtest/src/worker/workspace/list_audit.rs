//! Compares a workspace's pushed lists and counts with the server's answers, and with the agent's
//! own events. A push may be on its way, so only a difference that stays is a violation.

use super::tab::SimulatedTab;
use frontdesk_proto::v1;

const COMPARISONS_FOR_VIOLATION: u32 = 6;

/// The server's answers for all that a workspace shows.
pub(super) struct LoadedLists {
    pub(super) views: Vec<v1::View>,
    pub(super) pages: Vec<v1::ListConversationsResponse>,
}

#[derive(Default)]
pub(super) struct ListAudit {
    comparison_count: u32,
    /// Every comparison so far has found these.
    differences: Vec<String>,
}

impl ListAudit {
    /// Returns the violations, or `None` if it needs another comparison.
    pub(super) fn compare_lists(
        &mut self,
        tab: &SimulatedTab,
        loaded: &LoadedLists,
    ) -> Option<Vec<String>> {
        let mut found = find_tab_differences(tab, loaded);
        found.retain(|one| self.comparison_count == 0 || self.differences.contains(one));
        self.comparison_count += 1;

        if found.is_empty() || self.comparison_count == COMPARISONS_FOR_VIOLATION {
            return Some(found);
        }
        self.differences = found;
        None
    }
}

fn find_tab_differences(tab: &SimulatedTab, loaded: &LoadedLists) -> Vec<String> {
    let mut differences: Vec<String> = tab.chats.describe_unlisted_changes().collect();
    if !tab.has_current_lists() {
        differences.push("a list has not arrived".to_owned());
    }

    for (index, (list, page)) in tab.lists.iter().zip(&loaded.pages).enumerate() {
        let found = list.find_differences(page);
        differences.extend(found.iter().map(|difference| format!("list {index} {difference}")));
    }

    for v1::View { view_id, unresolved_count, .. } in &loaded.views {
        match tab.views.iter().find(|view| view.view_id == *view_id).map(|v| v.unresolved_count) {
            Some(shown) if shown == *unresolved_count => {}
            Some(shown) => {
                differences.push(format!("view {view_id} counts {shown} of {unresolved_count}"));
            }
            None => differences.push(format!("view {view_id} is missing")),
        }
    }
    differences
}
