//! Controls a run: starts workers, runs fault commands, combines the workers' reports, reads all
//! conversations back, and determines the verdict. It creates no load itself.

mod read_back;
mod report_aggregator;
mod result_builder;
mod run_controller;
mod stop_requests;
mod usage_sampler;
mod worker_pool;

pub use worker_pool::{WorkerDeployment, run_worker_process};

use crate::load_plan::LoadPlan;
use crate::progress_view::{ProgressMode, ProgressView, RunOverview};
use crate::results::RunResult;
use crate::scenario::{Scenario, SiteSettings};
use crate::site_setup::{SiteSetupError, set_up_site};
use crate::test_accounts::{TargetSystem, TestAccounts, TestAccountsError};
use crate::worker::WorkerError;
use crate::worker_protocol::{self, WorkerAssignment};
use crate::{resource_usage::ResourceUsageSource, run_requirements::RunRequirements};
use frontdesk_client::{GatewayAddress, RequestError, TokenError};
use std::net::IpAddr;
use uuid::Uuid;

#[derive(Debug, Clone)]
pub struct RunOptions {
    pub scenario: Scenario,
    /// Gateways with the accounts that they share. There is one group, unless several systems are
    /// tested at once.
    pub target_systems: Vec<(Vec<GatewayAddress>, String)>,
    /// Agents and supervisors connect from this local address.
    pub staff_source_ip: Option<IpAddr>,
    /// Where the server's CPU time and memory are read.
    pub usage_source: ResourceUsageSource,
    /// Server processes on this machine; fault commands receive them.
    pub server_pids: Vec<u32>,
    pub worker_deployment: WorkerDeployment,
    pub view_mode: ProgressMode,
}

#[derive(Debug, thiserror::Error)]
pub enum CoordinatorError {
    #[error("worker {worker}: {reason}")]
    Worker {
        worker: usize,
        /// The worker's own error message.
        reason: String,
    },
    #[error("only {have} of {count} workers were ready in time")]
    MissingWorkers {
        /// Workers that were ready in time.
        have: usize,
        count: u32,
    },
    #[error("cannot work for the coordinator: {0}")]
    CoordinatorUnreachable(String),
    #[error(transparent)]
    Run(#[from] WorkerError),
    #[error(transparent)]
    Credentials(#[from] TestAccountsError),
    #[error(transparent)]
    SiteSetup(#[from] SiteSetupError),
    #[error(transparent)]
    Token(#[from] TokenError),
    #[error("cannot read the conversations back after the run: {0}")]
    ReadBack(RequestError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The user quit before there was a result.
    #[error("stopped before there was a result")]
    Stopped,
}

pub async fn run_load_test(mut options: RunOptions) -> Result<RunResult, CoordinatorError> {
    if options.scenario.load.site != SiteSettings::default() {
        options.set_up_sites().await?;
    }

    let plan = LoadPlan::from_scenario(&options.scenario);
    let overview = RunOverview {
        scenario: options.scenario.clone(),
        targets: options.target_addresses(),
        worker_count: options.worker_deployment.worker_count(),
    };
    let stop_request = stop_requests::listen_for_stop_requests()?;
    let view = ProgressView::start(overview, options.view_mode)?;
    run_controller::run_workers_and_build_result(&options, &plan, &view, stop_request).await
}

impl RunOptions {
    async fn set_up_sites(&mut self) -> Result<(), CoordinatorError> {
        let systems = self.parse_target_systems()?;
        for (mut system, (_, accounts)) in systems.into_iter().zip(&mut self.target_systems) {
            set_up_site(&mut system, &self.scenario.load).await?;
            *accounts = serde_json::to_string(&system.accounts).map_err(TestAccountsError::from)?;
        }
        Ok(())
    }

    fn target_addresses(&self) -> Vec<String> {
        let addresses = self.target_systems.iter().flat_map(|(addresses, _)| addresses);
        addresses.map(ToString::to_string).collect()
    }

    fn build_worker_assignment(
        &self,
        run_id: u32,
        source_addresses: &[IpAddr],
        worker_index: u32,
    ) -> WorkerAssignment {
        let target_systems = self.target_systems.iter().map(|(addresses, accounts)| {
            worker_protocol::TargetSystemSettings {
                gateways: addresses.iter().map(gateway_address_to_protocol).collect(),
                accounts: accounts.clone(),
            }
        });
        WorkerAssignment {
            scenario: self.scenario.text.clone(),
            seed: self.scenario.seed,
            agent_count: self.scenario.load.agents.count,
            run_id,
            worker_index,
            worker_count: self.worker_deployment.worker_count(),
            target_systems: target_systems.collect(),
            source_addresses: source_addresses.to_vec(),
            staff_source_ip: self.staff_source_ip,
        }
    }

    /// Loopback addresses to connect from, when one address has too few ports. For remote targets
    /// the system chooses the address.
    fn loopback_source_addresses(&self, plan: &LoadPlan) -> Vec<IpAddr> {
        let gateway_count = self.target_systems.iter().map(|(addresses, _)| addresses.len()).sum();
        let needed_addresses =
            RunRequirements::estimate_requirements(&self.scenario, plan, gateway_count)
                .source_addresses;
        let is_local_ipv4 = self.target_systems.iter().all(|(addresses, _)| {
            addresses.iter().all(|a| a.is_loopback() && !a.authority().starts_with('['))
        });
        if needed_addresses <= 1 || !is_local_ipv4 {
            return Vec::new();
        }
        // Uses 127.0.1.1 and so on, 250 addresses in each block.
        (0..needed_addresses)
            .map(|n| IpAddr::from([127, 0, 1 + (n / 250) as u8, 1 + (n % 250) as u8]))
            .collect()
    }

    fn parse_target_systems(&self) -> Result<Vec<TargetSystem>, CoordinatorError> {
        let target_systems = self.target_systems.iter().map(|(addresses, accounts)| {
            Ok(TargetSystem {
                gateway_addresses: addresses.clone(),
                accounts: TestAccounts::parse_accounts(accounts)?,
            })
        });
        target_systems.collect()
    }
}

fn gateway_address_to_protocol(address: &GatewayAddress) -> worker_protocol::TargetGateway {
    worker_protocol::TargetGateway {
        address: address.to_string(),
        tls_name: address.tls_name().map(ToString::to_string),
    }
}

fn random_run_id() -> u32 {
    // These are random bits of a version 7 UUID.
    Uuid::now_v7().as_u64_pair().1 as u32
}
