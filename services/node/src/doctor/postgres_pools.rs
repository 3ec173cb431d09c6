//! Checks that a database accepts the connections that all processes open under load.

use super::finding::{DoctorFinding, DoctorVerdict};
use frontdesk_core::presence::NodeRole;
use frontdesk_desk_store::postgres::rehearse_connections;
use frontdesk_store::postgres::{PostgresExamination, PostgresSettings};

const CHECK: &str = "postgres pools";
/// Connections reserved for other programs.
pub(super) const SPARE_CONNECTIONS: i32 = 10;

/// The connections of one process of each role.
type PoolSizes<'a> = &'a [(NodeRole, u8)];

pub(super) async fn check_journal_pools(
    settings: &PostgresSettings,
    examination: &PostgresExamination,
    count_processes: impl Fn(NodeRole) -> usize,
) -> DoctorFinding {
    let is_separate = examination.has_separate_desk || settings.separate_desk_settings().is_some();
    let desk = if is_separate { 0 } else { frontdesk_desk_store::postgres::DESK_CONNECTIONS };
    check_pools(settings, examination, &list_journal_pools(settings, desk), count_processes).await
}

/// For a desk with a database of its own.
pub(super) async fn check_desk_pools(
    settings: &PostgresSettings,
    examination: &PostgresExamination,
    count_processes: impl Fn(NodeRole) -> usize,
) -> DoctorFinding {
    let pools = [NodeRole::Desk, NodeRole::Courier]
        .map(|role| (role, frontdesk_desk_store::postgres::DESK_CONNECTIONS));
    check_pools(settings, examination, &pools, count_processes).await
}

fn list_journal_pools(settings: &PostgresSettings, desk: u8) -> [(NodeRole, u8); 4] {
    let configured = settings.other_connections.saturating_add(settings.append_connections);
    let files = PostgresSettings::FILE_CONNECTIONS;
    [
        (NodeRole::Sessions, configured.saturating_add(PostgresSettings::LONG_QUERY_CONNECTIONS)),
        (NodeRole::Gateway, files),
        (NodeRole::Desk, desk + files),
        (NodeRole::Courier, desk + files),
    ]
}

/// A role that does not run yet counts as one process.
fn count_connections(pools: PoolSizes<'_>, count_processes: impl Fn(NodeRole) -> usize) -> i32 {
    let of_roles =
        pools.iter().map(|&(role, size)| count_processes(role).max(1) * usize::from(size));
    i32::try_from(of_roles.sum::<usize>()).unwrap_or(i32::MAX)
}

async fn check_pools(
    settings: &PostgresSettings,
    examination: &PostgresExamination,
    pools: PoolSizes<'_>,
    count_processes: impl Fn(NodeRole) -> usize,
) -> DoctorFinding {
    let finding =
        evaluate_limit(count_connections(pools, count_processes), examination.max_connections);
    if finding.verdict == DoctorVerdict::Fail {
        return finding;
    }

    // A trial with more connections could take them from a cluster that runs.
    let minimum = count_connections(pools, |_| 1);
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

    #[test]
    fn connection_pools_must_fit_the_limit() {
        let pools = list_journal_pools(&PostgresSettings::default(), 10);
        let needed =
            count_connections(&pools, |role| if role == NodeRole::Sessions { 2 } else { 0 });

        assert_eq!(needed, 2 * 7 + 6 + 16 + 16);
        assert_eq!(evaluate_limit(needed, needed + 10).verdict, DoctorVerdict::Ok);
        assert_eq!(evaluate_limit(needed, needed + 9).verdict, DoctorVerdict::Warn);
        assert_eq!(evaluate_limit(needed, needed - 1).verdict, DoctorVerdict::Fail);
    }
}
