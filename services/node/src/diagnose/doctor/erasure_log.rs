//! Checks that erasures and removals of access would outlast a restore.

use super::finding::DoctorFinding;
use crate::settings::FrontdeskSettings;
use crate::shared::plural::format_count;

const CHECK: &str = "erasure log";
const NO_PLACE: &str = "it has no place outside the data, so a restore can bring erased customers \
                        and removed access back: set desk.erasure_log.folder or \
                        desk.erasure_log.s3";

pub(super) async fn check_erasure_log(settings: &FrontdeskSettings) -> DoctorFinding {
    let log = match settings.open_lasting_erasure_log() {
        Ok(Some(log)) => log,
        Ok(None) => return DoctorFinding::new_warning(CHECK, NO_PLACE),
        Err(error) => return DoctorFinding::new_failed(CHECK, error),
    };

    let location = log.location();
    match log.list_entries().await {
        Ok(entries) => {
            let count = format_count(entries.len(), "entry");
            DoctorFinding::new_passed(CHECK, format!("{location} has {count}"))
        }
        // Only desks need access, and Health reports their failures.
        Err(error) => DoctorFinding::new_warning(CHECK, format!("cannot read {location}: {error}")),
    }
}
