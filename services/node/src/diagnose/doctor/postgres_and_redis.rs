//! Checks PostgreSQL and Redis from this machine.

use super::encryption::check_postgres_encryption;
use super::finding::DoctorFinding;
use super::postgres_pools::{SPARE_CONNECTIONS, check_desk_pools};
use crate::shared::clock::now;
use frontdesk_bus::{Bus as _, RedisBus, RedisServerStatus, RedisSettings, read_redis_status};
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::ids::NodeId;
use frontdesk_presence_core::{NodeRole, build_node_id};
use frontdesk_store::postgres::{
    PostgresExamination, PostgresReplication, PostgresSettings, examine_postgres,
};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The oldest supported version.
const MIN_POSTGRES_VERSION: i32 = 15;
/// The first version with sharded channels.
const MIN_REDIS_VERSION: u32 = 7;
const MIB: u64 = 1024 * 1024;
/// Redis should buffer at least this much for a gateway. Messages have up to 1 MiB, so a burst can
/// fill a smaller buffer although the gateway is not slow.
const MIN_SUBSCRIBER_BUFFER_BYTES: u64 = 8 * MIB;
/// A test message must return through Redis within this time, which is enough for several attempts.
const REDIS_ECHO_TIMEOUT: Duration = Duration::from_secs(8);

/// Returns the findings and the examination they are based on.
pub(super) async fn check_postgres(
    settings: &PostgresSettings,
) -> (Vec<DoctorFinding>, Option<PostgresExamination>) {
    let requested_at = Instant::now();
    let examined = examine_postgres(settings).await;
    let is_encrypted = examined.as_ref().ok().map(|examination| examination.is_encrypted);
    let encryption = check_postgres_encryption(settings, is_encrypted);
    match examined {
        Ok(examination) => {
            let time = examination.server_time;
            let latency = requested_at.elapsed();
            let mut findings = evaluate_postgres(&examination);
            findings.push(evaluate_replication(examination.replication));
            findings.push(DoctorFinding::compare_clocks("postgres clock", now(), time, latency));
            findings.push(encryption);
            (findings, Some(examination))
        }
        Err(error) => {
            let detail = format!("{error}: check postgres.url");
            (vec![DoctorFinding::new_failed("postgres", detail), encryption], None)
        }
    }
}

/// Empty unless the desk has a database of its own.
pub(super) async fn check_desk_postgres(
    settings: &PostgresSettings,
    members: &[BTreeSet<NodeRole>],
) -> Vec<DoctorFinding> {
    let Some(desk) = settings.separate_desk_settings() else { return Vec::new() };
    let (mut findings, examination) = check_postgres(&desk).await;
    if let Some(examination) = &examination {
        findings.push(check_desk_pools(&desk, examination, members).await);
    }

    for finding in &mut findings {
        finding.check.insert_str(0, "desk ");
        finding.detail = finding.detail.replace("postgres.url", "postgres.desk_url");
    }
    findings
}

fn evaluate_postgres(examination: &PostgresExamination) -> Vec<DoctorFinding> {
    let version = examination.major_version;
    let mut findings = vec![if version < MIN_POSTGRES_VERSION {
        DoctorFinding::new_failed(
            "postgres",
            format!("version {version}: upgrade to {MIN_POSTGRES_VERSION} or later"),
        )
    } else if !["UTF8", "SQL_ASCII"].contains(&examination.encoding.as_str()) {
        let advice = "cannot store all texts: create the database with ENCODING 'UTF8'";
        DoctorFinding::new_failed("postgres", format!("{} {advice}", examination.encoding))
    } else {
        DoctorFinding::new_passed("postgres", format!("version {version}"))
    }];

    findings.push(match (examination.fsync, examination.full_page_writes) {
        (true, true) => {
            DoctorFinding::new_passed("postgres durability", "fsync and full_page_writes are on")
        }
        _ => DoctorFinding::new_failed(
            "postgres durability",
            "fsync or full_page_writes is off: acknowledged messages can be lost; turn both on",
        ),
    });
    findings.push(match (examination.applied_migrations, &examination.pending_migrations) {
        (_, Err(error)) => DoctorFinding::new_failed("postgres schema", error.to_string()),
        (0, _) => DoctorFinding::new_passed(
            "postgres schema",
            "no tables yet: the first process creates them",
        ),
        (applied, Ok(0)) => {
            DoctorFinding::new_passed("postgres schema", format!("{applied} migrations have run"))
        }
        _ => DoctorFinding::new_warning(
            "postgres schema",
            "migrations are missing: the first process of this Frontdesk version runs them",
        ),
    });

    let free = examination.max_connections - examination.frontdesk_connections;
    let usage = format!(
        "{} of {} used by Frontdesk",
        examination.frontdesk_connections, examination.max_connections
    );
    findings.push(match free < SPARE_CONNECTIONS {
        true => DoctorFinding::new_warning(
            "postgres connections",
            format!("{usage}: raise max_connections, or lower postgres.other_connections"),
        ),
        false => DoctorFinding::new_passed("postgres connections", usage),
    });
    findings
}

fn evaluate_replication(replication: PostgresReplication) -> DoctorFinding {
    let check = "postgres replication";
    match replication {
        PostgresReplication::NoStandby => {
            DoctorFinding::new_passed(check, "no standby is connected")
        }
        PostgresReplication::Synchronous => DoctorFinding::new_passed(check, "synchronous"),
        PostgresReplication::Asynchronous => DoctorFinding::new_warning(
            check,
            "asynchronous: a failover can lose acknowledged messages; make one standby synchronous",
        ),
        PostgresReplication::Blocked => DoctorFinding::new_failed(
            check,
            "every commit waits for a standby, but none is connected: start one",
        ),
    }
}

/// Checks Redis's own report, and that published messages return.
pub(super) async fn check_redis(settings: &RedisSettings) -> Vec<DoctorFinding> {
    let (echo_finding, examination) =
        tokio::join!(check_redis_echo(settings), read_redis_status(settings));
    // If Redis cannot be queried, the failed echo already reports the reason.
    let mut findings = examination.map(|report| evaluate_redis(&report)).unwrap_or_default();
    findings.insert(0, echo_finding);
    findings
}

fn evaluate_redis(examination: &RedisServerStatus) -> Vec<DoctorFinding> {
    let mut findings = vec![match examination.version {
        Some(version) if version.0 < MIN_REDIS_VERSION => DoctorFinding::new_failed(
            "redis version",
            format!("{}.{}: upgrade to {MIN_REDIS_VERSION} or later", version.0, version.1),
        ),
        Some((major, minor)) => {
            DoctorFinding::new_passed("redis version", format!("{major}.{minor}"))
        }
        None => DoctorFinding::new_passed("redis version", "unknown"),
    }];

    if examination.is_replica {
        let detail = "this server is a replica, which does not distribute all messages: set \
                      redis.host to its master, or set redis.sentinels";
        findings.push(DoctorFinding::new_failed("redis role", detail));
    }
    if let Some(bytes) = examination.max_subscriber_buffer_bytes.filter(|bytes| *bytes > 0) {
        let usage = format!("Redis buffers up to {} MiB for a gateway", bytes / MIB);
        findings.push(match bytes < MIN_SUBSCRIBER_BUFFER_BYTES {
            true => DoctorFinding::new_warning(
                "redis buffers",
                format!(
                    "{usage}, then disconnects it: set client-output-buffer-limit to \
                     'pubsub 32mb 8mb 60'"
                ),
            ),
            false => DoctorFinding::new_passed("redis buffers", usage),
        });
    }

    if let (Some(clients), Some(limit)) = (examination.connected_clients, examination.max_clients) {
        let usage = format!("{clients} of {limit} clients");
        findings.push(match clients.saturating_mul(10) >= limit.saturating_mul(9) {
            true => {
                DoctorFinding::new_warning("redis clients", format!("{usage}: raise maxclients"))
            }
            false => DoctorFinding::new_passed("redis clients", usage),
        });
    }
    findings
}

/// Checks that a published message returns. Gateways use the same test.
async fn check_redis_echo(settings: &RedisSettings) -> DoctorFinding {
    let key = DeliveryKey::from_bytes(rand::random());
    let bus = match RedisBus::connect_in_background(settings, Arc::new(move |_| Some(key))) {
        Ok(bus) => bus,
        Err(error) => return DoctorFinding::new_failed("redis", error.to_string()),
    };
    let started_at = Instant::now();

    // A unique id, so that no other process listens on its channel.
    let doctor_id: NodeId = match build_node_id("doctor", rand::random()) {
        Ok(id) => id,
        Err(error) => return DoctorFinding::new_failed("redis", error.to_string()),
    };
    let subscription = bus.subscribe_as_gateway(doctor_id);
    let mut live = subscription.watch_liveness();
    let echo_result = tokio::time::timeout(REDIS_ECHO_TIMEOUT, live.wait_for(|live| *live)).await;
    match echo_result {
        Ok(Ok(_)) => DoctorFinding::new_passed(
            "redis",
            format!(
                "a test message returned {} ms after connecting",
                started_at.elapsed().as_millis()
            ),
        ),
        _ => DoctorFinding::new_failed(
            "redis",
            "no test message returned: check redis.host, the login, and that it is Redis 7 or \
             later. Meanwhile, processes send messages to the gateways directly",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnose::doctor::finding::DoctorVerdict;
    use frontdesk_core::time::Timestamp;

    fn healthy_postgres() -> PostgresExamination {
        PostgresExamination {
            major_version: 15,
            server_time: Timestamp::ZERO,
            fsync: true,
            full_page_writes: true,
            encoding: "UTF8".into(),
            is_encrypted: false,
            has_separate_desk: false,
            replication: PostgresReplication::NoStandby,
            max_connections: 100,
            frontdesk_connections: 40,
            applied_migrations: 2,
            pending_migrations: Ok(0),
        }
    }

    fn verdicts(examination: &PostgresExamination) -> Vec<DoctorVerdict> {
        evaluate_postgres(examination).into_iter().map(|finding| finding.verdict).collect()
    }

    #[test]
    fn postgres_settings_are_evaluated() {
        use DoctorVerdict::{Fail, Ok, Warn};
        assert_eq!(verdicts(&healthy_postgres()), [Ok, Ok, Ok, Ok]);
        let edited = frontdesk_desk_store::desk::MigrationError::Edited("migration 1".into());
        for (examination, index, verdict) in [
            (PostgresExamination { major_version: 14, ..healthy_postgres() }, 0, Fail),
            (PostgresExamination { fsync: false, ..healthy_postgres() }, 1, Fail),
            (
                PostgresExamination { pending_migrations: Err(edited), ..healthy_postgres() },
                2,
                Fail,
            ),
            (
                PostgresExamination { pending_migrations: Result::Ok(1), ..healthy_postgres() },
                2,
                Warn,
            ),
            (PostgresExamination { applied_migrations: 0, ..healthy_postgres() }, 2, Ok),
            (PostgresExamination { frontdesk_connections: 95, ..healthy_postgres() }, 3, Warn),
        ] {
            assert_eq!(verdicts(&examination)[index], verdict, "{examination:?}");
        }
    }

    #[test]
    fn redis_report_is_evaluated() {
        use DoctorVerdict::{Fail, Ok, Warn};
        let healthy = RedisServerStatus {
            version: Some((7, 2)),
            is_replica: false,
            connected_clients: Some(10),
            max_clients: Some(10_000),
            max_subscriber_buffer_bytes: Some(32 * MIB),
        };
        let verdicts = |found: RedisServerStatus| {
            evaluate_redis(&found).into_iter().map(|f| f.verdict).collect::<Vec<_>>()
        };
        assert_eq!(verdicts(healthy.clone()), [Ok, Ok, Ok]);

        let old = RedisServerStatus { version: Some((6, 2)), ..healthy.clone() };
        assert_eq!(verdicts(old), [Fail, Ok, Ok]);
        let replica = RedisServerStatus { is_replica: true, ..healthy.clone() };
        assert_eq!(verdicts(replica), [Ok, Fail, Ok, Ok]);
        let small_buffer =
            RedisServerStatus { max_subscriber_buffer_bytes: Some(MIB), ..healthy.clone() };
        assert_eq!(verdicts(small_buffer), [Ok, Warn, Ok]);

        let unlimited =
            RedisServerStatus { max_subscriber_buffer_bytes: Some(0), ..healthy.clone() };
        assert_eq!(verdicts(unlimited), [Ok, Ok]);
        let full = RedisServerStatus { connected_clients: Some(9_500), ..healthy };
        assert_eq!(verdicts(full), [Ok, Ok, Warn]);
        assert_eq!(verdicts(RedisServerStatus::default()), [Ok], "everything is unknown");
    }
}
