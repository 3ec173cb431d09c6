//! Finds the versions of all required programs before the first run, so that a missing one is
//! reported at once.

use crate::ComparisonResult;
use crate::arguments::ComparisonArgs;
use crate::compared_systems::ComparedSystem;
use frontdesk_store::postgres::local_server::find_postgres_binary;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// npm packages whose versions the report shows.
const REPORTED_NPM_PACKAGES: [&str; 3] = ["socket.io", "@socket.io/redis-adapter", "ioredis"];

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct BinaryVersion {
    pub program: String,
    pub version: String,
}

pub fn find_installed_binary_versions(
    systems: &[ComparedSystem],
    arguments: &ComparisonArgs,
) -> ComparisonResult<Vec<BinaryVersion>> {
    let versions = systems.iter().flat_map(|system| read_versions_of_system(*system, arguments));
    let versions: Result<BTreeSet<_>, _> = versions.collect();
    let explain = |name| format!("{name} is missing: see \"Run it\" in loadtest/rivals/README.md");
    Ok(Vec::from_iter(versions.map_err(explain)?))
}

/// The error is the path that is missing.
type FoundVersion = Result<BinaryVersion, String>;

fn read_versions_of_system(
    system: ComparedSystem,
    arguments: &ComparisonArgs,
) -> Vec<FoundVersion> {
    use ComparedSystem::*;
    let frontdesk = |name| read_version(name, arguments.frontdesk_binary(system), "--version");
    let centrifugo = || read_version("Centrifugo", &arguments.centrifugo, "version");
    let postgres = || read_version("PostgreSQL", &find_postgres_binary("postgres"), "--version");
    let redis = || read_version("Redis", Path::new("redis-server"), "--version");
    match system {
        Relay => vec![],
        SocketIo | SocketIoRedis => {
            let mut versions = vec![read_version("Node.js", Path::new("node"), "--version")];
            versions
                .extend(REPORTED_NPM_PACKAGES.map(|name| read_npm_version(&arguments.node, name)));
            versions.extend((system == SocketIoRedis).then(redis));
            versions
        }
        Centrifugo => vec![centrifugo()],
        CentrifugoRedis | CentrifugoRedisHistory => vec![centrifugo(), redis()],
        CentrifugoPostgresHistory => vec![centrifugo(), postgres()],
        NatsJetstream => vec![read_version("NATS", &arguments.nats_server, "--version")],
        Frontdesk => vec![frontdesk("Frontdesk")],
        FrontdeskCluster => vec![frontdesk("Frontdesk"), postgres(), redis()],
        BaselineFrontdesk | BaselineFrontdeskCluster => vec![frontdesk("Frontdesk baseline")],
    }
}

fn read_version(name: &str, program: &Path, argument: &str) -> FoundVersion {
    let output = Command::new(program).arg(argument).output().ok();
    let output = output.filter(|output| output.status.success());
    let output = output.ok_or_else(|| program.display().to_string())?;
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(BinaryVersion {
        program: name.into(),
        version: parse_version(&text).unwrap_or("unknown").into(),
    })
}

/// Finds the first word that begins with a digit, also after `v` or `v=`.
fn parse_version(output: &str) -> Option<&str> {
    let mut words = output.split_whitespace().map(|word| word.trim_start_matches(['v', '=']));
    words.find(|word| word.starts_with(|first: char| first.is_ascii_digit()))
}

fn read_npm_version(node_folder: &Path, name: &str) -> FoundVersion {
    let file = node_folder.join("node_modules").join(name).join("package.json");
    let text = std::fs::read_to_string(&file).unwrap_or_default();
    let package: serde_json::Value = serde_json::from_str(&text).unwrap_or_default();
    let version = package["version"].as_str().ok_or_else(|| file.display().to_string())?;
    Ok(BinaryVersion { program: name.into(), version: version.into() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[test]
    fn version_is_found_in_each_output() {
        for (output, version) in [
            ("Redis server v=7.0.15 sha=0:0 bits=64", Some("7.0.15")),
            ("postgres (PostgreSQL) 15.8 (Debian 15.8-0+deb12u1)", Some("15.8")),
            ("Centrifugo v6.9.1 (Go version: go1.26.8)", Some("6.9.1")),
            ("nats-server: v2.15.4\n", Some("2.15.4")),
            ("something else", None),
        ] {
            assert_eq!(parse_version(output), version);
        }
    }

    #[test]
    fn missing_binaries_are_named() {
        for (system, option) in [
            (ComparedSystem::Frontdesk, "--frontdesk"),
            (ComparedSystem::BaselineFrontdesk, "--baseline-frontdesk"),
            (ComparedSystem::Centrifugo, "--centrifugo"),
            (ComparedSystem::NatsJetstream, "--nats-server"),
            (ComparedSystem::SocketIo, "--node"),
        ] {
            let arguments = ComparisonArgs::parse_from(["rivals", option, "./absent"]);
            let error = find_installed_binary_versions(&[system], &arguments).unwrap_err();
            assert!(error.to_string().starts_with("./absent"), "{error}");
        }
    }
}
