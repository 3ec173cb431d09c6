//! Writes operators' actions on the cluster to the audit log before they are carried out. An action
//! that cannot be recorded is rejected.
//!
//! Operators have no account, so an entry names the certificate, the user and the machine. The
//! action affects every site, so each site's log gets an entry. Entries must never contain text of
//! conversations.

use super::CtlError;
use super::connection::VoterGroupConnection;
use crate::shared::operator_identity::current_operator;
use frontdesk_core::ids::AuditId;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::access::audit::{AuditAction, AuditEntry, MAX_SUBJECT_BYTES};
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_rpc::desk::{Desk, list_sites_including};
use frontdesk_desk_rpc::remote_desk::RemoteDesk;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::ChangeFeed;
use serde_json::Value;
use uuid::Uuid;

/// Records an action before it is carried out. With `--without-audit` a failure is only printed.
pub(super) async fn record_action_in_audit_log(
    connection: &VoterGroupConnection,
    act: AuditAction,
    subject: String,
    details: Value,
) -> Result<(), CtlError> {
    if connection.recorded_actions.lock().contains(&(act.clone(), subject.clone())) {
        return Ok(());
    }
    match write_through_running_desk(connection, &act, &subject, details).await {
        Ok(()) => {
            connection.recorded_actions.lock().insert((act, subject));
            Ok(())
        }
        Err(error) if connection.allow_unrecorded => {
            eprintln!("cannot write {act} to the audit log, continuing without it: {error}");
            Ok(())
        }
        Err(error) => Err(CtlError::Usage(format!(
            "nothing was changed, because the audit log is unavailable ({error}); \
             --without-audit makes the change anyway"
        ))),
    }
}

async fn write_through_running_desk(
    connection: &VoterGroupConnection,
    act: &AuditAction,
    subject: &str,
    details: Value,
) -> Result<(), ApiError> {
    let view = connection.fetch_cluster_view().await?;
    if view.nodes().all(|member| !member.roles.contains(&NodeRole::Desk)) {
        // Waiting for a desk would not help.
        return Err(ApiError::unavailable("no desk process is running"));
    }

    let desk = RemoteDesk::new(connection.cluster.clone(), ChangeFeed::default());
    write_audit_entry_per_site(connection, &desk, act, subject, details).await
}

pub(super) async fn write_audit_entry_per_site(
    connection: &VoterGroupConnection,
    desk: &dyn Desk,
    act: &AuditAction,
    subject: &str,
    mut details: Value,
) -> Result<(), ApiError> {
    let author = current_operator();
    details["certificate"] =
        client_certificate_subject(connection).map_or(Value::Null, Value::String);

    let sites = list_sites_including(desk, vec![SiteMark::Own]).await?;
    for site in sites.iter().filter(|site| !site.belongs_to_seller()) {
        let entry = AuditEntry {
            id: AuditId::from_uuid(Uuid::now_v7()),
            site: site.id.clone(),
            author: author.clone(),
            action: act.clone(),
            subject: Shortened::to_bytes(subject, MAX_SUBJECT_BYTES).with_ellipsis().into_owned(),
            details: details.to_string(),
        };
        desk.record_audit_entry(entry).await?;
    }
    Ok(())
}

/// The subject of the certificate that this command uses.
fn client_certificate_subject(connection: &VoterGroupConnection) -> Option<String> {
    let files = connection.settings.cluster.tls.as_ref()?;
    Some(files.read_certificate_validities().ok()?.into_iter().next()?.subject)
}
