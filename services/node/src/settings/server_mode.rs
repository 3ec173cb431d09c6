//! Decides which settings each way of running Frontdesk uses. A start rejects the others, because an
//! operator would rely on them.

use std::collections::BTreeSet;

const CLUSTER_STORAGE: &str = "one machine keeps its data in its data folder, until \
                               `frontdesk move-to-cluster` copies it to PostgreSQL and S3 for a \
                               cluster, whose settings also have cluster.voters";

/// The roles of a cluster are one mode, because they may share a settings file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ServerMode {
    Dev,
    ServeWithAcme,
    /// A proxy or `gateway.tls` has the certificate.
    ServeWithoutAcme,
    Cluster,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("remove {}, which would have no effect: {}", .keys.join(", "), .reasons.join("; "))]
pub(crate) struct IgnoredSettings {
    keys: Vec<String>,
    reasons: Vec<&'static str>,
}

impl ServerMode {
    /// A key is a section and a name, such as `postgres.url`.
    pub(crate) fn reject_ignored_keys(
        self,
        keys: &BTreeSet<String>,
    ) -> Result<(), IgnoredSettings> {
        let mut ignored = IgnoredSettings { keys: Vec::new(), reasons: Vec::new() };
        for key in keys {
            let Some(reason) = self.reason_to_ignore(key) else { continue };
            ignored.keys.push(key.clone());
            if !ignored.reasons.contains(&reason) {
                ignored.reasons.push(reason);
            }
        }
        if ignored.keys.is_empty() { Ok(()) } else { Err(ignored) }
    }

    fn reason_to_ignore(self, key: &str) -> Option<&'static str> {
        let is_cluster = self == Self::Cluster;
        let (is_used, reason) = match key.split_once('.').unwrap_or((key, "")) {
            ("postgres" | "attachments", _) => (is_cluster, CLUSTER_STORAGE),
            ("cluster", "health_listen") => return None,
            ("cluster" | "redis", _) => (is_cluster, "one machine runs all roles in one process"),
            ("gateway", name) if name.starts_with("drain_") => {
                (is_cluster, "one machine has no other gateway for its clients")
            }
            ("backup", _) => (!is_cluster, "a cluster relies on the backups of PostgreSQL"),
            ("serve", name) if name.starts_with("acme_") => (
                self == Self::ServeWithAcme,
                "only `frontdesk serve` without a proxy and without gateway.tls gets a certificate",
            ),
            ("serve", _) => (
                matches!(self, Self::ServeWithAcme | Self::ServeWithoutAcme),
                "only `frontdesk serve` reads [serve]",
            ),
            ("desk", "setup") | ("gateway", "loopback_origins") => {
                (self != Self::Dev, "`frontdesk dev` sets up a demo site for this machine")
            }
            ("gateway", "grpc_reflection") => {
                (self != Self::Dev, "`frontdesk dev` always has reflection")
            }
            ("data" | "log" | "telemetry" | "encryption" | "assistant", _) => return None,
            ("gateway" | "sessions" | "queueing" | "routing" | "desk" | "courier", _) => {
                return None;
            }
            // A new section fails a test until it has a line above.
            _ => (false, "no mode reads this section"),
        };
        (!is_used).then_some(reason)
    }
}

#[cfg(test)]
mod tests {
    use super::ServerMode::{self, *};
    use crate::settings::{FrontdeskSettings, load_settings_file};

    fn modes_that_use(key: &str) -> Vec<ServerMode> {
        let all = [Dev, ServeWithAcme, ServeWithoutAcme, Cluster];
        all.into_iter().filter(|mode| mode.reason_to_ignore(key).is_none()).collect()
    }

    #[test]
    fn every_section_names_its_modes() {
        let settings = serde_json::to_value(FrontdeskSettings::default()).unwrap();
        for section in settings.as_object().unwrap().keys() {
            assert!(!modes_that_use(section).is_empty(), "{section}");
        }
    }

    #[test]
    fn single_keys_differ_from_their_sections() {
        assert_eq!(modes_that_use("cluster.voters"), [Cluster]);
        assert_eq!(modes_that_use("cluster.health_listen").len(), 4);
        assert_eq!(modes_that_use("gateway.drain_jitter_ms"), [Cluster]);
        assert_eq!(modes_that_use("serve.acme_email"), [ServeWithAcme]);
    }

    #[test]
    fn file_and_variables_count_also_with_default_values() {
        figment::Jail::expect_with(|jail| {
            jail.create_file("f.toml", "[attachments.s3]\nbucket = \"b\"\n[redis]\n")?;
            jail.set_env("FRONTDESK_POSTGRES__URL", FrontdeskSettings::default().postgres.url);
            let keys = load_settings_file(Some("f.toml".into())).unwrap().given_keys;

            let ignored = ServeWithAcme.reject_ignored_keys(&keys).unwrap_err();

            assert_eq!(ignored.keys, ["attachments.s3", "postgres.url"]);
            assert_eq!(Cluster.reject_ignored_keys(&keys), Ok(()));
            Ok(())
        });
    }
}
