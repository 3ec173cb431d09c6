//! Tests that a stolen token is not enough for a sensitive call, and that denied calls are recorded.

use super::tests::{call, sample_route};
use crate::identity::session_basis::SessionBasis;
use crate::identity::tokens::TokenContent;
use crate::testing::{GatewayFixture, system_time, test_principal};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_fakes::test_supervisor_id;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_fakes::test_agent_id;
use frontdesk_proto::v1::Sensitivity;

/// A token that was renewed just now.
fn administrator_token(fixture: &GatewayFixture, minutes_since_sign_in: u64) -> String {
    let principal = test_principal(UserRole::Administrator, test_supervisor_id().as_uuid());
    let grant =
        TokenContent { principal: &principal, basis: &SessionBasis::Ordinary, generation: 0 };
    let now = system_time();
    let signed_in_at = Timestamp::from_millis(now.as_millis() - minutes_since_sign_in * 60_000);
    let issuer = &fixture.gateway.shared.token_issuer;
    issuer.issue_in_session(grant, signed_in_at, now, Millis::from_mins(60)).unwrap().token
}

#[tokio::test]
async fn sensitive_methods_need_a_recent_sign_in() {
    let fixture = GatewayFixture::start_with_settings(|settings| {
        settings.unlimited_networks = vec!["0.0.0.0/0".parse().unwrap()];
    })
    .await;
    let [recent, old] = [29, 31].map(|minutes| administrator_token(&fixture, minutes));
    let mut checked = 0;

    for method in api_methods().unwrap() {
        if matches!(method.rules.sensitivity(), Sensitivity::Unspecified | Sensitivity::ByHandler) {
            continue;
        }
        let route = sample_route(method);

        // This may begin a series, which the old token must not join.
        assert_ne!(call(&fixture, &recent, &route, "").await.status, 403, "{route}");
        let rejection = call(&fixture, &old, &route, "").await.json();

        assert_eq!(rejection["reason"], "recent_sign_in_required", "{route}: {rejection}");
        assert_eq!(rejection["details"]["email"], "sam@example.com");
        checked += 1;
    }
    assert!(checked > 15, "{checked}");
}

#[tokio::test]
async fn desk_learns_whether_the_sign_in_is_recent() {
    let fixture = GatewayFixture::start().await;
    for (minutes, is_recent) in [(29, true), (31, false)] {
        let token = administrator_token(&fixture, minutes);

        call(&fixture, &token, "POST /v1/configuration:apply", "").await;

        let forwarded = fixture.desk.forwarded_calls.lock().pop().unwrap();
        assert_eq!(forwarded.has_recent_sign_in, is_recent);
    }
}

#[tokio::test]
async fn denied_calls_of_the_staff_are_audited_but_fill_no_log() {
    let fixture = GatewayFixture::start().await;

    for token in [fixture.new_visitor_token(), fixture.agent_token()] {
        for _ in 0..12 {
            assert_eq!(call(&fixture, &token, "GET /v1/apiKeys", "").await.status, 403);
        }
    }

    let entries = fixture.desk.audit_entries();
    assert_eq!(entries.len(), 10);
    for entry in entries {
        assert_eq!((entry.action, entry.author.id), (AuditAction::DENIED_CALL, test_agent_id()));
        assert_eq!(entry.subject, "ListApiKeys");
    }
}
