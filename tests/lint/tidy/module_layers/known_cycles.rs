//! Lists the modules whose children still form a cycle. The list must never grow, and the check
//! fails when a listed module has no cycle left.
//!
//! To see the cycles of a module, remove its line and run the test. Most often, a `mod.rs` defines
//! a type that its children need and also calls them, so that type needs a file of its own.

pub(super) const KNOWN_CYCLES: &[&str] = &[
    "loadtest/rivals/src/load_driver",
    "loadtest/src",
    "loadtest/src/cli",
    "loadtest/src/coordinator",
    "loadtest/src/load_plan",
    "loadtest/src/resource_usage",
    "loadtest/src/results/html/plots",
    "loadtest/src/results/svg",
    "loadtest/src/scenario",
    "loadtest/src/scenario/toml_parser",
    "loadtest/src/worker",
    "proto/clients/rust/src/client",
    "proto/clients/rust/src/session",
    "services/gateway/src/admission",
    "services/gateway/src/api",
    "services/gateway/src/api/handlers",
    "services/gateway/src/identity",
    "services/gateway/src/live",
    "services/gateway/src/live/connection",
    "services/gateway/src/live/delivery/registry",
    "services/gateway/src/live/lists",
    "services/gateway/src/live/requests",
    "services/gateway/src/pages",
    "services/gateway/src/pages/help",
    "services/node/src/cli",
    "services/node/src/cluster",
    "services/node/src/ctl",
    "services/node/src/ctl/cluster",
    "services/node/src/health_listener",
    "services/node/src/health_listener/debug",
    "services/node/src/local_cluster",
    "services/node/src/single_server",
];
