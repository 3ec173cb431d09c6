//! `frontdesk ctl bots` and `frontdesk ctl identity`. A new key or secret is the only text on
//! standard output, so that a script can store it.

use crate::cli::{ApiKeyScopeArgument, BotsCommand, IdentityCommand, OutputFormat};
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table::print_table;
use crate::ctl::printing::terminal::replace_control_characters;
use frontdesk_core::time::Millis;
use frontdesk_desk_rpc::convert::enums::scope_from_proto;
use frontdesk_proto::convert::{duration_to_proto, timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{self, ApiKeyScope};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::time::{Duration, SystemTime};

pub(crate) async fn run_bots_command(
    api: &ApiClient,
    output: OutputFormat,
    command: BotsCommand,
) -> Result<(), CtlError> {
    match command {
        BotsCommand::Create { bot, scopes, queues, capacity, expires_in } => {
            let scopes = scopes.into_iter().map(|scope| scope_to_proto(scope).into()).collect();
            let lifetime = expires_in
                .map(|lifetime| Millis::from_secs(lifetime.as_secs().min(u32::MAX.into())));
            let expires_at = lifetime.map(|time| timestamp_to_proto(SystemClock.now() + time));
            let request = v1::CreateApiKeyRequest { bot, scopes, queues, capacity, expires_at };
            let answer = api.call(request).await?;
            print_answer(output, &answer, |created| {
                let key = created.key.as_ref().map(describe_api_key).unwrap_or_default();
                eprintln!("Created {key}. Store it now: Frontdesk cannot show it again.");
                println!("{}", created.api_key);
            })
        }
        BotsCommand::Keys => {
            print_answer(output, &api.call(v1::ListApiKeysRequest {}).await?, |list| {
                let rows = list.keys.iter().map(api_key_row).collect();
                print_table(
                    &["ID", "BOT", "EMAIL", "SCOPES", "CREATED", "EXPIRES", "LAST USED", "CREATOR"],
                    rows,
                );
            })
        }
        BotsCommand::Revoke { key_id } => {
            let request = v1::RevokeApiKeyRequest { key_id };
            print_answer(output, &api.call(request).await?, |key| {
                println!("{} is revoked", describe_api_key(key));
            })
        }
    }
}

pub(crate) async fn run_identity_command(
    api: &ApiClient,
    output: OutputFormat,
    command: IdentityCommand,
) -> Result<(), CtlError> {
    match command {
        IdentityCommand::CreateSecret { expire_others_in } => {
            let expire_others_in = expire_others_in.map(duration_to_proto);
            let answer = api.call(v1::CreateIdentitySecretRequest { expire_others_in }).await?;
            print_answer(output, &answer, |created| {
                let id = created.identity_secret.as_ref().map_or("", |secret| &secret.id);
                eprintln!("Created secret {id}. Store it now: Frontdesk does not show it again.");
                println!("{}", created.secret);
            })
        }
        IdentityCommand::Secrets => {
            print_answer(output, &api.call(v1::ListIdentitySecretsRequest {}).await?, |list| {
                let rows = list.identity_secrets.iter().map(identity_secret_row).collect();
                print_table(&["ID", "CREATED", "EXPIRES", "TOKEN KEY"], rows);
            })
        }
        IdentityCommand::RemoveSecret { secret_id } => {
            let request = v1::RemoveIdentitySecretRequest { secret_id };
            print_answer(output, &api.call(request).await?, |secret| {
                println!("secret {} is removed", secret.id);
            })
        }
    }
}

fn scope_to_proto(scope: ApiKeyScopeArgument) -> ApiKeyScope {
    match scope {
        ApiKeyScopeArgument::Read => ApiKeyScope::Read,
        ApiKeyScopeArgument::Send => ApiKeyScope::Send,
        ApiKeyScopeArgument::Configure => ApiKeyScope::Configure,
        ApiKeyScopeArgument::Email => ApiKeyScope::Email,
        ApiKeyScopeArgument::ConversationsRead => ApiKeyScope::ConversationsRead,
        ApiKeyScopeArgument::ConversationsWrite => ApiKeyScope::ConversationsWrite,
        ApiKeyScopeArgument::CustomersRead => ApiKeyScope::CustomersRead,
        ApiKeyScopeArgument::CustomersWrite => ApiKeyScope::CustomersWrite,
        ApiKeyScopeArgument::Reports => ApiKeyScope::Reports,
        ApiKeyScopeArgument::Agents => ApiKeyScope::Agents,
        ApiKeyScopeArgument::Privacy => ApiKeyScope::Privacy,
        ApiKeyScopeArgument::Import => ApiKeyScope::Import,
        ApiKeyScopeArgument::Articles => ApiKeyScope::Articles,
        ApiKeyScopeArgument::Audit => ApiKeyScope::Audit,
        ApiKeyScopeArgument::Offboarding => ApiKeyScope::Offboarding,
        ApiKeyScopeArgument::Mailboxes => ApiKeyScope::Mailboxes,
        ApiKeyScopeArgument::Relay => ApiKeyScope::Relay,
        ApiKeyScopeArgument::Notes => ApiKeyScope::Notes,
        ApiKeyScopeArgument::ArticlesRead => ApiKeyScope::ArticlesRead,
    }
}

fn describe_api_key(key: &v1::ApiKey) -> String {
    format!("key {} of {}", key.id, key.email)
}

fn api_key_row(key: &v1::ApiKey) -> Vec<String> {
    let scopes: Vec<&str> =
        key.scopes().filter_map(scope_from_proto).map(|scope| scope.as_str()).collect();
    let remark = if key.creator_lost_access { " (no longer an administrator)" } else { "" };
    vec![
        key.id.clone(),
        key.bot.as_ref().map(|bot| replace_control_characters(&bot.name)).unwrap_or_default(),
        key.email.clone(),
        scopes.join(","),
        format_time(key.created_at.as_ref()),
        format_time(key.expires_at.as_ref()),
        format_time(key.last_used_at.as_ref()),
        format!("{}{remark}", key.creator_email),
    ]
}

fn identity_secret_row(secret: &v1::IdentitySecret) -> Vec<String> {
    let remark =
        if secret.token_key_removed { " (removed, so the secret is rejected)" } else { "" };
    vec![
        secret.id.clone(),
        format_time(secret.created_at.as_ref()),
        format_time(secret.expires_at.as_ref()),
        format!("{}{remark}", secret.token_key),
    ]
}

pub(crate) fn format_time(time: Option<&ProtoTimestamp>) -> String {
    let Some(time) = time.and_then(timestamp_from_proto) else { return "-".into() };
    let time = SystemTime::UNIX_EPOCH + Duration::from_millis(time.as_millis());
    humantime::format_rfc3339_seconds(time).to_string()
}
