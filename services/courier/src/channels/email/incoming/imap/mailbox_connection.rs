//! Makes a connection of an administrator's request, and tries it. The desk stores the result.

use super::site_mailboxes::check_imap_login;
use crate::channels::email::mailboxes::{MailboxSecrets, SiteMailbox};
use crate::channels::email::oauth::EmailTokens;
use crate::channels::email::outgoing::check_smtp_login;
use crate::{CourierContext, EmailOauthSettings};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::incoming::MailboxCursor;
use frontdesk_desk_core::channels::email::mailbox::{
    MailEncryption, MailEndpoint, MailOauthClient, MailboxConnection, is_this_machine,
};
use frontdesk_desk_rpc::channels::ChannelProblem;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use frontdesk_runtime::outbound::{OutboundClient, OutboundPurpose};

const MAX_NAME_BYTES: usize = 254;
const MAX_SECRET_BYTES: usize = 2_048;

fn field_problem(field: &str, reason: impl ToString) -> ChannelProblem {
    (field.to_owned(), reason.to_string())
}

pub(crate) async fn prepare_connection(
    context: &CourierContext,
    client: &OutboundClient,
    site: &SiteId,
    old: Option<MailboxConnection>,
    request: v1::ConnectMailboxRequest,
) -> Result<MailboxConnection, ChannelProblem> {
    let mut connection = parse_connection(&request, old.as_ref(), context.clock.now())?;
    if connection.imap.is_none() && connection.smtp.is_none() {
        return Ok(connection);
    }
    if connection.smtp.is_some() && context.settings.url_for_links().is_none() {
        return Err(field_problem(
            "smtp.host",
            "links in emails need the setting courier.public_url",
        ));
    }

    if let Some(old) = &old
        && old.imap.is_some()
        && !old.reads_same_folder_as(&connection)
        && request.read_since.is_none()
    {
        let unread_since = context.store.find_unread_time(&old.cursor_name(site)).await;
        let unread_since = unread_since.map_err(|error| field_problem("imap.host", error))?;
        connection.read_since = MailboxCursor::start_after_change(
            unread_since.unwrap_or(old.read_since),
            connection.connected_at,
        );
    }

    if let Some(oauth) = request.oauth {
        let client = client.for_site(site, OutboundPurpose::Mailboxes);
        let secrets = exchange_code(&client, &oauth).await?;
        connection.encrypted_secrets = secrets.encrypt(context, site, &connection);
        let secret_expires_at =
            oauth.client_secret_expires_at.as_ref().and_then(timestamp_from_proto);
        connection.oauth = Some(MailOauthClient {
            token_url: oauth.token_url,
            client_id: oauth.client_id,
            secret_expires_at,
        });
    } else if request.password.is_empty() {
        let old = old.filter(|old| connection.may_keep_secrets_of(old));
        let old = old.ok_or_else(|| field_problem("password", "is required"))?;
        connection.encrypted_secrets = old.encrypted_secrets;
        connection.oauth = old.oauth;
    } else {
        check_line("password", &request.password, MAX_SECRET_BYTES)?;
        let secrets = MailboxSecrets { password: request.password, ..MailboxSecrets::default() };
        connection.encrypted_secrets = secrets.encrypt(context, site, &connection);
    }

    check_logins(context, client, site, &connection).await?;
    Ok(connection)
}

async fn check_logins(
    context: &CourierContext,
    client: &OutboundClient,
    site: &SiteId,
    connection: &MailboxConnection,
) -> Result<(), ChannelProblem> {
    let login_field = if connection.oauth.is_some() { "oauth" } else { "password" };
    let rejected = |words: String| field_problem(login_field, words);
    let mailbox = SiteMailbox::unlock(context, client, site, connection).map_err(rejected)?;
    if let Some(tokens) = &mailbox.tokens {
        tokens.access_token().await.map_err(rejected)?;
    }

    let (imap, smtp) = tokio::join!(
        check_imap_login(&mailbox, login_field),
        check_smtp_login(&mailbox, login_field)
    );
    imap.and(smtp)
}

async fn exchange_code(
    client: &OutboundClient,
    oauth: &v1::MailboxOauth,
) -> Result<MailboxSecrets, ChannelProblem> {
    for value in [&oauth.token_url, &oauth.client_id, &oauth.client_secret] {
        check_line("oauth", value, MAX_SECRET_BYTES)?;
    }

    let settings = EmailOauthSettings {
        token_endpoint: oauth.token_url.clone(),
        client_id: oauth.client_id.clone(),
        client_secret: oauth.client_secret.clone(),
        ..EmailOauthSettings::default()
    };
    let rejected = |words: String| field_problem("oauth", words);
    let tokens =
        EmailTokens::new(client.clone(), settings, None).map_err(|words| rejected(words.into()))?;
    Ok(MailboxSecrets {
        password: String::new(),
        client_secret: oauth.client_secret.clone(),
        refresh_token: tokens.exchange_for_refresh_token(oauth).await.map_err(rejected)?,
    })
}

/// The result has no secrets yet.
fn parse_connection(
    request: &v1::ConnectMailboxRequest,
    old: Option<&MailboxConnection>,
    now: Timestamp,
) -> Result<MailboxConnection, ChannelProblem> {
    let address = request.address.trim().parse::<EmailAddress>();
    let address = address.map_err(|reason| field_problem("address", reason))?;
    let mut connection = MailboxConnection {
        imap: request.imap.as_ref().map(|server| parse_endpoint("imap", server)).transpose()?,
        smtp: request.smtp.as_ref().map(|server| parse_endpoint("smtp", server)).transpose()?,
        user: parse_name("user", &request.user, address.as_str())?,
        folder: parse_name("folder", &request.folder, "INBOX")?,
        address,
        oauth: None,
        encrypted_secrets: String::new(),
        read_since: now,
        connected_at: now,
    };

    if let Some(old) = old.filter(|old| old.reads_same_folder_as(&connection)) {
        connection.read_since = old.read_since;
        connection.connected_at = old.connected_at;
    }
    if let Some(since) = &request.read_since {
        let since = timestamp_from_proto(since);
        let since = since.ok_or_else(|| field_problem("read_since", "must not be before 1970"))?;
        // A later time would skip the emails that have arrived during an outage.
        connection.read_since = since.min(connection.connected_at);
    }
    Ok(connection)
}

fn parse_endpoint(name: &str, server: &v1::MailboxServer) -> Result<MailEndpoint, ChannelProblem> {
    let invalid = |field: &str, reason: &str| field_problem(&format!("{name}.{field}"), reason);
    let host = server.host.trim().to_ascii_lowercase();
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-_:".contains(&byte);
    if !(1..=MAX_NAME_BYTES).contains(&host.len()) || !host.bytes().all(is_allowed) {
        return Err(invalid("host", "must look like mail.example.com"));
    }

    let port = u16::try_from(server.port).ok().filter(|port| *port > 0);
    let is_safe = |kind: &MailEncryption| *kind != MailEncryption::Plain || is_this_machine(&host);
    let encryption = server.encryption.parse().ok().filter(is_safe);
    Ok(MailEndpoint {
        port: port.ok_or_else(|| invalid("port", "must be between 1 and 65535"))?,
        encryption: encryption.ok_or_else(|| invalid("encryption", "must be tls or starttls"))?,
        host,
    })
}

fn parse_name(field: &str, given: &str, default: &str) -> Result<String, ChannelProblem> {
    let given = given.trim();
    check_line(field, given, MAX_NAME_BYTES)?;
    Ok(String::from(if given.is_empty() { default } else { given }))
}

fn check_line(field: &str, text: &str, max_bytes: usize) -> Result<(), ChannelProblem> {
    if text.len() > max_bytes || text.contains(char::is_control) {
        return Err(field_problem(field, format!("must be one line of at most {max_bytes} bytes")));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request_for(host: &str, encryption: &str) -> v1::ConnectMailboxRequest {
        let imap =
            v1::MailboxServer { host: host.into(), port: 993, encryption: encryption.into() };
        let address = "help@shop.example".into();
        v1::ConnectMailboxRequest { address, imap: Some(imap), ..Default::default() }
    }

    #[test]
    fn only_this_machine_is_reached_without_tls() {
        let parse = |host| parse_connection(&request_for(host, "none"), None, Timestamp::ZERO);

        assert!(parse("127.0.0.1").is_ok());
        assert_eq!(parse("mail.example").unwrap_err().0, "imap.encryption");
    }

    #[test]
    fn secret_and_cursor_stay_only_with_their_server() {
        let site = "shop".parse().unwrap();
        let old =
            parse_connection(&request_for("a.example", "tls"), None, Timestamp::ZERO).unwrap();

        for (host, is_same) in [("A.example", true), ("b.example", false)] {
            let later = Timestamp::from_millis(9);
            let new = parse_connection(&request_for(host, "tls"), Some(&old), later).unwrap();

            assert_eq!(new.may_keep_secrets_of(&old), is_same);
            assert_eq!(new.cursor_name(&site) == old.cursor_name(&site), is_same);
        }
    }
}
