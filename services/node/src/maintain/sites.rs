//! `frontdesk sites`: creates, lists and deletes sites. It works on the database itself, so it
//! needs the operator's access, and no account of a site can do the same.

use crate::cli::{CreateSiteArgs, DeleteSiteArgs, OutputFormat, SettingsArgs, SitesCommand};
use crate::ctl::printing::table::print_table;
use crate::maintain::recover::{RecoverError, open_installation};
use crate::shared::clock::now;
use crate::shared::operator_identity::current_operator;
use crate::shared::plural::format_count;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Millis;
use frontdesk_desk::{DeskError, SiteRecords, StandaloneDesk};
use frontdesk_desk_store::desk::{DeskDatabase, DeskStoreError};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const PROGRESS_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// A desk looks for work every 5 seconds.
const MAX_IDLE_TIME: Millis = Millis::from_secs(20);
const MAX_FAILED_ATTEMPTS: usize = 3;
/// The tables that a summary names, each with its noun.
const MAIN_TABLES: [(&str, &str); 5] = [
    ("inbox", "conversation"),
    ("customers", "customer"),
    ("attachments", "file"),
    ("accounts", "account"),
    ("articles", "article"),
];

#[derive(Debug, thiserror::Error)]
pub(crate) enum SitesError {
    #[error(transparent)]
    Open(#[from] RecoverError),
    #[error(transparent)]
    Store(#[from] DeskStoreError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("no site has the name {0}: see `frontdesk sites list`")]
    UnknownSite(SiteId),
    #[error("nothing was deleted: type the name of the site, or pass --confirm {0}")]
    NotConfirmed(SiteId),
    #[error("the site is closed, but its data is still there: start Frontdesk, which deletes it")]
    NoDesk,
    #[error("the site is closed, and Frontdesk keeps trying to delete its data: {0}")]
    Unfinished(String),
}

pub(crate) async fn run_sites_command(command: SitesCommand) -> Result<(), SitesError> {
    match command {
        SitesCommand::Create(args) => create_site(&args).await,
        SitesCommand::List { output, settings } => list_sites(&settings, output).await,
        SitesCommand::Delete(args) => delete_site(&args).await,
    }
}

async fn open_desk(args: &SettingsArgs) -> Result<(DeskDatabase, StandaloneDesk), RecoverError> {
    let (settings, database) = open_installation(args).await?;
    Ok((database.clone(), StandaloneDesk::new(database, &settings.desk).await?))
}

async fn create_site(args: &CreateSiteArgs) -> Result<(), SitesError> {
    let CreateSiteArgs { name, admin_email, .. } = args;
    let (_, desk) = open_desk(&args.settings).await?;
    let title = args.title.as_deref().unwrap_or(name.as_str());
    let (site, password) =
        desk.setup.create_site(name, title, admin_email, current_operator()).await?;

    if site.id != *name {
        eprintln!("A deleted site had the name {name}, so this one is {}.", site.id);
    }
    let password = password.reveal();
    match args.output {
        OutputFormat::Text => {
            println!("Site           {}   (key {})", site.id, site.widget_key);
            println!("Administrator  {admin_email}   (password {password})");
            println!("Sign in with a browser within 7 days, and then choose your own password.");
            if site.is_further_site {
                println!("To let it use your mail servers, add its domain to desk.domain_grants.");
            }
        }
        OutputFormat::Json => {
            let created = json!({
                "site": site.id,
                "siteKey": site.widget_key,
                "email": admin_email,
                "password": password,
            });
            println!("{created}");
        }
    }
    Ok(())
}

async fn list_sites(settings: &SettingsArgs, output: OutputFormat) -> Result<(), SitesError> {
    let (database, desk) = open_desk(settings).await?;
    let mut rows: Vec<[String; 4]> = Vec::new();
    for stored in database.list_sites().await? {
        let site = stored.value;
        let state = if site.terms.is_suspended { "suspended" } else { "active" };
        if !site.id.is_platform() {
            rows.push([site.id.to_string(), state.into(), site.widget_key, site.title]);
        }
    }
    for deletion in desk.list_unfinished_site_deletions().await? {
        rows.push([deletion.site.to_string(), "deleting".into(), String::new(), String::new()]);
    }

    let rows = rows.into_iter();
    match output {
        OutputFormat::Text => {
            print_table(&["SITE", "STATE", "KEY", "TITLE"], rows.map(Vec::from).collect());
        }
        OutputFormat::Json => {
            let fields = ["site", "state", "siteKey", "title"];
            let sites = rows.map(|row| BTreeMap::from_iter(fields.into_iter().zip(row)));
            println!("{}", json!({ "sites": Vec::from_iter(sites) }));
        }
    }
    Ok(())
}

async fn delete_site(args: &DeleteSiteArgs) -> Result<(), SitesError> {
    let site = &args.name;
    let (database, desk) = open_desk(&args.settings).await?;
    let has_begun = database.is_site_deleted(site).await?;
    if !has_begun && database.find_site(site).await?.is_none() {
        return Err(SitesError::UnknownSite(site.clone()));
    }

    let unfinished = desk.list_unfinished_site_deletions().await?;
    if has_begun && unfinished.iter().all(|deletion| deletion.site != *site) {
        println!("The site {site} is already deleted.");
        return Ok(());
    }

    println!("The site {site} has {}.", describe_rows(database.count_site_rows(site).await?));
    if args.dry_run {
        println!("This was a dry run. Nothing was deleted.");
        return Ok(());
    }
    if !has_begun {
        confirm_site_name(args)?;
        desk.begin_site_deletion(site, current_operator()).await?;
    }

    println!("Frontdesk closes the site and deletes its data, also if you stop this command.");
    wait_for_site_deletion(&desk, site).await?;
    println!("The site {site} is deleted. Its audit log and earlier backups remain.");
    Ok(())
}

fn describe_rows(mut counts: BTreeMap<String, u64>) -> String {
    let main =
        MAIN_TABLES.map(|(table, noun)| format_count(counts.remove(table).unwrap_or(0), noun));
    format!("{} and {}", main.join(", "), format_count(counts.values().sum::<u64>(), "other row"))
}

fn confirm_site_name(args: &DeleteSiteArgs) -> Result<(), SitesError> {
    let mut typed = args.confirm.clone().unwrap_or_default();
    if args.confirm.is_none() {
        eprint!("This cannot be undone. Type the name of the site to delete it: ");
        typed = frontdesk_runtime::text_file::read_input_line()?;
    }
    if typed.trim() != args.name.as_str() {
        return Err(SitesError::NotConfirmed(args.name.clone()));
    }
    Ok(())
}

pub(crate) async fn wait_for_site_deletion(
    desk: &SiteRecords,
    site: &SiteId,
) -> Result<(), SitesError> {
    let began_at = now();
    let mut failed_attempts = BTreeSet::new();
    loop {
        let deletions = desk.list_unfinished_site_deletions().await?;
        let Some(own) = deletions.iter().find(|one| one.site == *site) else { return Ok(()) };
        if let Some(error) = &own.last_error
            && failed_attempts.insert(own.due_at)
            && failed_attempts.len() == MAX_FAILED_ATTEMPTS
        {
            return Err(SitesError::Unfinished(error.clone()));
        }
        // A desk may be busy with another site.
        if deletions.iter().all(|one| one.due_at.max(began_at) + MAX_IDLE_TIME < now()) {
            return Err(SitesError::NoDesk);
        }
        tokio::time::sleep(PROGRESS_CHECK_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::desk_schemas::all_desk_schemas;
    use frontdesk_store::sqlite::DataFolder;

    #[tokio::test]
    async fn deletion_knows_the_tables_of_all_roles() {
        let temp = tempfile::tempdir().unwrap();
        let folder = DataFolder::lock(temp.path()).unwrap();
        let database = DeskDatabase::open_sqlite(&folder, &all_desk_schemas()).unwrap();
        let site = "shop".parse().unwrap();

        database.delete_site_rows(&site).await.unwrap();

        let counts = database.count_site_rows(&site).await.unwrap();
        assert!(MAIN_TABLES.iter().all(|(table, _)| counts.contains_key(*table)));
    }
}
