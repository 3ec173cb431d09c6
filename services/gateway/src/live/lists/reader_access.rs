//! The settings that decide which rows a connection gets. Its lists are opened again when they change.

use frontdesk_core::principal::{Principal, ReadableQueues};
use frontdesk_desk_core::conversations::inbox::{
    AlertReader, InboxFilter, InboxReader, ListAudience, ListIndex, OpenList,
};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_rpc::list_requests::{
    check_lasting_query, parse_list_filter, sorting_from_proto,
};
use frontdesk_proto::v1::ListConversationsRequest;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) struct ReaderAccess {
    site: Arc<SiteConfig>,
    account: Arc<AgentAccount>,
    caller: Principal,
    /// `None` for a supervisor.
    limit: Option<InboxReader>,
}

impl ReaderAccess {
    pub(super) fn new(
        site: &Arc<SiteConfig>,
        caller: &Principal,
        account: &Arc<AgentAccount>,
    ) -> Self {
        // The connection ends soon after a change of its limits. Until then, the newer ones count.
        let role = caller.role.min(account.role);
        let caller = Principal { role, queues: account.readable_queues(site), ..caller.clone() };
        let limit = InboxReader::of_caller(&caller);
        Self { site: site.clone(), account: account.clone(), caller, limit }
    }

    pub(super) fn is_made_from(&self, site: &Arc<SiteConfig>, account: &Arc<AgentAccount>) -> bool {
        Arc::ptr_eq(&self.site, site) && Arc::ptr_eq(&self.account, account)
    }

    pub(super) fn selects_same_rows(&self, other: &Self) -> bool {
        self.limit == other.limit
            && self.account.profile.queues == other.account.profile.queues
            && self.site.tickets.priorities == other.site.tickets.priorities
    }

    pub(super) fn may_list(&self, audience: &ListAudience) -> bool {
        self.limit.as_ref().is_none_or(|reader| reader.may_list(audience))
    }

    pub(super) fn open_list(
        &self,
        index: &mut ListIndex,
        query: &ListConversationsRequest,
    ) -> Result<(OpenList, InboxFilter), ApiError> {
        check_lasting_query(query)?;
        let filter = parse_list_filter(query, &self.site, &self.caller)?;
        Ok((index.open_list(self.account.id, &filter, sorting_from_proto(query.order())), filter))
    }

    pub(super) fn open_alerts(&self, index: &mut ListIndex) -> OpenList {
        let is_supervisor = self.limit.is_none();
        let queues = &ReadableQueues::for_alerts(self.account.role, &self.account.profile.queues);
        index.open_alerts(&AlertReader { agent: self.account.id, queues, is_supervisor })
    }
}
