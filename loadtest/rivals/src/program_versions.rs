//! Finds the versions of all required programs before the first run, so that a missing one is
//! reported at once.

use crate::compared_systems::{ComparedSystem, ProgramLocations, RequiredProgram};
use frontdesk_store::postgres::local_server::find_postgres_program;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// npm packages whose versions the report shows.
const REPORTED_NPM_PACKAGES: [&str; 3] = ["socket.io", "@socket.io/redis-adapter", "ioredis"];

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ProgramVersion {
    pub program: String,
    pub version: String,
}

/// A missing program, and how to get it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{program} is missing: {remedy}")]
pub struct MissingProgram {
    program: String,
    remedy: String,
}

pub fn find_installed_program_versions(
    systems: &[ComparedSystem],
    locations: &ProgramLocations,
) -> Result<Vec<ProgramVersion>, MissingProgram> {
    let programs: BTreeSet<_> = systems.iter().flat_map(|s| s.required_programs()).collect();
    let mut versions = Vec::new();
    for program in programs {
        versions.extend(read_program_versions(*program, locations)?);
    }
    Ok(versions)
}

fn read_program_versions(
    program: RequiredProgram,
    locations: &ProgramLocations,
) -> Result<Vec<ProgramVersion>, MissingProgram> {
    let version = match program {
        RequiredProgram::Relay => {
            check_program_exists(&locations.binary_folder.join("frontdesk-relay"))?;
            return Ok(Vec::new());
        }
        RequiredProgram::NodeJs => return read_nodejs_versions(&locations.node_server_folder),
        RequiredProgram::Frontdesk => {
            let remedy = "build frontdesk-node, or name the binary with --frontdesk";
            read_version("Frontdesk", &locations.frontdesk, "--version", remedy)
        }
        RequiredProgram::BaselineFrontdesk => {
            let remedy = "name a frontdesk binary with --baseline-frontdesk";
            read_version("Frontdesk baseline", locations.baseline_program(), "--version", remedy)
        }
        RequiredProgram::Centrifugo => {
            let remedy = "run `make rivals`, which builds it, or name it with --centrifugo";
            read_version("Centrifugo", &locations.centrifugo, "version", remedy)
        }
        RequiredProgram::NatsServer => {
            let remedy = "run `make rivals`, which builds it, or name it with --nats-server";
            read_version("NATS", &locations.nats_server, "--version", remedy)
        }
        RequiredProgram::Postgres => {
            let remedy = "install PostgreSQL 15 or newer and add its programs to PATH";
            read_version("PostgreSQL", &find_postgres_program("postgres"), "--version", remedy)
        }
        RequiredProgram::Redis => {
            let remedy = "install the package redis-server";
            read_version("Redis", Path::new("redis-server"), "--version", remedy)
        }
    };
    Ok(vec![version?])
}

fn read_nodejs_versions(node_folder: &Path) -> Result<Vec<ProgramVersion>, MissingProgram> {
    let remedy = "install Node.js 20 or newer";
    let nodejs = read_version("Node.js", Path::new("node"), "--version", remedy);
    let packages = REPORTED_NPM_PACKAGES.map(|name| read_npm_package_version(node_folder, name));
    [nodejs].into_iter().chain(packages).collect()
}

fn build_program_version(program: &str, version: &str) -> ProgramVersion {
    ProgramVersion { program: program.to_owned(), version: version.to_owned() }
}

fn check_program_exists(program: &Path) -> Result<(), MissingProgram> {
    let remedy = "build frontdesk-node and frontdesk-rivals with the same profile".to_owned();
    let missing = || MissingProgram { program: program.display().to_string(), remedy };
    program.is_file().then_some(()).ok_or_else(missing)
}

fn read_version(
    name: &str,
    program: &Path,
    argument: &str,
    remedy: &str,
) -> Result<ProgramVersion, MissingProgram> {
    let missing =
        || MissingProgram { program: program.display().to_string(), remedy: remedy.to_owned() };
    let output = Command::new(program).arg(argument).output().ok();
    let output = output.filter(|output| output.status.success()).ok_or_else(missing)?;
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(build_program_version(name, parse_version(&text).unwrap_or("unknown")))
}

/// Finds the first word that begins with a digit, also after `v` or `v=`.
fn parse_version(output: &str) -> Option<&str> {
    let mut words = output.split_whitespace().map(|word| word.trim_start_matches(['v', '=']));
    words.find(|word| word.starts_with(|first: char| first.is_ascii_digit()))
}

#[derive(Deserialize)]
struct NpmPackage {
    version: String,
}

fn read_npm_package_version(
    node_folder: &Path,
    name: &str,
) -> Result<ProgramVersion, MissingProgram> {
    let file = node_folder.join("node_modules").join(name).join("package.json");
    let text = std::fs::read_to_string(&file).ok();
    let package = text.and_then(|text| serde_json::from_str::<NpmPackage>(&text).ok());
    let remedy = format!("run `npm ci` in {}", node_folder.display());
    let missing = || MissingProgram { program: format!("the npm package {name}"), remedy };
    package.map(|package| build_program_version(name, &package.version)).ok_or_else(missing)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::adapters::CentrifugoCommandMode;
    use crate::compared_systems::RedisAdapter;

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
    fn missing_programs_are_named() {
        let empty = tempfile::tempdir().unwrap();
        let locations = ProgramLocations {
            binary_folder: empty.path().to_owned(),
            frontdesk: empty.path().join("frontdesk"),
            baseline_frontdesk: Some(empty.path().join("older")),
            centrifugo: empty.path().join("centrifugo"),
            nats_server: empty.path().join("nats-server"),
            node_server_folder: empty.path().to_owned(),
            centrifugo_commands: CentrifugoCommandMode::Sequential,
            redis_adapter: RedisAdapter::Sharded,
        };
        for (system, program) in [
            (ComparedSystem::Relay, "frontdesk-relay"),
            (ComparedSystem::Frontdesk, "frontdesk"),
            (ComparedSystem::BaselineFrontdesk, "older"),
            (ComparedSystem::Centrifugo, "centrifugo"),
            (ComparedSystem::NatsJetstream, "nats-server"),
        ] {
            let missing =
                find_installed_program_versions(&[system], &locations).unwrap_err().to_string();
            assert!(missing.contains(&format!("/{program} is missing: ")), "{missing}");
        }
        let missing = read_npm_package_version(empty.path(), "socket.io").unwrap_err().to_string();
        assert!(missing.contains("socket.io is missing: run `npm ci`"), "{missing}");
        assert_eq!(find_installed_program_versions(&[], &locations), Ok(Vec::new()));
    }
}
