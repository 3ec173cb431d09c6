//! Asks the person at the terminal before a command changes something that matters.

use super::terminal::replace_control_characters;
use crate::ctl::error::CtlError;
use frontdesk_runtime::text_file::read_input_line;
use std::io::IsTerminal as _;

/// Prints what would be destroyed, and then asks.
pub(crate) fn confirm_destruction(texts: &[String]) -> Result<(), CtlError> {
    for text in texts {
        eprintln!("! destroys: {}", replace_control_characters(text));
    }
    ask_to_continue()
}

/// Fails without a terminal, because a script must agree in advance.
pub(crate) fn ask_to_continue() -> Result<(), CtlError> {
    if !std::io::stdin().is_terminal() {
        return Err(CtlError::Usage("nothing was changed; add --yes to agree to this".into()));
    }

    eprint!("Continue? [y/N] ");
    let answer = read_input_line().unwrap_or_default().trim().to_lowercase();
    if answer == "y" || answer == "yes" {
        return Ok(());
    }
    Err(CtlError::Usage("nothing was changed".into()))
}
