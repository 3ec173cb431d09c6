//! Creates the site that belongs to a pass of `frontdesk load-test-pass`, and deletes it after the
//! test. If this process is killed, the server deletes the site when the pass expires.

use crate::random::generate_secret;
use crate::scenario::LoadSettings;
use crate::test_accounts::{TestAccount, TestAccounts};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_client::{ApiClient, GatewayAddress};
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1;
use std::time::{Duration, SystemTime};
use tonic::{Code, Status};

/// Longer than the server's own deadline, so that its error arrives.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
/// The test may have overloaded the server, and a new pod's network may need a moment.
const MAX_ATTEMPTS: usize = 5;
const PAUSE_BETWEEN_ATTEMPTS: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
pub enum TemporarySiteError {
    #[error("cannot create the test's site: {}", .0.message())]
    Create(Status),
    #[error("cannot delete the test's site, so the server does that when the pass expires: {}", .0.message())]
    Delete(Status),
    #[error("the pass has expired, and its site is gone: make a new one with more --seconds")]
    PassExpired,
    #[error(
        "the pass expires in {left} s, but the run takes {needed} s: make a new one with more --seconds"
    )]
    PassTooShort { left: u64, needed: u32 },
}

/// The server deletes the site when the pass expires, which a run would take for a failure of the
/// server. A text that names no expiry is left to the server, which also checks the signature.
pub fn check_pass_lasts(pass: &str, needed_seconds: u32) -> Result<(), TemporarySiteError> {
    let Some(expires_at) = read_pass_expiry(pass) else { return Ok(()) };
    let Ok(left) = expires_at.duration_since(SystemTime::now()) else {
        return Err(TemporarySiteError::PassExpired);
    };
    if left.as_secs() < needed_seconds.into() {
        return Err(TemporarySiteError::PassTooShort {
            left: left.as_secs(),
            needed: needed_seconds,
        });
    }
    Ok(())
}

/// A pass is a JWT, whose second part holds the claims.
fn read_pass_expiry(pass: &str) -> Option<SystemTime> {
    let claims = URL_SAFE_NO_PAD.decode(pass.split('.').nth(1)?).ok()?;
    let claims: serde_json::Value = serde_json::from_slice(&claims).ok()?;
    SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(claims["exp"].as_u64()?))
}

#[derive(Debug)]
pub struct TemporarySite {
    gateways: Vec<GatewayAddress>,
    pub accounts: TestAccounts,
}

impl TemporarySite {
    /// Each address must have the pass. The site gets the accounts that this load needs.
    pub async fn create_site(
        gateways: &[GatewayAddress],
        load: &LoadSettings,
    ) -> Result<Self, TemporarySiteError> {
        // Such a scenario makes its supervisors out of agents.
        let promoted = if load.site.promote_supervisors { load.supervisors.count } else { 0 };
        let password = generate_secret();
        let request = v1::CreateLoadTestSiteRequest {
            agent_count: load.agents.count + promoted,
            supervisor_count: load.supervisors.count - promoted,
            password: password.clone(),
        };
        let created = call_in_turn(gateways, request).await.map_err(TemporarySiteError::Create)?;

        let to_account =
            |(email, role)| TestAccount { role, email, password: Some(password.clone()) };
        let mut agents: Vec<_> = created.account_roles.into_iter().map(to_account).collect();
        // A run uses the last accounts first, and the administrator's address sorts before all others.
        agents.sort_by(|one, other| one.email.cmp(&other.email));
        let accounts = TestAccounts { site: created.site, site_key: created.site_key, agents };
        Ok(Self { gateways: gateways.to_vec(), accounts })
    }

    pub async fn delete_site(&self) -> Result<(), TemporarySiteError> {
        let deleted = call_in_turn(&self.gateways, v1::DeleteLoadTestSiteRequest {}).await;
        deleted.map(drop).map_err(TemporarySiteError::Delete)
    }
}

/// Both calls are safe to repeat, because the pass names the site.
async fn call_in_turn<R: UnaryRequest + Clone>(
    gateways: &[GatewayAddress],
    request: R,
) -> Result<R::Answer, Status> {
    let mut failure = Status::unavailable("there is no gateway");
    for (attempt, gateway) in gateways.iter().cycle().take(MAX_ATTEMPTS).enumerate() {
        if attempt > 0 {
            tokio::time::sleep(PAUSE_BETWEEN_ATTEMPTS).await;
        }
        let api = ApiClient::connect_lazily(gateway)
            .map_err(|error| Status::invalid_argument(error.to_string()))?;
        match api.with_deadline(CALL_TIMEOUT).call(request.clone()).await {
            Err(status) if !is_final_rejection(status.code()) => {
                failure = Status::new(status.code(), format!("{gateway}: {}", status.message()));
            }
            answer => return answer,
        }
    }
    Err(failure)
}

fn is_final_rejection(code: Code) -> bool {
    matches!(code, Code::InvalidArgument | Code::FailedPrecondition | Code::NotFound)
}
