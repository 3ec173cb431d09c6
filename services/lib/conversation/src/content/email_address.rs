//! An email address that is safe in a header and in an SMTP command.

use derive_more::Display;
use frontdesk_core::format::DataFormat;
use frontdesk_core::problem;
use frontdesk_core::protocol_limits::MAX_EMAIL_BYTES;
use frontdesk_core::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::str::FromStr;
use std::sync::Arc;
use unicode_normalization::is_nfkc;
use url::quirks::{domain_to_ascii, domain_to_unicode};

const MAX_LOCAL_PART_BYTES: usize = 64;
const MAX_LABEL_BYTES: usize = 63;

/// A name with these signs needs quotes. `@`, `<`, `"` and `\` stay out, because other programs would
/// read such an address in another way.
const QUOTED_SIGNS: [char; 9] = ['.', ' ', ',', ';', ':', '(', ')', '[', ']'];

/// In lower case, without comments or a display name. The domain is ASCII. The name has quotes only
/// if it needs them, as in `"ann lee"@shop.example`, so each mailbox has one spelling.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema, Display)]
#[serde(try_from = "String", into = "String")]
#[schemars(transform = Format::EmailAddress)]
pub struct EmailAddress(Arc<str>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", problem::invalid_email())]
pub struct InvalidEmailAddress;

impl EmailAddress {
    /// Also accepts an international domain, and capitals outside ASCII. A look-alike such as the
    /// Kelvin sign is rejected, because it would turn into another person's address.
    pub fn from_header(text: &str) -> Option<Self> {
        let lower_case = is_nfkc(text).then(|| text.to_lowercase())?;
        let (local_part, domain) = lower_case.split_once('@')?;
        // Quotes around a name such as `"ada"@` do not change the mailbox.
        let local_part = local_part.trim_matches('"');
        if domain.is_ascii() || text.len() > MAX_EMAIL_BYTES {
            return format!("{local_part}@{domain}").parse().ok();
        }

        let ascii =
            Some(domain_to_ascii(domain)).filter(|ascii| domain_to_unicode(ascii) == domain)?;
        format!("{local_part}@{ascii}").parse().ok()
    }

    /// For the site's own addresses. They get plus tags, and stand in settings that version 0.1 reads.
    pub fn parse_unquoted(text: &str) -> Result<Self, InvalidEmailAddress> {
        let address: Self = text.parse()?;
        if address.is_quoted() { Err(InvalidEmailAddress) } else { Ok(address) }
    }

    /// `from_header` for an address in an email that has arrived. A person who types `taro..y@` has
    /// made a mistake, but a sender with that name has a mailbox, whose name only needs quotes.
    pub fn from_received_header(text: &str) -> Option<Self> {
        if let Some(plain) = Self::from_header(text) {
            return Some(plain);
        }

        let (written, domain) = text.split_once('@')?;
        let name = match strip_quotes(written) {
            Some(name) => name,
            // In `Ann Lee ann@`, only the last word is the address.
            None if written.split('.').all(|word| !word.contains(QUOTED_SIGNS)) => written,
            None => return None,
        };
        let name = is_nfkc(name).then(|| name.to_lowercase())?;
        let at_domain = Self::from_header(&format!("a@{domain}"))?;
        format!("\"{name}\"@{}", at_domain.domain()).parse().ok()
    }

    /// The addresses in a sentence. East Asian letters end one, because those languages put no
    /// spaces around it.
    pub fn find_in_text(text: &str) -> impl Iterator<Item = Self> {
        let is_inside = |c: char| c.is_alphanumeric() && c < '\u{3000}' || "@.+-_'".contains(c);
        let words = text.split(move |c: char| !is_inside(c));
        let addresses = words.filter_map(|word| {
            Self::from_header(word.trim_matches(|c: char| !c.is_alphanumeric()))
        });
        // A version such as `lodash@4.17.21` has the form of an address too.
        addresses.filter(|address| address.as_str().ends_with(|c: char| c.is_ascii_alphabetic()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn domain(&self) -> &str {
        self.split_at_sign().1
    }

    pub fn is_quoted(&self) -> bool {
        self.0.starts_with('"')
    }

    /// Version 0.1 cannot read an event that has an address with quotes.
    pub fn needed_format(&self) -> DataFormat {
        if self.is_quoted() { DataFormat::SECOND } else { DataFormat::FIRST }
    }

    /// The part between the first `+` and the `@`.
    pub fn plus_tag(&self) -> Option<&str> {
        self.split_at_sign().0.split_once('+').map(|(_, tag)| tag)
    }

    /// The mailbox to which most servers deliver this address.
    pub fn without_plus_tag(&self) -> Self {
        let (local_part, domain) = self.split_at_sign();
        let name = local_part.split_once('+').map_or(local_part, |(name, _)| name);
        format!("{name}@{domain}").parse().unwrap_or_else(|_| self.clone())
    }

    /// Replaces the tag. `None` if the result is too long.
    pub fn with_plus_tag(&self, tag: &str) -> Option<Self> {
        let mailbox = self.without_plus_tag();
        let (name, domain) = mailbox.split_at_sign();
        format!("{name}+{tag}@{domain}").parse().ok()
    }

    fn split_at_sign(&self) -> (&str, &str) {
        let (local_part, domain) = self.0.split_once('@').unwrap_or_default();
        (strip_quotes(local_part).unwrap_or(local_part), domain)
    }
}

impl FromStr for EmailAddress {
    type Err = InvalidEmailAddress;

    fn from_str(text: &str) -> Result<Self, InvalidEmailAddress> {
        let (local_part, domain) = text.split_once('@').ok_or(InvalidEmailAddress)?;
        let quoted_name = strip_quotes(local_part);
        let name = quoted_name.unwrap_or(local_part);
        let is_in_other_script = is_name_in_other_script(name);
        // Japanese phone carriers have given out names such as `a..b.`.
        let has_free_dots = domain.ends_with(".ne.jp") && name.starts_with(char::is_alphanumeric);
        // `%` and `!` are left out, because some servers read them as a route to another host.
        let is_atom = |atom: &str| {
            let is_allowed = |c: char| {
                c.is_ascii_alphanumeric()
                    || "#$&'*+-/=?^_`{|}~".contains(c)
                    || is_distinct_letter(c)
                    || is_in_other_script && is_of_other_script(c)
            };
            !atom.is_empty() && atom.chars().all(is_allowed) && is_nfkc(atom)
        };
        let is_label = |label: &str| {
            (1..=MAX_LABEL_BYTES).contains(&label.len())
                && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
                && !label.starts_with('-')
                && !label.ends_with('-')
        };
        let is_plain =
            name.split('.').all(|atom| is_atom(atom) || atom.is_empty() && has_free_dots);
        let is_valid_name = if quoted_name.is_some() {
            let mut words = name.split(QUOTED_SIGNS).filter(|word| !word.is_empty()).peekable();
            !is_plain && name.trim() == name && words.peek().is_some() && words.all(is_atom)
        } else {
            is_plain
        };
        let is_valid = text.len() <= MAX_EMAIL_BYTES
            && local_part.len() <= MAX_LOCAL_PART_BYTES
            && is_valid_name
            && domain.contains('.')
            && domain.split('.').all(is_label);
        is_valid.then(|| Self(text.to_ascii_lowercase().into())).ok_or(InvalidEmailAddress)
    }
}

fn strip_quotes(local_part: &str) -> Option<&str> {
    local_part.strip_prefix('"')?.strip_suffix('"')
}

/// A small Latin letter with an accent, or an East Asian one. Greek and Cyrillic have letters that
/// look exactly like ASCII, and so like another person's address.
fn is_distinct_letter(c: char) -> bool {
    let is_accented = ('ß'..='ž').contains(&c) && c.is_lowercase() && c != 'ı';
    is_accented
        || matches!(c, '\u{3041}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}') && c.is_alphabetic()
}

/// A small Greek, Cyrillic or Armenian letter, or a letter of Hebrew, Arabic, India or Thailand.
fn is_of_other_script(c: char) -> bool {
    match c {
        '\u{3ac}'..='\u{586}' => c.is_lowercase(),
        '\u{5d0}'..='\u{6d3}' => c.is_alphabetic(),
        _ => ('\u{900}'..='\u{e5b}').contains(&c),
    }
}

/// Such a name must have no ASCII letter, and one letter that resembles none. So `иван` is a name,
/// but `ара` is not, because it looks like `apa`.
fn is_name_in_other_script(name: &str) -> bool {
    let is_distinct = |c: char| {
        "бвджзийлмнптфцчшщыэюяβδζθλμξπσςφψω".contains(c) || c >= '\u{5d0}' && is_of_other_script(c)
    };
    name.contains(is_distinct) && !name.contains(|c: char| c.is_ascii_alphabetic())
}

impl TryFrom<String> for EmailAddress {
    type Error = InvalidEmailAddress;

    fn try_from(text: String) -> Result<Self, InvalidEmailAddress> {
        text.parse()
    }
}

impl From<EmailAddress> for String {
    fn from(address: EmailAddress) -> Self {
        address.0.to_string()
    }
}

/// Whether the whole text is one email address.
pub fn is_address_text(text: &str) -> bool {
    let is_plain = |c: char| !c.is_whitespace() && !c.is_control() && !"/<>,;".contains(c);
    text.len() <= MAX_EMAIL_BYTES
        && text.chars().all(is_plain)
        && text.split_once('@').is_some_and(|(local, domain)| {
            !local.is_empty() && domain.contains('.') && !domain.contains('@')
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_cannot_carry_a_header_or_a_second_recipient() {
        for hostile in [
            "a@b.example\r\nBcc: c@d.example",
            "a@b.example, c@d.example",
            "Ada <a@b.example>",
            "a%d.example@b.example",
            "\"a\"@b.example",
            "\"a\r\nb\"@b.example",
            "\"a> b\"@b.example",
            "\"a\" \"b\"@b.example",
            "\"a @d.example\"@b.example",
            "\"a %d.example\"@b.example",
            "root@localhost",
            "a@[127.0.0.1]",
            "a..b@b.example",
            "@b.example",
        ] {
            assert_eq!(hostile.parse::<EmailAddress>(), Err(InvalidEmailAddress), "{hostile}");
        }
    }

    #[test]
    fn header_may_have_umlauts_but_no_look_alikes() {
        let address = EmailAddress::from_header("Özlem@Bücher.example").unwrap();
        assert_eq!(address.as_str(), "özlem@xn--bcher-kva.example");

        for hostile in [
            "\u{212a}im@b.example",
            "\u{430}da@b.example",
            "\u{430}\u{440}\u{430}@b.example",
            "a@\u{ff42}.example",
            "a@b\u{ad}.example",
            "a\u{202e}@b.example",
        ] {
            assert_eq!(
                EmailAddress::from_header(hostile).or(hostile.parse().ok()),
                None,
                "{hostile}"
            );
        }
    }

    #[test]
    fn address_is_found_in_a_sentence() {
        for (text, expected) in [
            ("Mail me at Olga@firm.example.", Some("olga@firm.example")),
            ("(mailto:o'neil+a@firm.example), or b@firm.example", Some("o'neil+a@firm.example")),
            ("请发到olga@firm.example谢谢", Some("olga@firm.example")),
            ("An 'jürgen@firm.example'", Some("jürgen@firm.example")),
            ("Ask @olga about lodash@4.17.21", None),
            ("\u{430}da@firm.example", None),
        ] {
            let found = EmailAddress::find_in_text(text).next();
            assert_eq!(found.as_ref().map(EmailAddress::as_str), expected, "{text}");
        }
    }

    #[test]
    fn unusual_but_real_addresses_are_read() {
        for (header, address) in [
            ("Иван.Петров@почта.рф", "иван.петров@xn--80a1acny.xn--p1ai"),
            ("δοκιμή@b.example", "δοκιμή@b.example"),
            ("संपर्क@b.example", "संपर्क@b.example"),
            ("\"taro..7.\"@docomo.ne.jp", "taro..7.@docomo.ne.jp"),
        ] {
            assert_eq!(EmailAddress::from_header(header).unwrap().as_str(), address);
        }
    }

    #[test]
    fn sender_gets_quotes_only_if_the_name_needs_them() {
        for (header, expected) in [
            ("\"Ann Lee\"@B.example", Some("\"ann lee\"@b.example")),
            ("\"lee, ann\"@bücher.example", Some("\"lee, ann\"@xn--bcher-kva.example")),
            ("taro..y@b.example", Some("\"taro..y\"@b.example")),
            ("\"taro..y\"@b.example", Some("\"taro..y\"@b.example")),
            (".taro.@b.example", Some("\".taro.\"@b.example")),
            ("\"ann\"@b.example", Some("ann@b.example")),
            ("Ann Lee ann@b.example", None),
            ("\"\u{212a}im lee\"@b.example", None),
            ("..@b.example", None),
        ] {
            let address = EmailAddress::from_received_header(header);

            assert_eq!(address.as_ref().map(EmailAddress::as_str), expected, "{header}");
            assert_eq!(expected.and_then(|stored| stored.parse().ok()), address);
        }
    }

    #[test]
    fn plus_tag_is_read_and_replaced() {
        let address: EmailAddress = "O'Neil+Old@Shop.example".parse().unwrap();
        assert_eq!((address.plus_tag(), address.domain()), (Some("old"), "shop.example"));
        assert_eq!(address.without_plus_tag().as_str(), "o'neil@shop.example");
        assert_eq!(address.with_plus_tag("new").unwrap().as_str(), "o'neil+new@shop.example");
        assert_eq!(address.with_plus_tag(&"x".repeat(60)), None);
    }
}
