//! The signed and encrypted XML in which WeChat and WeCom send their events. The plain mode does not
//! sign the body, so it is never accepted.

use crate::channels::messengers::{ChannelSetup, HookRejection, HookRequest, is_same_secret};
use aes::cipher::block_padding::NoPadding;
use aes::cipher::{BlockModeDecrypt as _, KeyIvInit as _};
use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD, STANDARD as BASE64};
use frontdesk_desk_rpc::api_keys::encode_hex;
use quick_xml::events::Event;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use std::collections::BTreeMap;

/// Tencent makes a key of 43 random characters, so the last one may have stray bits.
const KEY_BASE64: GeneralPurpose =
    GeneralPurpose::new(&base64::alphabet::STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));
const RANDOM_PREFIX_BYTES: usize = 16;

pub(super) fn decode_aes_key(channel: &ChannelSetup) -> Option<[u8; 32]> {
    KEY_BASE64.decode(channel.setting("encoding_aes_key")).ok()?.try_into().ok()
}

pub(super) fn has_signature(
    channel: &ChannelSetup,
    request: &HookRequest,
    parameter: &str,
    signed_text: &str,
) -> bool {
    let timestamp = request.query_value("timestamp");
    let nonce = request.query_value("nonce");
    let token = channel.setting("verify_token");
    let mut texts = [token, &timestamp, &nonce, signed_text];
    texts.sort_unstable();
    let expected = digest(&SHA1_FOR_LEGACY_USE_ONLY, texts.concat().as_bytes());
    !token.is_empty()
        && is_same_secret(request.query_value(parameter), encode_hex(expected.as_ref()))
}

/// Returns the XML of an event, or the challenge of WeCom's address check.
pub(super) fn open_envelope(
    channel: &ChannelSetup,
    request: &HookRequest,
    account_id: &str,
) -> Result<Vec<u8>, HookRejection> {
    let encrypted = if request.is_get {
        request.query_value("echostr")
    } else {
        XmlFields::parse(&request.body).text("Encrypt").to_owned()
    };
    if encrypted.is_empty() || !has_signature(channel, request, "msg_signature", &encrypted) {
        return Err(HookRejection::BadSignature);
    }
    let content = decode_aes_key(channel).and_then(|key| decrypt(&key, &encrypted, account_id));
    content.ok_or(HookRejection::BadSignature)
}

pub(super) fn decrypt(key: &[u8; 32], encrypted: &str, account_id: &str) -> Option<Vec<u8>> {
    let mut bytes = BASE64.decode(encrypted).ok()?;
    let cipher = cbc::Decryptor::<aes::Aes256>::new_from_slices(key, &key[..16]).ok()?;
    // The padding fills 32 bytes, which is more than the library allows for AES.
    let padded = cipher.decrypt_padded::<NoPadding>(&mut bytes).ok()?;
    let end = padded.len().checked_sub(usize::from(*padded.last()?))?;
    let (length, rest) = padded.get(RANDOM_PREFIX_BYTES..end)?.split_first_chunk()?;
    let (content, addressee) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    (addressee == account_id.as_bytes()).then(|| content.to_vec())
}

/// The texts of the root's children.
pub(super) struct XmlFields(BTreeMap<String, String>);

impl XmlFields {
    /// Keeps the fields before an error. The first field of a name counts, so that a customer's
    /// text cannot replace the sender.
    pub(super) fn parse(xml: &[u8]) -> Self {
        let xml = String::from_utf8_lossy(xml);
        let mut reader = quick_xml::Reader::from_str(&xml);
        let mut fields = BTreeMap::new();
        let mut text = String::new();
        let mut depth = 0;
        loop {
            match reader.read_event() {
                Ok(Event::Start(_)) => {
                    depth += 1;
                    text.clear();
                }
                Ok(Event::Text(part)) => text.push_str(&part),
                Ok(Event::CData(part)) => text.push_str(&part),
                Ok(Event::GeneralRef(name)) => {
                    let entity = format!("&{};", &*name);
                    text.push_str(&quick_xml::escape::unescape(&entity).unwrap_or_default());
                }
                Ok(Event::End(name)) => {
                    depth -= 1;
                    if depth == 1 {
                        fields.entry(name.to_string()).or_insert(std::mem::take(&mut text));
                    }
                }
                Ok(Event::Eof) | Err(_) => return Self(fields),
                Ok(_) => {}
            }
        }
    }

    /// Empty if the field is absent.
    pub(super) fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }
}
