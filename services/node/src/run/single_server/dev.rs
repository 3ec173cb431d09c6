//! `frontdesk dev`: one process with a demo site, a mailbox and local origins, for trials only.

use super::SingleServer;
use super::error::SingleServerError;
use crate::cli::{DemoAccountsArgs, DevArgs};
use crate::keys;
use crate::run::announcement::DevAnnouncement;
use crate::run::demo_accounts::prepare_demo_accounts;
use crate::run::single_server::samples::sample_shop::{
    connect_sample_card, connect_sample_sign_in,
};
use crate::run::single_server::samples::sample_week::import_sample_week;
use crate::settings::server_mode::ServerMode;
use crate::settings::{FrontdeskSettings, SettingsError, load_settings};
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_gateway::{DemoSettings, GatewayStartError};
use frontdesk_runtime::outbound::PrivateEndpoint;
use std::sync::Arc;
use tokio::net::TcpListener;

pub(crate) fn load_dev_settings(args: &DevArgs) -> Result<FrontdeskSettings, SettingsError> {
    load_settings(&args.settings)?.for_mode(ServerMode::Dev)
}

/// Runs until SIGINT or SIGTERM.
pub(crate) async fn run_dev(
    mut settings: FrontdeskSettings,
    args: &DevArgs,
) -> Result<(), SingleServerError> {
    let dev_url = settings.courier.dev_url.insert(Arc::default()).clone();
    settings.courier.private_endpoints.get_or_insert_with(PrivateEndpoint::all_of_this_machine);
    settings.gateway.loopback_origins = true;
    settings.gateway.grpc_reflection = true;
    let server = SingleServer::start("dev", &settings).await?;
    let desk = &server.roles.desk;
    let data = server.storage.folder.path();
    if desk.setup.is_set_up().await? {
        return Err(SingleServerError::FolderOfOtherCommand(data.into(), "serve"));
    }

    // The passwords are printed only by the start that creates them, so that start must not fail
    // later because another program has the port.
    let address = settings.gateway.listen;
    let probe = TcpListener::bind(address).await;
    drop(probe.map_err(|source| GatewayStartError::Listen { address, source })?);

    let site = desk.setup.ensure_dev_site().await?;
    let is_first_start = site.accounts.iter().all(|account| account.password.is_some());
    let is_new_sample = is_first_start && !args.empty;
    if is_new_sample {
        import_sample_week(&server, &site).await?;
    }

    let DemoAccountsArgs { output, reset_passwords, extra_agents } = args.accounts;
    let accounts =
        prepare_demo_accounts(desk, site.accounts, reset_passwords, extra_agents).await?;
    if settings.courier.smtp_url.is_empty() {
        settings.gateway.mailbox_key =
            Some(encode_hex(&keys::derive_dev_key(data, "mailbox")?[..16]));
    }

    let site_key = &site.site.widget_key;
    settings.gateway.demo.get_or_insert(DemoSettings { site_key: site_key.clone() });
    settings.gateway.demo_shop_seed =
        connect_sample_sign_in(&server, &site.site, is_new_sample).await?;
    let listeners = server.listen(&settings, args.health_listen).await?;
    // The courier would not trust the certificate of a trial.
    if settings.gateway.tls.is_none() {
        let gateway = listeners.gateway.local_addr();
        connect_sample_card(&server, &site.site, gateway, is_new_sample).await?;
    }

    let scheme = if settings.gateway.tls.is_some() { "https" } else { "http" };
    let url = dev_url.get_or_init(|| format!("{scheme}://{}", listeners.gateway.local_addr()));
    DevAnnouncement::new(
        url.clone(),
        listeners.health_address,
        site.site.id.as_str(),
        site_key,
        &accounts,
        data,
    )
    .with_mailbox_key(settings.gateway.mailbox_key.clone())
    .print_dev_announcement(output)?;
    server.run_until_stop_signal(&settings, listeners).await;
    Ok(())
}
