//! Ends a command quietly when nobody reads its output, as in `frontdesk ctl … | head`.
//!
//! The default action of SIGPIPE is no remedy: it would also end the command at a closed socket.

use std::io::Write as _;

/// The exit code that a shell reports for a program that SIGPIPE has ended.
const EXIT_BROKEN_PIPE: i32 = 141;

/// `println!` reports an error only by a panic with this message.
const PRINT_FAILURE: &str = "failed printing to stdout: ";

/// Any other error of the output, such as a full disk, ends the command with code 1.
pub(crate) fn exit_quietly_when_output_is_closed() {
    let report_panic = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let message = panic.payload().downcast_ref::<String>();
        match message.and_then(|text| text.strip_prefix(PRINT_FAILURE)) {
            Some(error) if error.starts_with("Broken pipe") => std::process::exit(EXIT_BROKEN_PIPE),
            Some(error) => {
                // `eprintln!` would panic again if that stream is on the same disk.
                let _ = writeln!(std::io::stderr(), "frontdesk: cannot write the output: {error}");
                std::process::exit(1);
            }
            None => report_panic(panic),
        }
    }));
}
