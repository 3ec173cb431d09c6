//! Makes and verifies the secrets in emails: Message-IDs, reply addresses and links to unsubscribe.
//! All are in lower case, because mail servers may change the case of an address.

use crate::channels::email::status::EmailKind;
use crate::shared::store::CourierStore;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_desk_core::channels::email::EmailAddressHash;
use frontdesk_desk_rpc::link_secret::LINK_SECRET_PREFIX;
use frontdesk_desk_store::desk::EncryptionKeyring;
use frontdesk_rpc::ApiError;
use ring::hmac;
use uuid::Uuid;

const KEY_PURPOSE: &str = "mail";
const NOTIFICATION_PREFIX: &str = "fd-staff.";
const ID_CHARS: usize = 32;
/// 64 bits. Each guess costs an email, and a reply address has room for no more.
const MAC_CHARS: usize = 16;
/// In a Message-ID or a reply address, the first half of the MAC shows that it is ours. The second
/// half shows which address has got it, because a conversation's address can change.
const HALF_MAC_CHARS: usize = MAC_CHARS / 2;

/// The plus tag of a test email. It is as long as a real one, which a long address has no room for.
pub(super) fn plus_tag_of_test() -> String {
    format!("{:x<width$}", "test", width = ID_CHARS + MAC_CHARS)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EmailRecipient {
    /// The conversation's own address.
    Visitor,
    /// Another address, which gets a transcript. Its Message-ID serves only to match a bounce.
    ThirdParty,
}

impl EmailRecipient {
    const ALL: [Self; 2] = [Self::Visitor, Self::ThirdParty];

    fn id_prefix(self) -> &'static str {
        match self {
            Self::Visitor => "fd",
            Self::ThirdParty => "fd-copy",
        }
    }
}

/// The email that one of our Message-IDs names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EmailReference {
    pub(crate) conversation: ConversationId,
    pub(crate) kind: EmailKind,
    pub(crate) seq: Seq,
    pub(crate) recipient: EmailRecipient,
}

/// The same for all processes of a database.
#[derive(Clone)]
pub(crate) struct EmailKey {
    /// Signs with the encryption key, so a reader of the database cannot forge a reply.
    keyring: EncryptionKeyring,
    /// For hashes that must outlast the encryption key, such as those of unsubscribed addresses.
    stored_key: EmailMacKey,
}

impl EmailKey {
    pub(crate) fn new(keyring: EncryptionKeyring, stored_secret: &[u8]) -> Self {
        Self { keyring, stored_key: EmailMacKey::new(stored_secret) }
    }

    pub(crate) async fn load_from_store(store: &CourierStore) -> Result<Self, ApiError> {
        let new_secret: [u8; 32] = rand::random();
        let secret = store.load_or_create_email_key(new_secret).await?;
        Ok(Self::new(store.keyring().clone(), &secret))
    }

    /// Without angle brackets. `to` is the conversation's address.
    pub(crate) fn message_id(&self, email: EmailReference, to: &str, domain: &str) -> String {
        let kind = email.kind;
        let conversation = email.conversation.as_uuid().simple();
        let name = format!("{}.{kind}.{}.{conversation}", email.recipient.id_prefix(), email.seq);
        let reader = if email.recipient == EmailRecipient::Visitor { to } else { "" };
        let key = self.signing_key();
        let mark = key.recipient_mark(email.conversation, reader);
        format!("{name}.{}{mark}@{domain}", key.half_mac("message", &name))
    }

    /// `None` unless this key has made the id. Angle brackets are allowed.
    pub(crate) fn parse_message_id(&self, id: &str) -> Option<EmailReference> {
        let id = id.trim().trim_start_matches('<').split_once('@')?.0.to_ascii_lowercase();
        let (name, mac) = id.rsplit_once('.')?;
        self.verify_first_half("message", name, mac)?;
        let mut parts = name.split('.');
        let prefix = parts.next()?;
        let kind = parts.next()?;
        let seq = parts.next()?;
        let conversation = parts.next()?;
        Some(EmailReference {
            conversation: conversation.parse().ok()?,
            kind: kind.parse().ok()?,
            seq: Seq::new(seq.parse().ok()?),
            recipient: EmailRecipient::ALL.into_iter().find(|known| known.id_prefix() == prefix)?,
        })
    }

    /// The Message-ID of an email to an agent. It leads to no conversation.
    pub(super) fn notification_id(&self, cause: &str, domain: &str) -> String {
        let key = &self.stored_key;
        let name = key.mac_text("notification cause", cause);
        format!("{NOTIFICATION_PREFIX}{name}.{}@{domain}", key.mac_text("notification", &name))
    }

    pub(crate) fn is_notification_id(&self, id: &str) -> bool {
        let id = id.trim().trim_start_matches('<').to_ascii_lowercase();
        let signed = id
            .strip_prefix(NOTIFICATION_PREFIX)
            .and_then(|rest| rest.split_once('@')?.0.split_once('.'));
        let key = &self.stored_key;
        signed.is_some_and(|(name, mac)| key.is_same_mac(mac, &key.mac_text("notification", name)))
    }

    pub(crate) fn plus_tag(&self, conversation: ConversationId, to: &str) -> String {
        let id = conversation.as_uuid().simple().to_string();
        let key = self.signing_key();
        format!("{id}{}{}", key.half_mac("reply", &id), key.recipient_mark(conversation, to))
    }

    /// `tag` is the part of an address between `+` and `@`.
    pub(crate) fn parse_plus_tag(&self, tag: &str) -> Option<ConversationId> {
        let tag = tag.to_ascii_lowercase();
        let (id, mac) = tag.split_at_checked(ID_CHARS)?;
        self.verify_first_half("reply", id, mac)?;
        id.parse().ok()
    }

    /// Whether this Message-ID or plus tag of the conversation went to `to`.
    pub(crate) fn was_sent_to(&self, token: &str, conversation: ConversationId, to: &str) -> bool {
        let name = token.split('@').next().unwrap_or_default().to_ascii_lowercase();
        let mark = name.get(name.len().saturating_sub(HALF_MAC_CHARS)..).unwrap_or_default();
        self.is_accepted(mark, |key| key.recipient_mark(conversation, to))
    }

    /// Ignores a plus tag and Gmail's dots, with which one could pass the limits for an address.
    pub(crate) fn hash_address(&self, site: &SiteId, address: &EmailAddress) -> EmailAddressHash {
        let mut mailbox = address.without_plus_tag().to_string();
        if address.domain() == "gmail.com" {
            mailbox.retain(|character| character != '.');
        }
        let tag = hmac::sign(&self.stored_key.0, format!("{site} {mailbox}").as_bytes());
        std::array::from_fn(|index| tag.as_ref()[index])
    }

    /// A group of emails to an address shares one set of limits, and leaves those of its owner alone.
    pub(super) fn hash_for_group(
        &self,
        address: EmailAddressHash,
        group: &str,
    ) -> EmailAddressHash {
        self.stored_key.mac_bytes(group, &Uuid::from_bytes(address).to_string())
    }

    pub(super) fn unsubscribe_token(&self, site: &SiteId, address: &EmailAddress) -> String {
        let hash = Uuid::from_bytes(self.hash_address(site, address)).simple();
        format!(
            "{LINK_SECRET_PREFIX}{hash}{}",
            self.signing_key().mac_text("unsubscribe", &format!("{site} {hash}"))
        )
    }

    pub(super) fn parse_unsubscribe_token(
        &self,
        site: &SiteId,
        token: &str,
    ) -> Option<EmailAddressHash> {
        let (hash, mac) = token.strip_prefix(LINK_SECRET_PREFIX)?.split_at_checked(ID_CHARS)?;
        let signed = format!("{site} {hash}");
        self.is_accepted(mac, |key| key.mac_text("unsubscribe", &signed)).then_some(())?;
        Uuid::try_parse(hash).ok().map(Uuid::into_bytes)
    }

    fn signing_key(&self) -> EmailMacKey {
        EmailMacKey::new(&self.keyring.derive_secret(KEY_PURPOSE))
    }

    /// Whether a key that is not revoked makes this MAC.
    fn is_accepted(&self, mac: &str, sign: impl Fn(&EmailMacKey) -> String) -> bool {
        self.keyring.derive_accepted_secrets(KEY_PURPOSE).iter().any(|secret| {
            let key = EmailMacKey::new(secret);
            key.is_same_mac(mac, &sign(&key))
        })
    }

    fn verify_first_half(&self, purpose: &str, text: &str, mac: &str) -> Option<()> {
        let half = mac.get(..HALF_MAC_CHARS).filter(|_| mac.len() == MAC_CHARS)?;
        self.is_accepted(half, |key| key.half_mac(purpose, text)).then_some(())
    }
}

#[derive(Clone)]
struct EmailMacKey(hmac::Key);

impl EmailMacKey {
    fn new(secret: &[u8]) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, secret))
    }

    fn mac_bytes(&self, purpose: &str, text: &str) -> [u8; 16] {
        let tag = hmac::sign(&self.0, format!("{purpose} {text}").as_bytes());
        std::array::from_fn(|index| tag.as_ref()[index])
    }

    fn mac_text(&self, purpose: &str, text: &str) -> String {
        let mut mac = Uuid::from_bytes(self.mac_bytes(purpose, text)).simple().to_string();
        mac.truncate(MAC_CHARS);
        mac
    }

    fn half_mac(&self, purpose: &str, text: &str) -> String {
        self.mac_text(purpose, text)[..HALF_MAC_CHARS].to_owned()
    }

    fn recipient_mark(&self, conversation: ConversationId, to: &str) -> String {
        self.half_mac("recipient", &format!("{conversation} {}", to.to_ascii_lowercase()))
    }

    /// Compares two keyed hashes, so the time reveals nothing about the right MAC.
    fn is_same_mac(&self, given: &str, expected: &str) -> bool {
        self.mac_bytes("compare", given) == self.mac_bytes("compare", expected)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stored_samples_of_tokens_stay_valid() {
        let database =
            crate::shared::store::CourierTestStore::on_sqlite(crate::COURIER_SCHEMAS).await;
        let store = CourierStore::from((**database).clone().with_encryption_secret("key"));
        store.load_or_create_email_key([7; 32]).await.unwrap();
        let key = EmailKey::load_from_store(&store).await.unwrap();
        let id = "fd.answers.7.00000000000000000000000000000abc.4d58d01fdc1863b0@shop.example";
        assert!(key.parse_message_id(id).is_some());
        assert!(key.parse_plus_tag("00000000000000000000000000000abc953385797f0fcf4e").is_some());
        let site = "demo".parse().unwrap();
        let address = "ada@shop.example".parse().unwrap();
        let token = key.unsubscribe_token(&site, &address);
        assert_eq!(token, "fd0link09de6e7ccf841e816d5a4882f3f97cbcf57b6587e45f58b05");
    }

    fn email_key_of(keys: &str) -> EmailKey {
        EmailKey::new(EncryptionKeyring::from_text(keys), b"stored")
    }

    #[test]
    fn tokens_last_as_long_as_their_key_and_hashes_outlast_it() {
        let old = email_key_of("old");
        let conversation = ConversationId::from_uuid(Uuid::from_u128(0xabc));
        let site = "one".parse().unwrap();
        let tag = old.plus_tag(conversation, "ada@x");
        let link = old.unsubscribe_token(&site, &"ada@shop.example".parse().unwrap());

        for (keys, is_valid) in [("new\nold", true), ("new", false)] {
            let key = email_key_of(keys);
            assert_ne!(key.plus_tag(conversation, "ada@x"), tag);
            assert_eq!(key.parse_plus_tag(&tag).is_some(), is_valid);
            assert_eq!(key.was_sent_to(&tag, conversation, "ada@x"), is_valid);
            assert_eq!(key.parse_unsubscribe_token(&site, &link).is_some(), is_valid);
            assert_eq!(key.hash_for_group([1; 16], "a"), old.hash_for_group([1; 16], "a"));
            assert!(key.is_notification_id(&old.notification_id("cause", "x")));
        }
    }

    #[test]
    fn only_unchanged_tokens_of_this_key_are_accepted() {
        let [key, other_key] = ["one", "two"].map(email_key_of);
        let conversation = ConversationId::from_uuid(Uuid::from_u128(0xabc));
        let kind = EmailKind::AutoReply;
        let recipient = EmailRecipient::ThirdParty;
        let email = EmailReference { conversation, kind, seq: Seq::new(7), recipient };
        let id = key.message_id(email, "ada@x", "shop.example");
        assert_eq!(key.parse_message_id(&format!("<{id}>")), Some(email));
        assert_eq!(key.parse_message_id(&id.replace(".7.", ".8.")), None);
        assert_eq!(key.parse_message_id(&id.replace("fd-copy.", "fd.")), None);
        assert_eq!(other_key.parse_message_id(&id), None);

        let tag = key.plus_tag(conversation, "ada@x");
        assert_eq!(key.parse_plus_tag(&tag.to_uppercase()), Some(conversation));
        for forged in [&tag[..ID_CHARS], &tag.replacen("abc", "abd", 1), &"é".repeat(17), ""] {
            assert_eq!(key.parse_plus_tag(forged), None);
        }

        let own = EmailReference { recipient: EmailRecipient::Visitor, ..email };
        let tokens = [id, key.message_id(own, "ada@x", "shop.example"), tag.to_uppercase()];
        for (to, expected) in [("Ada@x", [false, true, true]), ("eve@x", [false; 3])] {
            let found = tokens.each_ref().map(|token| key.was_sent_to(token, conversation, to));
            assert_eq!(found, expected, "{to}");
        }

        let site = "one".parse().unwrap();
        let other_site = "two".parse().unwrap();
        let token = key.unsubscribe_token(&site, &"ada+shop@customer.example".parse().unwrap());
        let hash = other_key.hash_address(&site, &"ada@customer.example".parse().unwrap());
        assert_eq!(key.parse_unsubscribe_token(&site, &token), Some(hash));
        assert_eq!(key.parse_unsubscribe_token(&other_site, &token), None);
    }
}
