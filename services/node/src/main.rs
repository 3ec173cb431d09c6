//! The `frontdesk` binary: settings, the start and stop of roles, and the terminal commands.
//! Everything else is in the role crates.

mod cli;
mod ctl;
mod diagnose;
mod format_check;
mod health_listener;
mod keys;
mod maintain;
mod reference;
mod run;
mod scheduled_backups;
mod settings;
mod shared;

use clap::Parser as _;
use cli::{FrontdeskCli, FrontdeskCommand, LocalClusterCommand, RoleProcessArgs};
use run::single_server::{dev, serve};
use shared::process_role::ProcessRole;
use std::io::Write as _;
use std::process::ExitCode;

/// Exit code for incorrect usage or settings, as in most command-line programs.
const EXIT_USAGE: u8 = 2;

fn main() -> ExitCode {
    let cli = FrontdeskCli::try_parse()
        .unwrap_or_else(|error| settings::secrets::hide_secret_arguments(error).exit());
    // `cluster up` must unwind instead, because that stops the processes that it has started.
    if !matches!(cli.command, FrontdeskCommand::Cluster(_)) {
        shared::os::closed_output::exit_quietly_when_output_is_closed();
    }
    shared::os::open_file_limit::raise_open_file_limit();
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    builder.on_thread_park(frontdesk_gateway::wait_for_tick_if_busy);
    let runtime = match builder.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return print_error_and_return_code("frontdesk", &error, 1),
    };

    runtime.spawn(exit_on_fatal_failure());
    runtime.block_on(run_command(cli.command))
}

/// Exits as in a crash, because an orderly stop would wait for the task that has failed. Everything
/// that was acknowledged is on disk.
async fn exit_on_fatal_failure() {
    let failure = frontdesk_runtime::supervision::wait_for_fatal_failure().await;
    // A closed output must not prevent the exit.
    let _ = writeln!(std::io::stderr(), "frontdesk: {failure}");
    std::process::exit(1);
}

async fn run_command(command: FrontdeskCommand) -> ExitCode {
    match command {
        FrontdeskCommand::Serve(args) => match serve::load_serve_settings(&args) {
            Err(error) => print_error_and_return_code("settings", &error, EXIT_USAGE),
            Ok(settings) => match serve::run_serve(settings, &args).await {
                // With any other code, systemd would start the server again and again.
                Err(error) if error.needs_an_operator() => {
                    print_error_and_return_code("serve", &error, EXIT_USAGE)
                }
                result => result_to_exit_code("serve", result),
            },
        },
        FrontdeskCommand::Dev(args) => match dev::load_dev_settings(&args) {
            Err(error) => print_error_and_return_code("settings", &error, EXIT_USAGE),
            Ok(settings) => result_to_exit_code("dev", dev::run_dev(settings, &args).await),
        },
        FrontdeskCommand::Node(args) => run_role(ProcessRole::Node, &args).await,
        FrontdeskCommand::Gateway(args) => run_role(ProcessRole::Gateway, &args).await,
        FrontdeskCommand::Sessions(args) => run_role(ProcessRole::Sessions, &args).await,
        FrontdeskCommand::Presence(args) => run_role(ProcessRole::Presence, &args).await,
        FrontdeskCommand::Routing(args) => run_role(ProcessRole::Routing, &args).await,
        FrontdeskCommand::Queueing(args) => run_role(ProcessRole::Queueing, &args).await,
        FrontdeskCommand::Desk(args) => run_role(ProcessRole::Desk, &args).await,
        FrontdeskCommand::Courier(args) => run_role(ProcessRole::Courier, &args).await,
        FrontdeskCommand::Assistant(args) => run_role(ProcessRole::Assistant, &args).await,
        FrontdeskCommand::Cluster(command) => run_local_cluster_command(command).await,
        FrontdeskCommand::MoveToCluster(args) => {
            result_to_exit_code("move-to-cluster", maintain::move_to_cluster::run_move(&args).await)
        }
        FrontdeskCommand::Config(args) => match settings::load_settings(&args) {
            Err(error) => print_error_and_return_code("settings", &error, EXIT_USAGE),
            Ok(settings) => result_to_exit_code(
                "config",
                settings::printable_settings(&settings).map(|text| print!("{text}")),
            ),
        },
        FrontdeskCommand::Ctl(args) => match ctl::run_ctl_command(*args).await {
            Err(error) if error.is_usage_error() => {
                print_error_and_return_code("ctl", &error, EXIT_USAGE)
            }
            result => result_to_exit_code("ctl", result),
        },
        FrontdeskCommand::Recover(command) => {
            result_to_exit_code("recover", maintain::recover::run_recover(command).await)
        }
        FrontdeskCommand::Sites(command) => {
            result_to_exit_code("sites", maintain::sites::run_sites_command(command).await)
        }
        FrontdeskCommand::LoadTestPass(args) => result_to_exit_code(
            "load-test-pass",
            maintain::load_test_pass::issue_load_test_pass(&args),
        ),
        FrontdeskCommand::Encryption(command) => result_to_exit_code(
            "encryption",
            maintain::key_rotation::run_encryption_command(command).await,
        ),
        FrontdeskCommand::Docs { page } => {
            result_to_exit_code("docs", reference::render_page(page).map(|page| print!("{page}")))
        }
        FrontdeskCommand::Schema => {
            println!("{:#}", *frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA);
            ExitCode::SUCCESS
        }
        FrontdeskCommand::Doctor(args) => {
            result_to_exit_code("doctor", diagnose::doctor::run_doctor(&args).await)
        }
    }
}

async fn run_local_cluster_command(command: LocalClusterCommand) -> ExitCode {
    let (name, result) = match command {
        LocalClusterCommand::Up(args) => ("up", run::local_cluster::run_local_cluster(&args).await),
        LocalClusterCommand::Signal(args) => {
            ("signal", run::local_cluster::send_signal(&args).await)
        }
        LocalClusterCommand::Disconnect(args) => {
            ("disconnect", run::local_cluster::disconnect_processes(&args).await)
        }
        LocalClusterCommand::Reconnect(args) => {
            ("reconnect", run::local_cluster::reconnect_processes(&args).await)
        }
        LocalClusterCommand::Certificates { folder } => {
            let result = run::cluster::create_local_certificates(&folder);
            return result_to_exit_code("cluster certificates", result);
        }
        LocalClusterCommand::Check(args) => {
            match diagnose::settings_check::check_cluster_settings(&args) {
                Err(error) => return print_error_and_return_code("settings", &*error, EXIT_USAGE),
                Ok(()) => ("check", Ok(())),
            }
        }
        LocalClusterCommand::Demo(args) => match settings::load_settings(&args.settings) {
            Err(error) => return print_error_and_return_code("settings", &error, EXIT_USAGE),
            Ok(settings) => {
                ("demo", run::local_cluster::create_and_print_demo_site(&settings, &args).await)
            }
        },
    };
    result_to_exit_code(&format!("cluster {name}"), result)
}

async fn run_role(role: ProcessRole, args: &RoleProcessArgs) -> ExitCode {
    match settings::load_role_settings(args) {
        Err(error) => print_error_and_return_code("settings", &error, EXIT_USAGE),
        Ok(settings) => {
            result_to_exit_code(role.into(), run::cluster::run_cluster_role(role, settings).await)
        }
    }
}

fn result_to_exit_code<E: std::error::Error>(
    command_name: &str,
    result: Result<(), E>,
) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => print_error_and_return_code(command_name, &error, 1),
    }
}

/// Prints the error in one line and returns the exit code.
fn print_error_and_return_code(
    command_name: &str,
    error: &dyn std::error::Error,
    code: u8,
) -> ExitCode {
    let text = error.to_string().replace('\n', " ");
    eprintln!("frontdesk: {command_name}: {text}");
    ExitCode::from(code)
}
