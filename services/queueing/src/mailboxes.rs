//! Finds the mailbox of a site's group.

use crate::site_group::SiteGroupMessage;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::FairSender;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use tokio::sync::mpsc;

/// The mailboxes of the groups. A site always belongs to the same group.
#[derive(Clone)]
pub(crate) struct SiteGroupMailboxes {
    /// For the reconciler and for changes of ownership.
    pub(crate) mailboxes: Arc<[mpsc::Sender<SiteGroupMessage>]>,
    /// For notifications and requests of other roles. The sites take turns.
    pub(crate) site_mailboxes: Arc<[FairSender<SiteGroupMessage>]>,
}

impl SiteGroupMailboxes {
    pub(crate) fn group_index(&self, site: &SiteId) -> usize {
        let mut hasher = DefaultHasher::new();
        site.hash(&mut hasher);
        // The remainder is less than a length, so it fits into a `usize`.
        (hasher.finish() % self.mailboxes.len() as u64) as usize
    }

    pub(crate) fn mailbox_of_site(&self, site: &SiteId) -> &FairSender<SiteGroupMessage> {
        &self.site_mailboxes[self.group_index(site)]
    }
}
