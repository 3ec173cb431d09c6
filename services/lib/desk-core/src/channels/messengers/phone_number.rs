//! Reads the phone numbers that people type. It never guesses a country, because a wrong guess
//! would reach a stranger.

/// The other country codes have three digits.
const SHORT_COUNTRY_CODES: &str = "1 7 20 27 30 31 32 33 34 36 39 40 41 43 44 45 46 47 48 49 51 52 \
    53 54 55 56 57 58 60 61 62 63 64 65 66 81 82 84 86 90 91 92 93 94 95 98";
/// A zero after these country codes is part of the number, as in Italy.
const CODES_BEFORE_ZERO: [&str; 8] = ["39", "225", "226", "229", "241", "242", "250", "378"];

/// The digits of an international number, beginning with its country code.
pub fn parse_phone_number(text: &str) -> Option<String> {
    let mut compact = text.replace("(0)", "");
    // Address books copy a number with typographic dashes and invisible marks of direction.
    compact.retain(|character| {
        !character.is_whitespace()
            && !"-./()".contains(character)
            && !matches!(character, '\u{200e}'..='\u{2015}' | '\u{202a}'..='\u{202c}')
    });

    let digits = compact.strip_prefix('+').or_else(|| compact.strip_prefix("00"))?;
    let is_valid = (7..=15).contains(&digits.len())
        && !digits.starts_with('0')
        && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_valid.then(|| remove_trunk_zero(digits))
}

/// People type +44 07700… for +44 7700…. That spelling would miss the number's opt-out and replies.
fn remove_trunk_zero(digits: &str) -> String {
    let short_code = SHORT_COUNTRY_CODES.split(' ').find(|code| digits.starts_with(code));
    let (code, national) = digits.split_at(short_code.map_or(3, str::len));
    match national.strip_prefix('0') {
        Some(rest) if !CODES_BEFORE_ZERO.contains(&code) => format!("{code}{rest}"),
        _ => digits.to_owned(),
    }
}

/// The same for all spellings of a number, and never a recipient. WhatsApp adds or drops the digit
/// that marks a mobile number in Mexico, Argentina and Brazil.
pub fn comparable_address(address: &str) -> String {
    let address = address.trim_start_matches('+');
    let mobile_mark = match (address.len(), address.as_bytes()) {
        (13, [b'5', b'2', b'1', ..] | [b'5', b'4', b'9', ..]) => 2,
        (13, [b'5', b'5', _, _, b'9', b'6'..=b'9', ..]) => 4,
        _ => return address.to_owned(),
    };
    [&address[..mobile_mark], &address[mobile_mark + 1..]].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_needs_its_country_code() {
        for text in ["+49 (0)151 234-567", "0049151/234567", "\u{202a}+49\u{a0}151234567\u{202c}"] {
            assert_eq!(parse_phone_number(text).as_deref(), Some("49151234567"), "{text}");
        }
        for text in ["", "0151234567", "+0151234567", "+49110", "+15550100 x2", "+1555010,+1555011"]
        {
            assert_eq!(parse_phone_number(text), None, "{text}");
        }
    }

    #[test]
    fn trunk_zero_is_no_part_of_a_number() {
        for (typed, digits) in [
            ("+44 07700 900123", "447700900123"),
            ("+353 085 1234567", "353851234567"),
            ("+39 06 1234567", "39061234567"),
            ("+420 601 123456", "420601123456"),
            ("+1 202 555 0100", "12025550100"),
        ] {
            assert_eq!(parse_phone_number(typed).as_deref(), Some(digits));
        }
    }

    #[test]
    fn spellings_of_a_mobile_number_are_equal() {
        for (typed, told, is_same) in [
            ("+525512345678", "5215512345678", true),
            ("+5531987654321", "553187654321", true),
            ("+5531932654321", "553132654321", false),
        ] {
            assert_eq!(comparable_address(typed) == comparable_address(told), is_same, "{typed}");
        }
    }
}
