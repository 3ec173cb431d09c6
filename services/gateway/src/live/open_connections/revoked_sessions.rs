//! Ends connections of ended sign-ins, of signed-out accounts, of revoked API keys, and of deleted or
//! suspended sites. It also ends those whose caller has other limits now, because a connection keeps its `Principal`.

use crate::identity::conversation_links::check_link_not_ended;
use crate::identity::session_basis::SessionBasis;
use crate::live::connection_table::ConnectionLimits;
use crate::live::frames::outbox::Outbox;
use crate::live::state::LiveState;
use frontdesk_core::ids::SiteId;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch, ChangedSites};
use frontdesk_telemetry::WorkCause;
use futures::future::join3;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The change feed reports neither a key that expires, nor a connection that opens during its
/// revocation. A check of the cached sites and accounts finds these.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Runs until the gateway stops.
pub(crate) async fn watch_revoked_sessions(shared: Arc<LiveState>) {
    let feed = shared.deps.desk.change_feed();
    let topics = &[ChangeTopic::Settings, ChangeTopic::Accounts, ChangeTopic::SignIns];
    let mut watch = ChangeWatch::new(feed, topics);
    let after_changes = async {
        loop {
            let closed = close_revoked_sessions(&shared, &watch.changed_sites().await).await;
            watch.confirm_or_retry(closed);
        }
    };

    let regularly = async {
        loop {
            sleep(CHECK_INTERVAL).await;
            if let Err(error) = close_revoked_sessions(&shared, &ChangedSites::All).await {
                tracing::debug!(%error, "failed to load revoked sessions, retrying");
            }
        }
    };
    let regularly = WorkCause::Periodic.apply_to(regularly);
    let watching = join3(after_changes, regularly, watch_closed_sites(&shared));
    shared.stopping.run_until_cancelled(watching).await;
}

/// Needs no regular check, because a Hello reads its site after it has entered the table.
async fn watch_closed_sites(shared: &LiveState) {
    let mut watch = ChangeWatch::new(shared.deps.desk.change_feed(), &[ChangeTopic::Settings]);
    loop {
        let closed = apply_site_changes(shared, &watch.changed_sites().await).await;
        watch.confirm_or_retry(closed);
    }
}

/// Admitting a site again also gives its new limits to the connections that stay.
async fn apply_site_changes(shared: &LiveState, sites: &ChangedSites) -> Result<(), ApiError> {
    for id in shared.connection_table.connected_sites(|site| sites.contains(site)) {
        let site = shared.deps.find_site(&id).await?;
        if site.is_none_or(|site| shared.admit_site(&site).is_err()) {
            shared.connection_table.close_site(&id);
        }
    }
    Ok(())
}

/// A site that cannot be read does not hold up the others. Returns the first error.
async fn close_revoked_sessions(shared: &LiveState, sites: &ChangedSites) -> Result<(), ApiError> {
    let mut result = Ok(());
    for site in shared.connection_table.sites_with_staff() {
        if sites.contains(&site) {
            result = result.and(close_signed_out_accounts(shared, &site).await);
        }
    }
    for site in shared.connection_table.sites_with_api_keys() {
        if sites.contains(&site) {
            result = result.and(close_revoked_keys(shared, &site).await);
        }
    }
    for limits in shared.connection_table.list_connection_limits() {
        if sites.contains(&limits.site) {
            result = result.and(close_if_limits_changed(shared, &limits).await);
        }
    }
    result
}

/// The client reconnects at once, and the owners check its subscriptions again.
async fn close_if_limits_changed(
    shared: &LiveState,
    limits: &ConnectionLimits,
) -> Result<(), ApiError> {
    let Some(site) = shared.deps.find_site(&limits.site).await? else { return Ok(()) };
    let has_changed = if site.privacy.limit_agents_to_own_queues {
        let account = shared.deps.find_account(&limits.site, limits.agent).await?;
        account.is_some_and(|account| account.readable_queues(&site) != limits.queues)
    } else {
        limits.queues.is_limited()
    };

    if has_changed {
        limits.outbox.request_close(CloseCode::AccessChanged);
    }
    Ok(())
}

async fn close_signed_out_accounts(shared: &LiveState, site: &SiteId) -> Result<(), ApiError> {
    let revocations = shared.deps.desk.list_token_revocations(site).await?;
    shared.connection_table.close_signed_out_accounts(site, &revocations);
    Ok(())
}

async fn close_revoked_keys(shared: &LiveState, site: &SiteId) -> Result<(), ApiError> {
    let keys = shared.deps.find_site(site).await?.map(|site| site.sign_in.api_key_revocations());
    let is_revoked = |id| keys.as_ref().is_none_or(|keys| keys.is_revoked(id, shared.now()));
    shared.connection_table.close_revoked_api_keys(site, is_revoked);
    Ok(())
}

/// The connection of an email's link asks `sessions` instead, in a task that ends soon after it.
pub(crate) fn close_when_link_ends(
    live: &Arc<LiveState>,
    basis: &SessionBasis,
    outbox: &Arc<Outbox>,
) {
    let SessionBasis::ConversationLink { .. } = basis else { return };
    let shared = live.clone();
    let basis = basis.clone();
    let outbox = Arc::downgrade(outbox);
    live.tasks.spawn("gateway.link_check", async move {
        while shared.stopping.run_until_cancelled(sleep(CHECK_INTERVAL)).await.is_some() {
            let Some(outbox) = outbox.upgrade() else { return };
            if let Err(ApiError::Unauthenticated(_)) = check_link_not_ended(&shared, &basis).await {
                return outbox.request_close(CloseCode::TokenRejected);
            }
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::tokens::TokenContent;
    use crate::testing::{
        GatewayFixture, demo_site, hmac_key, request_transcript_status, system_time,
        test_principal, test_token_key,
    };
    use frontdesk_core::principal::UserRole;
    use frontdesk_core::time::Millis;
    use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
    use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyId, ApiKeyScope};
    use frontdesk_fakes::test_agent_id;
    use frontdesk_proto::v1::RefreshToken;
    use frontdesk_proto::v1::client_frame::Request;
    use frontdesk_proto::v1::server_frame::Frame;
    use frontdesk_runtime::changes::{Change, ChangeVersion};

    const SIGNED_OUT: Option<u16> = Some(4205);
    const TOKEN_REJECTED: Option<u16> = Some(4200);

    #[tokio::test]
    async fn signed_out_account_is_disconnected_and_its_tokens_rejected() {
        let fixture = GatewayFixture::start().await;
        let mut visitor = fixture.connect_with_json(fixture.new_visitor_token()).await;
        let mut agent = fixture.connect(fixture.agent_token()).await;
        fixture.desk.announce(ChangeTopic::Accounts).await;
        assert_eq!(request_transcript_status(&fixture, &fixture.agent_token()).await, 404);
        fixture.desk.change_accounts(|account| account.token_generation = 1);

        // A token that is renewed just before the sign-out keeps the generation of the connection.
        let refresh = Request::RefreshToken(RefreshToken::default());
        let Frame::TokenRefreshed(fresh) = agent.send_and_wait(refresh.clone()).await else {
            panic!("not refreshed")
        };

        fixture.desk.announce(ChangeTopic::Accounts).await;
        assert_eq!(agent.wait_for_close_code().await, SIGNED_OUT);
        assert!(matches!(visitor.send_and_wait(refresh).await, Frame::TokenRefreshed(_)));
        for token in [fixture.agent_token(), fixture.supervisor_token(), fresh.token] {
            assert_eq!(request_transcript_status(&fixture, &token).await, 401);
            assert_eq!(fixture.close_code_after_hello(token).await, TOKEN_REJECTED);
        }

        let mut fresh_client =
            fixture.connect_with_json(fixture.agent_token_of_generation(1)).await;
        fixture.desk.announce(ChangeTopic::Accounts).await;
        let answer = fresh_client.send_and_wait(Request::ListTeam(Default::default())).await;
        assert!(matches!(answer, Frame::Team(_)), "{answer:?}");
    }

    #[tokio::test]
    async fn sign_in_that_another_gateway_has_ended_ends_here_with_its_renewed_tokens() {
        let fixture = GatewayFixture::start().await;
        let shared = &fixture.gateway.shared.live;
        let principal = &test_principal(UserRole::Agent, test_agent_id().as_uuid());
        let grant =
            TokenContent { principal, basis: &SessionBasis::SignIn(SignInId(1)), generation: 0 };
        let token =
            shared.token_issuer.issue(grant, system_time(), Millis::from_mins(10)).unwrap().token;
        let mut agent = fixture.connect(fixture.agent_token()).await;
        agent.send_and_wait(Request::RefreshToken(RefreshToken { token })).await;
        let renewed = agent.send_and_wait(Request::RefreshToken(RefreshToken::default())).await;
        let Frame::TokenRefreshed(renewed) = renewed else { panic!("not refreshed") };

        fixture.desk.change_accounts(|account| account.sign_ins.last_id = SignInId(1));
        fixture.desk.announce(ChangeTopic::Accounts).await;
        assert_eq!(agent.wait_for_close_code().await, SIGNED_OUT);
        assert_eq!(fixture.close_code_after_hello(renewed.token).await, TOKEN_REJECTED);
    }

    #[tokio::test]
    async fn api_key_that_another_gateway_has_revoked_ends_here() {
        let fixture = GatewayFixture::start().await;
        fixture.desk.change_accounts(|account| account.profile.bot = true);
        let shared = &fixture.gateway.shared.live;
        let bot = test_principal(UserRole::Agent, test_agent_id().as_uuid());
        let [revoked_token, other_token] = [1, 2].map(|id| {
            let basis =
                SessionBasis::ApiKey { id: ApiKeyId(id), scopes: [ApiKeyScope::Read].into() };
            let grant = TokenContent { principal: &bot, basis: &basis, generation: 0 };
            shared.token_issuer.issue(grant, system_time(), Millis::from_mins(10)).unwrap().token
        });
        let mut revoked = fixture.connect_with_json(revoked_token.clone()).await;
        let mut other = fixture.connect_with_json(other_token).await;
        fixture.desk.change_config(|site| site.sign_in.last_api_key_id = ApiKeyId(1));
        fixture.desk.announce(ChangeTopic::Settings).await;
        assert_eq!(revoked.wait_for_close_code().await, SIGNED_OUT);
        assert_eq!(request_transcript_status(&fixture, &revoked_token).await, 401);
        let answer = other.send_and_wait(Request::ListTeam(Default::default())).await;
        assert!(matches!(answer, Frame::Team(_)), "{answer:?}");
    }

    #[tokio::test]
    async fn visitor_of_a_deleted_site_is_disconnected_and_rejected() {
        let fixture = GatewayFixture::start().await;
        let token = fixture.new_visitor_token();
        let mut visitor = fixture.connect(token.clone()).await;

        fixture.desk.change_config(|site| site.id = "successor".parse().unwrap());
        let change =
            Change { site: demo_site(), topic: ChangeTopic::Settings, version: ChangeVersion(0) };
        fixture.gateway.shared.live.deps.desk.change_feed().announce(&[change]).await;

        assert_eq!(request_transcript_status(&fixture, &token).await, 401);
        assert_eq!(fixture.close_code_after_hello(token).await, TOKEN_REJECTED);
        assert_eq!(visitor.wait_for_close_code().await, TOKEN_REJECTED);
    }

    #[tokio::test]
    async fn connection_ends_when_its_token_key_is_removed() {
        let fixture = GatewayFixture::start().await;
        let keyring = fixture.gateway.token_keyring();
        let other_key = hmac_key("other", 9);
        let mut renewed = fixture.connect_with_json(fixture.new_visitor_token()).await;
        let mut outdated = fixture.connect(fixture.new_visitor_token()).await;
        keyring.replace_keys(&[other_key.clone(), test_token_key()]).unwrap();

        // This connection continues with the new key; the other one ends.
        let refreshed = renewed.send_and_wait(Request::RefreshToken(RefreshToken::default())).await;
        assert!(matches!(refreshed, Frame::TokenRefreshed(_)));
        assert!(keyring.replace_keys(&[]).is_err());

        keyring.replace_keys(&[other_key]).unwrap();
        assert_eq!(outdated.wait_for_close_code().await, TOKEN_REJECTED);
        let refreshed = renewed.send_and_wait(Request::RefreshToken(RefreshToken::default())).await;
        assert!(matches!(refreshed, Frame::TokenRefreshed(_)));
        assert_eq!(request_transcript_status(&fixture, &fixture.new_visitor_token()).await, 401);
    }

    #[tokio::test]
    async fn connection_with_token_from_after_the_sign_out_stays_open() {
        let fixture = GatewayFixture::start().await;
        let mut agent = fixture.connect(fixture.agent_token()).await;
        let token = fixture.agent_token_of_generation(1);
        let refreshed = agent.send_and_wait(Request::RefreshToken(RefreshToken { token })).await;
        assert!(matches!(refreshed, Frame::TokenRefreshed(_)), "{refreshed:?}");
        fixture.desk.change_accounts(|account| account.token_generation = 1);
        fixture.desk.announce(ChangeTopic::Accounts).await;
        let answer = agent.send_and_wait(Request::ListTeam(Default::default())).await;
        assert!(matches!(answer, Frame::Team(_)), "{answer:?}");
    }
}
