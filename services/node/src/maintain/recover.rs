//! `frontdesk recover`: repairs the loss of an encryption key or two-factor authentication. It
//! works on the database itself, so it needs no account, and the server may keep running.

use crate::cli::{RecoverCommand, SettingsArgs};
use crate::keys::encryption::reset_token_key_copy;
use crate::settings::server_mode::ServerMode;
use crate::settings::{FrontdeskSettings, SettingsError, load_settings};
use crate::shared::clock::now;
use crate::shared::desk_schemas::all_desk_schemas;
use crate::shared::operator_identity::current_operator;
use crate::shared::private_folder::reject_root_in_foreign_folder;
use frontdesk_core::ids::SiteId;
use frontdesk_desk::{DeskError, StandaloneDesk, reset_unreadable_webhook_secrets};
use frontdesk_desk_store::desk::{DeskDatabase, DeskStoreError, KeyHolder, KeyRotationError};
use frontdesk_desk_store::sqlite::{find_outdated_state, has_no_database};
use frontdesk_store::postgres::PostgresOpenError;
use frontdesk_store::sqlite::{DataFolder, SqliteOpenError};

#[derive(Debug, thiserror::Error)]
pub(crate) enum RecoverError {
    #[error(transparent)]
    Settings(#[from] SettingsError),
    #[error("{0}: name the server's folder with --data, or its settings with --config")]
    NoDataFolder(SqliteOpenError),
    #[error(transparent)]
    Sqlite(#[from] SqliteOpenError),
    #[error(transparent)]
    Postgres(#[from] PostgresOpenError),
    #[error(transparent)]
    Store(#[from] DeskStoreError),
    #[error(transparent)]
    Keys(#[from] KeyRotationError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error(
        "these settings lack the encryption key that the database needs, so nothing was reset: run \
         this command with the server's settings or, if the key is lost, add --key-is-lost"
    )]
    KeyNotDeclaredLost,
    #[error(
        "{0} has used another encryption key in the last minute, so nothing was reset: run this \
         command with its settings, or stop it first"
    )]
    KeyInUse(String),
    #[error("the data is of an older version: start the server, which backs it up and upgrades it")]
    NotUpgraded,
    #[error("the data folder has neither journal.db nor desk.db: restore a backup")]
    NoDatabase,
    #[error("several sites have an account with this address: choose one with --site")]
    SeveralAccounts,
}

pub(crate) async fn run_recover(command: RecoverCommand) -> Result<(), RecoverError> {
    match command {
        RecoverCommand::Secrets { key_is_lost, settings } => {
            recover_secrets(&load_settings(&settings)?, key_is_lost).await
        }
        RecoverCommand::Account { email, site, password, settings } => {
            recover_account(&load_settings(&settings)?, &email, site, password).await
        }
    }
}

/// Rejects half of a cluster's settings, with which a command would change a data folder instead.
pub(crate) async fn open_installation(
    args: &SettingsArgs,
) -> Result<(FrontdeskSettings, DeskDatabase), RecoverError> {
    let settings = load_settings(args)?;
    let mode = if settings.is_cluster() { ServerMode::Cluster } else { settings.serve_mode() };
    let settings = settings.for_mode(mode)?;

    reject_root_in_foreign_folder(&settings.data)?;
    let database = open_desk_database(&settings).await?;
    Ok((settings, database))
}

/// Opens the desk's database beside the processes that use it, without the encryption key.
pub(crate) async fn open_desk_database(
    settings: &FrontdeskSettings,
) -> Result<DeskDatabase, RecoverError> {
    Ok(if settings.is_cluster() {
        DeskDatabase::open_postgres(&settings.postgres, &all_desk_schemas()).await?
    } else if find_outdated_state(&settings.data, &all_desk_schemas())?.is_some() {
        return Err(RecoverError::NotUpgraded);
    } else {
        let folder =
            DataFolder::open_unlocked(&settings.data).map_err(RecoverError::NoDataFolder)?;
        // Opening would create an empty database, and the next start would take that for the real one.
        if has_no_database(&settings.data) {
            return Err(RecoverError::NoDatabase);
        }
        DeskDatabase::open_sqlite(&folder, &all_desk_schemas())?
    })
}

async fn recover_secrets(
    settings: &FrontdeskSettings,
    key_is_lost: bool,
) -> Result<(), RecoverError> {
    reject_root_in_foreign_folder(&settings.data)?;
    let database = open_desk_database(settings).await?;
    let found = settings.encryption.find_secret(&settings.data)?.unwrap_or_default();
    let database = database.with_encryption_secret(&found);

    // A shell may just lack the variable with the server's key, so a missing key is no decision.
    if !database.has_active_key().await? {
        if let Some(process) = find_process_with_active_key(settings, &database).await? {
            return Err(RecoverError::KeyInUse(process));
        }
        if !key_is_lost {
            return Err(RecoverError::KeyNotDeclaredLost);
        }
    }

    let secret = if settings.is_cluster() {
        settings.encryption.required_secret()?
    } else {
        settings.encryption.find_or_create_secret(&settings.data)?
    };
    let database = database.with_encryption_secret(&secret);
    database.load_encryption_keys(&secret, now()).await?;
    let own = database.held_keys();
    if !own.usable.contains(&own.in_use) {
        return Err(KeyRotationError::UnusableKey(own.in_use).into());
    }

    // With any other keys, this command would remove secrets that a process can read.
    let mut holders = list_running_holders(settings, &database).await?.into_iter();
    if let Some(other) = holders.find(|holder| holder.keys != own) {
        return Err(RecoverError::KeyInUse(other.process));
    }

    let desk = StandaloneDesk::new(database.clone(), &settings.desk).await?;
    for (site, _) in database.list_site_versions().await? {
        for webhook in reset_unreadable_webhook_secrets(&desk, &site, &current_operator()).await? {
            println!("The webhook {webhook} of the site {site} needs a new secret.");
        }
        for channel in database.find_site(&site).await?.iter().flat_map(|s| &s.value.channels) {
            if frontdesk_courier::decrypt_channel_values(&database, &site, channel).is_none() {
                println!("Enter the settings of the channel {} of {site} again.", channel.name);
            }
        }
    }

    for account in desk.sign_ins.reset_unreadable_two_factors(current_operator()).await? {
        println!(
            "{} of the site {} must set up two-factor authentication again.",
            account.email, account.site
        );
    }

    if !settings.is_cluster() && reset_token_key_copy(&settings.data, &database)? {
        println!(
            "After a restore without the key, everybody must sign in again, and each site needs a \
             new identity secret."
        );
    }
    database.activate_encryption_key(&own.in_use).await?;
    println!("All remaining secrets are readable. Start Frontdesk, unless it runs.");
    println!("Earlier backups need the old key. Save the new key, and make a backup now.");
    Ok(())
}

async fn find_process_with_active_key(
    settings: &FrontdeskSettings,
    database: &DeskDatabase,
) -> Result<Option<String>, RecoverError> {
    let active = database.find_active_key_id().await?.unwrap_or_default();
    let mut holders = list_running_holders(settings, database).await?.into_iter();
    Ok(holders.find(|holder| holder.keys.usable.contains(&active)).map(|holder| holder.process))
}

async fn list_running_holders(
    settings: &FrontdeskSettings,
    database: &DeskDatabase,
) -> Result<Vec<KeyHolder>, RecoverError> {
    let mut holders = database.list_key_holders().await?;
    if settings.is_cluster() {
        holders.retain(|holder| holder.is_running(now()));
    } else if !DataFolder::is_locked(&settings.data) {
        holders.clear();
    }
    Ok(holders)
}

async fn recover_account(
    settings: &FrontdeskSettings,
    email: &str,
    chosen_site: Option<SiteId>,
    resets_password: bool,
) -> Result<(), RecoverError> {
    let desk = StandaloneDesk::new(open_desk_database(settings).await?, &settings.desk).await?;
    let site = match (chosen_site, desk.accounts.list_sites_of_email(email).await?.as_slice()) {
        (Some(site), _) => site,
        (None, [site]) => site.clone(),
        (None, []) => return Err(DeskError::NotFound("account").into()),
        (None, _) => return Err(RecoverError::SeveralAccounts),
    };
    desk.sign_ins.reset_two_factor(&site, email, current_operator()).await?;
    println!("{email} of the site {site} is signed out, and has no two-factor authentication now.");

    if desk.accounts.appoint_missing_administrator(&site, email, current_operator()).await? {
        println!("The site had no enabled administrator, so this account is one now.");
    }
    let accounts = desk.list_accounts(&site).await?;
    if accounts.iter().any(|account| account.disabled && account.email.eq_ignore_ascii_case(email))
    {
        println!("The account is disabled, and cannot sign in until an administrator enables it.");
    }
    if resets_password {
        let password = desk.accounts.reset_password(&site, email, current_operator()).await?;
        println!("Sign in with a browser within 7 days, and then choose your own password.");
        println!("New password: {}", password.reveal());
    }
    Ok(())
}
