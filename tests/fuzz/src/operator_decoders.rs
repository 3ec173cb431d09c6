//! Decoders for data from operators and supervisors: configuration documents, settings, addresses
//! and key files.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use crate::round_trip::{fuzz_json, fuzz_text, parse_bytes};
use frontdesk_bus::RedisSettings;
use frontdesk_conversation::opening_hours::{OpeningHours, OpeningShift};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::reports::statistics::Dimension;
use frontdesk_runtime::outbound::NetworkRange;
use frontdesk_store::postgres::PostgresSettings;

/// The server's own parser for lists of keys in files.
#[path = "../../../services/node/src/keys/list.rs"]
mod list;

pub(crate) fn operator_fuzz_targets() -> Vec<FuzzTarget> {
    let opening_hours = r#"{"zone":"Europe/Berlin","week":{"mon-fri":["09:00-12:00","13:00-17:30"]},
        "holidays":{"2026-12-24":[]}}"#;
    let keys =
        r#"[{kid="2026-11",secret="AAAA"},{kid="b",algorithm="eddsa",secret="",public_key=""}]"#;
    let opening_hours: Vec<&str> =
        ["null", opening_hours].into_iter().filter(|h| fuzz_opening_hours(h.as_bytes())).collect();
    vec![
        new_fuzz_target("configuration", guide_configurations(), fuzz_site_configuration),
        new_fuzz_target("opening-hours", opening_hours, fuzz_opening_hours),
        new_fuzz_target("shift", ["09:00-17:30"], fuzz_text::<OpeningShift>),
        new_fuzz_target(
            "gateway-settings",
            [sample_gateway_settings()],
            fuzz_json::<frontdesk_gateway::GatewaySettings>,
        ),
        new_fuzz_target(
            "role-settings",
            ["listen = \"0.0.0.0:1\"", "other_connections = 3"],
            fuzz_role_settings,
        ),
        new_fuzz_target("keys-file", [keys], fuzz_token_key_file),
        new_fuzz_target("network", ["10.0.0.0/8", "2001:db8::/32"], fuzz_text::<NetworkRange>),
        new_fuzz_target("redis-server", ["a:1", "[::1]:5"], fuzz_redis_address),
        new_fuzz_target(
            "postgres-url",
            ["postgres://u:p@h:1/d?sslmode=require", "host=/tmp"],
            fuzz_postgres_url,
        ),
        new_fuzz_target("audit-action", ["whisper"], fuzz_text::<AuditAction>),
        new_fuzz_target("statistics-dimension", ["queue"], |bytes| {
            parse_bytes::<Dimension>(bytes).is_some()
        }),
    ]
}

fn fuzz_site_configuration(bytes: &[u8]) -> bool {
    let site = "demo".parse().expect("invalid name");
    std::str::from_utf8(bytes)
        .is_ok_and(|text| frontdesk_desk::preview_config(text, &site, &[]).is_ok())
}

/// The example documents in the handbook.
fn guide_configurations() -> Vec<&'static str> {
    let guide = concat!(
        include_str!("../../../services/docs/start/configure-in-a-file.md"),
        include_str!("../../../services/docs/start/example-documents.md"),
        include_str!("../../../services/docs/api/customers.md")
    );
    let blocks = guide.split("```yaml\n").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.filter(|text| fuzz_site_configuration(text.as_bytes())).collect()
}

/// Encoding and decoding opening hours again must give the same ones. They must handle any time.
fn fuzz_opening_hours(bytes: &[u8]) -> bool {
    let Ok(hours) = serde_json::from_slice::<Option<OpeningHours>>(bytes) else { return false };
    for at in [0, 1_800_000_000_000, u64::MAX] {
        let _ = hours.as_ref().map(|hours| hours.opening_state(Timestamp::from_millis(at)));
    }
    fuzz_json::<Option<OpeningHours>>(bytes)
}

fn sample_gateway_settings() -> Vec<u8> {
    serde_json::to_vec(&frontdesk_gateway::GatewaySettings::default())
        .expect("cannot encode the sample as JSON")
}

/// Parses the settings of one role.
fn fuzz_role_settings(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let gateway = toml::from_str::<frontdesk_gateway::GatewaySettings>(text).is_ok();
    let redis = toml::from_str::<RedisSettings>(text).is_ok();
    let postgres = toml::from_str::<PostgresSettings>(text).is_ok();
    gateway || redis || postgres
}

fn fuzz_token_key_file(bytes: &[u8]) -> bool {
    std::str::from_utf8(bytes).is_ok_and(|text| list::parse_token_keys(text).is_some())
}

fn fuzz_redis_address(bytes: &[u8]) -> bool {
    let Ok(server) = std::str::from_utf8(bytes) else { return false };
    let settings = RedisSettings { sentinels: vec![server.to_owned()], ..Default::default() };
    settings.unencrypted_remote_host().is_ok()
}

fn fuzz_postgres_url(bytes: &[u8]) -> bool {
    let Ok(url) = std::str::from_utf8(bytes) else { return false };
    let settings = serde_json::json!({ "url": url });
    let settings = serde_json::from_value::<PostgresSettings>(settings);
    settings.is_ok_and(|settings| settings.remote_host_without_verified_tls().is_ok())
}
