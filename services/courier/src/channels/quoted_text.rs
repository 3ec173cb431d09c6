//! Finds the quoted history and the signature of a reply, which the workspace folds. In doubt a
//! line stays unfolded.
//!
//! Our emails have no line such as "Reply above this line", because no person writes one. Most
//! clients put `>` before a quotation. The others begin it with a header, which we recognise by its
//! labels, or in any language by naming the address that the reply goes to.

use frontdesk_conversation::content::files::file_name::changes_text_direction;
use frontdesk_core::shortened::Shortened;

/// One of these is in the line with which an email client introduces a quotation.
const ATTRIBUTION_WORDS: [&str; 14] = [
    "wrote",
    "schrieb",
    "écrit",
    "escribió",
    "scritto",
    "schreef",
    "escreveu",
    "napisał",
    "skrev",
    "писал",
    "写道",
    "寫道",
    "작성",
    "@",
];
const ORIGINAL_MESSAGE_TITLES: [&str; 8] = [
    "original message",
    "ursprüngliche nachricht",
    "message d'origine",
    "mensaje original",
    "messaggio originale",
    "oorspronkelijk bericht",
    "原始邮件",
    "邮件原件",
];
const FROM_LABELS: [&str; 14] = [
    "from",
    "från",
    "fra",
    "lähettäjä",
    "寄件者",
    "보낸 사람",
    "von",
    "de",
    "da",
    "van",
    "od",
    "от",
    "发件人",
    "差出人",
];
const SUBJECT_LABELS: [&str; 17] = [
    "subject",
    "ämne",
    "emne",
    "aihe",
    "assunto",
    "předmět",
    "主旨",
    "제목",
    "betreff",
    "objet",
    "asunto",
    "oggetto",
    "onderwerp",
    "temat",
    "тема",
    "主题",
    "件名",
];
/// Whole lines that phones add.
const DEVICE_SIGNATURES: [&str; 9] = [
    "sent from my iphone",
    "sent from my ipad",
    "von meinem iphone gesendet",
    "von meinem ipad gesendet",
    "envoyé de mon iphone",
    "enviado desde mi iphone",
    "发自我的iphone",
    "get outlook for ios",
    "get outlook for android",
];
const MAX_SIGNATURE_LINES: usize = 8;
/// The header of a quoted email has at most so many lines, with empty ones.
const MAX_QUOTED_HEADER_LINES: usize = 10;
/// The sender, the date and the subject.
const MIN_QUOTED_HEADER_FIELDS: usize = 3;
const MAX_LABEL_CHARS: usize = 20;

/// Removes control characters.
pub(crate) fn clean_email_text(text: &str) -> String {
    text.replace(|c: char| c.is_control() && !matches!(c, '\n' | '\t'), "").trim().to_owned()
}

/// One line of at most `max_bytes`, for a name or a subject. A longer one ends with `…`.
pub(crate) fn clean_email_line(text: &str, max_bytes: usize) -> String {
    let words = text.split(|c: char| c.is_control() || c.is_whitespace());
    let mut line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    line.retain(|c| !changes_text_direction(c));
    Shortened::to_bytes(line.trim(), max_bytes).with_ellipsis().into_owned()
}

/// The new words of a reply and the rest, which is empty if no words would remain. `answered`
/// has the addresses to which the reply goes, in lower case.
pub(crate) fn split_quoted_history(text: &str, answered: &[String]) -> (String, String) {
    let lines: Vec<&str> = text.lines().collect();
    let own_lines = &lines[..find_unprefixed_history(&lines, answered).unwrap_or(lines.len())];
    // Thunderbird puts the signature below the quotation, the others above it.
    let own_lines = without_signature(without_final_quotation(without_signature(own_lines)));
    let kept: Vec<&str> = own_lines.iter().copied().filter(|line| !is_marker(line)).collect();
    match kept.join("\n").trim() {
        "" => (text.trim().to_owned(), String::new()),
        own_text => (own_text.to_owned(), lines[own_lines.len()..].join("\n").trim().to_owned()),
    }
}

/// The lines of a folded text that a person may have typed: all but those with `>`, and those that
/// an email client adds.
pub(crate) fn typed_lines(folded: &str) -> Vec<&str> {
    // An attribution over two lines is recognised only after an empty line.
    let mut lines = vec![""];
    for line in folded.lines().filter(|line| !is_quoted(line) && !is_marker(line)) {
        lines.push(line);
        if has_label(line, &SUBJECT_LABELS) {
            let mut header = lines.len().saturating_sub(MAX_QUOTED_HEADER_LINES)..lines.len();
            let from_at = header.rfind(|&at| has_label(lines[at], &FROM_LABELS));
            lines.truncate(from_at.unwrap_or(lines.len()));
        } else if line.trim_end().ends_with([':', '：']) {
            let kept = without_attribution(&lines).len();
            lines.truncate(kept);
        }
    }

    lines.retain(|line| {
        let title = line.trim_matches(['-', ' ']).to_lowercase();
        !ORIGINAL_MESSAGE_TITLES.contains(&&*title) && !DEVICE_SIGNATURES.contains(&&*title)
    });
    lines
}

fn is_quoted(line: &str) -> bool {
    line.starts_with('>')
}

/// Other help desks begin their emails with such a line, and imported conversations go on here.
fn is_marker(line: &str) -> bool {
    line.split_once("##-").is_some_and(|(_, rest)| rest.contains("-##"))
}

fn has_label(line: &str, labels: &[&str]) -> bool {
    let label =
        line.split_once([':', '：']).map(|(label, _)| label.trim_matches(['*', ' ', '\u{a0}']));
    label.is_some_and(|label| labels.contains(&&*label.to_lowercase()))
}

/// Whether these lines begin with several fields such as `Feladó: Shop`, in whatever language.
fn begins_with_fields(lines: &[&str]) -> bool {
    let is_field = |line: &&str| {
        let label = line.split_once([':', '：']).map_or("", |(label, _)| label.trim());
        !is_quoted(line) && (1..=MAX_LABEL_CHARS).contains(&label.chars().count())
    };
    lines.get(..MIN_QUOTED_HEADER_FIELDS).is_some_and(|fields| fields.iter().all(is_field))
}

/// The header or the attribution of the email that is answered, which names its sender's address.
fn find_answered_email(lines: &[&str], answered: &[String]) -> Option<usize> {
    (0..lines.len()).find(|&at| {
        let line = lines[at].to_lowercase();
        // In a header that the sender wants to show, our address is not in the first field.
        let above = if at == 0 { "" } else { lines[at - 1] };
        answered.iter().any(|address| line.contains(address.as_str()))
            && (is_attribution(lines[at])
                || begins_with_fields(&lines[at..]) && !above.contains([':', '：']))
    })
}

/// Such as `Tárgy: Re: Lamp`. Our answers have such a subject, whatever its label is called.
fn is_subject_of_answer(line: &str) -> bool {
    line.split_once([':', '：']).is_some_and(|(_, value)| value.trim_start().starts_with("Re: "))
}

/// A header with known labels, or any header that has the subject of an answer or stands below the
/// line that Outlook draws.
fn begins_quoted_header(lines: &[&str], at: usize) -> bool {
    let title = lines[at].trim_matches(['-', ' ']).to_lowercase();
    let mut header = lines[at..].iter().take(MAX_QUOTED_HEADER_LINES);
    let mut fields = header.clone().take_while(|line| !line.trim().is_empty());
    lines[at].starts_with("--") && ORIGINAL_MESSAGE_TITLES.contains(&&*title)
        || has_label(lines[at], &FROM_LABELS) && header.any(|line| has_label(line, &SUBJECT_LABELS))
        || lines[at].starts_with("________") && begins_with_fields(&lines[at + 1..])
        || begins_with_fields(&lines[at..]) && fields.any(|line| is_subject_of_answer(line))
}

/// A client's attribution has a time of day, which tells it from "On 5 May, my colleague wrote:".
fn begins_unprefixed_quotation(lines: &[&str]) -> bool {
    let [first, rest @ ..] = lines else { return false };
    let is_time = |signs: &[u8]| matches!(signs, [b'0'..=b'9', b':', b'0'..=b'5']);
    is_attribution(first)
        && !is_quoted(first)
        && first.as_bytes().windows(3).any(is_time)
        && rest.iter().find(|line| !line.trim().is_empty()).is_some_and(|line| !is_quoted(line))
}

/// Outlook appends the earlier email without `>`. Returns its first line.
fn find_unprefixed_history(lines: &[&str], answered: &[String]) -> Option<usize> {
    let marker_at = lines.iter().position(|line| is_marker(line));
    let Some(at) = marker_at.or_else(|| find_answered_email(lines, answered)) else {
        let begins_history = |&at: &usize| {
            begins_quoted_header(lines, at) || begins_unprefixed_quotation(&lines[at..])
        };
        return (0..lines.len()).find(begins_history).filter(|&at| {
            // Lines such as "--- Forwarded message ---" or "Begin forwarded message:".
            let above = without_empty_end(&lines[..at]).last().map_or("", |line| line.trim());
            !above.starts_with("---") && !above.ends_with([':', '：'])
        });
    };

    // The quotation has `>`, so the sender may have written between its lines.
    let next = lines[at + 1..].iter().find(|line| !line.trim().is_empty());
    if is_quoted(lines[at]) || is_attribution(lines[at]) && next.is_some_and(|l| is_quoted(l)) {
        return None;
    }
    if marker_at.is_none() {
        let is_title = |above: &usize| lines[*above].starts_with("--");
        let title_at = without_empty_end(&lines[..at]).len().checked_sub(1).filter(is_title);
        return Some(title_at.unwrap_or(at));
    }

    // A header far above the marker belongs to an email that the sender wants to show.
    let mut above = at.saturating_sub(MAX_QUOTED_HEADER_LINES)..at;
    let header_at = above.find(|&at| begins_quoted_header(lines, at));
    Some(header_at.unwrap_or_else(|| without_attribution(&lines[..at]).len()))
}

/// Also removes the line that Outlook draws above a quotation.
fn without_empty_end<'a>(lines: &'a [&'a str]) -> &'a [&'a str] {
    let has_words = |line: &&str| !line.trim().chars().all(|c| c == '_');
    &lines[..lines.iter().rposition(has_words).map_or(0, |last| last + 1)]
}

/// A quotation above or between the sender's words stays, because the words refer to it.
fn without_final_quotation<'a>(lines: &'a [&'a str]) -> &'a [&'a str] {
    let is_own = |line: &&str| !is_quoted(line) && !line.trim().is_empty();
    let own_end = lines.iter().rposition(is_own).map_or(0, |last| last + 1);
    let (own_lines, quotation) = lines.split_at(own_end);
    // Apple Email quotes its attribution too.
    let is_introduced = quotation.iter().find(|line| is_quoted(line)).map(|l| is_attribution(l));
    match (is_introduced, without_attribution(own_lines)) {
        (Some(false), rest) if rest.len() < own_lines.len() => rest,
        // The sender has introduced the quotation in their own words.
        (Some(false), _) if own_lines.last().is_some_and(|l| l.trim().ends_with(':')) => lines,
        _ => own_lines,
    }
}

fn is_attribution(line: &str) -> bool {
    line.trim_end().ends_with([':', '：'])
        && line.contains(|c: char| c.is_ascii_digit())
        && ATTRIBUTION_WORDS.iter().any(|word| line.contains(word))
}

/// Gmail wraps a long attribution over two lines.
fn without_attribution<'a>(lines: &'a [&'a str]) -> &'a [&'a str] {
    let lines = without_empty_end(lines);
    match lines {
        [rest @ .., empty, first, second]
            if empty.trim().is_empty()
                && first.contains(|c: char| c.is_ascii_digit())
                && (first.trim_end().ends_with(['<', '>', ')'])
                    || second.starts_with('<')
                    || first.contains('@') && !is_attribution(second))
                && is_attribution(&format!("{first} {second}")) =>
        {
            rest
        }
        [rest @ .., last] if is_attribution(last) => rest,
        _ => lines,
    }
}

fn without_signature<'a>(lines: &'a [&'a str]) -> &'a [&'a str] {
    let lines = without_empty_end(lines);
    let earliest = lines.len().saturating_sub(MAX_SIGNATURE_LINES + 1);
    let separator_at = (earliest..lines.len()).rfind(|&at| lines[at] == "-- ");
    match (separator_at, lines) {
        (Some(at), _) => &lines[..at],
        (None, [rest @ .., last]) if DEVICE_SIGNATURES.contains(&&*last.trim().to_lowercase()) => {
            rest
        }
        (None, _) => lines,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut(text: &str) -> String {
        split_quoted_history(text, &["s@shop.example".to_owned()]).0
    }

    #[test]
    fn history_of_common_email_clients_is_cut() {
        for history in [
            "On Mon, 5 Jan 2026 at 10:00, Shop <s@shop.example> wrote:\n\n> ##- Above -##\n> Hi\n>",
            "On Mon, Jan 5, 2026 at 10:00 AM Shop <\ns@shop.example> wrote:\n\n> Hi",
            "Am Mo., 5. Jan. 2026 um 10:00 Uhr schrieb Shop <s@shop.example>:\n> Hi",
            "Le lun. 5 janv. 2026 à 10:00, Shop <s@shop.example> a écrit :\n> Hi",
            "El lun, 5 ene 2026 a las 10:00, Shop (<s@shop.example>)\nescribió:\n> Hi",
            "Shop <s@shop.example> 于2026年1月5日周一 10:00写道：\n> Hi",
            "Sent from my iPhone\n\n> On 5 Jan 2026, at 10:00, Shop wrote:\n> \n> Hi",
            "On 1/5/26 10:00, Shop wrote:\n> Hi\n\n-- \nAda Lovelace\nLondon",
            "-- \nAda\n\nOn 1/5/26 10:00, Shop wrote:\n> Hi",
            "________________________________\nFrom: Shop\nSent: Monday\nTo: Ada\nSubject: Hi\n\nHi",
            "Von: Shop\nGesendet: Montag\nAn: Ada\nBetreff: Hi\n\n##- Oben -##\nHi",
            "Från: Shop\nSkickat: måndag\nTill: Ada\nÄmne: Hej\n\nHej",
            "-----Original Message-----\nFrom: Shop\n\nHi",
            "发件人： Shop\n主题： Hi\n\nHi",
            "On 1/5/26 10:00, Shop wrote:\n##- Above -##\nHi",
            "On 1/5/26 10:00, Shop wrote:\nHi",
            "Feladó: Shop\nElküldve: hétfő\nCímzett: Ada\nTárgy: Re: Hi\n\nHi",
            "Feladó: Shop <S@shop.example>\nElküldve: hétfő 10:00\nCímzett: Ada\nTárgy: Hi\n\nHi",
            "________________________________\nKimden: Shop\nGönderildi: Salı\nKonu: Hi\n\nHi",
            "-------- Alkuperäinen viesti --------\nOd: s@shop.example\nPvm: 5.1.\nAihe: Hi\n\nHi",
            "2026. 1. 5. Shop <s@shop.example> írta:\nHi\n\nOn 4 Jan, a@b.example wrote:\n> Hi",
        ] {
            assert_eq!(
                cut(&format!("Size 42,\nplease.\n\n{history}")),
                "Size 42,\nplease.",
                "{history}"
            );
        }
    }

    #[test]
    fn words_of_the_sender_are_never_cut() {
        for text in [
            "On 1/5/26 10:00, Shop wrote:\n> Which size?\n42\n> Which colour?\nBlue",
            "The program prints:\n> error 7",
            "Is this true?\n\nOn Monday, your colleague wrote:\n> We refund it",
            "From: Berlin\nTo: Paris\nIs that possible?",
            "See below.\n\n---------- Forwarded message ---------\nFrom: DHL\nSubject: Lost\n\nSorry",
            "Two things\n--\nthe second",
            "On 5 May, my colleague wrote:\nit is broken",
            "It says:\n\nFrom: DHL\nTo: s@shop.example\nDate: Monday\nSubject: Lost\n\nSorry",
            "> only a quotation",
        ] {
            assert_eq!(cut(text), text);
        }
        let pasted = format!("Look\nFrom: DHL\nSubject: Lost{}", "\nline".repeat(12));
        assert_eq!(cut(&format!("{pasted}\n\nFrom: Shop\nSubject: Hi\n\n##- x -##\nHi")), pasted);
        for ours in [
            "From: s@shop.example\nSent: Monday\nSubject: Hi\n\nHi",
            "On 5 Jan, Shop <s@shop.example> wrote:\n> Hi",
        ] {
            assert_eq!(cut(&format!("{pasted}\n\n{ours}")), pasted);
        }
        assert_eq!(cut("> ##- Above -##\n> Which size?\n\n42"), "> Which size?\n\n42");
    }

    #[test]
    fn control_characters_are_removed() {
        assert_eq!(clean_email_text("a\0b\r\n> now "), "ab\n> now");
        assert_eq!(clean_email_line(" Re:\r\n\0 \u{202e}Größe", 9), "Re: Gr…");
    }
}
