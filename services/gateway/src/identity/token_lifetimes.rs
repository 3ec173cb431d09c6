//! Decides how long a token is valid. No token of an agent or supervisor outlives their session,
//! so a stolen token cannot be renewed for ever. A token that nobody renews ends earlier, at the
//! idle limit.

use crate::settings::GatewaySettings;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};

/// The times of a connection's current token.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TokenTimes {
    pub(crate) signed_in_at: Timestamp,
    pub(crate) expires_at: Timestamp,
}

/// The lifetime of the first token of a session.
pub(crate) fn token_lifetime(settings: &GatewaySettings, role: UserRole) -> Millis {
    match role {
        UserRole::Visitor => Millis::from_secs(settings.visitor_token_seconds),
        _ => Millis::from_mins(settings.agent_idle_minutes.min(settings.agent_session_hours * 60)),
    }
}

/// The lifetime of a token that replaces the current one. `None` when the current one already lasts
/// until the end of the session.
pub(crate) fn renewed_token_lifetime(
    settings: &GatewaySettings,
    role: UserRole,
    current: TokenTimes,
    now: Timestamp,
) -> Option<Millis> {
    let lifetime = token_lifetime(settings, role);
    if role == UserRole::Visitor {
        return Some(lifetime);
    }
    let session_end = staff_session_end(settings, current.signed_in_at);
    (current.expires_at < session_end).then(|| lifetime.min(session_end.since(now)))
}

/// Neither a renewal nor a new password makes a sign-in younger.
pub(crate) fn is_recent_sign_in(
    settings: &GatewaySettings,
    signed_in_at: Timestamp,
    now: Timestamp,
) -> bool {
    now.since(signed_in_at) < Millis::from_secs(settings.recent_sign_in_seconds)
}

pub(crate) fn staff_session_end(settings: &GatewaySettings, signed_in_at: Timestamp) -> Timestamp {
    signed_in_at + Millis::from_mins(settings.agent_session_hours * 60)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::session_basis::SessionBasis;
    use crate::identity::tokens::TokenContent;
    use crate::testing::{GatewayFixture, system_time, test_principal};
    use frontdesk_fakes::test_agent_id;
    use frontdesk_proto::v1::{self, client_frame::Request, server_frame::Frame};

    #[tokio::test]
    async fn staff_session_is_not_extended_beyond_its_greatest_age() {
        let fixture = GatewayFixture::start().await;
        let issuer = &fixture.gateway.shared.token_issuer;
        let now = system_time();
        let signed_in_at = Timestamp::from_millis((now.as_millis() / 1_000 - 23 * 3_600) * 1_000);
        let agent = test_principal(UserRole::Agent, test_agent_id().as_uuid());
        let grant =
            TokenContent { principal: &agent, basis: &SessionBasis::Ordinary, generation: 0 };
        let old = issuer.issue_in_session(grant, signed_in_at, now, Millis::from_mins(10)).unwrap();
        let refresh = Request::RefreshToken(v1::RefreshToken::default());

        let mut first = fixture.connect_with_json(old.token).await;
        let Frame::TokenRefreshed(last) = first.send_and_wait(refresh.clone()).await else {
            panic!("not refreshed")
        };
        let expires_at = issuer.verify(&last.token, now).unwrap().expires_at;
        assert_eq!(expires_at, signed_in_at + Millis::from_mins(24 * 60));
        let second = fixture.connect_with_json(last.token).await;
        for mut client in [first, second] {
            assert_eq!(client.rejection_of(refresh.clone()).await, v1::ErrorCode::Unauthenticated);
        }
    }

    #[test]
    fn visitor_session_has_no_greatest_age() {
        let settings = GatewaySettings::default();
        let now = system_time();
        let current = TokenTimes { signed_in_at: Timestamp::ZERO, expires_at: now };
        assert!(renewed_token_lifetime(&settings, UserRole::Visitor, current, now).is_some());
    }
}
