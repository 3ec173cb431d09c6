//! `frontdesk cluster check`: finds settings with which a role would not start. It runs before a
//! deployment has its secrets, so it reads no file that the settings name and calls no service.

use crate::cli::SettingsArgs;
use crate::settings::load_settings;
use crate::settings::server_mode::ServerMode;
use crate::shared::collector_client::check_trace_export;
use frontdesk_bus::RedisSettings;
use frontdesk_desk_store::s3::{S3Attachments, S3Settings};
use std::error::Error;

pub(crate) fn check_cluster_settings(args: &SettingsArgs) -> Result<(), Box<dyn Error>> {
    let settings = load_settings(args)?.for_mode(ServerMode::Cluster)?;
    frontdesk_telemetry::init_logs(&settings.log)?;
    check_trace_export(&settings.telemetry.traces)?;
    settings.cluster.check_port_is_protected()?;
    settings.courier.check_public_url()?;
    if let Some(oidc) = &settings.gateway.oidc {
        oidc.validate().map_err(|error| format!("gateway.oidc: {error}"))?;
    }
    if let Some(s3) = settings.attachments.s3 {
        S3Attachments::open(&S3Settings { credentials_file: None, ca: None, ..s3 })?;
    }

    let redis = RedisSettings {
        password: settings.redis.username.as_ref().map(|_| "unknown".into()),
        password_file: None,
        sentinel_password: settings.redis.sentinel_username.as_ref().map(|_| "unknown".into()),
        sentinel_password_file: None,
        ca: None,
        client_cert: None,
        client_key: None,
        ..settings.redis
    };
    redis.validate()?;
    println!("the settings are valid");
    Ok(())
}
