//! The setting `courier.imap_url`. The password never leaves this machine without TLS, and no error
//! repeats it.

use crate::CourierSettings;
use crate::email::oauth::EmailTokens;
use percent_encoding::percent_decode_str;
use std::net::IpAddr;
use std::path::PathBuf;
use url::Url;

const EXPECTED_FORM: &str =
    "courier.imap_url must look like imaps://USER:PASSWORD@HOST/INBOX, with percent-encoded parts";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ImapEncryption {
    Tls,
    StartTls,
    /// Only for a server on this machine.
    Plain,
}

pub(super) struct ImapAccount {
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) encryption: ImapEncryption,
    pub(super) ca_file: Option<PathBuf>,
    pub(super) user: String,
    /// Empty with OAuth.
    pub(super) password: String,
    pub(super) tokens: Option<EmailTokens>,
    pub(super) folder: String,
}

impl ImapAccount {
    /// `None` if no mailbox is set.
    pub(super) fn from_settings(settings: &CourierSettings) -> Result<Option<Self>, String> {
        if settings.imap_url.trim().is_empty() {
            return Ok(None);
        }
        let account = Self::from_url(&settings.imap_url).ok_or(EXPECTED_FORM)?;
        let tokens = account.password.is_empty().then(|| EmailTokens::from_settings(settings));
        let tokens = tokens.transpose().map_err(|reason| format!("courier.imap_url: {reason}"))?;
        Ok(Some(Self { ca_file: settings.imap_ca_file.clone(), tokens, ..account }))
    }

    fn from_url(text: &str) -> Option<Self> {
        let url = Url::parse(text).ok()?;
        let decode = |part: &str| Some(percent_decode_str(part).decode_utf8().ok()?.into_owned());
        let host = url.host_str()?.trim_matches(['[', ']']).to_ascii_lowercase();
        let is_local = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        let (encryption, default_port) = match (url.scheme(), url.query()) {
            ("imaps", None) => (ImapEncryption::Tls, 993),
            ("imap", None) if is_local => (ImapEncryption::Plain, 143),
            ("imap", None | Some("tls=required")) => (ImapEncryption::StartTls, 143),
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
            folder: if folder.is_empty() { "INBOX".to_owned() } else { folder },
        })
    }

    /// Names the stored cursor. Another password, port or encryption keeps it.
    pub(super) fn mailbox_name(&self) -> String {
        format!("{}@{}/{}", self.user, self.host, self.folder)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_local_server_is_reached_without_tls() {
        let reach = |url| ImapAccount::from_url(url).map(|a| (a.encryption, a.port));
        assert_eq!(reach("imaps://u:p@mail.example"), Some((ImapEncryption::Tls, 993)));
        assert_eq!(reach("imap://u:p@mail.example"), Some((ImapEncryption::StartTls, 143)));
        assert_eq!(reach("imap://u:p@[::1]:1143"), Some((ImapEncryption::Plain, 1143)));
        for url in ["imap://u:p@mail.example?tls=no", "imaps://mail.example", "pop3://u:p@x"] {
            assert_eq!(reach(url), None, "{url}");
        }
        let account = ImapAccount::from_url("imaps://a%40b:p%2F@Mail.example/My%20Desk").unwrap();
        assert_eq!(account.mailbox_name(), "a@b@mail.example/My Desk");
        assert_eq!(account.password, "p/");
    }
}
