//! Translates between the texts that people read and those of IMAP and its library.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;

/// In the modified UTF-7 of RFC 3501, section 5.1.3.
pub(super) fn encode_folder_name(name: &str) -> String {
    let is_plain = |c: &char| (' '..='~').contains(c);
    let characters = Vec::from_iter(name.chars());

    let mut encoded = String::new();
    for run in characters.chunk_by(|one, next| is_plain(one) == is_plain(next)) {
        let text = String::from_iter(run);
        if run.iter().all(is_plain) {
            encoded.push_str(&text.replace('&', "&-"));
        } else {
            let bytes = Vec::from_iter(text.encode_utf16().flat_map(u16::to_be_bytes));
            let digits = STANDARD_NO_PAD.encode(bytes).replace('/', ",");
            encoded.extend(["&", digits.as_str(), "-"]);
        }
    }
    encoded
}

/// The library hands a rejection over in Rust's debug form, in which the server's words are the
/// last string: `code: None, info: Some("…")`.
pub(super) fn read_words_of_server(answer: &str) -> String {
    let mut labels = ["info: Some(\"", "information: Some(\""].into_iter();
    let quoted = labels.find_map(|label| answer.split_once(label)?.1.rsplit_once("\")"));
    match quoted {
        Some((words, _)) => words.replace("\\\"", "\"").replace(r"\\", r"\"),
        None => "the server gives no reason".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folder_name_is_encoded() {
        for (name, encoded) in [
            ("INBOX", "INBOX"),
            ("Anfragen/Rückgabe & Co", "Anfragen/R&APw-ckgabe &- Co"),
            ("台北/日本語", "&U,BTFw-/&ZeVnLIqe-"),
        ] {
            assert_eq!(encode_folder_name(name), encoded);
        }
    }

    #[test]
    fn rejection_has_only_the_words_of_the_server() {
        for (answer, words) in [
            (r#"code: None, info: Some("Wrong password")"#, "Wrong password"),
            (r#"outcome: Outcome { code: None, information: Some("No \"A\"") }"#, "No \"A\""),
            ("code: Some(TryCreate), info: None", "the server gives no reason"),
        ] {
            assert_eq!(read_words_of_server(answer), words);
        }
    }
}
