//! Makes the part of an address that stands for a name, such as `tee-kuche-muller` for "Tee & Küche
//! Müller". It is only for new things, because an address must not change once people link to it.

use frontdesk_conversation::content::text::fold_words;
use frontdesk_desk_core::knowledge::articles::Article;

/// Leaves room for a suffix that makes an article's slug unique.
const MAX_ARTICLE_SLUG_BYTES: usize = 55;

/// Latin, Cyrillic and Greek letters that have no accent to remove, with their usual spellings.
const SPELLINGS: &str = "þth ðd ħh ŋng əe \
    аa бb вv гg ґg дd ђdj еe єye жzh зz ѕdz иi іi јj кk лl љlj мm нn њnj оo пp рr сs тt ћc уu фf \
    хkh цts чch џdz шsh щshch ъ ыy ь эe юyu яya \
    αa βv γg δd εe ζz ηi θth ιi κk λl μm νn ξx οo πp ρr σs τt υy φf χch ψps ωo";

/// Empty for a name in another script, such as Chinese, because the stray digit of "7天无理由退货"
/// would say nothing. It ends after a whole word if it can.
pub(crate) fn make_readable_slug(name: &str, max_bytes: usize) -> String {
    let mut spelled = String::new();
    let mut has_lost_letters = false;
    for letter in fold_words(name).chars() {
        if letter.is_ascii_alphanumeric() {
            spelled.push(letter);
        } else if let Some(spelling) = spell_letter(letter) {
            spelled.push_str(spelling);
        } else if !matches!(letter, '\'' | '’') {
            has_lost_letters |= letter.is_alphabetic();
            spelled.push(' ');
        }
    }
    if has_lost_letters && !spelled.contains(char::is_alphabetic) {
        return String::new();
    }

    let mut words = spelled.split_whitespace();
    let mut slug = words.next().unwrap_or_default().to_owned();
    for word in words {
        if slug.len() + 1 + word.len() > max_bytes {
            break;
        }
        slug.push('-');
        slug.push_str(word);
    }
    slug.truncate(max_bytes);
    slug
}

/// From the first title that gives one. Empty if none does.
pub(crate) fn make_article_slug(article: &Article) -> String {
    let titles = article.texts.iter().map(|text| &text.title);
    let mut slugs = titles.map(|title| make_readable_slug(title, MAX_ARTICLE_SLUG_BYTES));
    slugs.find(|slug| !slug.is_empty()).unwrap_or_default()
}

fn spell_letter(letter: char) -> Option<&'static str> {
    SPELLINGS.split(' ').find_map(|pair| pair.strip_prefix(letter))
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::slug_problem;

    #[test]
    fn names_keep_their_words() {
        for (name, slug) in [
            ("Tee & Küche Müller", "tee-kuche-muller"),
            ("Ku\u{308}che an der Straße", "kuche-an-der-strasse"),
            ("Tom's Café", "toms-cafe"),
            ("Łódź, Ærø, Þór, Işık", "lodz-aero-thor-isik"),
            ("Trà Đà Lạt", "tra-da-lat"),
            ("Чайная лавка", "chainaya-lavka"),
            ("Καφές", "kafes"),
            ("ＴＥＡ 東京", "tea"),
            ("7天无理由退货", ""),
            ("24/7", "24-7"),
            ("Returns and refunds in the European Union", "returns-and-refunds-in-the"),
        ] {
            assert_eq!(make_readable_slug(name, 30), slug, "{name}");
        }
    }

    #[test]
    fn every_character_gives_a_valid_slug() {
        for character in '\0'..='\u{30ff}' {
            let slug = make_readable_slug(&format!("a{character}{character} b"), 4);
            assert_eq!(slug_problem(&slug), None, "{character:?}");
            assert!(slug.len() <= 4 && !slug.ends_with('-'), "{character:?}: {slug}");
        }
    }
}
