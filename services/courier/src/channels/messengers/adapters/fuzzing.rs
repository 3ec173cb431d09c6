//! Hands a fuzzer's input to an adapter: as a stranger's request, and as if it were signed.

use super::{
    ADAPTERS, generic, messenger_events, qq, telegram, twilio, wechat, wechat_envelope, wecom,
    whatsapp_events,
};
use crate::channels::messengers::{ChannelSetup, HookRequest};
use serde_json::Value;

const SIGNATURE_HEADERS: [&str; 7] = [
    "webhook-signature",
    "webhook-timestamp",
    "x-hub-signature-256",
    "x-signature-ed25519",
    "x-signature-timestamp",
    "x-telegram-bot-api-secret-token",
    "x-twilio-signature",
];

/// The input is a body. After tabs, a query and the value of all headers may follow. Returns whether
/// the adapter has understood it.
///
/// # Panics
/// A request without the right signature has brought an item.
pub fn fuzz_channel_request(kind: &str, input: &[u8]) -> bool {
    let adapter = ADAPTERS.iter().find(|adapter| adapter.profile().kind == kind);
    let adapter = adapter.expect("no adapter has this kind");
    let mut parts = input.splitn(3, |byte| *byte == b'\t');
    let body = parts.next().unwrap_or_default().to_vec();
    let [query, header] = [parts.next(), parts.next()]
        .map(|part| String::from_utf8_lossy(part.unwrap_or_default()).into_owned());
    let headers = SIGNATURE_HEADERS.map(|name| (name.to_owned(), header.clone())).into();
    let mut request = HookRequest { is_get: true, query, headers, body };

    // A fuzzer would learn a constant secret.
    let secret = format!("{:032x}", rand::random::<u128>());
    let values =
        adapter.profile().settings.iter().map(|(name, ..)| ((*name).into(), secret.clone()));
    let url = "https://desk.example/hook".into();
    let channel = ChannelSetup { values: values.collect(), url, ..ChannelSetup::default() };
    for is_get in [true, false] {
        request.is_get = is_get;
        let items = adapter.receive(&channel, &request).unwrap_or_default().items;
        assert!(items.is_empty(), "an unsigned request has brought {items:?}");
    }
    read_as_signed(kind, &channel, &request)
}

fn read_as_signed(kind: &str, channel: &ChannelSetup, request: &HookRequest) -> bool {
    let json: Value = serde_json::from_slice(&request.body).unwrap_or_default();
    let items = match kind {
        "generic" => generic::read_events(&request.body).unwrap_or_default(),
        "instagram" | "messenger" => messenger_events::read_events(&json),
        "qq" => qq::read_events(&json),
        "telegram" => telegram::read_update(&json),
        "twilio" => return twilio::read_events(channel, request).is_ok(),
        "wechat" => {
            let decrypted = wechat_envelope::decrypt(&[0; 32], &request.query, "wx1");
            wechat::read_events(decrypted.as_ref().unwrap_or(&request.body))
        }
        "wecom" => wecom::read_events(&json),
        "whatsapp" => whatsapp_events::read_events(&json, "1000"),
        _ => Vec::new(),
    };
    !items.is_empty()
}
