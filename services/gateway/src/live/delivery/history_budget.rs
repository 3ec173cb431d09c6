//! Reads stored events for a client at the pace of its budget. A request of a few bytes asks for a
//! whole chat, so without this a client could fill the gateway's memory and keep its CPU busy.

use crate::live::state::LiveState;
use frontdesk_conversation_rpc::api::sessions::{EventPage, EventPageQuery};
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::slow_steps::MessageStep;
use std::time::Duration;
use tokio::time::Instant;

/// A page ends at about this size. It is spent before the read, so that waiting takes no memory.
const FULL_PAGE_BYTES: u64 = 256 * 1024;
/// Keeps many waiting readers of one network from asking the limiter all the time.
const MIN_BUDGET_PAUSE: Duration = Duration::from_millis(200);

/// Waits while the client is over its budget. The wait ends when the client's connection does.
pub(crate) async fn read_page_within_budget(
    shared: &LiveState,
    requester: &Requester,
    query: EventPageQuery,
) -> Result<EventPage, ApiError> {
    let limiter = &shared.limiter;
    while let Err(rejection) = limiter.spend(Resource::HistoryBytes, requester, FULL_PAGE_BYTES) {
        tokio::time::sleep(rejection.retry_after.max(MIN_BUDGET_PAUSE)).await;
    }
    let conversation = query.conversation;
    let started_at = Instant::now();
    let page = shared.deps.sessions.read_event_page(query).await;
    MessageStep::HistoryRead.report_if_slow(started_at.elapsed(), ("conversation", conversation));
    let bytes = page.as_ref().map_or(0, estimate_json_bytes);
    limiter.correct_spending(Resource::HistoryBytes, requester, FULL_PAGE_BYTES, bytes);
    page
}

/// For a page that is already here. Returns `false` if the client is over its budget.
pub(crate) fn spend_budget_on_page(
    shared: &LiveState,
    requester: &Requester,
    page: &EventPage,
) -> bool {
    shared.limiter.spend(Resource::HistoryBytes, requester, estimate_json_bytes(page)).is_ok()
}

/// JSON is the largest format, because it writes a control character as six bytes.
fn estimate_json_bytes(page: &EventPage) -> u64 {
    let bytes = page.events.iter().flat_map(|event| event.encoded_event.iter());
    bytes.map(|byte| if *byte < b' ' { 6 } else { 1 }).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{GatewayFixture, new_reader};
    use frontdesk_conversation::access::SystemRight;
    use frontdesk_core::ids::Seq;
    use frontdesk_core::principal::UserRole;
    use uuid::Uuid;

    #[tokio::test(start_paused = true)]
    async fn reader_waits_for_the_bytes_that_it_has_read() {
        let fixture = GatewayFixture::start_with_limit("network_history_bytes_per_second", 1).await;
        let visitor = new_reader(UserRole::Visitor, Uuid::now_v7());
        let id = fixture.sessions.start_conversation(&visitor.principal);
        let query = EventPageQuery::forwards(id, SystemRight::Maintenance, Seq::ZERO, 200);
        let read_from = async |address: [u8; 4]| {
            let requester = Requester::from_address(address.into());
            let shared = &fixture.gateway.shared.live;
            read_page_within_budget(shared, &requester, query.clone()).await.unwrap()
        };
        let started_at = Instant::now();
        let page = read_from([192, 0, 2, 1]).await;
        read_from([192, 0, 2, 2]).await;
        assert_eq!(started_at.elapsed().as_secs(), 0);
        read_from([192, 0, 2, 1]).await;
        assert_eq!(started_at.elapsed().as_secs(), estimate_json_bytes(&page));
    }
}
