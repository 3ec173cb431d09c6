//! Tells a signature from a wish. A customer who answers a survey with "4" gets her name, company
//! and phone number appended by her email client, and these lines must not reopen the conversation.
//!
//! A signature is a business card: names, numbers and addresses, but no sentence. In doubt a line
//! counts as typed, so that "P.S. Call me" still reaches a person.

use frontdesk_conversation::{is_closing_line, is_rating_or_thanks};

/// With empty lines.
const MAX_LINES_ABOVE_SIGNATURE: usize = 8;
const MAX_CARD_LINE_BYTES: usize = 200;
const MAX_NAME_WORDS: usize = 4;
const MAX_DEVICE_LINE_WORDS: usize = 7;
const MIN_PHONE_DIGITS: usize = 7;
/// All other words of a business card begin with a capital.
const SMALL_WORDS: &str = "of and for at und von van der de des du la le et y da di rue avenue \
    she her he him they them tel phone mobile mob cell fax web mail email office direct \
    电话 手机 传真 邮箱 地址 電話";
/// The next word of a short title needs no capital, as in "Head of purchasing".
const TITLE_LINKS: [&str; 4] = ["of", "de", "des", "du"];
/// These scripts have no capitals.
const EAST_ASIAN_ENDINGS: [&str; 5] = ["公司", "会社", "集团", "经理", "部"];
const DEVICE_LINE_STARTS: [&str; 7] = [
    "sent from ",
    "sent with ",
    "get outlook ",
    "gesendet von ",
    "von meinem ",
    "envoyé de",
    "enviado desde ",
];
/// A legal notice has a word of each list.
const SECRECY_WORDS: [&str; 4] = ["confidenti", "confidencial", "vertraulich", "保密"];
const ADDRESSEE_WORDS: [&str; 7] =
    ["intended", "recipient", "addressee", "empfänger", "adressat", "destinata", "收件人"];

/// For a reply whose signature has no `-- ` above it. Returns the rating or the thanks, and the
/// rest. `None` for any other reply, in which an address below a name may be the very answer.
pub(super) fn split_off_signature<'t>(
    reply: &'t str,
    sender: &str,
    agent: &str,
) -> Option<(&'t str, &'t str)> {
    let names = [sender, agent];
    if is_rating_or_thanks(reply, &names) {
        return None;
    }

    for (at, _) in reply.match_indices('\n').take(MAX_LINES_ABOVE_SIGNATURE) {
        let words = reply[..at].trim();
        let rest = reply[at..].trim();
        if is_rating_or_thanks(words, &names) && begins_signature(rest, sender) {
            return Some((words, rest));
        }
    }
    None
}

/// The lines among those of a signature that a person may have typed.
pub(super) fn list_typed_lines<'t>(signature: &[&'t str], sender: &str) -> Vec<&'t str> {
    let mut typed = Vec::new();
    let mut has_passed_name = false;
    for paragraph in signature.split(|line| line.trim().is_empty()) {
        if is_legal_notice(paragraph) {
            continue;
        }
        for line in paragraph {
            // Above the name, "REFUND NOW" is no company.
            has_passed_name |= has_name_of(line, sender) || looks_like_name(line, sender);
            let is_on_card = is_card_line(line, sender) && (has_passed_name || has_contact(line));
            if !is_on_card && !is_closing_line(line, sender) && !is_device_line(line) {
                typed.push(*line);
            }
        }
    }
    typed
}

fn begins_signature(text: &str, sender: &str) -> bool {
    let Some(first) = text.lines().next() else { return false };
    let is_rule = first.chars().all(|c| "-_=*— \u{a0}".contains(c));
    is_rule
        || is_closing_line(first, sender)
        || is_device_line(first)
        || has_name_of(first, sender) && is_card_line(first, sender)
        // A shared mailbox has another name than the person who writes.
        || looks_like_name(first, sender) && has_contact(text)
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty())
}

fn has_name_of(line: &str, sender: &str) -> bool {
    let sender = sender.to_lowercase();
    split_words(&line.to_lowercase()).any(|word| split_words(&sender).any(|name| name == word))
}

fn looks_like_name(line: &str, sender: &str) -> bool {
    (2..=MAX_NAME_WORDS).contains(&split_words(line).count())
        && line.contains(char::is_lowercase)
        && !line.contains(|c: char| c.is_ascii_digit())
        && is_card_line(line, sender)
}

fn has_contact(text: &str) -> bool {
    text.split_whitespace().any(is_address)
        || text.matches(|c: char| c.is_ascii_digit()).count() >= MIN_PHONE_DIGITS
}

/// Whether the token is the address of a mailbox or a website.
fn is_address(token: &str) -> bool {
    let token = token.trim_matches(|c: char| !c.is_alphanumeric());
    let is_host = token.rsplit_once('.').is_some_and(|(_, ending)| {
        ending.len() >= 2 && ending.bytes().all(|byte| byte.is_ascii_lowercase())
    });
    is_host || token.contains('@') || token.contains("://") || token.contains("tel:")
}

fn is_card_line(line: &str, sender: &str) -> bool {
    if line.len() > MAX_CARD_LINE_BYTES || line.contains(['?', '!', '？', '！']) {
        return false;
    }

    line.split(['|', '·', '•']).all(|entry| is_card_entry(entry, sender))
}

/// Such as a name, a title or a phone number.
fn is_card_entry(entry: &str, sender: &str) -> bool {
    let tokens = entry.split_whitespace().filter(|token| !is_address(token));
    let words = Vec::from_iter(tokens.flat_map(split_words));
    if matches!(words[..], ["PS", ..] | ["P", "S", ..]) {
        return false;
    }

    let mut previous = "";
    for &word in &words {
        let is_card_word = word.starts_with(char::is_uppercase)
            || word.is_ascii() && (word.len() == 1 || word.starts_with(char::is_numeric))
            || SMALL_WORDS.split(' ').any(|small| small == word)
            || TITLE_LINKS.contains(&previous) && words.len() <= MAX_NAME_WORDS
            || EAST_ASIAN_ENDINGS.iter().any(|ending| word.ends_with(ending))
            || has_name_of(word, sender);
        if !is_card_word {
            return false;
        }
        previous = word;
    }
    true
}

fn is_device_line(line: &str) -> bool {
    let line = line.trim().to_lowercase();
    DEVICE_LINE_STARTS.iter().any(|start| line.starts_with(start))
        && line.split_whitespace().count() <= MAX_DEVICE_LINE_WORDS
        && !line.contains([',', '?', '!'])
}

fn is_legal_notice(paragraph: &[&str]) -> bool {
    let text = paragraph.join(" ").to_lowercase();
    let has_any = |words: &[&str]| words.iter().any(|word| text.contains(word));
    has_any(&SECRECY_WORDS) && has_any(&ADDRESSEE_WORDS)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIGNATURES: [&str; 9] = [
        "Ada",
        "Kind regards,\nAda Byron",
        "--\nAda Byron | Head of purchasing\nByron Ltd\ntel. +44 20 7946 0000\nbyron.example",
        "Mit freundlichen Grüßen\n\nDr. Ada Byron\nByron GmbH & Co. KG\nMühlweg 4a, 10115 Berlin",
        "Cordialement,\nAda Byron\nResponsable des achats\n12 rue de la Paix",
        "Bob Miller\nByron Ltd\nM: 07700 900123 <tel:07700900123>",
        "Ada\n北京拜伦有限公司\n电话：13800138000",
        "Sent from my Galaxy",
        "Best,\nAda\n\nThis email is confidential. If you are not\nits intended recipient, delete it.",
    ];

    fn read_rating(reply: &str) -> Option<&str> {
        let (words, signature) = split_off_signature(reply, "Ada Byron", "Robin")?;
        let lines = Vec::from_iter(signature.lines());
        list_typed_lines(&lines, "Ada Byron").is_empty().then_some(words)
    }

    #[test]
    fn rating_above_any_signature_stands_alone() {
        for words in ["4", "9/10", "⭐⭐⭐⭐", "5\nGreat service", "4 stars, thanks Robin"] {
            for signature in SIGNATURES {
                for gap in ["\n", "\n\n\n"] {
                    let reply = format!("{words}{gap}{signature}");

                    let is_plain = is_rating_or_thanks(&reply, &["Ada Byron", "Robin"]);

                    assert!(is_plain || read_rating(&reply) == Some(words), "{reply}");
                }
            }
        }
    }

    #[test]
    fn wish_above_or_below_a_signature_is_noticed() {
        for wish in ["Still broken", "P.S. URGENT", "Refund?", "Cancel order 5", "请退款"] {
            for signature in SIGNATURES {
                for reply in
                    [format!("1\n{wish}\n{signature}"), format!("1\n{signature}\n\n{wish}")]
                {
                    assert_eq!(read_rating(&reply), None, "{reply}");
                }
            }
        }
        assert_eq!(read_rating("1\n--\nREFUND NOW\nAda"), None);
    }
}
