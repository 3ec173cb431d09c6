//! Defines the command line. Contains no logic.

mod assistant_tests;
mod channels;
mod configuration;
mod credentials;
mod ctl;
mod import;
mod import_jobs;
mod installation;
mod people;
mod shared_options;
mod staffing;
mod stored_data;
mod webhooks;

pub(crate) use assistant_tests::TestsCommand;
pub(crate) use channels::ChannelsCommand;
pub(crate) use configuration::{ApplyArgs, ConfigCommand, HolidaysArgs};
pub(crate) use credentials::{ApiKeyScopeArgument, BotsCommand, IdentityCommand};
pub(crate) use ctl::{
    AgentsArgs, AuditArgs, AuditCommand, AuditFilterArgs, ConversationCommand, CtlArgs,
    CtlClusterCommand, CtlCommand, DebugPageArgs, FormatCommand, HealthListenerArgs, LogLevelArgs,
    RaftCommand, SetVotersArgs, ShardedRole, TopArgs,
};
pub(crate) use import::{ImportArgs, ImportedKind};
pub(crate) use import_jobs::{ImportSourceArgs, ImportSourceArgument, ImportsCommand};
pub(crate) use installation::{
    CreateSiteArgs, DeleteSiteArgs, EncryptionCommand, LoadTestPassArgs, SitesCommand,
};
pub(crate) use people::AgentsCommand;
pub(crate) use staffing::StaffingArgs;
pub(crate) use stored_data::{
    BackupArgs, CustomerCommand, MoveToClusterArgs, RecoverCommand, RestoreArgs,
};
pub(crate) use webhooks::WebhooksCommand;

use crate::shared::process_role::ProcessRole;
use clap::builder::ArgPredicate;
use clap::{Args, Parser, Subcommand, ValueEnum};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::page_origins::OriginRule;
pub(crate) use shared_options::{GatewaySignInArgs, OutputFormat, SettingsArgs};
use std::net::SocketAddr;
use std::path::PathBuf;

/// Live chat for customer support.
#[derive(Debug, Parser)]
#[command(name = "frontdesk", version, about, disable_help_subcommand = true)]
pub(crate) struct FrontdeskCli {
    #[command(subcommand)]
    pub(crate) command: FrontdeskCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum FrontdeskCommand {
    /// Run Frontdesk in production on one machine, with a certificate from Let's Encrypt.
    Serve(ServeArgs),
    /// Try Frontdesk on this machine, with a demo shop, demo accounts and a mailbox.
    Dev(DevArgs),
    /// Run a node of a cluster, which has all roles. Three nodes are highly available.
    Node(RoleProcessArgs),
    /// Run a gateway: it accepts the connections of browsers and apps.
    Gateway(RoleProcessArgs),
    /// Run a sessions process: it stores and orders the messages of conversations.
    Sessions(RoleProcessArgs),
    /// Run a presence process: it tracks agents and processes, and votes in the Raft group.
    Presence(RoleProcessArgs),
    /// Run a routing process: it offers waiting conversations to agents.
    Routing(RoleProcessArgs),
    /// Run a queueing process: it keeps the queues and estimates the waits.
    Queueing(RoleProcessArgs),
    /// Run a desk process: it keeps configuration, accounts and the audit log.
    Desk(RoleProcessArgs),
    /// Run a courier process: it sends email and webhooks, reads email and keeps the search index.
    Courier(RoleProcessArgs),
    /// Run an assistant process: it matches questions with articles, and calls models.
    Assistant(RoleProcessArgs),
    /// Run and test a whole cluster on this machine.
    #[command(subcommand)]
    Cluster(LocalClusterCommand),
    /// Copy the data of a stopped server into an empty PostgreSQL and S3. Repeat it to resume.
    MoveToCluster(MoveToClusterArgs),
    /// Print the settings in force, with secrets hidden.
    Config(SettingsArgs),
    /// Configure, inspect and operate a running system.
    Ctl(Box<CtlArgs>),
    /// Check one machine (--data) or a cluster (--config), and say how to repair it.
    Doctor(DoctorArgs),
    /// Create, list and delete sites. Run it on the server.
    #[command(subcommand)]
    Sites(SitesCommand),
    /// Print a pass with which one load test gets a site of its own, without rate limits. Run it on
    /// the server.
    LoadTestPass(LoadTestPassArgs),
    /// Rotate and revoke encryption keys. Run it on the server.
    #[command(subcommand)]
    Encryption(EncryptionCommand),
    /// Recover from a lost encryption key, 2FA device or password. Run it on the server.
    #[command(subcommand)]
    Recover(RecoverCommand),
    /// Print a reference page of the handbook, as Markdown.
    Docs {
        /// The page to print.
        page: ReferencePage,
    },
    /// Print the JSON Schema of a site's document, with which editors complete and check it.
    Schema,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ReferencePage {
    SiteSettings,
    ServerSettings,
    Api,
    Channels,
    Limits,
    Metrics,
    Commands,
    /// The OpenAPI document of a gateway. It is JSON.
    Openapi,
}

#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    pub(crate) settings: SettingsArgs,
    /// Skip the services and keys that this role does not use.
    #[arg(long, value_enum, env = "FRONTDESK_ROLE")]
    pub(crate) role: Option<ProcessRole>,
    /// Output format.
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
}

#[derive(Debug, Subcommand)]
pub(crate) enum LocalClusterCommand {
    /// Start a cluster and run it until Ctrl-C. Redis and PostgreSQL must be installed.
    Up(ClusterUpArgs),
    /// Create a local certificate authority and a certificate for connections between
    /// processes, valid for 30 days. Existing ones are replaced in their last ten days.
    Certificates {
        /// Folder for ca.pem, cert.pem and key.pem.
        folder: PathBuf,
    },
    /// Check the settings of a cluster without its secrets, certificates and services.
    Check(SettingsArgs),
    /// Create the demo site in a cluster's database, and print how to sign in.
    Demo(DemoSiteArgs),
    /// Send a signal to processes of the cluster.
    Signal(SendSignalArgs),
    /// Disconnect processes from each other. Clients still reach them. Needs a cluster that
    /// was started with --namespaces.
    Disconnect(DisconnectArgs),
    /// Restore all connections that `disconnect` has interrupted.
    Reconnect(ClusterFolderArgs),
}

/// Selects a cluster on this machine.
#[derive(Debug, Args)]
pub(crate) struct ClusterFolderArgs {
    /// Folder of the cluster.
    #[arg(long, value_name = "DIR", default_value = "./cluster-data")]
    pub(crate) data: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct DisconnectArgs {
    #[command(flatten)]
    pub(crate) cluster: ClusterFolderArgs,
    /// Names of the processes. `raft-leader` stands for the Raft leader.
    #[arg(required = true, value_name = "NAME")]
    pub(crate) names: Vec<String>,
    /// Disconnect them only from these processes, separated by commas.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub(crate) from: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct DemoSiteArgs {
    #[command(flatten)]
    pub(crate) settings: SettingsArgs,
    /// Website that may show the chat, such as https://shop.example. Can be repeated.
    #[arg(long, value_name = "ORIGIN")]
    pub(crate) origin: Vec<OriginRule>,
    /// Name of the site. The email addresses of its accounts end in @NAME.example.
    #[arg(long, value_name = "NAME", default_value = "demo")]
    pub(crate) site: SiteId,
    /// Number of additional agents, for load tests.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) extra_agents: u32,
    /// Give the accounts new passwords.
    #[arg(long)]
    pub(crate) reset_passwords: bool,
    /// Output format. `frontdesk-loadtest --accounts` reads the JSON.
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
    /// Write to this file instead of standard output. Only its owner can read it.
    #[arg(long, value_name = "FILE")]
    pub(crate) output_file: Option<PathBuf>,
    /// Add a random suffix to the site's name, and remove the site after the command. Only its
    /// audit log remains.
    #[arg(long, requires = "command")]
    pub(crate) temporary: bool,
    /// A program to run once the site exists, such as the load test, with its arguments.
    #[arg(last = true)]
    pub(crate) command: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct SendSignalArgs {
    #[command(flatten)]
    pub(crate) cluster: ClusterFolderArgs,
    /// Signal to send.
    #[arg(value_enum)]
    pub(crate) signal: ProcessSignal,
    /// Names of the processes. `raft-leader` stands for the Raft leader.
    #[arg(required = true, value_name = "NAME")]
    pub(crate) names: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ProcessSignal {
    /// Stop cleanly; the process is started again.
    Term,
    /// Like Ctrl-C. PostgreSQL stops cleanly without waiting for its clients.
    Int,
    /// PostgreSQL ends at once, as in a crash.
    Quit,
    /// Kill the process; it is started again.
    Kill,
    /// Freeze the process.
    Stop,
    /// Let a frozen process continue.
    Cont,
}

#[derive(Debug, Args)]
pub(crate) struct ClusterUpArgs {
    /// Folder for the files of all processes.
    #[arg(long, value_name = "DIR", default_value = "./cluster-data")]
    pub(crate) data: PathBuf,
    /// First port of the gateways. The other processes use ports up to 400 above it. With 0,
    /// all use free ports.
    #[arg(long, value_name = "PORT", default_value_t = 8080)]
    pub(crate) base_port: u16,
    /// Number of nodes, each of which runs all roles. With it, the other numbers are 0 by default.
    #[arg(long, value_name = "N")]
    pub(crate) nodes: Option<u16>,
    /// Number of presence processes: 1, 3 or 5. With 0, the first three nodes are the voters.
    #[arg(long, value_name = "N", default_value_t = 3)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) presence: u16,
    /// Number of sessions processes.
    #[arg(long, value_name = "N", default_value_t = 2)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) sessions: u16,
    /// Number of gateways.
    #[arg(long, value_name = "N", default_value_t = 2)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) gateways: u16,
    /// Number of queueing processes.
    #[arg(long, value_name = "N", default_value_t = 2)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) queueing: u16,
    /// Number of courier processes.
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) couriers: u16,
    /// Number of assistant processes.
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) assistants: u16,
    /// Number of routing processes.
    #[arg(long, value_name = "N", default_value_t = 2)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) routing: u16,
    /// Number of desk processes.
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(default_value_if("nodes", ArgPredicate::IsPresent, "0"))]
    pub(crate) desks: u16,
    #[command(flatten)]
    pub(crate) accounts: DemoAccountsArgs,
    /// Milliseconds before a process that has ended is started again.
    #[arg(long, value_name = "MS", default_value_t = 1_000)]
    pub(crate) restart_delay_ms: u64,
    /// Run each process in its own network namespace, so that `cluster disconnect` works.
    /// Needs root and iproute2, and ignores --base-port.
    #[arg(long)]
    pub(crate) namespaces: bool,
}

/// Name and addresses of one process of a cluster. All processes can share a settings file.
#[derive(Debug, Args, Clone)]
pub(crate) struct RoleProcessArgs {
    #[command(flatten)]
    pub(crate) settings: SettingsArgs,
    /// Name of this process, unique in the cluster.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: Option<String>,
    /// Address to listen on for the other processes [default: 127.0.0.1:7100].
    #[arg(long, value_name = "ADDR")]
    pub(crate) internal_listen: Option<SocketAddr>,
    /// Address that the other processes use, if it differs from --internal-listen.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) advertise: Option<String>,
    /// Address for health checks, metrics and debug pages.
    #[arg(long, value_name = "ADDR")]
    pub(crate) health_listen: Option<SocketAddr>,
}

/// The accounts that are created at the start, and the format in which they are printed.
#[derive(Debug, Args)]
pub(crate) struct DemoAccountsArgs {
    /// Format in which addresses and passwords are printed.
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
    /// Give the generated accounts new passwords and print them.
    #[arg(long)]
    pub(crate) reset_passwords: bool,
    /// Number of additional agents, for load tests.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) extra_agents: u32,
}

#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// Name at which people reach this server, such as support.shop.example.
    #[arg(long, value_name = "NAME")]
    pub(crate) domain: Option<String>,
    /// Leave HTTPS to a proxy, and get no certificate.
    #[arg(long)]
    pub(crate) behind_proxy: bool,
    #[command(flatten)]
    pub(crate) settings: SettingsArgs,
    /// Address for health checks, metrics and debug pages [default: a free port of 127.0.0.1].
    #[arg(long, value_name = "ADDR")]
    pub(crate) health_listen: Option<SocketAddr>,
    /// Format in which the addresses are printed.
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
}

#[derive(Debug, Args)]
pub(crate) struct DevArgs {
    /// Leave out the week of sample conversations that a new data folder gets.
    #[arg(long)]
    pub(crate) empty: bool,
    #[command(flatten)]
    pub(crate) settings: SettingsArgs,
    /// Address for health checks, metrics and debug pages [default: a free port of 127.0.0.1].
    #[arg(long, value_name = "ADDR")]
    pub(crate) health_listen: Option<SocketAddr>,
    #[command(flatten)]
    pub(crate) accounts: DemoAccountsArgs,
}
