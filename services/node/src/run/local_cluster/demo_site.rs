//! Creates the demo site of a cluster, for `frontdesk cluster up` and for `frontdesk cluster demo`,
//! which works with any cluster's database.

use super::announcement::DemoSite;
use super::cluster_files::write_private_file;
use super::error::LocalClusterError;
use super::temporary_site::{remove_temporary_site, run_command_to_its_end};
use crate::cli::{DemoSiteArgs, OutputFormat};
use crate::run::announcement::DemoAccount;
use crate::run::demo_accounts;
use crate::settings::FrontdeskSettings;
use crate::shared::desk_schemas::all_desk_schemas;
use frontdesk_core::ids::SiteId;
use frontdesk_desk::{DeskSettings, PasswordCost, StandaloneDesk};
use frontdesk_desk_core::access::identity::page_origins::OriginRule;
use frontdesk_desk_store::desk::DeskDatabase;
use serde::Serialize;
use std::io::{self, Write as _};

/// The default name of the site.
pub(super) const DEFAULT_SITE_NAME: &str = "demo";

/// The site and accounts to create.
pub(super) struct DemoSiteSpec<'a> {
    pub(super) site: &'a SiteId,
    /// Additional pages that may show the widget, besides the gateways' own.
    pub(super) origins: &'a [OriginRule],
    pub(super) reset_passwords: bool,
    pub(super) extra_agents: u32,
    pub(super) password_cost: PasswordCost,
}

/// The accounts in the format that the load test reads.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct DemoAccountsOutput<'a> {
    site: &'a str,
    site_key: &'a str,
    agents: &'a [DemoAccount],
}

pub(super) async fn create_demo_site(
    store: DeskDatabase,
    spec: DemoSiteSpec<'_>,
) -> Result<(DemoSite, Vec<DemoAccount>), LocalClusterError> {
    let settings = DeskSettings { password_cost: spec.password_cost, ..DeskSettings::default() };
    let desk = StandaloneDesk::new(store, &settings).await?;
    let site = desk.setup.ensure_example_site(spec.site, spec.origins).await?;
    let id = site.site.id.to_string();
    let key = site.site.widget_key.clone();
    let DemoSiteSpec { reset_passwords, extra_agents, .. } = spec;
    let accounts =
        demo_accounts::prepare_demo_accounts(&desk, site.accounts, reset_passwords, extra_agents)
            .await?;
    Ok((DemoSite { id, key }, accounts))
}

/// Creates the demo site in the configured database, and prints how to sign in.
pub(crate) async fn create_and_print_demo_site(
    settings: &FrontdeskSettings,
    args: &DemoSiteArgs,
) -> Result<(), LocalClusterError> {
    let store = DeskDatabase::open_postgres(&settings.postgres, &all_desk_schemas()).await?;
    if !args.temporary {
        return create_site_and_run_command(store, &args.site, args).await;
    }
    // The name is new, so that the removal cannot hit a real site.
    let site = format!("{}-{:08x}", args.site, rand::random::<u32>()).parse()?;
    let result = create_site_and_run_command(store.clone(), &site, args).await;
    let removal = remove_temporary_site(&store, &site).await;
    match &removal {
        Ok(()) => eprintln!("removed the site {site}"),
        Err(error) => eprintln!("cannot remove the site {site}: {error}"),
    }
    result.and(removal)
}

async fn create_site_and_run_command(
    store: DeskDatabase,
    site: &SiteId,
    args: &DemoSiteArgs,
) -> Result<(), LocalClusterError> {
    let spec = DemoSiteSpec {
        site,
        origins: &args.origin,
        reset_passwords: args.reset_passwords,
        extra_agents: args.extra_agents,
        password_cost: PasswordCost::default(),
    };

    let (site, accounts) = create_demo_site(store, spec).await?;
    let text = match args.output {
        OutputFormat::Json => {
            let output =
                DemoAccountsOutput { site: &site.id, site_key: &site.key, agents: &accounts };
            serde_json::to_string(&output)? + "\n"
        }
        OutputFormat::Text => format_demo_site(&site, &accounts),
    };

    match &args.output_file {
        Some(file) => write_private_file(file, &text)?,
        None => io::stdout().write_all(text.as_bytes())?,
    }
    run_command_to_its_end(&args.command).await
}

fn format_demo_site(site: &DemoSite, accounts: &[DemoAccount]) -> String {
    let mut text = format!("Site           {}   (key {})\n", site.id, site.key);
    for account in accounts {
        text += &format!("{account}\n");
    }
    text
}
