//! Reads the state and limits of a Redis server, for diagnosis. Changes nothing.

use super::connection::{RedisConnectionError, RedisConnector};
use super::settings::RedisSettings;
use redis::{Value, cmd};
use std::sync::Arc;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RedisServerStatus {
    /// Major and minor version; in a cluster, that of one node. Absent when the server does not
    /// report it.
    pub version: Option<(u32, u32)>,
    /// Whether the server is a replica. Messages published there do not reach the master.
    pub is_replica: bool,
    pub connected_clients: Option<u64>,
    pub max_clients: Option<u64>,
    /// Bytes that may wait for a subscriber before Redis disconnects it; 0 for no limit. Absent
    /// when the server does not report it, as with many managed services.
    pub max_subscriber_buffer_bytes: Option<u64>,
}

/// Connects once and reads the values.
///
/// # Errors
/// The reason, in one line, when the server cannot be reached.
pub async fn read_redis_status(settings: &RedisSettings) -> Result<RedisServerStatus, String> {
    let plan = Arc::new(settings.to_connection_plan().map_err(|error| error.to_string())?);
    let error_to_string = |error: RedisConnectionError| error.to_string();
    let mut connection =
        RedisConnector::new(plan.clone()).open_connection().await.map_err(error_to_string)?;
    let info: Value = connection
        .send_command(&cmd("INFO"), plan.publish_timeout)
        .await
        .map_err(error_to_string)?;
    let mut status = parse_server_info(&collect_strings(&info).join("\n"));

    // Many managed services forbid this command; the limit is then unknown.
    let mut limit_query = cmd("CONFIG");
    limit_query.arg("GET").arg("client-output-buffer-limit");
    if let Ok(limits) = connection.send_command::<Value>(&limit_query, plan.publish_timeout).await {
        status.max_subscriber_buffer_bytes =
            collect_strings(&limits).iter().find_map(|text| parse_subscriber_buffer_limit(text));
    }
    Ok(status)
}

/// All strings of an answer, at any depth.
fn collect_strings(value: &Value) -> Vec<String> {
    match value {
        Value::BulkString(bytes) => vec![String::from_utf8_lossy(bytes).into_owned()],
        Value::SimpleString(text) | Value::VerbatimString { text, .. } => vec![text.clone()],
        Value::Array(values) => values.iter().flat_map(collect_strings).collect(),
        Value::Map(pairs) => pairs.iter().flat_map(|(_, value)| collect_strings(value)).collect(),
        _ => Vec::new(),
    }
}

fn parse_server_info(info: &str) -> RedisServerStatus {
    let field = |name: &str| {
        let rest = |line: &str| Some(line.trim().strip_prefix(name)?.strip_prefix(':')?.to_owned());
        info.lines().find_map(rest)
    };
    let number = |name: &str| field(name)?.parse().ok();
    RedisServerStatus {
        version: field("redis_version").and_then(|text| parse_version(&text)),
        is_replica: field("role").is_some_and(|role| role == "slave"),
        connected_clients: number("connected_clients"),
        max_clients: number("maxclients"),
        max_subscriber_buffer_bytes: None,
    }
}

fn parse_version(text: &str) -> Option<(u32, u32)> {
    let mut parts = text.split('.');
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// Reads the hard limit from text such as `normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432
/// 8388608 60`.
fn parse_subscriber_buffer_limit(text: &str) -> Option<u64> {
    let mut words = text.split_whitespace().skip_while(|word| *word != "pubsub");
    words.nth(1)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::RedisServer;

    #[test]
    fn server_info_is_parsed() {
        let info = "# Server\r\nredis_version:7.2.4\r\nrole:slave\r\nconnected_clients:12\r\n\
                    maxclients:10000\r\n";
        let found = parse_server_info(info);
        assert_eq!((found.version, found.is_replica), (Some((7, 2)), true));
        assert_eq!((found.connected_clients, found.max_clients), (Some(12), Some(10_000)));
        assert_eq!(parse_server_info("something else"), RedisServerStatus::default());
        let limits = "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60";
        assert_eq!(parse_subscriber_buffer_limit(limits), Some(33_554_432));
        assert_eq!(parse_subscriber_buffer_limit("pubsub"), None);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn running_server_reports_its_status() {
        let server = RedisServer::start();
        let settings = server.settings();
        let found = read_redis_status(&settings).await.unwrap();
        assert!(found.version >= Some((7, 0)) && !found.is_replica, "{found:?}");
        assert!(
            found.max_clients.is_some() && found.max_subscriber_buffer_bytes.is_some(),
            "{found:?}"
        );
        drop(server);
        read_redis_status(&settings).await.unwrap_err();
    }
}
