//! Prints the addresses and accounts of a started cluster, for a person or a program.

use super::cluster_files::ClusterFiles;
use super::layout::ClusterLayout;
use crate::announcement::{DemoAccount, widget_script_tag};
use crate::cli::OutputFormat;
use serde::Serialize;
use std::path::Path;

/// The site of the demo widget.
pub(super) struct DemoSite {
    pub(super) id: String,
    pub(super) key: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ClusterAnnouncement<'a> {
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

impl<'a> ClusterAnnouncement<'a> {
    pub(super) fn new(
        layout: &ClusterLayout,
        files: &'a ClusterFiles,
        site: &'a DemoSite,
        agents: &'a [DemoAccount],
        processes: &'a Path,
    ) -> Self {
        let gateways = layout.gateway_urls();
        Self {
            event: "ready",
            listen: gateways.first().cloned().unwrap_or_default(),
            gateways,
            site: &site.id,
            site_key: &site.key,
            agents,
            settings: &files.settings_file,
            processes,
            data: &files.folder,
        }
    }

    pub(super) fn print_cluster_announcement(
        &self,
        format: OutputFormat,
    ) -> Result<(), serde_json::Error> {
        match format {
            OutputFormat::Json => println!("{}", serde_json::to_string(self)?),
            OutputFormat::Text => self.print_cluster_announcement_text(),
        }
        Ok(())
    }

    fn print_cluster_announcement_text(&self) {
        println!("\n  A Frontdesk cluster is running.\n");
        for gateway in &self.gateways {
            println!("  Gateway        {gateway}");
        }
        println!("  Demo shop      {}/demo/", self.listen);
        println!("  Workspace      {}/", self.listen);
        println!("  Site           {}   (key {})", self.site, self.site_key);
        println!("  Widget         {}", widget_script_tag(&self.listen, self.site_key));
        for account in self.agents {
            println!("  {account}");
        }
        println!("  Settings file  {}", self.settings.display());
        println!("  Processes      {}", self.processes.display());
        println!("  Logs           {}\n", self.data.join("logs").display());
        println!("  Press Ctrl-C to stop it.\n");
    }
}
