//! Explains to a supervisor to which queue the site's rules send a visit, and why.

use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use frontdesk_core::principal::Principal;
use frontdesk_core::queue::routes::{self, VisitContext};
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use tonic::Status;

pub(crate) async fn explain_queue_choice(
    shared: &ApiState,
    principal: &Principal,
    request: v1::ExplainQueueChoiceRequest,
) -> Result<v1::ExplainQueueChoiceResponse, Status> {
    let v1::ExplainQueueChoiceRequest {
        page,
        language,
        attributes,
        first_message: text,
        channel,
        at,
    } = request;
    let now = match &at {
        None => shared.now(),
        Some(at) => timestamp_from_proto(at)
            .ok_or_else(|| Status::invalid_argument("at is not a valid time"))?,
    };
    let call = shared.deps.desk.find_site_config(&principal.site);
    let site = with_deadline(CALL_DEADLINE, "desk", call)
        .await
        .map_err(|e| error_to_client_grpc_status(&e))?;
    let site = site.ok_or_else(|| Status::not_found("the site does not exist"))?;
    let attributes = attributes.into_iter().map(|(k, v)| (k.into(), v.into())).collect();
    let visit = VisitContext {
        page: &page,
        language: &language,
        attributes: &attributes,
        text: &text,
        channel: &channel,
        now,
        calendars: &site.calendars,
    };
    let routed = routes::choose_route(&site.routes, &visit);
    let missed = routed.rejected_routes.iter().map(|(route, condition)| v1::RejectedRoute {
        route: route.name.clone(),
        failed_condition: condition.to_string(),
    });
    Ok(v1::ExplainQueueChoiceResponse {
        queue: routed.route.map_or(&site.default_queue, |route| &route.queue).to_string(),
        route: routed.route.map_or_else(String::new, |route| route.name.clone()),
        rejected_routes: missed.collect(),
        extra_priority_minutes: routed.route.map_or(0, |route| route.priority_minutes),
    })
}
