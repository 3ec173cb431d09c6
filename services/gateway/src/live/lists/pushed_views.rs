//! The views of one connection, and their counts.

use super::reader_access::ReaderAccess;
use frontdesk_desk_core::conversations::inbox::{ListIndex, OpenList};
use frontdesk_proto::v1;

#[derive(Default)]
pub(super) struct PushedViews {
    /// The site's revision of views at the last load. `None` asks for a load.
    pub(super) loaded_revision: Option<u32>,
    definitions: v1::ListViewsResponse,
    /// Empty until they are opened. A view has no list if the site has deleted its priority.
    lists: Vec<Option<OpenList>>,
    /// Empty until the snapshot of these definitions is sent.
    sent_counts: Vec<u32>,
}

impl PushedViews {
    pub(super) fn set_definitions(&mut self, revision: u32, definitions: v1::ListViewsResponse) {
        if definitions != self.definitions {
            *self = Self { definitions, ..Self::default() };
        }
        self.loaded_revision = Some(revision);
    }

    pub(super) fn needs_snapshot(&self) -> bool {
        self.sent_counts.is_empty()
    }

    pub(super) fn forget_access(&mut self) {
        self.lists.clear();
    }

    /// The caller must send the result.
    pub(super) fn take_push(
        &mut self,
        index: &mut ListIndex,
        access: &ReaderAccess,
    ) -> Option<v1::ViewsPush> {
        if self.lists.is_empty() {
            let open =
                |view: &v1::View| Some(access.open_list(index, view.query.as_ref()?).ok()?.0);
            self.lists = self.definitions.views.iter().map(open).collect();
        }
        let count = |list: &mut Option<OpenList>| list.as_mut().map_or(0, |l| index.count_rows(l));
        let unresolved_counts: Vec<u32> = self.lists.iter_mut().map(count).collect();
        if unresolved_counts == self.sent_counts {
            return None;
        }

        let mut views =
            if self.needs_snapshot() { self.definitions.views.clone() } else { Vec::new() };
        for (view, count) in views.iter_mut().zip(&unresolved_counts) {
            view.unresolved_count = *count;
        }
        self.sent_counts.clone_from(&unresolved_counts);
        let unread_reviews = self.definitions.unread_reviews;
        Some(v1::ViewsPush { views, unresolved_counts, unread_reviews })
    }
}
