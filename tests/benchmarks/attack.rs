//! `make bench WHAT=attack`: runs each attack against a new local server, and prints what the bystanders
//! noticed as a Markdown table. The exit status is 1 when an attack succeeded.

use clap::Parser;
use frontdesk_tests::attack::{
    AttackPlan, AttackTable, Deployment, cpu_cores, run_attacks, select_attacks,
};
use std::process::ExitCode;
use std::time::Duration;

/// Attacks a local Frontdesk while bystanders use it.
#[derive(Parser)]
struct AttackArguments {
    /// Names of the attacks to run [default: all].
    names: Vec<String>,
    /// Duration of each attack. A third as many quiet seconds come before it.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// Attack a small cluster instead of one process.
    #[arg(long)]
    cluster: bool,
}

fn main() -> ExitCode {
    let arguments = AttackArguments::parse();
    let attacks = match select_attacks(&arguments.names) {
        Ok(attacks) => attacks,
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::from(2);
        }
    };

    let attack_time = Duration::from_secs(arguments.seconds);
    let plan = AttackPlan {
        deployment: if arguments.cluster { Deployment::Cluster } else { Deployment::OneProcess },
        quiet_time: attack_time / 3,
        attack_time,
        proof_timeout: attack_time,
        pace_divisor: 1,
        attacker_core: reserve_attacker_core(),
    };

    let runtime = tokio::runtime::Runtime::new().expect("cannot start the runtime");
    let mut table = AttackTable(Vec::new());
    for attack in attacks {
        eprintln!("running {}", attack.name);
        table.0.extend(runtime.block_on(run_attacks(&plan, &[attack])));
    }
    println!("{table}");
    if table.is_harmless() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Leaves the last core to the attacker. Threads and servers that start later inherit the others.
fn reserve_attacker_core() -> Option<usize> {
    // SAFETY: an all-zero set is valid, and the kernel writes no more than the given size.
    let mut cores: Vec<usize> = unsafe {
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        libc::sched_getaffinity(0, size_of_val(&set), &raw mut set);
        (0..libc::CPU_SETSIZE as usize).filter(|core| libc::CPU_ISSET(*core, &set)).collect()
    };
    if cores.len() < 2 {
        eprintln!("the attacker shares the only core with the server");
        return None;
    }
    let attacker_core = cores.pop();
    cpu_cores::pin_current_thread(&cores);
    attacker_core
}
