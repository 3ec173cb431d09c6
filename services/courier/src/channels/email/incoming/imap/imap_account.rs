//! The setting `courier.imap_url`, or a site's own mailbox. The password never leaves this machine
//! without TLS, and no error repeats it.

use crate::CourierSettings;
use crate::channels::email::mailboxes::SiteMailbox;
use crate::channels::email::oauth::EmailTokens;
use frontdesk_desk_core::channels::email::mailbox::{
    MailEncryption, MailEndpoint, is_this_machine,
};
use percent_encoding::percent_decode_str;
use std::path::PathBuf;
use std::sync::Arc;
use url::Url;

const EXPECTED_FORM: &str =
    "courier.imap_url must look like imaps://USER:PASSWORD@HOST/INBOX, with percent-encoded parts";

pub(crate) struct ImapAccount {
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) encryption: MailEncryption,
    pub(crate) ca_file: Option<PathBuf>,
    pub(crate) user: String,
    /// Empty with OAuth.
    pub(crate) password: String,
    pub(crate) tokens: Option<Arc<EmailTokens>>,
    pub(crate) folder: String,
    /// `None` for the operator's mailbox, which all sites share.
    pub(crate) of_site: Option<SiteMailbox>,
}

impl ImapAccount {
    /// `None` if no mailbox is set.
    pub(crate) fn from_settings(settings: &CourierSettings) -> Result<Option<Self>, String> {
        if settings.imap_url.trim().is_empty() {
            return Ok(None);
        }
        let account = Self::from_url(&settings.imap_url).ok_or(EXPECTED_FORM)?;
        let tokens = account.password.is_empty().then(|| EmailTokens::from_settings(settings));
        let tokens = tokens.transpose().map_err(|reason| format!("courier.imap_url: {reason}"))?;
        Ok(Some(Self {
            ca_file: settings.imap_ca_file.clone(),
            tokens: tokens.map(Arc::new),
            ..account
        }))
    }

    pub(crate) fn of_site(mailbox: SiteMailbox, server: &MailEndpoint) -> Self {
        Self {
            host: server.host.clone(),
            port: server.port,
            encryption: server.encryption,
            ca_file: None,
            user: mailbox.connection.user.clone(),
            password: mailbox.password.clone(),
            tokens: mailbox.tokens.clone(),
            folder: mailbox.connection.folder.clone(),
            of_site: Some(mailbox),
        }
    }

    fn from_url(text: &str) -> Option<Self> {
        let url = Url::parse(text).ok()?;
        let decode = |part: &str| Some(percent_decode_str(part).decode_utf8().ok()?.into_owned());
        let host = url.host_str()?.trim_matches(['[', ']']).to_ascii_lowercase();
        let (encryption, default_port) = match (url.scheme(), url.query()) {
            ("imaps", None) => (MailEncryption::Tls, 993),
            ("imap", None) if is_this_machine(&host) => (MailEncryption::Plain, 143),
            ("imap", None | Some("tls=required")) => (MailEncryption::StartTls, 143),
            _ => return None,
        };

        let folder = decode(url.path().trim_start_matches('/'))?;
        Some(Self {
            host,
            port: url.port().unwrap_or(default_port),
            encryption,
            ca_file: None,
            user: decode(url.username()).filter(|user| !user.is_empty())?,
            password: decode(url.password().unwrap_or_default())?,
            tokens: None,
            of_site: None,
            folder: if folder.is_empty() { "INBOX".to_owned() } else { folder },
        })
    }

    /// Names the stored cursor. Another password, port or encryption keeps it.
    pub(crate) fn mailbox_name(&self) -> String {
        match &self.of_site {
            Some(own) => own.connection.cursor_name(&own.site),
            None => format!("{}@{}/{}", self.user, self.host, self.folder),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_local_server_is_reached_without_tls() {
        let reach = |url| ImapAccount::from_url(url).map(|a| (a.encryption, a.port));
        assert_eq!(reach("imaps://u:p@mail.example"), Some((MailEncryption::Tls, 993)));
        assert_eq!(reach("imap://u:p@mail.example"), Some((MailEncryption::StartTls, 143)));
        assert_eq!(reach("imap://u:p@[::1]:1143"), Some((MailEncryption::Plain, 1143)));
        for url in ["imap://u:p@mail.example?tls=no", "imaps://mail.example", "pop3://u:p@x"] {
            assert_eq!(reach(url), None, "{url}");
        }
        let account = ImapAccount::from_url("imaps://a%40b:p%2F@Mail.example/My%20Desk").unwrap();
        assert_eq!(account.mailbox_name(), "a@b@mail.example/My Desk");
        assert_eq!(account.password, "p/");
    }
}
