//! Finds the cause of an SMTP failure. One recipient must never hold up the others, and a
//! problem of the operator's account must never cost a reply.
//!
//! The rejected command decides first, because one status can have two meanings. For example,
//! `5.2.2 mailbox full` after `RCPT` is about the customer. After the content, the server has
//! already accepted our only recipient, and Microsoft 365 means the mailbox that sends. The enhanced
//! status (RFC 3463) decides next, and the server's words come last.

const CLOSING_CONNECTION: u16 = 421;
const PERMANENT_REJECTION: u16 = 550;
const LOGIN_REJECTIONS: [u16; 6] = [432, 454, 530, 534, 535, 538];
/// Enhanced statuses without their class: no such mailbox, no such domain, bad syntax, moved, and
/// a domain that takes no email.
const BAD_RECIPIENT_STATUSES: [&str; 5] = ["1.1", "1.2", "1.3", "1.6", "1.10"];
/// A bad sender, a sending quota, a forbidden sender, and Microsoft's limits for a whole company.
const ACCOUNT_STATUSES: [&str; 9] =
    ["1.7", "1.8", "1.90", "4.5", "2.252", "7.60", "7.233", "7.705", "7.708"];
/// These are about the email's size, although their group is that of mailboxes.
const SIZE_STATUSES: [&str; 2] = ["2.3", "2.270"];
/// Microsoft 365 has the status 5.2.0 for any exception, also for one that a single email causes.
const ONE_EMAIL_PHRASES: [&str; 5] =
    ["size", "too large", "messagesubmissionexceeded", "invalidrecipient", "corrupt"];
/// Postfix and Exim keep their verdict on the sender until `RCPT`, and give it the codes of spam.
const ACCOUNT_PHRASES: [&str; 15] = [
    "sender address",
    "sender verify",
    "relay access",
    "relaying denied",
    "relay denied",
    "relay not permitted",
    "unable to relay",
    "rcpthosts",
    "client host rejected",
    "helo command rejected",
    "authentication required",
    "sending limit",
    "sending quota",
    "submission quota",
    "relay limit",
];

/// The part of an SMTP session that has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SmtpStep {
    /// The connection, `EHLO` and `STARTTLS`.
    Greeting,
    Login,
    /// `MAIL FROM`.
    Sender,
    /// `RCPT TO`.
    Recipient,
    /// `DATA`, and the email itself.
    Content,
}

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
    pub step: SmtpStep,
    /// `None` if the server has not answered.
    pub code: Option<u16>,
    pub words: String,
}

impl SmtpFailure {
    pub fn without_answer(words: impl Into<String>) -> Self {
        Self { step: SmtpStep::Greeting, code: None, words: words.into() }
    }

    pub fn is_permanent(&self) -> bool {
        self.code >= Some(500)
    }

    pub fn rejects_login(&self) -> bool {
        let Some(code) = self.code else { return false };
        self.step == SmtpStep::Login && code != CLOSING_CONNECTION
            || LOGIN_REJECTIONS.contains(&code)
    }

    /// Whether another envelope sender may pass. Servers have many codes for a forbidden one.
    pub fn may_reject_sender(&self) -> bool {
        let is_vague = matches!(self.code, Some(501 | 550 | 553));
        match self.blame() {
            FailureBlame::Account => {
                self.is_permanent() && self.step != SmtpStep::Greeting && !self.rejects_login()
            }
            FailureBlame::Message => is_vague,
            FailureBlame::Recipient => is_vague && self.enhanced_status().is_empty(),
            FailureBlame::Server => false,
        }
    }

    /// Whether a bounce blames the sender's account or reputation. Bounces have many forms, and most
    /// concern one recipient, so an unknown cause does not count.
    pub fn bounce_blames_sender(words: &str) -> bool {
        let code = Some(PERMANENT_REJECTION);
        let failure = Self { step: SmtpStep::Recipient, code, words: words.into() };
        failure.blame() == FailureBlame::Account || failure.enhanced_status().starts_with("7.")
    }

    /// The server's words. An administrator would read "mailbox full" as the customer's mailbox, so
    /// such words get an introduction.
    pub fn explain(&self) -> String {
        if self.step == SmtpStep::Content && self.is_about_own_mailbox() {
            let cause = "the sending mailbox is full, at its daily limit or not allowed to send";
            return format!("{cause}: {}", self.words);
        }
        self.words.clone()
    }

    pub fn blame(&self) -> FailureBlame {
        let Some(code) = self.code.filter(|code| *code != CLOSING_CONNECTION) else {
            return FailureBlame::Server;
        };

        match self.step {
            SmtpStep::Login => FailureBlame::Account,
            // The server knows neither the recipient nor the email yet.
            SmtpStep::Greeting | SmtpStep::Sender => {
                if self.is_permanent() || self.names_account() {
                    FailureBlame::Account
                } else {
                    FailureBlame::Server
                }
            }
            SmtpStep::Recipient | SmtpStep::Content
                if BAD_RECIPIENT_STATUSES.contains(&self.enhanced_status()) =>
            {
                FailureBlame::Recipient
            }
            SmtpStep::Recipient | SmtpStep::Content if self.names_account() => {
                FailureBlame::Account
            }
            SmtpStep::Recipient => match self.enhanced_status().split_once('.') {
                // The groups of addresses, mailboxes and routes.
                Some(("1" | "2" | "4", _)) => FailureBlame::Recipient,
                None if matches!(code, 450 | 501 | 550..=553) => FailureBlame::Recipient,
                // A policy may reject every recipient, so these failures count towards an outage.
                _ => FailureBlame::Message,
            },
            SmtpStep::Content if self.is_about_own_mailbox() => FailureBlame::Account,
            SmtpStep::Content => FailureBlame::Message,
        }
    }

    fn names_account(&self) -> bool {
        self.rejects_login()
            || ACCOUNT_STATUSES.contains(&self.enhanced_status())
            || self.has_any_phrase(&ACCOUNT_PHRASES)
    }

    /// Only for a rejected content.
    fn is_about_own_mailbox(&self) -> bool {
        let status = self.enhanced_status();
        status.starts_with("2.")
            && !SIZE_STATUSES.contains(&status)
            && !self.has_any_phrase(&ONE_EMAIL_PHRASES)
    }

    /// Servers repeat the recipient between `<` and `>`, and a visitor chooses that address.
    fn has_any_phrase(&self, phrases: &[&str]) -> bool {
        let own_words = Vec::from_iter(self.words.split(['<', '>']).step_by(2));
        let own_words = own_words.join(" ").to_ascii_lowercase();
        phrases.iter().any(|phrase| own_words.contains(phrase))
    }

    /// Without its class, such as `2.2` for `5.2.2`. Empty if the words have none.
    fn enhanced_status(&self) -> &str {
        for number in self.words.split(|letter: char| !letter.is_ascii_digit() && letter != '.') {
            // An IP address has one part more.
            if let Some(("4" | "5", status)) = number.trim_matches('.').split_once('.')
                && status.matches('.').count() == 1
            {
                return status;
            }
        }
        ""
    }
}

#[cfg(test)]
mod tests {
    use super::FailureBlame::{Account, Message, Recipient, Server};
    use super::*;

    fn failure(step: SmtpStep, answer: &str) -> SmtpFailure {
        SmtpFailure { step, code: answer[..3].parse().ok(), words: answer.into() }
    }

    #[test]
    fn rejection_of_a_recipient_may_be_a_late_verdict_on_the_sender() {
        for (answer, blame) in [
            ("550 5.1.1 <sender@example.com>: no such user", Recipient),
            ("550 5.1.1 User unknown in relay recipient table", Recipient),
            ("550 <\"relay denied\"@example.com> is unknown at 5.7.1.9", Recipient),
            ("552 5.2.2 mailbox full", Recipient),
            ("550 5.4.1 Recipient address rejected: Access denied", Recipient),
            ("450 greylisted", Recipient),
            ("554 no", Message),
            ("550 5.7.1 not today", Message),
            ("530 5.7.0 sign in first", Account),
            ("553 5.7.1 <help+1@shop.example>: Sender address rejected", Account),
            ("550 relay not permitted", Account),
            ("421 4.3.2 shutting down", Server),
        ] {
            assert_eq!(failure(SmtpStep::Recipient, answer).blame(), blame, "{answer}");
        }
    }

    #[test]
    fn mailbox_in_a_rejection_of_the_content_is_our_own() {
        for (answer, blame) in [
            ("554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException", Account),
            ("554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceeded", Account),
            ("554 5.2.252 SendAsDenied", Account),
            ("550 5.4.5 Daily user sending limit exceeded", Account),
            ("554 5.2.0 STOREDRV.Submission.Exception:InvalidRecipientsException", Message),
            ("552 5.2.3 Your message exceeded the limits", Message),
            ("552 5.3.4 message too big", Message),
            ("550 5.1.1 no such user", Recipient),
        ] {
            assert_eq!(failure(SmtpStep::Content, answer).blame(), blame, "{answer}");
        }
    }

    #[test]
    fn no_answer_before_the_recipient_costs_an_email() {
        for step in [SmtpStep::Greeting, SmtpStep::Login, SmtpStep::Sender] {
            for code in 400..560 {
                for status in ["", "5.1.1", "5.2.2", "4.2.0", "5.3.4", "5.7.1"] {
                    let blame = failure(step, &format!("{code} {status} no")).blame();

                    assert!(matches!(blame, Account | Server), "{step:?} {code} {status}");
                }
            }
        }
    }

    #[test]
    fn only_a_policy_or_the_account_makes_a_bounce_the_senders() {
        for words in ["550-5.7.26 unauthenticated", "554 Client host rejected", "5.7.1"] {
            assert!(SmtpFailure::bounce_blames_sender(words), "{words}");
        }
        for words in ["550-5.1.1 no such user", "5.4.4 no such domain", "5.2.2 full", "returned"] {
            assert!(!SmtpFailure::bounce_blames_sender(words), "{words}");
        }
    }
}
