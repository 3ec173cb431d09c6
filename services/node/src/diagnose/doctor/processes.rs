//! Checks each process: its address, version and clock, and its free capacity for files and
//! connections.

use super::finding::{DoctorFinding, DoctorVerdict};
use crate::ctl::VoterGroupConnection;
use crate::format_check::are_adjacent_versions;
use crate::shared::clock::now;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::node_name;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::process::{ProcessCalls as _, ProcessInfo};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Files and sockets that a gateway needs in addition to its client connections.
const RESERVED_GATEWAY_FILES: u64 = 256;
/// Percentage of the file limit from which open files cause a failure.
const MAX_OPEN_FILES_PERCENT: u64 = 80;
const MIB: u64 = 1024 * 1024;
/// Less free space than this for a voter's log causes a warning or a failure.
const FREE_SPACE_WARN_BYTES: u64 = 1_024 * MIB;
const FREE_SPACE_FAIL_BYTES: u64 = 128 * MIB;

struct ProcessAnswer {
    name: String,
    address: String,
    info: Result<ProcessInfo, ApiError>,
    latency: Duration,
    /// This machine's time when the answer arrived.
    received_at: Timestamp,
}

/// Checks all live processes and the voters. A voter is a member too only if it is a node.
pub(super) async fn check_processes(
    connection: &VoterGroupConnection,
    view: Option<&ClusterView>,
) -> Vec<DoctorFinding> {
    let voters = &connection.settings.cluster.voters;
    let voters: Vec<_> = voters.iter().map(|v| (v.name.clone(), v.address.clone())).collect();
    let members = view.into_iter().flat_map(ClusterView::nodes);
    let members = members.map(|m| (node_name(&m.id).to_owned(), m.address.to_string()));
    let members = members.filter(|member| !voters.contains(member));
    let answers = join_all(
        voters
            .iter()
            .cloned()
            .chain(members)
            .map(|(name, address)| fetch_process_info(connection, name, address)),
    )
    .await;
    evaluate_processes(&answers)
}

async fn fetch_process_info(
    connection: &VoterGroupConnection,
    name: String,
    address: String,
) -> ProcessAnswer {
    let requested_at = Instant::now();
    let info =
        async { connection.cluster.process_client_at(&address)?.read_process_info().await }.await;
    ProcessAnswer { name, address, info, latency: requested_at.elapsed(), received_at: now() }
}

fn evaluate_processes(answers: &[ProcessAnswer]) -> Vec<DoctorFinding> {
    let mut findings: Vec<DoctorFinding> = answers.iter().map(check_reachability).collect();
    findings.push(check_versions(answers));
    findings.extend(check_data_format(answers));
    findings.push(check_process_clocks(answers));
    for process in answers {
        if let Ok(info) = &process.info {
            findings.extend(check_open_files(&process.name, info));
            findings.extend(check_free_disk_space(&process.name, info));
            findings.extend(report_rejected_origins(&process.name, info));
        }
    }
    findings
}

fn check_reachability(process: &ProcessAnswer) -> DoctorFinding {
    let check = format!("reach {}", process.name);
    match &process.info {
        Ok(info) if info.name != process.name => DoctorFinding::new_warning(
            check,
            format!("{} answers at {}: give each process its own port", info.name, process.address),
        ),
        Ok(info) => DoctorFinding::new_passed(
            check,
            format!("{}, version {}", process.address, info.version),
        ),
        Err(error) => DoctorFinding::new_failed(
            check,
            format!("{} ({error}): check cluster.advertise and the network", process.address),
        ),
    }
}

/// All processes must have the same version, or two neighbouring versions during an upgrade.
fn check_versions(answers: &[ProcessAnswer]) -> DoctorFinding {
    let mut names_by_version: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for process in answers {
        if let Ok(info) = &process.info {
            names_by_version.entry(&info.version).or_default().push(&process.name);
        }
    }

    let versions: Vec<&str> = names_by_version.keys().copied().collect();
    let are_adjacent = matches!(versions[..], [one, other] if are_adjacent_versions(one, other));
    let list: Vec<String> = names_by_version
        .iter()
        .map(|(version, names)| format!("{version}: {}", names.join(", ")))
        .collect();
    let list = list.join("; ");
    match (names_by_version.len(), are_adjacent) {
        (0, _) => DoctorFinding::new_failed("versions", "no process reports its version"),
        (1, _) => DoctorFinding::new_passed("versions", list),
        (2, true) => {
            let detail = format!("{list}: complete the upgrade");
            DoctorFinding::new_warning("versions", detail)
        }
        _ => DoctorFinding::new_failed(
            "versions",
            format!("{list}: only neighbouring minor versions work together, upgrade the others"),
        ),
    }
}

fn check_data_format(answers: &[ProcessAnswer]) -> Option<DoctorFinding> {
    let infos = || answers.iter().flat_map(|process| &process.info);
    let active = infos().map(|info| info.active_format).max()?;
    let known = infos().map(|info| info.newest_format).min()?;
    Some(if known > active {
        let advice = "run frontdesk ctl format activate once you need no rollback";
        DoctorFinding::new_warning("data format", format!("{known} is not active yet: {advice}"))
    } else {
        DoctorFinding::new_passed("data format", format!("{active} is active"))
    })
}

/// Checks the clocks of all processes. The finding lists the wrong ones.
fn check_process_clocks(answers: &[ProcessAnswer]) -> DoctorFinding {
    let clock_finding = |process: &ProcessAnswer| {
        let ProcessAnswer { name, info, latency, received_at, .. } = process;
        Some(DoctorFinding::compare_clocks(name, *received_at, info.as_ref().ok()?.now, *latency))
    };
    let findings: Vec<DoctorFinding> = answers.iter().filter_map(clock_finding).collect();
    let wrong: Vec<&DoctorFinding> =
        findings.iter().filter(|f| f.verdict != DoctorVerdict::Ok).collect();
    let details: Vec<String> = wrong.iter().map(|f| format!("{} {}", f.check, f.detail)).collect();
    match wrong.iter().map(|found| found.verdict).max() {
        None => DoctorFinding::new_passed("process clocks", format!("{} agree", findings.len())),
        Some(worst) => DoctorFinding::new("process clocks", worst, details.join("; ")),
    }
}

fn check_open_files(name: &str, info: &ProcessInfo) -> Option<DoctorFinding> {
    let open = info.open_files?;
    let limit = info.max_files?;
    let check = format!("open files {name}");
    let raise = "raise the limit of open files (ulimit -n, LimitNOFILE)";
    if open.saturating_mul(100) >= limit.saturating_mul(MAX_OPEN_FILES_PERCENT) {
        return Some(DoctorFinding::new_failed(check, format!("{open} of {limit}: {raise}")));
    }

    let needed = info.max_connections.map(|clients| clients + RESERVED_GATEWAY_FILES);
    Some(match needed.filter(|needed| *needed > limit) {
        Some(needed) => DoctorFinding::new_warning(
            check,
            format!(
                "{open} of {limit}; gateway.limits.process_connections needs {needed}: {raise}, \
                 or lower that setting"
            ),
        ),
        None => DoctorFinding::new_passed(check, format!("{open} of {limit}")),
    })
}

fn check_free_disk_space(name: &str, info: &ProcessInfo) -> Option<DoctorFinding> {
    let free = info.data_free_bytes?;
    let check = format!("data {name}");
    let free_space = format!("{} MiB free", free / MIB);
    Some(match free {
        FREE_SPACE_WARN_BYTES.. => DoctorFinding::new_passed(check, free_space),
        FREE_SPACE_FAIL_BYTES.. => {
            DoctorFinding::new_warning(check, format!("{free_space}: enlarge the volume"))
        }
        _ => DoctorFinding::new_failed(
            check,
            format!(
                "{free_space}: enlarge the volume now, a voter that cannot write does not vote"
            ),
        ),
    })
}

/// One finding for each page on which the widget does not work.
fn report_rejected_origins(name: &str, info: &ProcessInfo) -> impl Iterator<Item = DoctorFinding> {
    let check = format!("origins {name}");
    info.rejected_pages.iter().map(move |page| {
        DoctorFinding::new_warning(&*check, format!("the chat was rejected on {page}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use DoctorVerdict::{Fail, Ok as Fine, Warn};

    fn sample_answer(name: &str, answer: Result<ProcessInfo, ApiError>) -> ProcessAnswer {
        ProcessAnswer {
            name: name.into(),
            address: "h:1".into(),
            info: answer,
            latency: Duration::ZERO,
            received_at: Timestamp::from_millis(1_000_000),
        }
    }

    fn sample_info(version: &str) -> ProcessInfo {
        let now = Timestamp::from_millis(1_000_000);
        ProcessInfo { name: "a".into(), version: version.into(), now, ..ProcessInfo::default() }
    }

    #[test]
    fn unreachable_process_fails() {
        assert_eq!(check_reachability(&sample_answer("a", Ok(sample_info("1.2.3")))).verdict, Fine);
        assert_eq!(
            check_reachability(&sample_answer("a", Err(ApiError::unavailable("away")))).verdict,
            Fail
        );
    }

    #[test]
    fn other_process_at_the_address_is_reported() {
        assert_eq!(check_reachability(&sample_answer("b", Ok(sample_info("1.2.3")))).verdict, Warn);
    }

    #[test]
    fn only_adjacent_versions_may_mix() {
        let verdict = |versions: &[&str]| {
            let answers: Vec<_> =
                versions.iter().map(|v| sample_answer("a", Ok(sample_info(v)))).collect();
            super::check_versions(&answers).verdict
        };
        assert_eq!(verdict(&["1.2.3", "1.2.3"]), Fine);
        assert_eq!(verdict(&["1.2.3", "1.2.4"]), Warn);
        assert_eq!(verdict(&["1.2.3", "1.3.0"]), Warn);
        assert_eq!(verdict(&["1.2.3", "1.4.0"]), Fail);
        assert_eq!(verdict(&["1.2.3", "2.2.0"]), Fail);
        assert_eq!(verdict(&["1.2.3", "1.2.4", "1.3.0"]), Fail);
        assert_eq!(verdict(&[]), Fail);
    }

    #[test]
    fn wrong_clocks_are_reported_together() {
        let at = |ms| {
            sample_answer(
                "x",
                Ok(ProcessInfo { now: Timestamp::from_millis(ms), ..sample_info("1.0.0") }),
            )
        };
        assert_eq!(check_process_clocks(&[at(1_000_000), at(1_000_100)]).verdict, Fine);

        let finding = check_process_clocks(&[at(1_000_000), at(1_001_200)]);
        assert_eq!(finding.verdict, Warn);
        assert!(
            finding.detail.contains("x 1200 ms") && finding.detail.contains("NTP"),
            "{finding:?}"
        );
        assert_eq!(
            check_process_clocks(&[at(1_000_000), at(1_001_200), at(9_000_000)]).verdict,
            Fail
        );
    }

    #[test]
    fn file_limit_must_cover_max_connections() {
        let verdict = |open, limit, max_connections| {
            let info = ProcessInfo {
                open_files: Some(open),
                max_files: Some(limit),
                max_connections,
                ..sample_info("1.0.0")
            };
            check_open_files("g", &info).unwrap().verdict
        };
        assert_eq!(verdict(50, 1_024, None), Fine);
        assert_eq!(verdict(50, 1_024, Some(500)), Fine);
        assert_eq!(verdict(50, 1_024, Some(1_000)), Warn);
        assert_eq!(verdict(820, 1_024, None), Fail);
        assert!(
            check_open_files("g", &sample_info("1.0.0")).is_none(),
            "the process does not report its files"
        );
    }

    #[test]
    fn rejected_pages_are_reported() {
        let page = "https://a.example for site demo; add …";
        let info = ProcessInfo { rejected_pages: vec![page.into()], ..sample_info("1.0.0") };
        let findings = evaluate_processes(&[sample_answer("gateway-1", Ok(info))]);
        let finding = findings.iter().find(|f| f.check == "origins gateway-1").unwrap();
        assert_eq!((finding.verdict, finding.detail.contains(page)), (Warn, true));
    }

    #[test]
    fn voter_needs_free_disk_space() {
        let verdict = |mib| {
            let info = ProcessInfo { data_free_bytes: Some(mib * MIB), ..sample_info("1.0.0") };
            check_free_disk_space("p", &info).unwrap().verdict
        };
        assert_eq!((verdict(5_000), verdict(500), verdict(100)), (Fine, Warn, Fail));
        assert!(check_free_disk_space("g", &sample_info("1.0.0")).is_none());
    }
}
