//! Runs attacks against a server that it starts on this machine, and judges them by what the
//! bystanders notice. It never connects to any other server.

mod attacker;
mod bystanders;
pub mod cpu_cores;
mod report;
mod site;
mod target;

pub(crate) use attacker::{Attack, AttackProof, Attacker, AttackerChat, Pace};
pub use report::AttackTable;
pub(crate) use site::{ASSISTANT_QUEUE, ATTACKER_CHANNEL, ATTACKER_QUEUE};
pub use target::Deployment;
pub(crate) use target::TRUSTED_PROXY;

use attacker::RunningAttack;
use bystanders::{BystanderLog, Bystanders};
use report::AttackReport;
use site::AttackedSite;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use target::AttackTarget;
use tokio::time::{Instant, sleep};

const MAX_PROCESS_MIB: u64 = 512;
const PROOF_POLL_INTERVAL: Duration = Duration::from_millis(20);

pub struct AttackPlan {
    pub deployment: Deployment,
    /// How long the bystanders are measured before the first attack.
    pub quiet_time: Duration,
    pub attack_time: Duration,
    /// An attack that has no proof yet continues for at most this long.
    pub proof_timeout: Duration,
    /// Attackers are this many times slower than their pace says.
    pub pace_divisor: u32,
    pub attacker_core: Option<usize>,
}

/// Runs the attacks one after another against one server, each from a network of its own.
pub async fn run_attacks(plan: &AttackPlan, attacks: &[&'static Attack]) -> Vec<AttackReport> {
    let (mut target, site) = AttackTarget::start(plan.deployment).await;
    let bystanders = Bystanders::start(site.clone()).await;
    sleep(plan.quiet_time).await;
    let quiet = bystanders.take_log().await;
    assert!(quiet.failures.is_empty(), "bystanders failed without an attack: {:?}", quiet.failures);
    let mut reports = Vec::new();
    for (number, attack) in (1..).zip(attacks) {
        let source = Ipv4Addr::new(127, 0, 100, number);
        let stage = AttackStage { plan, site: &site, bystanders: &bystanders, quiet: &quiet };
        reports.push(stage.run_attack(&mut target, attack, source).await);
    }
    reports
}

/// The state that all attacks on one server share.
struct AttackStage<'a> {
    plan: &'a AttackPlan,
    site: &'a Arc<AttackedSite>,
    bystanders: &'a Bystanders,
    quiet: &'a BystanderLog,
}

impl AttackStage<'_> {
    async fn run_attack(
        &self,
        target: &mut AttackTarget,
        attack: &'static Attack,
        source: Ipv4Addr,
    ) -> AttackReport {
        eprintln!("attack {}", attack.name);
        let started_at = Instant::now();
        target.reset_peak_memory();
        let running = RunningAttack::start(attack, self.plan, self.site.clone(), source);
        sleep(self.plan.attack_time).await;

        let deadline = Instant::now() + self.plan.proof_timeout;
        while running.lacks_proof() && Instant::now() < deadline {
            sleep(PROOF_POLL_INTERVAL).await;
        }
        if attack.restarts_queueing {
            target.restart_queueing().await;
        }

        // However short the attack is, each kind of bystander meets it at its height.
        self.bystanders.act_once_each().await;
        let attacked = self.bystanders.take_log().await;
        let (tally, mut problems) = running.stop().await;
        let peak_mib = target.peak_memory_mib().unwrap_or_else(|problem| {
            problems.push(problem);
            0
        });
        if peak_mib > MAX_PROCESS_MIB {
            problems.push(format!("a process used {peak_mib} MiB"));
        }

        problems.extend(target.take_logged_errors());
        AttackReport {
            name: attack.name,
            duration: started_at.elapsed(),
            tally,
            quiet: self.quiet.clone(),
            attacked,
            peak_mib,
            problems,
        }
    }
}
