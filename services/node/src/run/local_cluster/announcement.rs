//! Prints the addresses and accounts of a started cluster, for a person or a program.

use super::cluster_files::ClusterFiles;
use super::layout::ClusterLayout;
use crate::cli::OutputFormat;
use crate::run::announcement::{DemoAccount, widget_script_tag};
use serde::Serialize;
use std::path::Path;

/// The site of the demo widget.
pub(super) struct DemoSite {
    pub(super) id: String,
    pub(super) key: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ClusterAnnouncement<'a> {
    event: &'static str,
    gateways: Vec<String>,
    /// The first gateway. The field has the same name as in the output of `frontdesk dev`.
    listen: String,
    site: &'a str,
    site_key: &'a str,
    agents: &'a [DemoAccount],
    settings: &'a Path,
    processes: &'a Path,
    data: &'a Path,
}

pub(super) fn announce_cluster(
    layout: &ClusterLayout,
    files: &ClusterFiles,
    site: &DemoSite,
    agents: &[DemoAccount],
    processes: &Path,
    format: OutputFormat,
) -> Result<(), serde_json::Error> {
    let gateways = layout.gateway_urls();
    let ready = ClusterAnnouncement {
        event: "ready",
        listen: gateways.first().cloned().unwrap_or_default(),
        gateways,
        site: &site.id,
        site_key: &site.key,
        agents,
        settings: &files.settings_file,
        processes,
        data: &files.folder,
    };

    if format == OutputFormat::Json {
        println!("{}", serde_json::to_string(&ready)?);
        return Ok(());
    }

    println!("\n  A Frontdesk cluster is running.\n");
    for gateway in &ready.gateways {
        println!("  Gateway        {gateway}");
    }

    println!("  Demo shop      {}/demo/", ready.listen);
    println!("  Workspace      {}/", ready.listen);
    println!("  Site           {}   (key {})", ready.site, ready.site_key);
    println!("  Widget         {}", widget_script_tag(&ready.listen, ready.site_key));
    for account in ready.agents {
        println!("  {account}");
    }

    println!("  Settings file  {}", ready.settings.display());
    println!("  Processes      {}", ready.processes.display());
    println!("  Logs           {}\n", ready.data.join("logs").display());
    println!("  Press Ctrl-C to stop it.\n");
    Ok(())
}
