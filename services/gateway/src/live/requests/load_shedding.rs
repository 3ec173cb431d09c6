//! Takes work off the other roles while messages are late: it drops hints, and asks for slower
//! offers. It must never drop a read mark, because a client repeats one only after it has
//! reconnected. A busy link gathers those anyway (`link.rs` in `rpc`).

use crate::live::client::ConnectedClient;
use frontdesk_proto::v1::{self, client_frame::Request};
use frontdesk_telemetry::LogLimit;

/// Returns true if the request was dropped, and needs only the answer `Done`.
pub(super) fn shed_request(client: &ConnectedClient, request: &Request) -> bool {
    // The end of typing or viewing always goes through, or the others would go on seeing it.
    let is_hint = matches!(
        request,
        Request::Typing(v1::Typing { typing: true, .. })
            | Request::Viewing(v1::Viewing { viewing: true, .. })
    );
    let is_dropped = is_hint && client.shared.overload.must_shed_hints();
    if is_dropped {
        client.shared.metrics.dropped_hints.increment(1);
    }
    is_dropped
}

/// Call it at each start of a chat. The start does not wait for `routing`.
pub(super) fn slow_down_offers_if_late(client: &ConnectedClient) {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    let site = &client.principal().site;
    if !client.shared.overload.take_turn_to_slow_offers(site) {
        return;
    }

    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::info!(
            event = "gateway.offers_slowed",
            %site,
            skipped_lines,
            "answers take too long, letting new visitors wait longer in their queue"
        );
    }
    let routing = client.shared.deps.routing.clone();
    let site = site.clone();
    client.shared.tasks.spawn("gateway.slow_down_offers", async move {
        if let Err(error) = routing.slow_down_offers(&site).await {
            tracing::debug!(%site, %error, "failed to slow down offers, a later start asks again");
        }
    });
}
