//! Finds the cause of an SMTP failure. One recipient must never hold up the others, and a
//! problem of the operator's account must never cost a reply.

const CLOSING_CONNECTION: u16 = 421;
const PERMANENT_REJECTION: u16 = 550;
const LOGIN_REJECTIONS: [u16; 6] = [432, 454, 530, 534, 535, 538];
/// Enhanced status codes without their class: a bad sender, a sending quota, a forbidden sender.
const ACCOUNT_STATUSES: [&str; 5] = ["1.7", "1.8", "4.5", "2.252", "7.60"];
/// Servers give these the same codes as spam.
const ACCOUNT_PHRASES: [&str; 4] =
    ["sender address", "relay access", "relaying denied", "client host rejected"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureBlame {
    Recipient,
    /// Also for an unknown cause.
    Message,
    Account,
    Server,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SmtpFailure {
    /// `None` if the server has not answered.
    pub code: Option<u16>,
    pub words: String,
}

impl SmtpFailure {
    pub fn without_answer(words: impl Into<String>) -> Self {
        Self { code: None, words: words.into() }
    }

    pub fn is_permanent(&self) -> bool {
        self.code >= Some(500)
    }

    pub fn rejects_login(&self) -> bool {
        self.code.is_some_and(|code| LOGIN_REJECTIONS.contains(&code))
    }

    /// Whether another envelope sender may pass. Servers have many codes for a forbidden one.
    pub fn may_reject_sender(&self) -> bool {
        match self.blame() {
            FailureBlame::Account => self.is_permanent() && !self.rejects_login(),
            FailureBlame::Message => matches!(self.code, Some(501 | 550 | 553)),
            FailureBlame::Recipient | FailureBlame::Server => false,
        }
    }

    /// Whether a bounce blames the sender's account or reputation. Bounces have many forms, and most
    /// concern one recipient, so an unknown cause does not count.
    pub fn bounce_blames_sender(words: &str) -> bool {
        let failure = Self { code: Some(PERMANENT_REJECTION), words: words.into() };
        failure.blame() == FailureBlame::Account || failure.enhanced_status().starts_with("7.")
    }

    /// Without its class. Empty if the words have none.
    fn enhanced_status(&self) -> &str {
        let mut words = self.words.split(|letter: char| letter.is_whitespace() || letter == '-');
        words
            .find_map(|word| word.strip_prefix("4.").or(word.strip_prefix("5.")))
            .unwrap_or_default()
    }

    pub fn blame(&self) -> FailureBlame {
        let Some(code) = self.code.filter(|code| *code != CLOSING_CONNECTION) else {
            return FailureBlame::Server;
        };
        let words = self.words.to_ascii_lowercase();
        let status = self.enhanced_status();

        if self.rejects_login()
            || ACCOUNT_STATUSES.contains(&status)
            || ACCOUNT_PHRASES.iter().any(|phrase| words.contains(phrase))
        {
            FailureBlame::Account
        } else if matches!(code, 450 | 551) || status.starts_with("1.") || status.starts_with("2.")
        {
            FailureBlame::Recipient
        } else {
            FailureBlame::Message
        }
    }
}

#[cfg(test)]
mod tests {
    use super::FailureBlame::{Account, Message, Recipient, Server};
    use super::*;

    #[test]
    fn answer_blames_the_right_unit() {
        for (code, words, blame) in [
            (550, "5.1.1 <sender@example.com>: no such user", Recipient),
            (552, "5.2.2 mailbox full", Recipient),
            (450, "greylisted", Recipient),
            (552, "5.3.4 message too big", Message),
            (554, "no", Message),
            (535, "5.7.8 wrong password", Account),
            (553, "5.7.1 <help+1@shop.example>: Sender address rejected", Account),
            (550, "5.4.5 Daily user sending limit exceeded", Account),
            (421, "4.3.2 shutting down", Server),
        ] {
            let failure = SmtpFailure { code: Some(code), words: words.into() };
            assert_eq!(failure.blame(), blame, "{words}");
        }
    }

    #[test]
    fn only_a_policy_or_the_account_makes_a_bounce_the_senders() {
        for words in ["550-5.7.26 unauthenticated", "554 Client host rejected", "5.7.1"] {
            assert!(SmtpFailure::bounce_blames_sender(words), "{words}");
        }
        for words in ["550-5.1.1 no such user", "5.4.4 no such domain", "returned"] {
            assert!(!SmtpFailure::bounce_blames_sender(words), "{words}");
        }
    }
}
