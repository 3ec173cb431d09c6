//! Decides whether a file may leave Frontdesk, from the answers of a virus scanner. The desk's
//! `attachments/scans.rs` explains when a file is scanned.

use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// A blocked file is scanned again after this time, if somebody asks for it. So it is released once
/// a wrong signature was withdrawn, or the operator has raised a limit of the scanner.
const BLOCKING_VERDICT_LIFETIME: Millis = Millis::from_mins(10);

/// With these findings, ClamAV says that it could not read all of a file.
const INCOMPLETE_SCAN_FINDINGS: [&str; 2] = ["Heuristics.Limits.Exceeded", "Heuristics.Encrypted"];

/// The names are stored, and appear in the API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FileVerdict {
    /// No scanner has judged the file yet.
    Waiting,
    /// The scanner has found nothing, or there is no scanner.
    Allowed,
    Infected,
    /// The file is encrypted, or exceeds a limit of the scanner. It is blocked, because a sender
    /// could otherwise hide a virus by padding it.
    Unscannable,
}

impl FileVerdict {
    /// Reads the answer of `clamd` to `INSTREAM`, without its final NUL. `None` for an error of the
    /// scanner, which says nothing about the file.
    pub fn from_clamd_answer(answer: &str) -> Option<Self> {
        match answer {
            "stream: OK" => return Some(Self::Allowed),
            "INSTREAM size limit exceeded. ERROR" => return Some(Self::Unscannable),
            _ => {}
        }

        let finding = answer.strip_prefix("stream: ")?.strip_suffix(" FOUND")?;
        let is_incomplete = INCOMPLETE_SCAN_FINDINGS.iter().any(|name| finding.starts_with(name));
        Some(if is_incomplete { Self::Unscannable } else { Self::Infected })
    }

    /// The verdict that holds while no scanner is set. A known virus stays blocked.
    #[must_use]
    pub fn without_scanner(self) -> Self {
        if self == Self::Infected { self } else { Self::Allowed }
    }
}

/// The last scan of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileScan {
    pub verdict: FileVerdict,
    pub at: Timestamp,
}

impl FileScan {
    /// Whether to ask the scanner. The verdict holds until the scanner has given another one.
    pub fn is_due(self, now: Timestamp) -> bool {
        match self.verdict {
            FileVerdict::Waiting => true,
            FileVerdict::Allowed => false,
            FileVerdict::Infected | FileVerdict::Unscannable => {
                now.since(self.at) >= BLOCKING_VERDICT_LIFETIME
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::FileVerdict::{Allowed, Infected, Unscannable, Waiting};
    use super::*;

    #[test]
    fn only_a_plain_ok_allows_a_file() {
        for (answer, verdict) in [
            ("stream: OK", Some(Allowed)),
            ("stream: Shop.Test.UNOFFICIAL FOUND", Some(Infected)),
            ("stream: OK FOUND", Some(Infected)),
            ("stream: Heuristics.Limits.Exceeded.MaxFileSize FOUND", Some(Unscannable)),
            ("stream: Heuristics.Encrypted.Zip FOUND", Some(Unscannable)),
            ("INSTREAM size limit exceeded. ERROR", Some(Unscannable)),
            ("stream: Can't allocate memory ERROR", None),
            ("UNKNOWN COMMAND", None),
            ("HTTP/1.1 200 OK", None),
            ("", None),
        ] {
            assert_eq!(FileVerdict::from_clamd_answer(answer), verdict, "{answer}");
        }
    }

    #[test]
    fn only_a_blocked_file_is_scanned_again() {
        let is_due = |verdict, minutes| {
            let scan = FileScan { verdict, at: Timestamp::ZERO };
            scan.is_due(Timestamp::ZERO + Millis::from_mins(minutes))
        };
        let verdicts = [Waiting, Allowed, Infected, Unscannable];

        assert_eq!(verdicts.map(|verdict| is_due(verdict, 9)), [true, false, false, false]);
        assert_eq!(verdicts.map(|verdict| is_due(verdict, 10)), [true, false, true, true]);
    }

    #[test]
    fn only_a_known_virus_stays_blocked_without_a_scanner() {
        let verdicts = [Waiting, Allowed, Infected, Unscannable].map(FileVerdict::without_scanner);

        assert_eq!(verdicts, [Allowed, Allowed, Infected, Allowed]);
    }
}
