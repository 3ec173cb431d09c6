//! The problems that a person reads. Each has an English text for the API and the command line, and
//! a code with arguments, which the workspace translates.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An argument may quote a client's input.
const MAX_ARGUMENT_CHARS: usize = 200;

/// Declares codes with their arguments. A code has one or more English wordings, and each becomes a
/// function. A wording that lacks an argument of its code does not compile.
macro_rules! problems {
    ($($code:ident $arguments:tt { $($name:ident($($value:ident),*) = $text:literal;)+ })+) => {$($(
        pub fn $name($($value: impl ToString),*) -> super::Problem {
            $(let $value = $value.to_string();)*
            let text = std::fmt::format(format_args!($text $(, $value = $value)*));
            super::Problem::new(stringify!($code), problems!(@pairs $arguments), text)
        }
    )+)+};
    (@pairs ($($argument:ident),*)) => { &[$((stringify!($argument), $argument)),*] };
}

mod requests;
mod rules;
mod settings;
mod values;

pub use requests::*;
pub use rules::*;
pub use settings::*;
pub use values::*;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{text}")]
pub struct Problem {
    /// Empty if the problem has no translation.
    pub code: String,
    pub arguments: BTreeMap<String, String>,
    pub text: String,
}

impl Problem {
    fn new(code: &str, arguments: &[(&str, String)], text: String) -> Self {
        let arguments = arguments.iter().map(|(name, value)| {
            ((*name).to_owned(), value.chars().take(MAX_ARGUMENT_CHARS).collect())
        });
        Self { code: code.to_owned(), arguments: arguments.collect(), text }
    }

    /// For the words of a library or of another server, and for mistakes that no form allows.
    pub fn without_code(text: impl ToString) -> Self {
        Self::new("", &[], text.to_string())
    }

    /// Changes only the English text.
    #[must_use]
    pub fn with_prefix(mut self, prefix: &str) -> Self {
        self.text.insert_str(0, prefix);
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problem_has_only_the_arguments_of_its_code() {
        let problem = unknown_name("queue", "tax").with_prefix("rule a: ");

        assert_eq!(problem.to_string(), "rule a: there is no queue tax");
        assert_eq!(problem.code, "unknown_name");
        assert_eq!(problem.arguments, [("name".into(), "tax".into())].into());
    }

    #[test]
    fn long_argument_is_cut() {
        let problem = unknown_name("queue", "ä".repeat(1_000));

        assert_eq!(problem.arguments["name"], "ä".repeat(MAX_ARGUMENT_CHARS));
    }
}
