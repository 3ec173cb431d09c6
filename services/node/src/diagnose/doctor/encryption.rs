//! Checks the encryption of stored secrets, and of connections to the database and the broker.

use super::finding::DoctorFinding;
use crate::settings::FrontdeskSettings;
use frontdesk_bus::RedisSettings;
use frontdesk_desk_store::desk::{DeskDatabase, StoreResult, UnreadableSecret};
use frontdesk_store::postgres::PostgresSettings;

pub(super) async fn check_stored_secrets(
    database: &DeskDatabase,
    settings: &FrontdeskSettings,
) -> DoctorFinding {
    let check = "encryption key";
    if let Err(problem) = check_next_start(database, settings).await {
        return DoctorFinding::new_failed(check, problem);
    }

    match find_process_without_active_key(database).await {
        Ok(None) => {
            DoctorFinding::new_passed(check, "fits the database; backups do not contain it")
        }
        Ok(Some(name)) => DoctorFinding::new_failed(check, format!("{name}: {UnreadableSecret}")),
        Err(error) => DoctorFinding::new_failed(check, error.to_string()),
    }
}

/// A running process keeps its keys when their file breaks, so only the file tells.
async fn check_next_start(
    database: &DeskDatabase,
    settings: &FrontdeskSettings,
) -> Result<(), String> {
    // Most roles of a cluster get no key.
    if settings.is_cluster() && !settings.encryption.is_set() {
        return Ok(());
    }

    let keys = settings.encryption.find_secret(&settings.data).map_err(|e| e.to_string())?;
    let started = database.clone().with_encryption_secret(&keys.unwrap_or_default());
    if started.has_active_key().await.map_err(|e| e.to_string())? {
        return Ok(());
    }
    Err(format!("with these settings, {UnreadableSecret}"))
}

async fn find_process_without_active_key(database: &DeskDatabase) -> StoreResult<Option<String>> {
    let Some(active) = database.find_active_key_id().await? else { return Ok(None) };
    let mut holders = database.list_key_holders().await?.into_iter();
    Ok(holders.find(|holder| !holder.keys.usable.contains(&active)).map(|holder| holder.process))
}

pub(super) fn check_redis_encryption(redis: &RedisSettings) -> DoctorFinding {
    evaluate_encryption("redis tls", redis.unencrypted_remote_host(), "TLS is on", |host| {
        format!("the connection to {host} is not encrypted: set redis.tls = true")
    })
}

/// `is_encrypted` describes a real connection, because the URL may leave TLS to the server. It is
/// `None` if no connection could be opened.
pub(super) fn check_postgres_encryption(
    postgres: &PostgresSettings,
    is_encrypted: Option<bool>,
) -> DoctorFinding {
    let advice = "set sslmode=verify-full in postgres.url";
    evaluate_encryption(
        "postgres tls",
        postgres.remote_host_without_verified_tls(),
        "TLS checks the server's certificate",
        |host| match is_encrypted {
            Some(false) => format!(
                "the connection to {host} is not encrypted: turn on TLS in PostgreSQL, and {advice}"
            ),
            Some(true) => format!(
                "the connection to {host} is encrypted, but its certificate is not checked: {advice}"
            ),
            None => format!("these settings do not check the certificate of {host}: {advice}"),
        },
    )
}

/// `unprotected_host` is a server on another machine whose connection lacks `protection`.
pub(super) fn evaluate_encryption<Host>(
    check: &str,
    unprotected_host: Result<Option<Host>, impl ToString>,
    protection: &str,
    describe_problem: impl FnOnce(Host) -> String,
) -> DoctorFinding {
    match unprotected_host {
        Ok(None) => DoctorFinding::new_passed(
            check,
            format!("{protection}, or the server is on this machine"),
        ),
        Ok(Some(host)) => DoctorFinding::new_warning(check, describe_problem(host)),
        Err(error) => DoctorFinding::new_failed(check, error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unencrypted_remote_connections_cause_warnings() {
        let verdicts = |postgres: &str, redis: &str| {
            let postgres = PostgresSettings { url: postgres.into(), ..Default::default() };
            let redis = toml::from_str::<RedisSettings>(redis).unwrap();
            [check_postgres_encryption(&postgres, None), check_redis_encryption(&redis)]
                .map(|finding| finding.verdict)
        };
        use crate::diagnose::doctor::finding::DoctorVerdict::{Fail, Ok, Warn};
        assert_eq!(verdicts("postgresql://u@localhost/f", ""), [Ok, Ok]);
        assert_eq!(verdicts("postgresql://u@db/f", "cluster = ['127.0.0.1', 'r']"), [Warn, Warn]);
        let checked = "postgresql://u@db/f?sslmode=verify-full";
        assert_eq!(verdicts(checked, "sentinels = ['s']\ntls = true"), [Ok, Ok]);
        assert_eq!(verdicts("postgresql://u@db/f?sslmode=yes", "host = 'r'"), [Fail, Warn]);
    }
}
