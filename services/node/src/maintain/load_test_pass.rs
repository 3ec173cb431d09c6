//! `frontdesk load-test-pass`: signs the pass of a load test. It needs only the token keys, so it
//! stores nothing and asks no server.

use crate::cli::LoadTestPassArgs;
use crate::keys::{
    TokenKeysError, build_folder_token_key, find_token_key, load_configured_token_keys,
};
use crate::settings::{SettingsError, load_settings};
use crate::shared::clock::now;
use frontdesk_core::limits::LoadTestPass;
use frontdesk_core::time::Millis;
use frontdesk_gateway::sign_load_test_pass;
use frontdesk_rpc::ApiError;

#[derive(Debug, thiserror::Error)]
pub(crate) enum LoadTestPassError {
    #[error(transparent)]
    Settings(#[from] SettingsError),
    #[error(transparent)]
    Keys(#[from] TokenKeysError),
    #[error(
        "found no token key: name the server's folder with --data, or its settings with --config"
    )]
    NoKey,
    #[error(transparent)]
    Signing(#[from] ApiError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

pub(crate) fn issue_load_test_pass(args: &LoadTestPassArgs) -> Result<(), LoadTestPassError> {
    let mut settings = load_settings(&args.settings)?;
    load_configured_token_keys(&mut settings.gateway)?;
    if settings.gateway.token_keys.is_empty() {
        let secret = find_token_key(&settings.data)?.ok_or(LoadTestPassError::NoKey)?;
        settings.gateway.token_keys.push(build_folder_token_key(&secret));
    }

    let pass = LoadTestPass::new(rand::random(), now() + Millis::from_secs(args.seconds));
    println!("{}", sign_load_test_pass(&settings.gateway.token_keys, pass)?);
    Ok(())
}
