//! Limits how many long queries a person and a site run at once: statistics, recorded arrivals,
//! pages of the audit log, and the search, export or erasure of a visitor. All sites share the
//! store's readers for such queries.

use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;

/// The caller keeps the permit until the query has ended, also if it streams its answer.
pub(crate) fn begin_expensive_query(
    shared: &ApiState,
    principal: &Principal,
    peer: PeerAddress,
) -> Result<LimitPermit, ApiError> {
    let requester = peer.signed_in_requester(principal);
    Ok(shared.limiter.hold(Resource::ExpensiveQueries, &requester, 1)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::admin::GrpcAdminService;
    use crate::testing::{GatewayFixture, test_principal, test_supervisor_id};
    use frontdesk_core::principal::UserRole;
    use frontdesk_proto::v1::admin_service_server::AdminService as _;
    use tonic::{Code, Request};
    use uuid::Uuid;

    fn default_request<T: Default>(token: &str) -> Request<T> {
        let mut request = Request::new(T::default());
        request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().unwrap());
        request
    }

    #[tokio::test]
    async fn expensive_queries_are_limited_per_person_and_site() {
        let fixture = GatewayFixture::start().await;
        let (shared, token) = (&fixture.gateway.shared, fixture.supervisor_token());
        let admin = GrpcAdminService::new(shared.clone());
        let count_refused_calls = async || {
            let errors = [
                admin.get_statistics(default_request(&token)).await.err(),
                admin.get_rule_counts(default_request(&token)).await.err(),
                admin.try_rules(default_request(&token)).await.err(),
                admin.list_audit_entries(default_request(&token)).await.err(),
                admin.list_recorded_arrivals(default_request(&token)).await.err(),
                admin.export_visitor(default_request(&token)).await.err(),
                admin.erase_visitor(default_request(&token)).await.err(),
            ];
            errors.iter().flatten().filter(|error| error.code() == Code::ResourceExhausted).count()
        };
        let begin_query = |person| {
            let principal = test_principal(UserRole::Supervisor, person);
            begin_expensive_query(shared, &principal, PeerAddress::default()).unwrap()
        };
        let own_queries = [(); 2].map(|()| begin_query(test_supervisor_id().as_uuid()));
        assert_eq!(count_refused_calls().await, 7);
        drop(own_queries);
        let colleagues_queries = [(); 4].map(|()| begin_query(Uuid::now_v7()));
        assert_eq!(count_refused_calls().await, 7);
        drop(colleagues_queries);
        assert!(admin.list_audit_entries(default_request(&token)).await.is_ok());
    }
}
