//! `frontdesk serve`: production on one machine. It must never turn on a convenience of `dev`.

use super::SingleServer;
use super::acme::{AcmeClient, CERTIFICATE_LINK};
use super::error::SingleServerError;
use crate::cli::{OutputFormat, ServeArgs};
use crate::run::disk_loss::{DiskLossCheck, ask_for_safe_place};
use crate::settings::server_mode::ServerMode;
use crate::settings::{FrontdeskSettings, SettingsError, load_settings, load_settings_over};
use crate::shared::operator_identity::current_operator;
use crate::shared::private_folder::reject_root_in_foreign_folder;
use frontdesk_core::limits::is_load_test_site;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::DiskLossRisk;
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_desk_rpc::desk::Desk as _;
use frontdesk_rpc::tls::TlsIdentity;
use frontdesk_runtime::outbound::NetworkRange;
use frontdesk_runtime::{Restartable, Supervisor};
use rustls::pki_types::DnsName;
use serde::Serialize;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;

const HTTPS_PORT: u16 = 443;

/// Reads the settings twice, because the domain and the proxy decide the defaults of others.
pub(crate) fn load_serve_settings(args: &ServeArgs) -> Result<FrontdeskSettings, SettingsError> {
    let FrontdeskSettings { mut serve, data, backup, .. } = load_settings(&args.settings)?;
    serve.domain = parse_domain(args.domain.as_ref().unwrap_or(&serve.domain))?;
    serve.behind_proxy |= args.behind_proxy;
    let mut defaults = FrontdeskSettings::default();
    defaults.courier.public_url = format!("https://{}", serve.domain);
    defaults.backup.folder = backup.s3.is_none().then(|| data.join("backups"));
    defaults.desk.setup.token = Some(encode_hex(&rand::random::<[u8; 16]>()));
    if serve.behind_proxy {
        defaults.gateway.trusted_proxies = NetworkRange::loopback_ranges();
    } else {
        defaults.gateway.listen = SocketAddr::new(every_address(), HTTPS_PORT);
    }

    let settings = FrontdeskSettings { serve, ..load_settings_over(defaults, &args.settings)? };
    let mode = settings.serve_mode();
    settings.for_mode(mode)
}

pub(crate) fn parse_domain(text: &str) -> Result<String, SettingsError> {
    let domain = text.trim_end_matches('.').to_ascii_lowercase();
    if DnsName::try_from(domain.as_str()).is_ok() {
        return Ok(domain);
    }
    let advice = "set --domain or serve.domain to a name such as support.shop.example, \
                  in ASCII and without https://, port or path";
    Err(SettingsError::Invalid(advice.into()))
}

/// `::` also takes IPv4, but some machines have no IPv6.
fn every_address() -> IpAddr {
    match UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)) {
        Ok(_) => Ipv6Addr::UNSPECIFIED.into(),
        Err(_) => Ipv4Addr::UNSPECIFIED.into(),
    }
}

/// Runs until SIGINT or SIGTERM.
pub(crate) async fn run_serve(
    mut settings: FrontdeskSettings,
    args: &ServeArgs,
) -> Result<(), SingleServerError> {
    reject_root_in_foreign_folder(&settings.data)?;
    let server = SingleServer::start("serve", &settings).await?;
    let desk = &server.roles.desk;
    let data = server.storage.folder.path();
    // A load test may create its site before anybody has used the set-up link.
    // The operator's API needs no such link either.
    let is_of_dev = |site: &Arc<SiteConfig>| {
        !is_load_test_site(&site.id) && !site.id.is_platform() && !site.is_further_site
    };
    if !desk.setup.is_set_up().await? && desk.list_site_configs().await?.iter().any(is_of_dev) {
        return Err(SingleServerError::FolderOfOtherCommand(data.into(), "dev"));
    }
    desk.setup.set_up_from_settings(current_operator()).await?;
    // The link is absent at the first start, and wrong if the settings have changed.
    let _ = std::fs::remove_file(data.join(CERTIFICATE_LINK));
    let mut acme = None;
    if settings.serve_mode() == ServerMode::ServeWithAcme {
        let (client, files) = AcmeClient::prepare(data, &settings.serve)?;
        (acme, settings.gateway.tls) = (Some(client), Some(files));
    }
    let listeners = server.listen(&settings, args.health_listen).await?;
    let url = settings.courier.public_url.trim_end_matches('/');
    let token =
        if desk.setup.is_set_up().await? { None } else { settings.desk.setup.token.as_ref() };
    let announcement = ServeAnnouncement {
        event: "ready",
        setup: token.map(|token| format!("{url}/#setup={token}")),
        url: url.into(),
        listen: listeners.gateway.local_addr(),
        health: listeners.health_address,
        data: data.into(),
        risks: DiskLossCheck::new(&settings, server.storage.desk_store.clone())
            .report_risks()
            .await,
    };
    let text = match args.output {
        OutputFormat::Json => serde_json::to_string(&announcement)?,
        OutputFormat::Text => announcement.to_text(),
    };
    let renewal = Supervisor::new();
    match acme.zip(listeners.gateway.tls_identity()) {
        Some((acme, tls)) => {
            let task = CertificateRenewal { acme, tls, announcement: Some(text) };
            renewal.spawn_isolated("serve.certificate", task);
        }
        None => println!("{text}"),
    }

    server.run_until_stop_signal(&settings, listeners).await;
    Ok(())
}

struct CertificateRenewal {
    acme: AcmeClient,
    tls: TlsIdentity,
    /// Printed after the first attempt, so that its link works at once.
    announcement: Option<String>,
}

impl Restartable for CertificateRenewal {
    async fn run(&mut self) {
        loop {
            let pause = self.acme.renew_if_due(&self.tls).await;
            if let Some(text) = self.announcement.take() {
                println!("{text}");
            }
            tokio::time::sleep(pause).await;
        }
    }
}

#[derive(Serialize)]
struct ServeAnnouncement {
    event: &'static str,
    url: String,
    /// The one-time link, until somebody has used it.
    setup: Option<String>,
    listen: SocketAddr,
    health: SocketAddr,
    data: PathBuf,
    #[serde(skip)]
    risks: Vec<DiskLossRisk>,
}

impl ServeAnnouncement {
    fn to_text(&self) -> String {
        let Self { url, setup, listen, health, data, risks, .. } = self;
        let mut text = format!("\n  Frontdesk is running on {listen}.\n\n");
        text += &format!("  Workspace      {url}/\n");
        text += &format!("  Metrics        http://{health}/metrics\n");
        text += &format!("  Data           {}\n", data.display());
        text += &ask_for_safe_place(risks);
        if let Some(link) = setup {
            text +=
                "\n  Open this link to name your site and create your account. It works once.\n";
            text += &format!("\n  {link}\n");
        }
        text
    }
}
