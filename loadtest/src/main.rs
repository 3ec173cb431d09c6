//! `frontdesk-loadtest`: runs a scenario against a Frontdesk server and gives a verdict.

mod cli;

use clap::Parser as _;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let cli = match cli::LoadtestCli::try_parse() {
        Ok(cli) => cli,
        Err(error) => {
            // Printing can only fail when the terminal is gone.
            let _ = error.print();
            return if error.use_stderr() { ExitCode::from(1) } else { ExitCode::SUCCESS };
        }
    };
    match cli.execute_command() {
        Ok(code) => code,
        Err(error) => {
            eprintln!("frontdesk-loadtest: {error}");
            ExitCode::from(1)
        }
    }
}
