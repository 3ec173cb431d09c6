//! Gets a token for `frontdesk ctl`.

use crate::cli::GatewaySignInArgs;
use frontdesk_client::grpc_error::error_of_status;
use frontdesk_client::{
    ApiClient, ConnectError, GatewayAddress, GatewayAddressError, TokenClient, TokenError,
};
use frontdesk_proto::v1::{EndOwnSignInRequest, SignInRequest};
use frontdesk_runtime::WithPath as _;
use frontdesk_runtime::text_file::{read_input_line, read_secret_file};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use std::io::{IsTerminal as _, Write as _};
use std::time::Duration;

const SIGN_OUT_DEADLINE: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
pub(crate) enum SignInError {
    #[error(transparent)]
    Address(#[from] GatewayAddressError),
    #[error("{0}; name the server with --target")]
    Open(#[from] ConnectError),
    #[error(transparent)]
    Token(#[from] TokenError),
    #[error("cannot sign in: add --email")]
    NoEmail,
    #[error("cannot sign in: the account has two-factor authentication, add --code")]
    NoCode,
    #[error("cannot read the password: {0}")]
    Password(#[from] std::io::Error),
}

pub(crate) async fn fetch_staff_token(target: &GatewaySignInArgs) -> Result<String, SignInError> {
    let email = target.email.as_deref().ok_or(SignInError::NoEmail)?;
    let mut request = SignInRequest {
        site: target.site.clone(),
        email: email.into(),
        password: read_password(target)?,
        code: target.code.clone().unwrap_or_default(),
        ..Default::default()
    };

    let tokens = TokenClient::connect(&target.gateway_address()?).await?;
    match tokens.request_staff_token(&request).await {
        Err(TokenError::Rejected(status))
            if error_of_status(&status).is_some_and(|e| e.reason == "two_factor_missing") => {}
        answer => return Ok(answer?.token),
    }

    if !std::io::stdin().is_terminal() {
        return Err(SignInError::NoCode);
    }
    eprint!("Code of your authenticator app: ");
    request.code = read_input_line()?;
    Ok(tokens.request_staff_token(&request).await?.token)
}

/// Keeps finished commands out of the list of sign-ins. After a failure the sign-in expires.
pub(crate) async fn sign_out(gateway: &GatewayAddress, token: &str) {
    let end_sign_in = async {
        let api = ApiClient::connect(gateway, token).await.ok()?;
        api.call(EndOwnSignInRequest { sign_in_id: "current".into() }).await.ok()
    };
    let _ = tokio::time::timeout(SIGN_OUT_DEADLINE, end_sign_in).await;
}

/// Reads the password from the file, from `FRONTDESK_PASSWORD`, or from the terminal.
fn read_password(target: &GatewaySignInArgs) -> Result<String, std::io::Error> {
    if let Some(file) = &target.password_file {
        let password = read_secret_file(file).with_path(file)?;
        if password.is_empty() {
            return Err(std::io::Error::other("is empty: put the password into it"))
                .with_path(file);
        }
        return Ok(password);
    }
    if let Ok(password) = std::env::var("FRONTDESK_PASSWORD") {
        return Ok(password);
    }
    let stdin = std::io::stdin();
    if !stdin.is_terminal() {
        return read_input_line();
    }

    let previous_modes = tcgetattr(&stdin)?;
    let mut hidden_input = previous_modes.clone();
    hidden_input.local_modes.remove(LocalModes::ECHO);
    hidden_input.local_modes.insert(LocalModes::ECHONL);
    tcsetattr(&stdin, OptionalActions::Now, &hidden_input)?;
    eprint!("Password: ");
    let password = std::io::stderr().flush().and_then(|()| read_input_line());
    tcsetattr(&stdin, OptionalActions::Now, &previous_modes)?;
    password
}
