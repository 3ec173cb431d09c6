//! Identifies the person who runs a command, for the audit log. Operators have no account, so this
//! uses the names of the user and the machine.

use crate::shared::clock::now;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::access::audit::{AuditAuthor, MAX_NETWORK_ADDRESS_BYTES};
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;
use uuid::Uuid;

/// The name shown in the audit log.
const OPERATOR_NAME: &str = "operator";

pub(crate) fn current_operator() -> AuditAuthor {
    let uid = fs::metadata("/proc/self")
        .map_or_else(|_| "?".to_owned(), |metadata| metadata.uid().to_string());
    let name = std::env::var("SUDO_USER").or_else(|_| std::env::var("USER"));
    let user = name.map_or_else(|_| format!("uid {uid}"), |name| format!("{name} (uid {uid})"));
    let host = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let origin = format!("{user} at {}", host.trim());
    AuditAuthor {
        at: now(),
        id: AgentId::from_uuid(Uuid::nil()),
        name: Arc::from(OPERATOR_NAME),
        role: UserRole::Administrator,
        network_address: Arc::from(
            Shortened::to_bytes(&origin, MAX_NETWORK_ADDRESS_BYTES).with_ellipsis(),
        ),
    }
}
