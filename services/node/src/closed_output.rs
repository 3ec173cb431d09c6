//! Ends a terminal command quietly when nobody reads its output, as in `frontdesk ctl … | head`.
//!
//! The default action of SIGPIPE is no remedy: it would also end the command at a closed socket.

/// The exit code that a shell reports for a program that SIGPIPE has ended.
const EXIT_BROKEN_PIPE: i32 = 141;

/// `println!` reports a closed pipe only by a panic with this message.
pub(crate) fn exit_quietly_when_output_is_closed() {
    let report_panic = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let message = panic.payload().downcast_ref::<String>();
        if message.is_some_and(|text| text.starts_with("failed printing to stdout: Broken pipe")) {
            std::process::exit(EXIT_BROKEN_PIPE);
        }
        report_panic(panic);
    }));
}
