//! The settings of the desk.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::domain_grants::DomainGrant;
use frontdesk_desk_store::erasure_log::ErasureLogSettings;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

#[derive(derive_more::Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DeskSettings {
    /// Maximum number of passwords that are checked at the same time. Each uses a core
    /// for about 20 ms and `password_cost.memory_kib` of memory.
    #[schemars(range(min = 1, max = 1_024))]
    pub max_concurrent_sign_ins: usize,
    /// Maximum number of sign-ins that wait for a password check. More are rejected and may retry.
    /// With 2 checks at once and 20 ms each, 64 wait at most 0.64 s.
    #[schemars(range(min = 0, max = 100_000))]
    pub max_waiting_sign_ins: usize,
    /// The cost of a password hash (argon2id), for new passwords.
    pub password_cost: PasswordCost,
    /// The first site and its administrator. These settings have no effect once they exist.
    pub setup: SetupSettings,
    /// Turns the operator's API on, with this as its first key. Make it with
    /// `echo fdo_$(openssl rand -hex 24)`. A new value replaces the previous key.
    #[debug(skip)]
    pub operator_key: Option<String>,
    /// The domains in which each site may use the operator's mail servers, or have its help centre.
    /// An installation with one site needs none.
    pub domain_grants: Vec<DomainGrant>,
    /// The TURN server that carries calls. Without one, calls work only inside one network.
    pub relay: RelaySettings,
    /// Records erased data and removed access outside the database, so that a restore does not
    /// bring them back. The default is `erasures` in the target of the backups, or in a cluster's
    /// bucket for files.
    pub erasure_log: ErasureLogSettings,
    /// Seconds between two searches for expired data.
    #[schemars(range(min = 1, max = 3_600))]
    pub retention_check_secs: u64,
    /// A virus scanner that speaks the protocol of `clamd`, as `HOST:PORT` or as the path of its
    /// socket, such as `/run/clamav/clamd.ctl`. Without it, files are not scanned.
    pub virus_scanner: Option<String>,
}

impl Default for DeskSettings {
    fn default() -> Self {
        Self {
            max_concurrent_sign_ins: 2,
            max_waiting_sign_ins: 64,
            password_cost: PasswordCost::default(),
            setup: SetupSettings::default(),
            operator_key: None,
            domain_grants: Vec::new(),
            relay: RelaySettings::default(),
            erasure_log: ErasureLogSettings::default(),
            retention_check_secs: 3_600,
            virus_scanner: None,
        }
    }
}

/// The cost of argon2id for new passwords. Stored hashes keep their cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PasswordCost {
    /// The memory for one hash, in KiB.
    #[schemars(range(min = 8, max = 1024 * 1024))]
    pub memory_kib: u32,
    /// Passes over the memory.
    #[schemars(range(min = 1, max = 16))]
    pub passes: u32,
}

impl Default for PasswordCost {
    /// The minimum that OWASP recommends: 19 MiB and two passes.
    fn default() -> Self {
        Self { memory_kib: 19 * 1024, passes: 2 }
    }
}

#[derive(derive_more::Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[debug("SetupSettings {{ site: {site:?}, .. }}")]
#[serde(default, deny_unknown_fields)]
pub struct SetupSettings {
    /// Makes the link `/#setup=TOKEN` work once. At least 24 letters and digits.
    /// `frontdesk serve` makes its own.
    pub token: Option<String>,
    /// Creates the site and its administrator at the first start, without a link.
    pub admin_email: Option<String>,
    /// The password of `admin_email`.
    pub admin_password: Option<String>,
    /// A file whose first line is used instead of `admin_password`.
    pub admin_password_file: Option<PathBuf>,
    /// The id of the site for `admin_email`; `main` if it is absent.
    pub site: Option<SiteId>,
    /// The first document of the site for `admin_email`, as for `frontdesk ctl apply`.
    pub document_file: Option<PathBuf>,
}

#[derive(derive_more::Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RelaySettings {
    /// The addresses of one server, such as `turn:relay.shop.example:3478?transport=tcp`.
    pub urls: Vec<String>,
    /// The server's `static-auth-secret`.
    #[debug(skip)]
    pub secret: String,
}
