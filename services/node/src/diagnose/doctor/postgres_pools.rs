//! Checks that a database accepts the connections that all processes open under load.

use super::finding::{DoctorFinding, DoctorVerdict};
use frontdesk_desk_store::postgres::rehearse_connections;
use frontdesk_presence_core::NodeRole;
use frontdesk_store::postgres::{PostgresExamination, PostgresSettings};
use std::collections::BTreeSet;

const CHECK: &str = "postgres pools";
/// Connections reserved for other programs.
pub(super) const SPARE_CONNECTIONS: i32 = 10;

/// A process opens these connections once if it has any of these roles.
type PoolSize = (&'static [NodeRole], u8);

const DESK_TABLE_ROLES: &[NodeRole] = &[NodeRole::Desk, NodeRole::Courier];
const FILE_ROLES: &[NodeRole] = &[NodeRole::Gateway, NodeRole::Desk, NodeRole::Courier];

pub(super) async fn check_journal_pools(
    settings: &PostgresSettings,
    examination: &PostgresExamination,
    members: &[BTreeSet<NodeRole>],
) -> DoctorFinding {
    let is_separate = examination.has_separate_desk || settings.separate_desk_settings().is_some();
    let desk = if is_separate { 0 } else { frontdesk_desk_store::postgres::DESK_CONNECTIONS };
    check_pools(settings, examination, &list_journal_pools(settings, desk), members).await
}

/// For a desk with a database of its own.
pub(super) async fn check_desk_pools(
    settings: &PostgresSettings,
    examination: &PostgresExamination,
    members: &[BTreeSet<NodeRole>],
) -> DoctorFinding {
    let pools = [(DESK_TABLE_ROLES, frontdesk_desk_store::postgres::DESK_CONNECTIONS)];
    check_pools(settings, examination, &pools, members).await
}

fn list_journal_pools(settings: &PostgresSettings, desk: u8) -> [PoolSize; 3] {
    let configured = settings.other_connections.saturating_add(settings.append_connections);
    [
        (
            &[NodeRole::Sessions],
            configured.saturating_add(PostgresSettings::LONG_QUERY_CONNECTIONS),
        ),
        (FILE_ROLES, PostgresSettings::FILE_CONNECTIONS),
        (DESK_TABLE_ROLES, desk),
    ]
}

/// A role that does not run yet counts as one process.
fn count_connections(pools: &[PoolSize], members: &[BTreeSet<NodeRole>]) -> i32 {
    let count_in_pool = |&(roles, size): &PoolSize| {
        let running =
            members.iter().filter(|member| roles.iter().any(|role| member.contains(role)));
        let missing =
            roles.iter().filter(|role| !members.iter().any(|member| member.contains(role)));
        (running.count() + missing.count()) * usize::from(size)
    };
    i32::try_from(pools.iter().map(count_in_pool).sum::<usize>()).unwrap_or(i32::MAX)
}

async fn check_pools(
    settings: &PostgresSettings,
    examination: &PostgresExamination,
    pools: &[PoolSize],
    members: &[BTreeSet<NodeRole>],
) -> DoctorFinding {
    let needed = count_connections(pools, members);
    let finding = evaluate_limit(needed, examination.max_connections);
    if finding.verdict == DoctorVerdict::Fail {
        return finding;
    }

    // A trial with more connections could take them from a cluster that runs.
    let minimum = count_connections(pools, &[]).min(needed);
    let missing = usize::try_from(minimum - examination.frontdesk_connections).unwrap_or(0);
    match rehearse_connections(settings, missing).await {
        Ok(()) => finding,
        Err(error) => DoctorFinding::new_failed(
            CHECK,
            format!(
                "cannot open the {minimum} connections of the smallest cluster ({error}): raise \
                 max_connections, or the pool size of a pooler"
            ),
        ),
    }
}

fn evaluate_limit(needed: i32, limit: i32) -> DoctorFinding {
    let usage = format!("all processes together need {needed} of {limit} connections");
    let verdict = match limit - needed {
        SPARE_CONNECTIONS.. => return DoctorFinding::new_passed(CHECK, usage),
        0..SPARE_CONNECTIONS => DoctorVerdict::Warn,
        _ => DoctorVerdict::Fail,
    };
    let advice = "raise max_connections, or the CONNECTION LIMIT of the login or the database";
    DoctorFinding::new(CHECK, verdict, format!("{usage}: {advice}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::process_role::ProcessRole;

    #[test]
    fn connection_pools_must_fit_the_limit() {
        let pools = list_journal_pools(&PostgresSettings::default(), 10);
        let needed = count_connections(&pools, &vec![BTreeSet::from([NodeRole::Sessions]); 2]);

        assert_eq!(needed, 2 * 7 + 6 + 16 + 16);
        let node = BTreeSet::from_iter(ProcessRole::Node.member_roles());
        assert_eq!(count_connections(&pools, &vec![node; 3]), 3 * (7 + 6 + 10));
        assert_eq!(evaluate_limit(needed, needed + 10).verdict, DoctorVerdict::Ok);
        assert_eq!(evaluate_limit(needed, needed + 9).verdict, DoctorVerdict::Warn);
        assert_eq!(evaluate_limit(needed, needed - 1).verdict, DoctorVerdict::Fail);
    }
}
